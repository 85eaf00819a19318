package backups

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// openRunning opens a target's database as its process does, and counts the repairs of rewinds.
func openRunning(t *testing.T, target *Target, repairs *int) {
	cfg := target.Store
	cfg.Log = slog.New(slog.DiscardHandler)
	target.Running = must.Get(store.Open(t.Context(), cfg))(t)
	must.Succeed(t, store.DetectRewinds(t.Context(), target.Running, store.RewindConfig{
		File: filepath.Join(target.Dir, "position"), Repair: func(*store.Tx) error { *repairs++; return nil },
	}))
}

// work runs the appliance, changes its data, and writes a set.
func (m *machine) work(repairs *int) {
	openRunning(m.h.T, &m.node.Core, repairs)
	<-time.After(time.Minute)
	m.changeData()
	must.Succeed(m.h, m.node.Core.Running.Update(m.h.Context(), func(tx *store.Tx) error { return sharedstate.Put(tx, "work", m.h.versions, time.Time{}) }))
	if _, overlap, err := m.writeSet(fault{}); err != nil || overlap != "" {
		m.h.Fatal(overlap, err)
	}
	must.Succeed(m.h, m.node.Core.Running.Close())
	<-time.After(time.Minute)
}

func (h *history) expectVersion(c RestoreConfig, want int) string {
	h.Helper()
	var out strings.Builder
	m := h.newMachine()
	c.KeyFile, c.From = h.keyFile, h.to
	must.Succeed(h, Restore(h.Context(), c, m.node.ListTargets(), &out))
	if got, services := m.readState(); got.version != want || services[0] != want || services[1] != want {
		h.Fatalf("restored version %d with services at %v, want %d:\n%s", got.version, services, want, &out)
	}
	return out.String()
}

func TestImageBeginsALine(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h, image, repairs := newHistory(t, 0), t.TempDir(), 0
		m := h.machines[0]
		m.work(&repairs)
		must.Succeed(t, os.CopyFS(image, os.DirFS(m.node.Core.Dir)))
		imaged := m.state
		m.work(&repairs)
		lost := m.state.version
		must.Succeed(t, os.RemoveAll(m.node.Core.Dir), os.CopyFS(m.node.Core.Dir, os.DirFS(image)))
		m.state = imaged
		m.work(&repairs)
		m.work(&repairs)
		if rewinds := store.ListRewinds(m.node.Core.Running); repairs != 1 || len(rewinds) != 1 {
			t.Errorf("%d repairs of the rewinds %v", repairs, rewinds)
		}
		line := must.Get(m.node.Core.readLine())(t).ID
		if out, err := h.restore(h.newMachine(), "", false); err == nil || !strings.Contains(out, "--line original") || !strings.Contains(out, "--line "+line) {
			t.Errorf("the restore does not ask:\n%s", out)
		}
		h.expectVersion(RestoreConfig{Line: "original"}, lost)
		h.expectVersion(RestoreConfig{Line: line}, m.state.version)
	})
}

func TestImageIsNoticedWhenItsDiskReturns(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h, image, repairs := newHistory(t, 0), t.TempDir(), 0
		m := h.machines[0]
		swapDisks := func() {
			must.Succeed(t, os.Rename(h.to, h.to+".away"), os.Rename(h.to+".other", h.to), os.Rename(h.to+".away", h.to+".other"))
		}
		must.Succeed(t, os.CopyFS(image, os.DirFS(m.node.Core.Dir)), os.CopyFS(h.to+".other", os.DirFS(h.to)))
		imaged := m.state
		m.work(&repairs)
		lost := m.state.version
		must.Succeed(t, os.RemoveAll(m.node.Core.Dir), os.CopyFS(m.node.Core.Dir, os.DirFS(image)))
		m.state = imaged
		swapDisks()
		m.work(&repairs)
		resumed, unnoticed := time.Now(), m.state.version
		swapDisks()
		m.work(&repairs)
		if rewinds := store.ListRewinds(m.node.Core.Running); len(rewinds) != 1 || rewinds[0].Noticed.After(resumed) {
			t.Errorf("rewinds %v, want one that ends before %v", rewinds, resumed)
		}
		if out, err := h.restore(h.newMachine(), "", false); err == nil || !strings.Contains(out, "--line original") {
			t.Errorf("the restore does not ask:\n%s", out)
		}
		h.expectVersion(RestoreConfig{Line: "original"}, lost)

		swapDisks() // this one has no forgotten set
		m.work(&repairs)
		if out := h.expectVersion(RestoreConfig{}, m.state.version); strings.Contains(out, "went back") {
			t.Error(out)
		}
		h.expectVersion(RestoreConfig{Line: must.Get(m.node.Core.readLine())(t).ID, At: resumed}, unnoticed)
	})
}

