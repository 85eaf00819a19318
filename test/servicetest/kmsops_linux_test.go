package servicetest

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// expectOps runs an operator's command, and checks its exit code and a part of its output.
func (l *kmsLab) expectOps(code int, part string, args ...string) string {
	l.t.Helper()
	got, out, errs := lab.Run(l.t, append(append([]string{"kms"}, args...), "-ops-socket", datadir.KMSOpsSocket(l.data))...)
	if got != code || !strings.Contains(out+errs, part) {
		l.t.Fatalf("sotto kms %v: code %d, want %d and %q in: %s%s", args, got, code, part, out, errs)
	}
	return out
}

// addOfficer appoints an officer, and returns the flag with that officer's credential.
func (l *kmsLab) addOfficer(name string, as ...string) string {
	l.t.Helper()
	return "-officer-file=" + lab.WriteFile(l.t, name, l.expectOps(0, "ko_", append([]string{"officers", "add", name}, as...)...))
}

// newServiceClient returns the client of a plaintext service that has an account.
func (l *kmsLab) newServiceClient(name, kind, keyFile string) *client.Client {
	l.t.Helper()
	contents, err := os.ReadFile(keyFile)
	if err != nil {
		l.t.Fatal(err)
	}
	roots, err := certfile.LoadPool(known.CertificateFile(l.data))
	if err != nil {
		l.t.Fatal(err)
	}
	cfg := client.Config{Domain: l.domain, Roots: roots, Dial: l.dialSocket, Client: name}
	if cfg.Key, cfg.Token, err = client.ServiceCredentials(l.domain, name, kind, contents); err != nil {
		l.t.Fatal(err)
	}
	c, err := client.New(cfg)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = c.Close() })
	return c
}

var (
	errForbidden    = wire.Refuse(wire.StatusForbidden, "")
	errUnauthorized = wire.Refuse(wire.StatusUnauthorized, "")
)

// agreeCommand matches the command that the second officer must run, and captures the key.
var agreeCommand = regexp.MustCompile(`sotto kms services agree \S+ (\S+) `)

// A service's account determines its type, and the service gets keys while the organization
// consents to that type. The account and the consent each need two officers; revocation needs none.
// A token of the users' issuer cannot claim a service type (P1, P2, P3).
func TestPlaintextServices(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	l.start()
	defer l.stop()
	alice := l.newClient("u_alice", l.dialSocket)
	l.awaitReady(alice)
	space, err := alice.CreateResource(t.Context(), wire.NewResource{Count: 1})
	if err != nil {
		t.Fatal(err)
	}
	olga, otto := l.addOfficer("olga"), l.addOfficer("otto")
	kinds := keyring.Services()
	if !suite.Selected(suite.Keys) {
		kinds = kinds[:1]
	}
	for _, kind := range kinds {
		if kind == keyring.Mail || kind == keyring.XMPP || kind == keyring.Summarizer || connectorcert.IsType(string(kind)) {
			continue // gets no key of an ordinary space
		}
		kind, file := string(kind), filepath.Join(t.TempDir(), "key")
		l.expectOps(1, "an officer", "services", "add", "svc-"+kind, "-type", kind, "-key-file", file)
		agree := agreeCommand.FindStringSubmatch(l.expectOps(0, "another officer", "services", "add", "svc-"+kind, "-type", kind, "-key-file", file, olga))
		if agree == nil {
			t.Fatal("what does the other officer say?")
		}
		svc := l.newServiceClient("svc-"+kind, kind, file)
		if err := svc.Ping(t.Context()); !errors.Is(err, errUnauthorized) {
			t.Errorf("%s by the word of one officer: %v", kind, err)
		}
		l.expectOps(1, "second person", "services", "agree", "svc-"+kind, agree[1], olga)
		l.expectOps(0, "", "services", "agree", "svc-"+kind, agree[1], otto)
		if _, err := fetchKey(t, svc, space.Current); !errors.Is(err, errForbidden) {
			t.Errorf("%s without consent: %v", kind, err)
		}
		l.expectOps(1, "an officer", "consent", kind, "on")
		l.expectOps(0, "another officer", "consent", kind, "on", olga)
		if _, err := fetchKey(t, svc, space.Current); !errors.Is(err, errForbidden) {
			t.Errorf("%s with the consent of one officer: %v", kind, err)
		}
		l.expectOps(0, "now have key access", "consent", kind, "on", otto)
		if _, err := fetchKey(t, svc, space.Current); err != nil {
			t.Errorf("%s with consent: %v", kind, err)
		}
		other := "media"
		if kind == other {
			other = "index"
		}
		if err := l.newServiceClient("svc-"+kind, other, file).Ping(t.Context()); !errors.Is(err, errUnauthorized) {
			t.Errorf("%s says it is %s: %v", kind, other, err)
		}
		l.expectOps(0, "", "consent", kind, "off")
		if _, err := fetchKey(t, svc, space.Current); !errors.Is(err, errForbidden) {
			t.Errorf("%s when consent was taken back: %v", kind, err)
		}
		l.expectOps(0, "", "services", "remove", "svc-"+kind)
		if err := svc.Ping(t.Context()); !errors.Is(err, errUnauthorized) {
			t.Errorf("%s after it was removed: %v", kind, err)
		}
	}
	l.editClaims = func(c *token.Claims) { c.Service = "media" }
	if err := l.newClient("svc-media", l.dialSocket).Ping(t.Context()); !errors.Is(err, errUnauthorized) {
		t.Errorf("a service by the word of who signs for users: %v", err)
	}
}

