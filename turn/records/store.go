package records

import (
	"bytes"
	"maps"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// maxHeld bounds the memory of the held records, which is about 700 bytes for a browser's.
const maxHeld = 1 << 18

// Config configures [Open].
type Config struct {
	// Path is the file. Only one store may have it open.
	Path  string
	Owner Owner

	sync func(*os.File) error // lets a test slow the disk down
}

// Server is the TURN server of a store. The store calls it without holding a lock.
type Server interface {
	// ListRecordIDs returns the IDs of the live allocations that have a record.
	ListRecordIDs() []string
	// MakeRecord returns the present record of a live allocation, or nil.
	MakeRecord(id string) *Record
	// ApplyRecords follows a merge that has changed what [Store.Find] returns for the IDs.
	ApplyRecords(ids []string)
}

// Store has the records of a relay. It is safe for concurrent use. Its lock may be taken under any other.
type Store struct {
	owner    Owner
	file     *file
	server   atomic.Pointer[Server]
	standbys atomic.Pointer[AwaitStandbys]
	shared   atomic.Bool // other relays may have copies of its records
	expected atomic.Pointer[time.Time]
	revision atomic.Uint64 // the highest that it has issued or seen

	saved, replayed, writeErrors atomic.Uint64
	skipped                      map[Reason]*atomic.Uint64

	mu            sync.Mutex
	held          map[string]*Record
	heldPaths     map[Path][]*Record
	ends          map[string]end
	terminations  int    // among the ends
	position      uint64 // counts the changes
	terminatedAt  uint64 // the position of the last termination
	subscriptions []*Subscription
}

// Open loads the file, and keeps it up to date until [Store.Close]. It cannot fail: what it cannot read is
// skipped, and [Store.Err] reports what it cannot write.
func Open(cfg Config) *Store {
	s := &Store{owner: cfg.Owner, skipped: map[Reason]*atomic.Uint64{}, held: map[string]*Record{}, heldPaths: map[Path][]*Record{}, ends: map[string]end{}}
	for _, reason := range Reasons {
		s.skipped[reason] = new(atomic.Uint64)
	}
	s.file = openFile(s, cfg)
	return s
}

// Close appends the last changes, and waits two seconds at most for the disk. After it, another process may
// open the file. Close the server first.
func (s *Store) Close() { s.file.close() }

// Err returns why the file is out of date, or nil. The store tries again every second.
func (s *Store) Err() error { return s.file.getResult().err }

// SetServer connects the store's only server, before that has any allocation.
func (s *Store) SetServer(server Server) { s.server.Store(&server) }

// NextRevision returns a revision above all that the store has seen. Revisions follow the wall clock, so
// that those of relays that cannot reach each other are comparable too.
func (s *Store) NextRevision() uint64 {
	s.observeRevision(uint64(max(time.Now().UnixNano(), 0)))
	return s.revision.Add(1)
}

func (s *Store) observeRevision(seen uint64) {
	for last := s.revision.Load(); last < seen && !s.revision.CompareAndSwap(last, seen); {
		last = s.revision.Load()
	}
}

func (s *Store) getPosition() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.position
}

// NoteChange says that a live allocation has a new revision.
func (s *Store) NoteChange(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.publish(id)
}

// Put merges the record of an allocation that the server is about to remove: an end, or a live record
// that the store is to hold.
func (s *Store) Put(r *Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.merge(r)
}

