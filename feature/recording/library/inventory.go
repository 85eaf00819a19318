package library

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	pollInterval = 5 * time.Second
	// scanInterval is the longest time between two scans of the directory while nothing changes in it.
	scanInterval = time.Minute
)

// inventory keeps the catalog's view of this node's directories up to date, and removes the copies
// of deleted recordings.
type inventory struct {
	*Library
	wake chan struct{}

	scanning   sync.Mutex
	registered map[string]string // descriptions, by the ID of the directory
	isLoaded   bool              // registered has what the catalog had at the start
	scannedAt  time.Time
	modifiedAt time.Time // of the directory, at the last scan
	running    []string  // rooms with a running part, at the last scan
	missing    []string  // recordings without files; nil until they have been reported

	removing sync.Mutex
}

func newInventory(l *Library) *inventory {
	return &inventory{Library: l, wake: make(chan struct{}, 1), registered: map[string]string{}}
}

func (v *inventory) run(ctx context.Context) error {
	v.exporter.removeLeftovers()
	var loggedAt time.Time
	for force := true; ctx.Err() == nil; {
		err := errors.Join(v.scan(ctx, force), v.removeDeleted(ctx))
		if err != nil && ctx.Err() == nil && time.Since(loggedAt) >= time.Minute {
			loggedAt = time.Now()
			v.cfg.Log.Warn("inventory of recordings failed", "err", err)
		}
		force = waitForWork(ctx, v.wake)
	}
	return nil
}

// waitForWork waits for at most pollInterval, and reports whether it was woken.
func waitForWork(ctx context.Context, wake <-chan struct{}) bool {
	select {
	case <-wake:
		return true
	case <-time.After(pollInterval):
	case <-ctx.Done():
	}
	return false
}

// scan registers the directories that are new or have changed.
func (v *inventory) scan(ctx context.Context, force bool) error {
	v.scanning.Lock()
	defer v.scanning.Unlock()
	info, err := os.Stat(v.cfg.Directory)
	if err != nil {
		return err
	}
	if !force && info.ModTime().Equal(v.modifiedAt) && time.Since(v.scannedAt) < scanInterval {
		if len(v.running) == 0 {
			return nil
		}
		return errors.Join(v.registerParts(ctx, v.running))
	}
	v.scannedAt = time.Time{} // until this scan has succeeded
	failure, err := v.registerParts(ctx, nil)
	if err != nil {
		return err
	}
	if err := errors.Join(failure, v.registerVideos(ctx), v.forgetMissing(ctx), v.reportMissing(ctx)); err != nil {
		return err
	}
	v.scannedAt, v.modifiedAt = time.Now(), info.ModTime()
	return nil
}

// scanRoom registers the parts of one room.
func (v *inventory) scanRoom(ctx context.Context, room string) error {
	v.scanning.Lock()
	defer v.scanning.Unlock()
	return errors.Join(v.registerParts(ctx, append([]string{room}, v.running...)))
}

// registerParts registers the parts of the given rooms, which include v.running, or of all if rooms is
// nil. failure is the first error that concerns only one part. It needs v.scanning.
func (v *inventory) registerParts(ctx context.Context, rooms []string) (failure, err error) {
	if err := v.loadRegistered(ctx); err != nil {
		return nil, err
	}
	parts, err := v.index.list(rooms)
	if err != nil {
		return nil, err
	}
	var running []string
	for _, p := range parts {
		err := v.registerPart(ctx, p)
		if _, outage := errors.AsType[*admin.UnavailableError](err); outage || ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
		if failure = cmp.Or(failure, err); p.Running {
			running = append(running, p.Room)
		}
	}
	if v.running = running; failure != nil {
		v.scannedAt = time.Time{} // so that the next scan tries again
	}
	return failure, nil
}

// loadRegistered reads what earlier processes have registered, so that a start does not write it again.
func (v *inventory) loadRegistered(ctx context.Context) error {
	if v.isLoaded {
		return nil
	}
	var dirs []catalog.Directory
	if err := v.view(ctx, func(tx *store.Tx) (err error) {
		dirs, err = catalog.ListSettledOnDisk(tx, v.cfg.Node)
		return err
	}); err != nil {
		return err
	}
	v.isLoaded = true
	for _, d := range dirs {
		v.registered[d.ID] = d.Description
	}
	return nil
}

// registerPart is called with v.scanning held.
func (v *inventory) registerPart(ctx context.Context, p Part) error {
	p.Journaled = v.journals.isCurrent(p.ID)
	description, err := json.Marshal(p)
	previous, known := v.registered[p.ID]
	if err != nil || previous == string(description) {
		return err
	}
	d := catalog.Directory{ID: p.ID, Room: p.Room, Node: v.cfg.Node, State: catalog.PartEnded, Ended: p.Started.Add(p.Duration), Description: string(description)}
	if p.Running {
		d.State = catalog.PartRunning
	} else if p.Moved {
		d.State = catalog.PartMoved
	}
	if d.Owner = p.SavedOwner; d.Owner == "" && !known && p.startedBy != "" {
		if d.Owner, err = v.cfg.Accounts.FindAccount(ctx, p.Room, p.startedBy); err != nil {
			return fmt.Errorf("find the owner of %s: %w", p.ID, err)
		}
	}
	// A further file in an earlier part would make backups copy that part again.
	isNew := p.Running || !known && v.isUnregistered(ctx, p.ID)
	if err := v.register(ctx, d, p.Continues); err != nil {
		return err
	}
	if isNew {
		if err := v.saveOwner(ctx, p.ID); err != nil { // a full disk must not stop the retention
			v.cfg.Log.Warn("owner not saved in the recording's directory", "recording", p.ID, "err", err)
		}
	}
	if !p.Running {
		notify(v.queue.wake)
	}
	return nil
}