// Each bubble begins at the same time, so the second one has a clock that is behind.
func TestImageWithASlowClock(t *testing.T) {
	suite.SkipIfShort(t)
	var h *history
	var imaged state
	var lost, repairs int
	kept := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		<-time.After(10 * time.Minute)
		h = newHistory(t, 0)
		m := h.machines[0]
		must.Succeed(t, os.CopyFS(kept+"/image", os.DirFS(m.node.Core.Dir)), os.CopyFS(kept+"/blobs", os.DirFS(string(m.blobs))))
		imaged = m.state
		m.work(&repairs)
		lost = m.state.version
		must.Succeed(t, os.Rename(h.keyFile, kept+"/key"), os.Rename(h.to, kept+"/share"))
	})
	synctest.Test(t, func(t *testing.T) {
		h.T, h.keyFile = t, kept+"/key"
		must.Succeed(t, os.MkdirAll(filepath.Dir(h.to), 0o700), os.Rename(kept+"/share", h.to)) // the status is that of a path
		defer os.RemoveAll(filepath.Dir(filepath.Dir(h.to)))
		m := h.newMachine()
		m.state, m.blobs = imaged, blobDirectory(kept+"/blobs")
		must.Succeed(t, os.CopyFS(m.node.Core.Dir, os.DirFS(kept+"/image")))
		m.work(&repairs)
		if out, err := h.restore(h.newMachine(), "", false); err == nil || !strings.Contains(out, "--line original") || repairs != 1 {
			t.Errorf("after %d repairs, the restore does not ask:\n%s", repairs, out)
		}
		h.expectVersion(RestoreConfig{Line: "original"}, lost)
		h.expectVersion(RestoreConfig{Line: must.Get(m.node.Core.readLine())(t).ID}, m.state.version)
	})
}

func TestRestoreNamesTheSetBeforeARewind(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h, repairs := newHistory(t, 0), 0
		m := h.machines[0]
		m.work(&repairs)
		older := must.Get(os.ReadFile(m.node.Core.Store.Database))(t)
		m.work(&repairs)
		lost := m.state.version
		must.Succeed(t, os.WriteFile(m.node.Core.Store.Database, older, 0o600))
		m.work(&repairs)
		out := h.expectVersion(RestoreConfig{}, m.state.version)
		advice := regexp.MustCompile("went back in time.*`--at (.*)`").FindStringSubmatch(out)
		if advice == nil {
			t.Fatalf("the earlier set is not named:\n%s", out)
		}
		if out := h.expectVersion(RestoreConfig{At: must.Get(time.Parse(time.RFC3339, advice[1]))(t)}, lost); strings.Contains(out, "went back") {
			t.Error(out)
		}
	})
}

// A takeover is no rewind, even if the holder has not renewed its lease since its last backup. The return of
// the lease from an image is one, and all nodes learn of it.
func TestRewindOfCluster(t *testing.T) {
	database, log, repairs := storetest.Postgres.Fresh(t), slog.New(slog.DiscardHandler), 0
	key := must.Get(age.GenerateX25519Identity())(t)
	schedule := Schedule{Keys: []string{key.Recipient().String()}, Every: time.Hour, Full: time.Hour, Keep: time.Hour}
	to := t.TempDir()
	startNode := func(name string) (*sharedKeeper, *currentLine) {
		target := TargetOf(&supervisor.Data{Name: "identity", Dir: t.TempDir(), Database: database, Domains: []*store.Domain{sharedstate.Domain}})
		openRunning(t, &target, &repairs)
		line := &currentLine{target: target}
		r := route{to: to, open: must.Get(schedule.openWriter(to, target, ""))(t).open, getOrder: func() order { return order{} }, line: line}
		node := &sharedKeeper{cfg: must.Get(schedule.configureKeeper(target, r, "test", log))(t), self: name, running: target.Running}
		must.Get(regular.Open(node.cfg))(t)
		t.Cleanup(func() { node.close(t.Context()); must.Succeed(t, target.Running.Close()) })
		return node, line
	}
	var last regular.Status
	backUp := func(node *sharedKeeper) {
		t.Helper()
		for node.keeper == nil {
			must.Succeed(t, node.step(t.Context()))
		}
		must.WaitFor(t, "a backup", func() bool {
			status, _ := regular.Read(node.cfg.Dir, to)
			return status.Made.After(last.Made) && status.Running.IsZero()
		})
		node.stopKeeper()
		last = must.Get(regular.Read(node.cfg.Dir, to))(t)
		<-time.After(time.Until(last.Made.Add(time.Second)))
	}
	a, lineOfA := startNode("a")
	b, lineOfB := startNode("b")
	backUp(a)
	image := last
	backUp(b)
	if line := must.Get(lineOfB.refresh(t.Context()))(t); line.ID != "" || repairs != 0 {
		t.Fatalf("a takeover has begun %+v", line)
	}
	if err := a.publishStatus(t.Context()); !errors.Is(err, errLeaseLost) {
		t.Errorf("the former holder goes on: %v", err)
	}

	must.Succeed(t, a.db.Update(t.Context(), func(tx *store.Tx) error { return sharedstate.Put(tx, a.leaseName(), lease{Status: image}, time.Time{}) }))
	backUp(a)
	line := must.Get(lineOfA.get(t.Context()))(t)
	if other := must.Get(lineOfB.refresh(t.Context()))(t); !line.Rewound || other != line || repairs != 1 || len(store.ListRewinds(a.db)) != 1 {
		t.Errorf("the nodes write %+v and %+v after %d repairs", line, other, repairs)
	}
}