// Merge accepts whole frames from a peer's [Subscription]. When it returns, the server has replayed those
// whose addresses it has, and has removed the allocations that have ended. The caller authenticates the
// peer, which may have another Owner.
//
// Lifetimes count from encoded, a time of this machine that is no later than the encoding, so the peer's
// clock does not matter. Merge returns how many records were damaged, too many, or not taken by accept.
func (s *Store) Merge(frames []byte, encoded time.Time, accept func(*Record) bool) (skipped int) {
	s.shared.Store(true)
	var changed []string
	skip := func(reason Reason) {
		skipped++
		s.noteSkipped(reason)
	}
	server := s.server.Load()
	for in := newScanner(bytes.NewReader(frames), skip); ; {
		body, ok := in.readBody()
		if !ok {
			break
		}
		r, err := decodePeerBody(body, encoded)
		if err != nil {
			skip(Damaged)
			continue
		} else if accept != nil && !accept(r) {
			skip(Foreign)
			continue
		}
		if r.State == Live && server != nil {
			if live := (*server).MakeRecord(r.ID); live != nil && live.Revision >= r.Revision {
				continue
			}
		}
		s.mu.Lock()
		wasRefused := r.State == Live && s.forgetRefusal(r.ID)
		if s.isFull(r) {
			skip(Overflow)
		} else if s.merge(r) || wasRefused {
			changed = append(changed, r.ID)
		}
		s.mu.Unlock()
	}
	if server != nil && len(changed) > 0 {
		(*server).ApplyRecords(changed)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range changed {
		s.removeIfStale(id, time.Now())
	}
	return skipped
}

// isFull reports whether a record would be one too many to hold. The lock is held.
func (s *Store) isFull(r *Record) bool {
	_, ended := s.ends[r.ID]
	return r.State == Live && !ended && s.held[r.ID] == nil && len(s.held) >= maxHeld
}

// ExpectRecords says that records of other relays may be missing until a time, which replaces an earlier one.
func (s *Store) ExpectRecords(until time.Time) { s.expected.Store(&until) }

// IsExpecting reports whether the time of [Store.ExpectRecords] is still ahead.
func (s *Store) IsExpecting() bool {
	until := s.expected.Load()
	return until != nil && time.Now().Before(*until)
}

// merge reports whether the record is news. The lock is held.
func (s *Store) merge(r *Record) bool {
	s.observeRevision(r.Revision)
	if _, ended := s.ends[r.ID]; ended || r.State != Live {
		return s.mergeEnd(r)
	}
	switch old := s.held[r.ID]; {
	case s.isFull(r):
		s.noteSkipped(Overflow)
		return false
	case old != nil && !r.isNewer(old):
		return false
	}
	s.hold(r)
	s.publish(r.ID)
	return true
}

// hold adds or replaces a held record. The lock is held.
func (s *Store) hold(r *Record) {
	if old := s.held[r.ID]; old != nil { // in place, so that a scan does not miss it
		s.removePaths(old)
	}
	s.held[r.ID] = r
	for _, p := range [...]Path{r.Path, r.Next} {
		if p.Client.IsValid() {
			s.heldPaths[p] = append(s.heldPaths[p], r)
		}
	}
}

// removeHeld is called with the lock.
func (s *Store) removeHeld(id string) {
	r := s.held[id]
	if r == nil {
		return
	}
	delete(s.held, id)
	if s.removePaths(r); len(s.held) == 0 { // a map does not shrink
		s.held, s.heldPaths = map[string]*Record{}, map[Path][]*Record{}
	}
}

// removePaths is called with the lock.
func (s *Store) removePaths(r *Record) {
	for _, p := range [...]Path{r.Path, r.Next} {
		if rest := slices.DeleteFunc(s.heldPaths[p], func(other *Record) bool { return other == r }); len(rest) > 0 {
			s.heldPaths[p] = rest
		} else {
			delete(s.heldPaths, p)
		}
	}
}

// removeIfStale is called with the lock.
func (s *Store) removeIfStale(id string, now time.Time) {
	if r := s.held[id]; r != nil && !r.KeepUntil.After(now) {
		s.removeHeld(id)
		s.noteSkipped(Stale)
	}
}

// removeExpired forgets the records of which no copy can be live, and the clients of other expired ones.
func (s *Store) removeExpired() {
	now := time.Now()
	scanInChunks(s, &s.held, func(id string, r *Record) {
		if !r.Expires.After(now) && r.Origin.IsValid() {
			s.hold(r.removeClient())
		}
		s.removeIfStale(id, now)
	})
	scanInChunks(s, &s.ends, func(id string, e end) {
		if !e.keepUntil.After(now) {
			s.removeEnd(id)
		}
	})
}

// scanInChunks calls visit with the lock for the entries of one of the store's maps. It releases the lock
// between chunks, because requests wait for it. It may miss the entries that are added meanwhile.
func scanInChunks[V any](s *Store, entries *map[string]V, visit func(id string, v V)) {
	const chunk = 1024
	s.mu.Lock()
	defer s.mu.Unlock()
	count := 0
	for id, v := range *entries {
		visit(id, v)
		if count++; count%chunk == 0 {
			s.mu.Unlock()
			runtime.Gosched()
			s.mu.Lock()
		}
	}
}

// Find returns the end or the held record of an allocation, or nil.
func (s *Store) Find(id string) *Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := s.ends[id]; ok {
		return &Record{ID: id, State: e.state, KeepUntil: e.keepUntil}
	}
	return s.held[id]
}

// ListHeld returns the held records, of which some may have expired.
func (s *Store) ListHeld() []*Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.held))
}

// HoldsPath reports whether a held record that has not expired has a 5-tuple, or is moving to it.
func (s *Store) HoldsPath(p Path) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.heldPaths[p], func(r *Record) bool { return r.Expires.After(time.Now()) })
}

// Release stops holding a record, because the server has its allocation. A newer record stays.
func (s *Store) Release(r *Record, replayed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if held := s.held[r.ID]; held != nil && held.Revision <= r.Revision {
		s.removeHeld(r.ID)
	}
	if replayed {
		s.replayed.Add(1)
	}
}

// Skip ends a held record that the server refuses to replay.
func (s *Store) Skip(r *Record, reason Reason) {
	s.Put(&Record{ID: r.ID, State: Refused, KeepUntil: r.KeepUntil})
	s.noteSkipped(reason)
}

// findCurrent returns the newest record of an allocation, held or live, or nil. A record is in the store
// before it leaves the server, and in the server before it leaves the store.
func (s *Store) findCurrent(id string) *Record {
	stored, server := s.Find(id), s.server.Load()
	if server == nil || stored != nil && stored.State != Live {
		return stored
	}
	live := (*server).MakeRecord(id)
	if stored == nil && live == nil {
		return s.Find(id)
	}
	if stored == nil || live != nil && live.Revision > stored.Revision { // a replay may be incomplete
		return live
	}
	return stored
}

// listIDs returns the ID of every record. It looks at the store twice for the same reason as findCurrent.
func (s *Store) listIDs() []string {
	ids := map[string]struct{}{}
	addStored := func() {
		scanInChunks(s, &s.held, func(id string, _ *Record) { ids[id] = struct{}{} })
		scanInChunks(s, &s.ends, func(id string, _ end) { ids[id] = struct{}{} })
	}
	addStored()
	if server := s.server.Load(); server != nil {
		for _, id := range (*server).ListRecordIDs() {
			ids[id] = struct{}{}
		}
	}
	addStored()
	return slices.Collect(maps.Keys(ids))
}
