package backups

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// history is a random sequence of events at one destination, with a model of what that must hold.
type history struct {
	*testing.T
	*rand.Rand
	key      *age.X25519Identity
	keyFile  string
	to       string
	machines []*machine
	versions int
	// damaged has the files that were damaged or deleted, until they are written again.
	damaged map[string]bool
}

// modelSet is a set that its machine has reported as complete.
type modelSet struct {
	state
	files []string // all that a restore needs, and the manifest
}

// A restore returns the newest complete set of the chosen line, or names what is missing, and no check passes
// without such a set. SOTTO_BACKUP_SEEDS sets the number of histories; -run selects one.
func TestRandomHistories(t *testing.T) {
	suite.SkipIfShort(t)
	seeds, err := strconv.Atoi(os.Getenv("SOTTO_BACKUP_SEEDS"))
	if err != nil {
		seeds = 8
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHistory(t, uint64(seed))
				for range 40 {
					h.takeStep()
				}
				for _, m := range h.machines {
					h.checkRestore(m)
				}
			})
		})
	}
}

// A restore does not pass over a line without a word when that has lost its only part of the appliance.
func TestVanishedLineIsNamed(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		moved := h.checkRestore(h.machines[0])
		h.backUp(moved, fault{})
		part := moved.complete.files[0]
		must.Succeed(t, os.Remove(filepath.Join(h.to, part)))
		if out, err := h.restore(moved, "", true); err == nil || !strings.Contains(out, part+" is missing") {
			t.Error(out)
		}
	})
}

// The services go on while the appliance's part fails, but a restore takes the recordings that its database has.
func TestRecordingsMatchTheDatabase(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		must.Succeed(t, os.RemoveAll(m.locateRecording(1)), os.Remove(m.node.Core.Store.Database))
		h.backUp(m, fault{kind: "lost database"})
		if h.checkRestore(m) == nil {
			t.Error("the restore lacks data")
		}
	})
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{
		T: t, Rand: rand.New(rand.NewPCG(seed, 0)), key: must.Get(age.GenerateX25519Identity())(t),
		keyFile: filepath.Join(t.TempDir(), "key"), to: filepath.Join(t.TempDir(), "share"),
		damaged: map[string]bool{},
	}
	m := h.newMachine()
	must.Succeed(t, os.Mkdir(h.to, 0o700), os.WriteFile(h.keyFile, []byte(h.key.String()), 0o600), os.WriteFile(m.node.Core.Dir+"/seed", []byte("seed"), 0o600))
	h.machines = append(h.machines, m)
	m.changeData()
	h.backUp(m, fault{})
	return h
}

func (h *history) takeStep() {
	if <-time.After(time.Minute); h.IntN(8) == 0 {
		<-time.After(7 * time.Hour) // full backups become due, and old ones expire
	}
	m := h.machines[h.IntN(len(h.machines))]
	switch event := h.IntN(12); {
	case event < 2:
		h.damageFile(m)
	case event < 5 || m.stopped:
		if restored := h.checkRestore(m); restored != nil && len(h.machines) < 4 && h.IntN(2) == 0 {
			m.stopped = m.stopped || h.IntN(2) == 0 // a move, or else a drill
			h.machines = append(h.machines, restored)
			h.backUp(restored, fault{})
		}
	case event < 8:
		m.changeData()
		h.backUp(m, fault{kind: []string{"missing", "full", "kill"}[event-5], after: h.IntN(7)})
	default:
		m.changeData()
		h.backUp(m, fault{})
	}
}

// damageFile truncates, modifies or deletes a file of the machine's newest complete set.
func (h *history) damageFile(m *machine) {
	name := m.complete.files[h.IntN(len(m.complete.files))]
	file, kind, position := filepath.Join(h.to, name), h.IntN(3), h.Float64()
	data, err := os.ReadFile(file)
	if err != nil || h.damaged[name] {
		return
	}
	h.Logf("damage %d at %.2f of %s", kind, position, name)
	switch at := int(position * float64(len(data))); kind {
	case 0:
		err = os.Remove(file)
	case 1:
		err = os.Truncate(file, int64(at))
	default:
		data[at] ^= 0x80
		err = os.WriteFile(file, data, 0o600)
	}
	must.Succeed(h, err)
	h.damaged[name] = true
}

func (h *history) listDamaged(files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool { return !h.damaged[name] })
}

func (h *history) hasFile(name string) bool {
	_, err := os.Stat(filepath.Join(h.to, name))
	return err == nil
}

// backUp makes a set, and checks what the machine reports.
func (h *history) backUp(m *machine, f fault) {
	if f.kind == "missing" { // an empty mount point
		must.Succeed(h, os.Rename(h.to, h.to+".away"), os.Mkdir(h.to, 0o700))
		defer func() { must.Succeed(h, os.Remove(h.to), os.Rename(h.to+".away", h.to)) }()
	}
	files, overlap, err := m.writeSet(f)
	h.Logf("line %s backs up version %d with %+v: %v", m.line, m.state.version, f, err)
	if err != nil {
		if f.kind == "" {
			h.Fatal("the backup has failed without a fault")
		}
		return
	}
	m.complete = modelSet{m.state, slices.Concat(files, m.listCopies())}
	if bad := h.listDamaged(m.complete.files); len(bad) > 0 || f.kind == "missing" {
		h.Fatalf("the set is complete despite %q", bad)
	}
	var possible, certain bool
	for _, other := range h.machines {
		if other != m {
			since := pickLater(m.began, time.Now().Add(-2*time.Hour))
			possible, certain = possible || other.wroteAfter(m.began, false), certain || other.wroteAfter(since, true)
		}
	}
	if overlap == "" && certain || overlap != "" && !possible {
		h.Fatalf("overlap: %q", overlap)
	}
}

