package backups

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// machine is an appliance with two services, small databases, and the real code of backups in one process.
type machine struct {
	h       *history
	node    Node
	blobs   blobDirectory
	line    string
	began   time.Time
	stopped bool

	state               state
	states              map[int]state // of this line and its ancestors, by version
	coreParts           []backup.Name
	complete            modelSet
	completeAt, triedAt time.Time
}

// state is a machine's data. Blobs and recordings are numbered by the version that added them.
type state struct {
	version           int
	blobs, recordings []int
}

func (s state) equal(o state) bool {
	return s.version == o.version && slices.Equal(s.blobs, o.blobs) && slices.Equal(s.recordings, o.recordings)
}

func formatBlobName(n int) string      { return fmt.Sprintf("blob-%04d", n) }
func formatRecordingName(n int) string { return fmt.Sprintf("20260301T120000Z-%04d", n) }
func generateContent(n int) []byte     { return bytes.Repeat(fmt.Append(nil, n, " "), 500) }

type noLosses struct{}

func (noLosses) IsLost() bool         { return false }
func (noLosses) RecordRestore() error { return nil }

// blobDirectory is a BlobStore whose list is one row of the database.
type blobDirectory string

func (blobDirectory) List(ctx context.Context, db *store.Store, _ map[string]int64) (list []File, err error) {
	err = db.View(ctx, func(tx *store.Tx) error {
		_, err := sharedstate.Get(tx, "blobs", time.Time{}, &list)
		return err
	})
	return list, err
}

func (d blobDirectory) SetDigest(ctx context.Context, db *store.Store, blob File) error {
	list, err := d.List(ctx, db, nil)
	if err != nil {
		return err
	}
	list[slices.IndexFunc(list, func(f File) bool { return f.Name == blob.Name })] = blob
	return db.Update(ctx, func(tx *store.Tx) error { return sharedstate.Put(tx, "blobs", list, time.Time{}) })
}

func (d blobDirectory) Get(_ context.Context, name string) (io.ReadCloser, int64, error) {
	data, err := os.ReadFile(filepath.Join(string(d), name))
	return io.NopCloser(bytes.NewReader(data)), int64(len(data)), err
}

func (d blobDirectory) Put(_ context.Context, name string, content io.Reader, _ int64) error {
	data, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(string(d), name), data, 0o600)
}

func (blobDirectory) IsBlobName(name string) bool { return strings.HasPrefix(name, "blob-") }

func (h *history) newMachine() *machine {
	dir, domains := h.TempDir(), []*store.Domain{sharedstate.Domain}
	m := &machine{h: h, blobs: blobDirectory(h.TempDir()), line: "original", states: map[int]state{}}
	m.node.Config.Backup = config.Backup{
		Keys: []string{h.key.Recipient().String()}, To: []string{h.to}, EveryHours: 1, FullHours: 5, Recordings: true,
	}
	m.node.Core = Target{
		Name: supervisor.Core, Dir: dir, Files: []string{"seed"}, Store: store.Config{Database: dir + "/core.db", Domains: domains},
		Markers: noLosses{}, OpenBlobs: func() (BlobStore, error) { return m.blobs, nil },
	}
	for _, name := range []string{"identity", kmsName} {
		data := &supervisor.Data{Name: name, Dir: filepath.Join(dir, name), Domains: domains}
		must.Succeed(h, os.Mkdir(data.Dir, 0o700))
		m.node.Services = append(m.node.Services, supervisor.Descriptor{Service: supervisor.Service{Name: name}, Configured: true, Data: data})
	}
	return m
}

func (m *machine) updateDatabases(update func(*store.Tx) error) {
	for _, target := range m.node.ListTargets() {
		if target.hasDatabase() {
			db := must.Get(store.Open(m.h.Context(), target.Store))(m.h)
			must.Succeed(m.h, db.Update(m.h.Context(), update), db.Close())
		}
	}
}

func (m *machine) locateRecording(n int) string {
	return filepath.Join(m.node.describeRecordings().recordings, formatRecordingName(n))
}

