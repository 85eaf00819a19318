package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const auditArchive = "example.org_000000000100_0123456789abcdef.jsonl.gz"

// expectAuditArchive makes a machine's KMS require one archive, and returns its path.
func (m *machine) expectAuditArchive() string {
	kms := m.node.Services[1].Data
	kms.Archives = &supervisor.Archives{Dir: "archives", Check: func(_ context.Context, _ store.Config, dir string) (int64, error) {
		if content, err := os.ReadFile(filepath.Join(dir, auditArchive)); string(content) != "records" {
			return 0, errors.Join(err, errors.New("not intact"))
		}
		return 0, nil
	}, CheckFile: func(_ string, file io.Reader) (int64, error) {
		if content, err := io.ReadAll(file); string(content) != "records" {
			return 0, errors.Join(err, errors.New("not intact"))
		}
		return 1, nil
	}}
	return filepath.Join(kms.Dir, "archives", auditArchive)
}

func writeAuditArchive(t *testing.T, file string) {
	must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("records"), 0o600))
}

func TestAuditArchivesAreCopiedOnceAndRestored(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		original := m.expectAuditArchive()
		writeAuditArchive(t, original)
		backUp := func() {
			<-time.After(time.Hour)
			_, _, err := m.writeSet(fault{})
			must.Succeed(t, err)
		}
		restore := func(c RestoreConfig) (string, error) {
			var out strings.Builder
			other := h.newMachine()
			file := other.expectAuditArchive()
			c.KeyFile = h.keyFile
			err := Restore(t.Context(), c, other.node.ListTargets(), &out)
			if content, _ := os.ReadFile(file); !c.Verify && string(content) != "records" {
				err = errors.Join(err, os.ErrNotExist)
			}
			return out.String(), err
		}
		backUp()
		copied := must.Get(filepath.Glob(filepath.Join(h.to, kmsName, auditDir, "*")))(t)[0]
		must.Succeed(t, os.Truncate(copied, 3))
		backUp()
		must.Succeed(t, os.WriteFile(original, []byte("changed"), 0o600)) // a later backup that reads it fails the check
		backUp()
		writeAuditArchive(t, original)
		manual := filepath.Join(t.TempDir(), "set")
		must.Succeed(t, m.node.WriteSet(t.Context(), Secret{}, manual, io.Discard), os.Remove(original))
		backUp()
		for _, c := range []RestoreConfig{{From: h.to}, {From: h.to, Verify: true}, {From: manual}, {From: manual, Verify: true}} {
			if out, err := restore(c); err != nil || strings.Contains(out, "lacks") {
				t.Errorf("%+v: %v\n%s", c, err, out)
			}
		}
		must.Succeed(t, Restore(t.Context(), RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to, FilesOnly: true}, m.node.ListTargets(), io.Discard))
		must.Get(os.Stat(original))(t)

		must.Succeed(t, os.Truncate(copied, must.Get(os.Stat(copied))(t).Size()-1))
		for _, verify := range []bool{false, true} {
			if out, err := restore(RestoreConfig{From: h.to, Verify: verify}); err == nil || !strings.Contains(out, "is damaged") || !strings.Contains(out, "lacks archived records") {
				t.Errorf("with a damaged copy: %v\n%s", err, out)
			}
		}
	})
}

func TestDamagedCopyOfAnAuditArchiveIsReplacedFromAnIntactOriginal(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		original := m.expectAuditArchive()
		writeAuditArchive(t, original)
		backUp := func() {
			<-time.After(time.Hour)
			_, _, _ = m.writeSet(fault{})
		}
		damage := func(file string) {
			content := must.Get(os.ReadFile(file))(t)
			content[len(content)-5]++
			must.Succeed(t, os.WriteFile(file, content, 0o600))
		}
		backUp()
		copied := must.Get(filepath.Glob(filepath.Join(h.to, kmsName, auditDir, "*.age")))(t)[0]
		for _, files := range [][]string{{copied}, {copied + digestSuffix}, {copied + digestSuffix, original}} {
			for _, file := range files {
				damage(file)
			}
			backUp()
			plain, err := age.Decrypt(bytes.NewReader(must.Get(os.ReadFile(copied))(t)), h.key)
			must.Succeed(t, err)
			if content, err := io.ReadAll(plain); err != nil || string(content) != "records" {
				t.Errorf("after damage to %q, the copy has %x: %v", files, content, err)
			}
		}
	})
}

func TestNodeWithoutTheLeaseCopiesItsAuditArchives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		writeAuditArchive(t, m.expectAuditArchive())
		d := must.Get(Schedule{}.openWriter(h.to, m.node.Core, ""))(t)
		appliance, requests := d.newOrderHandler(kmsName, order{}), []string{}
		c := new(call)
		c.client.MaxResponseBytes = maxListingBytes
		c.client.Send = func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			requests = append(requests, r.Method)
			appliance(w, r)
			return w.Result(), nil
		}
		copier := &auditCopier{target: TargetOf(m.node.Services[1].Data), recipients: []age.Recipient{h.key.Recipient()}, every: time.Hour, log: slog.New(slog.DiscardHandler)}
		for range 3 {
			copier.copyIfDue(t.Context(), new(follower).openThrough(c))
			<-time.After(40 * time.Minute)
		}
		copies := must.Get(os.ReadDir(filepath.Join(h.to, kmsName, auditDir)))(t)
		if len(copies) != 2 || !slices.Equal(requests, []string{"GET", "PUT", "PUT", "GET", "GET", "GET"}) {
			t.Fatalf("copies %v after the requests %q", copies, requests)
		}
		to := must.Get(new(follower).openThrough(c)(kmsName + "/" + auditDir))(t)
		if to.Remove(t.Context(), copies[0].Name()) == nil || putStream(t.Context(), to, "", "../"+copies[0].Name(), strings.NewReader("")) == nil {
			t.Error("a service can remove a copy, or write outside the directory")
		}
	})
}

func TestRestoreReplacesADamagedAuditArchive(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		original := m.expectAuditArchive()
		writeAuditArchive(t, original)
		for range 2 { // the second set adds a longer copy, of the damaged file
			<-time.After(time.Hour)
			_, _, err := m.writeSet(fault{})
			must.Succeed(t, err, os.WriteFile(original, []byte("damaged records"), 0o600))
		}
		other := h.newMachine()
		for _, c := range []RestoreConfig{{Verify: true}, {Force: true}, {FilesOnly: true}} {
			file := other.expectAuditArchive()
			must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("damaged"), 0o600))
			var out strings.Builder
			c.KeyFile, c.From = h.keyFile, h.to
			err := Restore(t.Context(), c, other.node.ListTargets(), &out)
			if content := must.Get(os.ReadFile(file))(t); err != nil || strings.Contains(out.String(), "lacks") || c.Verify == (string(content) == "records") {
				t.Errorf("%+v: the file has %q: %v\n%s", c, content, err, &out)
			}
		}
	})
}
