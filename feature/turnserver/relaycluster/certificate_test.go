package relaycluster

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func issueCertificate(t *testing.T, source, name string, age time.Duration) []byte {
	_, key, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{DNSNames: []string{name}, NotBefore: time.Now().Add(-age), NotAfter: time.Now().Add(time.Hour)}
	return slices.Concat([]byte(sourcePrefix+source+"\n"),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(key))(t)}))
}

func TestCertificateFollowsItsSource(t *testing.T) {
	file := CertificateFile(t.TempDir())
	for _, c := range []struct {
		source, name string
		age          time.Duration
		isTaken      bool
	}{
		{"first", "a.example", time.Hour, true},
		{"first", "b.example", 2 * time.Hour, true},
		{"second", "c.example", 0, false},
		{"second", "b.example", 3 * time.Hour, false},
		{"second", "b.example", time.Hour, true},
	} {
		text := issueCertificate(t, c.source, c.name, c.age)
		must.Succeed(t, updateCertificate(file, text))
		if bytes.Equal(must.Get(os.ReadFile(file))(t), text) != c.isTaken {
			t.Errorf("%+v", c)
		}
	}
	if updateCertificate(file, []byte(sourcePrefix+"second\ndamaged")) == nil {
		t.Error("a damaged certificate was taken")
	}
}

func TestRenewalIsOverdueOnlyAfterHalfOfItsTime(t *testing.T) {
	const day = 24 * time.Hour
	issued := time.Now()
	for _, c := range []struct {
		age     time.Duration
		failure string
		want    standby.Renewal
	}{
		{80 * day, "", standby.RenewalWorking},
		{74 * day, "refused", standby.RenewalFailing},
		{76 * day, "refused", standby.RenewalOverdue},
		{91 * day, "refused", standby.RenewalOverdue},
	} {
		status := tlscert.Status{NotBefore: issued, NotAfter: issued.Add(90 * day), IssuanceError: c.failure}
		if got := assessRenewal(status, issued.Add(c.age)); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestLeaveDeletesTheSharedKey(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, saveCertificate(CertificateFile(dir), issueCertificate(t, "first", "a.example", 0)))
	must.Get(Leave(t.Context(), dir))(t)
	if _, err := os.Stat(CertificateFile(dir)); err == nil {
		t.Error("the key is still there")
	}
}

// saveMembership makes a directory that of the relay "self", in a cluster with further members.
func saveMembership(t *testing.T, dir string, others ...roster.Member) {
	key := pki.NewKey()
	state := roster.NewState(roster.Member{Key: key.ID(), Name: "self", Addr: netip.MustParseAddrPort("127.0.0.1:1"), Admitted: 2})
	state.Members = append(state.Members, others...)
	slices.SortFunc(state.Members, func(a, b roster.Member) int { return cmp.Compare(a.Key, b.Key) })
	must.Succeed(t, membership.Save(datadir.RelayCluster(dir), must.Get(pki.NewAuthority())(t), "self", key, state))
}

func TestCopyIsOrphanedWithoutItsSource(t *testing.T) {
	dir, addr := t.TempDir(), netip.MustParseAddrPort("127.0.0.1:2")
	saveMembership(t, dir, roster.Member{Key: pki.NewKey().ID(), Name: "present", Addr: addr, Admitted: 1},
		roster.Member{Key: pki.NewKey().ID(), Name: "lost", Addr: addr, Admitted: 1, Removed: true})
	for source, want := range map[string]bool{"present": false, "lost": true, "self": true} {
		must.Succeed(t, saveCertificate(CertificateFile(dir), issueCertificate(t, source, "a.example", 0)))
		if IsCopyOrphaned(dir) != want {
			t.Errorf("the copy from %s: want %t", source, want)
		}
	}
}

func TestLeaveDeletesAnACMEKeyThatOthersHave(t *testing.T) {
	for _, isMember := range []bool{false, true} {
		dir := t.TempDir()
		file := filepath.Join(datadir.ACME(dir), "current.pem")
		must.Succeed(t, os.MkdirAll(datadir.ACME(dir), 0o700), os.WriteFile(file, issueCertificate(t, "", "a.example", 0), 0o600))
		if isMember {
			saveMembership(t, dir)
		}
		must.Get(Leave(t.Context(), dir))(t)
		if _, err := os.Stat(file); (err != nil) != isMember {
			t.Errorf("member %t: %v", isMember, err)
		}
	}
}

func FuzzParseSource(f *testing.F) {
	for _, seed := range []string{"", sourcePrefix, sourcePrefix + "first\n-----BEGIN CERTIFICATE-----\n", "\n" + sourcePrefix + "second\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		source := parseSource(text)
		line := []byte(sourcePrefix + string(source))
		if source != "" && !bytes.HasPrefix(text, line) || bytes.ContainsRune(line, '\n') {
			t.Errorf("the source %q is not from the first line", source)
		}
		if again := parseSource(slices.Concat(line, []byte("\n"), text)); again != source {
			t.Errorf("the source %q becomes %q when the text is passed on", source, again)
		}
	})
}
