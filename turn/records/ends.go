package records

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

const (
	// terminationRetention outlasts MaxLifetime, because a relay that is cut off may go on refreshing its copy.
	terminationRetention = 24 * time.Hour
	// maxEnds bounds the terminations and, apart from them, the other ends. It takes about 25 MB.
	maxEnds = 1 << 18
)

// end is what remains of an allocation that has ended.
type end struct {
	state     State
	keepUntil time.Time
	refused   *Record // for RestoreRefused, if this process has refused it
	position  uint64  // of the store before its last change
}

// mergeEnd merges an end, or any record of an allocation that has ended. The lock is held.
func (s *Store) mergeEnd(r *Record) bool {
	old, known := s.ends[r.ID]
	e := end{state: max(old.state, r.State), keepUntil: chooseLater(old.keepUntil, r.KeepUntil), position: s.position}
	if held := s.held[r.ID]; held != nil {
		e.keepUntil = chooseLater(e.keepUntil, held.KeepUntil)
		if s.removeHeld(r.ID); e.state == Refused {
			e.refused = held
		}
	}
	switch {
	case e.state == Terminated && old.state != Terminated:
		if s.terminations >= maxEnds {
			s.evictEnd(true)
		}
		s.terminations++
	case !known && len(s.ends)-s.terminations >= maxEnds:
		s.evictEnd(false)
	}
	s.ends[r.ID] = e
	if known && e.state == old.state && r.State != Live { // a live record shows that its sender lacks the end
		return false
	}
	if s.publish(r.ID); e.state == Terminated && old.state != Terminated {
		s.terminatedAt = s.position
	}
	return true
}

// forgetRefusal lets a live record replace a refusal, because this relay's settings may have changed since.
// It reports whether there was one. The lock is held.
func (s *Store) forgetRefusal(id string) bool {
	e := s.ends[id]
	if e.state != Refused {
		return false
	}
	if s.removeEnd(id); e.refused != nil {
		s.merge(e.refused) // it may be newer than the other relay's
	}
	return true
}

// RestoreRefused holds the refused records again whose relayed addresses the machine has lost. The relay that
// has such an address may still serve them, and sends them only when they change.
func (s *Store) RestoreRefused(lost []netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, e := range s.ends {
		if e.refused != nil && slices.Contains(lost, e.refused.Bound.Addr()) {
			s.forgetRefusal(id)
		}
	}
}

// evictEnd forgets a random termination, or a random other end. The lock is held.
func (s *Store) evictEnd(termination bool) {
	for id, e := range s.ends {
		if (e.state == Terminated) == termination {
			s.removeEnd(id)
			return
		}
	}
}

// removeEnd is called with the lock.
func (s *Store) removeEnd(id string) {
	if s.ends[id].state == Terminated {
		s.terminations--
	}
	if delete(s.ends, id); len(s.ends) == 0 { // a map does not shrink
		s.ends = map[string]end{}
	}
}

// forgetReleases forgets the ends between two positions, except terminations, once the file has no live
// record of them. Only another relay could still have one.
func (s *Store) forgetReleases(from, to uint64) {
	if s.shared.Load() {
		return
	}
	scanInChunks(s, &s.ends, func(id string, e end) {
		if e.state != Terminated && from <= e.position && e.position < to {
			s.removeEnd(id)
		}
	})
}

// Terminate records that the operator has ended an allocation, live or held. [Store.Confirm] follows it.
func (s *Store) Terminate(id string) {
	s.Put(&Record{ID: id, State: Terminated, KeepUntil: time.Now().Add(terminationRetention)})
}

// AwaitStandbys returns when every standby has merged a [Batch] with at least the position, or when it has
// given up on them. It returns the names of those that it did not reach.
type AwaitStandbys func(ctx context.Context, position uint64) (unreached []string)

// SetStandbyHook makes [Store.Confirm] wait for the standbys.
func (s *Store) SetStandbyHook(await AwaitStandbys) { s.standbys.Store(&await) }

// MarkShared says that other relays may have copies of the records from an earlier process. The store then
// keeps each end until those copies have expired. [Store.Subscribe] and [Store.Merge] imply it.
func (s *Store) MarkShared() { s.shared.Store(true) }

// Confirm waits until the termination of an allocation is on the disk and at the standbys. It returns
// at once if the allocation had no record. The error is that of [Store.Sync].
func (s *Store) Confirm(ctx context.Context, id string) (unreached []string, err error) {
	s.mu.Lock()
	terminated, position := s.ends[id].state == Terminated, s.terminatedAt
	s.mu.Unlock()
	if !terminated {
		return nil, nil
	}
	if await := s.standbys.Load(); await != nil {
		unreached = (*await)(ctx, position) // the file is written meanwhile
	}
	return unreached, s.file.awaitTerminations(ctx, position)
}

// Sync waits until all terminations so far, also those of peers, are on the disk. If they cannot be
// written, the error is an [*UnsavedError].
func (s *Store) Sync(ctx context.Context) error {
	return s.file.awaitTerminations(ctx, s.getLastTermination())
}

func (s *Store) getLastTermination() (position uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.terminatedAt
}
