package roomcopy

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// The names of the copies on the disk.
const (
	allName     = "rooms"
	changesName = "changes"
)

const (
	// activeInterval bounds the age of the rules of a running meeting at a cut.
	activeInterval = 2 * time.Second
	retryInterval  = 250 * time.Millisecond
	// The pause between two reads of all rooms grows with their size, which keeps a site's link free.
	minPause      = 15 * time.Second
	pausePerRoom  = 5 * time.Millisecond
	pausePerSpace = 100 * time.Millisecond
)

// New reads the copies from the disk, which reports their problems itself.
func New(cfg Config) *Copy {
	c := &Copy{cfg: cfg, wake: make(chan struct{}, 1), merging: make(chan struct{}, 1), entries: map[string]*Entry{}}
	c.allAt, _ = cfg.Disk.Read(allName, &c.all)
	if c.all.NeedsChanges && len(cfg.Disk.List(changesName)) == 0 { // it may have had closures and removals
		cfg.Disk.ReportMissing(changesName)
	}
	return c
}

// Watch makes the node remember a room for as long as that has a meeting.
func (c *Copy) Watch(room string) {
	if c == nil || c.IsCutOff() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[room] == nil {
		c.entries[room] = &Entry{Room: room}
		select {
		case c.wake <- struct{}{}:
		default:
		}
	}
	c.entries[room].activeAt = time.Now()
}

// FollowActive keeps the watched rooms current and stores the site's changes, until the context ends.
func (c *Copy) FollowActive(ctx context.Context) error {
	var stored []Entry // read here, because the predecessor in an upgrade may have written until now
	if _, err := c.cfg.Disk.ReadAnyAge(changesName, &stored); err == nil {
		c.mu.Lock()
		for _, e := range stored {
			if e.isChanged() || e.Version > c.allAt.UnixMicro() {
				e.activeAt, c.entries[e.Room] = time.UnixMicro(e.Version), &e
			}
		}
		c.mu.Unlock()
	}
	for failed := false; ctx.Err() == nil; run.Sleep(ctx, retryInterval) {
		err := c.refreshActive(ctx)
		if err != nil && !failed {
			c.logFailure(ctx, err)
			if c.CanServe() { // a meeting may be newer than the copy of all rooms
				c.saveChanges()
			}
		}
		if failed = err != nil; !failed {
			select {
			case <-ctx.Done():
			case <-c.wake:
			case <-time.After(activeInterval - retryInterval):
			}
		}
	}
	return nil
}

// sweepEntries forgets the rooms that are no longer needed, and lists the others.
func (c *Copy) sweepEntries() (rooms []string, changed []Entry, synced bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for room, e := range c.entries {
		if c.cfg.HasMeeting(room) {
			e.activeAt = time.Now()
		}
		if e.isChanged() {
			changed = append(changed, *e)
		} else if !e.isActive() && (c.cfg.Disk == nil || c.allAt.After(e.activeAt)) { // the complete copy has caught up
			delete(c.entries, room)
		}
	}
	return slices.AppendSeq([]string{}, maps.Keys(c.entries)), changed, c.synced
}

func (c *Copy) refreshActive(ctx context.Context) error {
	rooms, changed, synced := c.sweepEntries()
	if synced && len(rooms) == 0 {
		return nil
	}
	err := c.mergeChanges(ctx, changed)
	if isInterrupted(ctx, err) {
		return err
	}
	if failure := c.refreshRooms(ctx, rooms); failure != nil {
		return failure
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.synced = true
	return err
}

// isInterrupted reports whether other rooms would fail too.
func isInterrupted(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() != nil || errors.Is(err, store.ErrUnavailable)
}

// refreshRooms reads rooms, and passes them to their meetings.
func (c *Copy) refreshRooms(ctx context.Context, rooms []string) error {
	began := time.Now()
	current, err := c.cfg.Database.ReadRooms(ctx, rooms)
	if err != nil {
		return err
	}
	defer c.cfg.Database.ApplyRooms(ctx, current.Rooms)
	c.mu.Lock()
	defer c.mu.Unlock()
	for room, r := range current.Rooms {
		if e := c.entries[room]; e != nil && !e.isChanged() && e.ReadAtMs <= began.UnixMilli() { // or a merge has overtaken the read
			e.Base, e.Record, e.Members, e.Version, e.ReadAtMs = r, r, current.Spaces[r.Space], began.UnixMicro(), began.UnixMilli()
		}
	}
	return nil
}

// mergeChanges gives each running meeting the other side's rules as soon as its own room is merged.
func (c *Copy) mergeChanges(ctx context.Context, changed []Entry) (failure error) {
	slices.SortFunc(changed, func(a, b Entry) int { return b.activeAt.Compare(a.activeAt) })
	merged := false
	for _, e := range changed {
		err := c.mergeEntry(ctx, e.Room)
		if merged = merged || err == nil; err == nil && c.cfg.HasMeeting(e.Room) {
			err = c.refreshRooms(ctx, []string{e.Room})
		}
		if failure = cmp.Or(err, failure); isInterrupted(ctx, err) {
			break
		}
	}
	if merged {
		c.saveChanges()
	}
	return failure
}

// HasChanges reports whether the site has changed or used a room during a cut, and the database lacks that.
func (c *Copy) HasChanges(room string) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[room]
	return e != nil && e.isChanged()
}