// Each level of keys is rotated while the KMS serves, and no key is lost. Deleting the keys of a
// space needs two officers and a waiting period (C16, R7).
func TestOperatingAKMS(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	l.start()
	defer l.stop()
	alice := l.newClient("u_alice", l.dialSocket)
	l.awaitReady(alice)
	space, err := alice.CreateResource(t.Context(), wire.NewResource{Count: 3})
	if err != nil {
		t.Fatal(err)
	}
	first, err := fetchKey(t, alice, space.Keys[0])
	if err != nil {
		t.Fatal(err)
	}
	l.expectOps(0, "is in use", "rotate", "root")
	l.expectOps(0, "keys were re-wrapped", "rotate", "organisation")
	l.expectOps(0, "current key", "rotate", "resource", space.URI.String())
	l.expectOps(0, "resources have a new current key", "rotate", "resource", "--all")
	l.expectOps(1, "requires a URI", "rotate", "resource")
	l.expectOps(1, "take neither", "rotate", "root", "--all")
	var state keyring.State
	if err := json.Unmarshal([]byte(l.expectOps(0, "", "state")), &state); err != nil {
		t.Fatal(err)
	}
	if state.Root.Version != 2 || state.KEK.Version != 2 || state.Keys != 5 || state.Resources != 1 || state.Sealed {
		t.Errorf("%+v", state)
	}
	if again, err := fetchKey(t, alice, space.Keys[0]); err != nil || !again.Material.Equal(first.Material) {
		t.Errorf("after the rotations: %v", err)
	}
	if now, err := appliancelab.RetryUnavailable(t.Context(), func() (wire.Resource, error) { return alice.Resource(t.Context(), space.URI) }); err != nil || now.Current == space.Current {
		t.Errorf("the space goes on with its old key: %v", err)
	}

	olga, otto := l.addOfficer("olga"), l.addOfficer("otto")
	l.expectOps(1, "an officer", "officers", "add", "mallory")
	l.expectOps(1, "want an unused name", "officers", "add", "operator", olga)
	puppet := l.addOfficer("puppet", olga)
	resource := space.URI.String()
	l.expectOps(1, "an officer", "deletion", "ask", resource)
	l.expectOps(1, "7 to 30", "deletion", "ask", resource, "-days=3", olga)
	l.expectOps(0, "", "deletion", "ask", resource, "-days=7", olga)
	l.expectOps(1, "second person", "deletion", "agree", resource, olga)
	l.expectOps(1, "second person", "deletion", "agree", resource, puppet)
	l.expectOps(0, "destroyed on", "deletion", "agree", resource, otto)
	if _, err := fetchKey(t, alice, space.Keys[0]); !errors.Is(err, errForbidden) {
		t.Errorf("a key that is to be deleted: %v", err)
	}
	l.expectOps(0, `"state": "disabled"`, "state", resource)
	l.expectOps(0, "", "deletion", "cancel", resource, olga)
	if _, err := fetchKey(t, alice, space.Keys[0]); err != nil {
		t.Errorf("taken back: %v", err)
	}
	l.expectOps(0, "puppet", "officers")
	l.expectOps(0, "", "officers", "remove", "puppet", otto)
	l.expectOps(1, "must remain", "officers", "remove", "otto", olga)
	if os.Geteuid() == 0 { // as if another user had created the socket
		if err := os.Chown(l.data, 60999, 60999); err != nil {
			t.Fatal(err)
		}
		l.expectOps(1, "served by an unexpected user", "state")
	}
}