func (v *inventory) register(ctx context.Context, d catalog.Directory, previous string) error {
	if err := v.update(ctx, func(tx *store.Tx) error { return catalog.RegisterDirectory(tx, d, previous, time.Now()) }); err != nil {
		return fmt.Errorf("register %s: %w", d.ID, err)
	}
	v.registered[d.ID] = d.Description
	return nil
}

// registerVideos also completes the removals that a crash has interrupted.
func (v *inventory) registerVideos(ctx context.Context) error {
	entries, err := os.ReadDir(v.cfg.Directory)
	for _, e := range entries {
		_, known := v.registered[e.Name()]
		if match := validVideoID().FindStringSubmatch(e.Name()); match != nil && !known && err == nil && v.storage.hasDirectory(e.Name()) {
			err = v.register(ctx, catalog.Directory{ID: e.Name(), Node: v.cfg.Node, State: catalog.Video}, match[1])
		} else if strings.HasPrefix(e.Name(), removedPrefix) {
			_ = os.RemoveAll(v.storage.locate(e.Name())) // the next scan tries again
		}
	}
	return err
}

// forgetMissing records the directories that the operator has removed.
func (v *inventory) forgetMissing(ctx context.Context) error {
	dirs, err := v.listFinished(ctx)
	for _, d := range dirs {
		if err == nil && !v.storage.hasDirectory(d.ID) {
			delete(v.registered, d.ID)
			err = v.update(ctx, func(tx *store.Tx) error { return catalog.MarkRemovedFromDisk(tx, d.ID) })
		}
	}
	return err
}

// reportMissing tells the operator of entries without files, as a restore leaves them.
func (v *inventory) reportMissing(ctx context.Context) error {
	var missing []string
	err := v.view(ctx, func(tx *store.Tx) (err error) {
		missing, err = catalog.ListMissing(tx, v.cfg.Bucket != nil)
		return err
	})
	if err != nil || v.missing != nil && slices.Equal(missing, v.missing) {
		return err
	}
	if len(missing) > len(v.missing) {
		v.cfg.Log.Warn("recordings in the catalog have no files", "count", len(missing), "directory", v.cfg.Directory)
	}
	if v.missing = append([]string{}, missing...); v.cfg.ReportMissing != nil {
		if err := v.cfg.ReportMissing(missing); err != nil { // a full disk must not stop the retention
			v.cfg.Log.Warn("list of missing recordings not saved", "err", err)
		}
	}
	return nil
}

func (v *inventory) listFinished(ctx context.Context) (dirs []catalog.Directory, err error) {
	err = v.view(ctx, func(tx *store.Tx) (err error) {
		dirs, err = catalog.ListFinishedOnDisk(tx, v.cfg.Node)
		return err
	})
	return dirs, err
}

// removeFromDisk removes this node's copy of a directory.
func (v *inventory) removeFromDisk(id string) error {
	v.scanning.Lock()
	defer v.scanning.Unlock()
	delete(v.registered, id)
	return v.storage.removeFromDisk(id)
}

// removeDeleted removes the directories of deleted recordings from this node and from the bucket.
func (v *inventory) removeDeleted(ctx context.Context) error {
	v.removing.Lock()
	defer v.removing.Unlock()
	var dirs []catalog.Directory
	err := v.view(ctx, func(tx *store.Tx) (err error) {
		dirs, err = catalog.ListRemovable(tx, v.cfg.Node)
		return err
	})
	bucketWorks := true
	for _, d := range dirs {
		local := d.OnDisk && d.Node == v.cfg.Node && d.State != catalog.PartRunning && v.cfg.Directory != ""
		var failure error
		if local {
			failure = v.removeFromDisk(d.ID)
		}
		if v.cfg.Bucket != nil && failure == nil { // also after an interrupted upload
			if !bucketWorks {
				continue
			}
			if failure = v.journals.remove(ctx, d.ID); failure == nil {
				failure = v.cfg.Bucket.Remove(ctx, d.ID)
			}
			if bucketWorks = failure == nil; bucketWorks {
				failure = v.update(ctx, func(tx *store.Tx) error { return catalog.MarkRemovedFromBucket(tx, d.ID) })
			} else {
				v.counters.bucketErrors.Add(1)
			}
		}
		if local && failure == nil {
			failure = v.update(ctx, func(tx *store.Tx) error { return catalog.MarkRemovedFromDisk(tx, d.ID) })
		}
		err = errors.Join(err, failure)
	}
	return err
}