// wroteAfter reports whether the appliance has stored a part after a time, optionally one that is still intact.
func (m *machine) wroteAfter(t time.Time, intact bool) bool {
	return slices.ContainsFunc(m.coreParts, func(n backup.Name) bool {
		return n.Made.After(t) && (!intact || !m.h.damaged["core/"+n.String()] && m.h.hasFile("core/"+n.String()))
	})
}

func (h *history) restore(m *machine, line string, verify bool) (string, error) {
	var out strings.Builder
	err := Restore(context.Background(), RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to, Line: line, Verify: verify}, m.node.ListTargets(), &out)
	return fmt.Sprintln(&out, err), err
}

// checkQuestion checks that a restore without a line asks if, and only if, the newest one overlaps another.
func (h *history) checkQuestion() {
	getLast := func(m *machine) time.Time { return m.coreParts[len(m.coreParts)-1].Made }
	newest := slices.MaxFunc(h.machines, func(a, b *machine) int { return getLast(a).Compare(getLast(b)) })
	if !newest.wroteAfter(getLast(newest).Add(-time.Second), true) {
		return
	}
	overlaps := func(intact bool) bool {
		return slices.ContainsFunc(h.machines, func(m *machine) bool { return m != newest && m.wroteAfter(newest.began, intact) })
	}
	out, _ := h.restore(h.newMachine(), "", true)
	if asked := strings.Contains(out, "--line "+newest.line); asked && !overlaps(false) || !asked && overlaps(true) {
		h.Fatalf("asked for a line: %t\n%s", asked, out)
	}
}

// checkRestore verifies and restores a machine's line. It returns the new machine if that has all the data.
func (h *history) checkRestore(of *machine) *machine {
	h.checkQuestion()
	want, m := of.complete, h.newMachine()
	if i := slices.IndexFunc(want.files, func(name string) bool { return !h.hasFile(name) && !h.damaged[name] }); i >= 0 {
		// Another line expires a set that has reached its age. The machine itself never does.
		if !slices.ContainsFunc(h.machines, func(o *machine) bool { return o != of && o.triedAt.Sub(of.completeAt) > 5*time.Hour }) {
			h.Fatalf("%s of the last complete set was pruned", want.files[i])
		}
		return nil
	}
	verified, verifyErr := h.restore(m, of.line, true)
	out, err := h.restore(m, of.line, false)
	h.Logf("restore of line %s: %v", of.line, err)
	namesDamage := func(text string) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(h.damaged)), func(name string) bool { return strings.Contains(text, filepath.Base(name)) })
	}
	bad := h.listDamaged(want.files)
	// With a part and the manifest both gone, nothing in the destination has the name of that part.
	untraceable := len(bad) > 1 && slices.ContainsFunc(bad, func(name string) bool { return strings.HasPrefix(name, manifestDir) })
	if err != nil {
		// A part without a readable header may be of any line, so it stops the restore of each.
		hasNoPart := strings.Contains(out, "has no readable backup") && !of.wroteAfter(time.Time{}, true)
		if verifyErr == nil || !namesDamage(err.Error()) && !hasNoPart && !untraceable || strings.Contains(err.Error(), "recordings") {
			h.Fatalf("damaged: %q\nverification: %s\nrestore: %s", bad, verified, out)
		}
		return nil
	}
	got, others := m.readState()
	whole := got.version >= want.version && got.equal(of.states[got.version]) && slices.Min(others) >= got.version
	for _, version := range append(others, got.version) {
		if _, ok := of.states[version]; !ok {
			h.Fatalf("version %d is of another line:\n%s", version, out)
		}
	}
	switch {
	case untraceable:
	case got.version > want.version && !whole: // a later set that was not finished
		if verifyErr == nil || !namesEachLoss(out, got, of.states[got.version], others[0]) {
			h.Fatalf("got %v with services at %v\nverification: %s\nrestore: %s", got, others, verified, out)
		}
	case len(bad) == 0 && !whole, !whole && (verifyErr == nil || !namesDamage(out)), verifyErr != nil && !namesDamage(verified):
		h.Fatalf("got %v with services at %v, want %v; damaged: %q\nverification: %s\nrestore: %s", got, others, want.state, bad, verified, out)
	}
	if !whole {
		return nil
	}
	line := must.Get(m.node.Core.readLine())(h)
	if lineage.FormatID(line.Parent) != of.line && len(bad) == 0 {
		h.Fatalf("the parent is %q", line.Parent)
	}
	m.line, m.began, m.state, m.states = line.ID, time.Now(), got, maps.Clone(of.states)
	return m
}

func namesEachLoss(out string, got, want state, identity int) bool {
	hasOtherList := strings.Contains(out, "than the set: recordings") || strings.Contains(out, "list of recordings") ||
		strings.Contains(out, `no backup of "recordings"`)
	return !slices.ContainsFunc(want.blobs, func(n int) bool {
		return !slices.Contains(got.blobs, n) && !strings.Contains(out, formatBlobName(n)) ||
			!slices.Contains(got.recordings, n) && !strings.Contains(out, formatRecordingName(n)) && !hasOtherList
	}) && (identity >= got.version || strings.Contains(out, `"identity" is older than the set`))
}

// listCopies returns the paths of the copies that the machine's data needs.
func (m *machine) listCopies() (files []string) {
	for _, n := range m.state.blobs {
		files = append(files, "core/message-files/"+formatBlobName(n))
	}
	for _, n := range m.state.recordings {
		found := must.Get(fs.Glob(os.DirFS(m.h.to), "core/recordings/"+formatRecordingName(n)+".*"))(m.h)
		if files = append(files, found...); len(found) != 1 {
			m.h.Fatalf("recording %d has the copies %q", n, found)
		}
	}
	return files
}