// changeData adds a blob and a recording, and deletes all but the last three.
func (m *machine) changeData() {
	m.h.versions++
	n := m.h.versions
	kept := append(slices.Clone(m.state.blobs), n)
	must.Succeed(m.h, m.blobs.Put(m.h.Context(), formatBlobName(n), bytes.NewReader(generateContent(n)), 0),
		os.MkdirAll(m.locateRecording(n), 0o700), os.WriteFile(m.locateRecording(n)+"/audio", generateContent(n), 0o600))
	if len(kept) > 3 {
		must.Succeed(m.h, os.Remove(filepath.Join(string(m.blobs), formatBlobName(kept[0]))), os.RemoveAll(m.locateRecording(kept[0])))
		kept = kept[1:]
	}
	var blobs []File
	for _, n := range kept {
		blobs = append(blobs, File{formatBlobName(n), int64(len(generateContent(n))), hashBytes(generateContent(n))})
	}
	m.updateDatabases(func(tx *store.Tx) error {
		if err := sharedstate.Put(tx, "blobs", blobs, time.Time{}); err != nil {
			return err
		}
		return sharedstate.Put(tx, "version", n, time.Time{})
	})
	m.state = state{n, kept, kept}
	m.states[n] = m.state
}

// readState returns the appliance's data, and the versions of its services.
func (m *machine) readState() (s state, services []int) {
	m.updateDatabases(func(tx *store.Tx) error {
		_, err := sharedstate.Get(tx, "version", time.Time{}, &s.version)
		services = append(services, s.version)
		return err
	})
	for n := range m.h.versions + 1 {
		for file, list := range map[string]*[]int{filepath.Join(string(m.blobs), formatBlobName(n)): &s.blobs, m.locateRecording(n) + "/audio": &s.recordings} {
			if data, err := os.ReadFile(file); err == nil {
				if *list = append(*list, n); !bytes.Equal(data, generateContent(n)) {
					m.h.Fatalf("%s was restored with other content", file)
				}
			}
		}
	}
	s.version = services[0]
	return s, services[1:]
}

// fault affects one set. A full destination refuses one upload in two, and a kill is final.
type fault struct {
	kind  string
	after int // uploads that succeed first
}

// observedPlace injects faults into uploads, and tells the model of those that succeed.
type observedPlace struct {
	destination.Place
	before func(name string) error
	after  func(name string)
}

func (p observedPlace) Put(ctx context.Context, name string, from *os.File) error {
	err := p.before(name)
	if err == nil {
		err = p.Place.Put(ctx, name, from)
	}
	if err == nil {
		p.after(name)
	}
	return err
}

// writeSet starts from what is on the disk, as after a kill, and has each process make its part. If the
// machine reports the set as complete, it returns the paths of its parts and its manifest.
func (m *machine) writeSet(f fault) (files []string, overlap string, _ error) {
	h, log, schedule := m.h, slog.New(slog.DiscardHandler), ScheduleOf(m.node.Config.Backup)
	ctx, kill := context.WithCancel(h.Context())
	defer kill()
	m.triedAt, schedule.Keep = time.Now(), 6*time.Hour
	c, d := NewCoordinator(m.node, nil, log), must.Get(schedule.openWriter(h.to, m.node.Core, ""))(h)
	for _, dir := range []string{"core", "core/message-files", "core/recordings", manifestDir, "identity", kmsName} {
		d.places.Store(dir, observedPlace{must.Get(d.open(dir))(h), func(string) error {
			if f.after--; f.after < 0 && f.kind == "kill" {
				kill()
			} else if f.after < 0 && f.kind == "full" && h.IntN(2) == 0 {
				return syscall.ENOSPC
			}
			return ctx.Err()
		}, func(name string) {
			delete(h.damaged, dir+"/"+name)
			if n, ok := backup.ParseName(name); ok {
				files = append(files, dir+"/"+name, dir+"/"+n.Full().String())
				if n.Of == supervisor.Core {
					m.coreParts = append(m.coreParts, n)
				}
			} else if dir == manifestDir {
				files = append(files, dir+"/"+name)
			}
		}})
	}
	for _, target := range moveToEnd(m.node.ListTargets(), Target.isKMS) {
		<-time.After(time.Second)
		r := route{to: h.to, open: d.open, line: c.line, getOrder: func() order { return c.buildOrder(d, c.readParts(h.to), target.Name) }}
		cfg := must.Get(schedule.configureKeeper(target, r, "test", log))(h)
		cfg.Follow = func() time.Time { return time.Now().Add(-time.Second) }
		if must.Get(regular.Open(cfg))(h).Step(ctx, time.Now()); ctx.Err() != nil {
			return nil, "", ctx.Err()
		}
	}
	parts := c.readParts(h.to)
	set := parts.describeSet(h.to, false, time.Now())
	if set.State != adminops.BackupComplete {
		return nil, "", fmt.Errorf("%+v", set.Parts)
	}
	err := c.finishSet(ctx, d, parts, set)
	if err == nil {
		m.completeAt, err = m.triedAt, c.saveSet(set)
	}
	return slices.Compact(files), parts[0].Overlap, err
}