// HasRuleChanges is HasChanges without those of the room's code, which admit nobody.
func (c *Copy) HasRuleChanges(room string) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[room] == nil {
		return false
	}
	e := *c.entries[room]
	e.Record.Code, e.Record.CodeExpires = e.Base.Code, e.Base.CodeExpires
	return e.isChanged()
}

// GetRules returns the fields of the site's record that decide who may enter a room.
func (c *Copy) GetRules(room string) Record {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[room] == nil {
		return Record{}
	}
	r := c.entries[room].Record
	r.Code, r.CodeExpires, r.Met, r.FirstEpoch, r.LastEpoch, r.Phase, r.EndsAtMs = "", 0, false, 0, 0, 0, 0
	return r
}

// HasAnyChanges reports whether HasChanges is true for some room.
func (c *Copy) HasAnyChanges() bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if e.isChanged() {
			return true
		}
	}
	return false
}

// MergeFirst stores the site's changes of one room now, if there are any.
func (c *Copy) MergeFirst(ctx context.Context, room string) error {
	if !c.HasChanges(room) {
		return nil
	}
	err := c.mergeEntry(ctx, room)
	if err == nil {
		c.saveChanges()
	}
	return err
}

func (c *Copy) mergeEntry(ctx context.Context, room string) error {
	select {
	case c.merging <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-c.merging }()
	c.mu.Lock()
	e := c.entries[room]
	if e == nil || !e.isChanged() {
		c.mu.Unlock()
		return nil
	}
	merged, began := *e, time.Now()
	c.mu.Unlock()
	if err := c.cfg.Database.MergeRoom(ctx, merged); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e.Base, e.Created, e.ReadAtMs, e.activeAt = merged.Record, false, max(began.UnixMilli(), merged.ReadAtMs+1), time.Now()
	e.Base.Met, e.Record.Met = false, false
	return nil
}

// saveChanges writes the changed and the active rooms. It leaves it to the disk to report a failure.
func (c *Copy) saveChanges() {
	if c.cfg.Disk == nil {
		return
	}
	c.saving.Lock()
	defer c.saving.Unlock()
	_ = c.cfg.Disk.Write(changesName, time.Now(), c.ListEntries())
}

// FollowAll keeps the copy of all rooms current, until the context ends.
func (c *Copy) FollowAll(ctx context.Context) error {
	for pause, failed := time.Second, false; run.Sleep(ctx, pause); {
		began := time.Now()
		all, err := c.cfg.Database.ReadRooms(ctx, nil)
		if err != nil && !failed {
			c.logFailure(ctx, err)
		}
		if pause, failed = time.Second, err != nil; failed {
			continue
		}
		c.mu.Lock()
		c.all, c.allAt = all, began
		c.mu.Unlock()
		if c.cfg.Disk.FindProblems() != nil || len(c.cfg.Disk.List(changesName)) == 0 {
			c.saveChanges()
		}
		all.NeedsChanges = true
		_ = c.cfg.Disk.Write(allName, began, all) // the disk reports a failure
		pause = minPause + time.Duration(len(all.Rooms))*pausePerRoom + time.Duration(len(all.Spaces))*pausePerSpace
	}
	return nil
}

func (c *Copy) logFailure(ctx context.Context, err error) {
	if ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
		c.cfg.Log.Warn("local copy of the rooms not synchronized", "err", err)
	}
}