var printedShare = regexp.MustCompile(`sotto-share-\S+`)

// The backup of a running KMS is restored on an empty machine. Three of five shares unseal it, and
// two do not (AR4, C16).
func TestKMSRestore(t *testing.T) {
	suite.Require(t, suite.Keys)
	t.Parallel()
	l := newKMSLab(t)
	_, out, errs := lab.Run(t, "kms", "init", "-data", l.data, "-new-shares", "3/5")
	shares := printedShare.FindAllString(out, -1)
	if len(shares) != 5 {
		t.Fatalf("%d shares: %s%s", len(shares), out, errs)
	}
	l.flags, l.stdin = []string{"-shares"}, strings.Join(shares[:3], "\n")
	l.start()
	alice := l.newClient("u_alice", l.dialSocket)
	l.awaitReady(alice)
	space, err := alice.CreateResource(t.Context(), wire.NewResource{Count: 1})
	if err != nil {
		t.Fatal(err)
	}
	before, err := fetchKey(t, alice, space.Current)
	if err != nil {
		t.Fatal(err)
	}
	private, file := lab.WriteFile(t, "key", must.Get(age.GenerateX25519Identity())(t).String()+"\n"), filepath.Join(t.TempDir(), "kms.age")
	if code, out, errs := lab.Run(t, "kms", "backup", "-data", l.data, "-output", file, "-key-file", private); code != 0 {
		t.Fatalf("backup: %s%s", out, errs)
	}
	l.stop()

	l.data = filepath.Join(lab.TempDir(t), "elsewhere")
	for _, args := range [][]string{{"-verify"}, nil} {
		if code, out, errs := lab.Run(t, append([]string{"kms", "restore", "-data", l.data, "-from", file, "-key-file", private}, args...)...); code != 0 {
			t.Fatalf("restore %v: %s%s", args, out, errs)
		}
	}
	l.stdin = strings.Join(shares[3:], "\n")
	l.start()
	l.expectFailure("share")
	l.stdin = strings.Join([]string{shares[4], shares[0], shares[3]}, "\n")
	l.start()
	l.awaitReady(alice) // the certificate is restored too
	expectSameKey := func() {
		t.Helper()
		if after, err := fetchKey(t, alice, space.Current); err != nil || !after.Material.Equal(before.Material) {
			t.Errorf("the key that comes back: %v", err)
		}
	}
	expectSameKey()

	// A running KMS is sealed, and unsealed with one share at a time.
	l.expectOps(0, "", "seal")
	if _, err := alice.Key(t.Context(), space.Current); !errors.Is(err, wire.Refuse(wire.StatusUnavailable, "")) {
		t.Errorf("a sealed KMS: %v", err)
	}
	l.stop()
	l.flags = []string{"-sealed"}
	l.start()
	must.WaitFor(t, "the KMS to start", func() bool {
		code, _, _ := lab.Run(t, "kms", "state", "-ops-socket", datadir.KMSOpsSocket(l.data))
		return code == 0
	})
	submitShare := func(code int, part, share string) {
		t.Helper()
		cmd := lab.Command(t, "kms", "unseal", "-ops-socket", datadir.KMSOpsSocket(l.data))
		cmd.Stdin = strings.NewReader(share)
		got, out, errs := lab.RunCommand(t, nil, cmd)
		if got != code || !strings.Contains(out+errs, part) {
			t.Errorf("unseal: code %d, want %d and %q in: %s%s", got, code, part, out, errs)
		}
	}
	submitShare(0, "1 of 3", shares[1])
	submitShare(1, "already entered", shares[1])
	_, old, err := seal.NewShares(2, 2) // of another set, such as one from before a re-share
	if err != nil {
		t.Fatal(err)
	}
	submitShare(0, "1 of 2", old[0].Text())
	submitShare(0, "2 of 3", shares[2])
	submitShare(1, "do not unwrap", old[1].Text())
	if err := alice.Ping(t.Context()); !errors.Is(err, wire.Refuse(wire.StatusUnavailable, "")) {
		t.Errorf("two of three: %v", err)
	}
	submitShare(0, "unsealed", shares[3])
	expectSameKey()
	l.stop()
}
