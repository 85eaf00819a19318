package issuer

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// Statuses is a verifier's copy of the issuer's status list. It is safe for concurrent use, and only
// LookUp and CatchUp need the issuer.
type Statuses struct {
	follower                *Follower // nil: a copy that follows no issuer
	changed, leaversChanged run.Bell

	mu       sync.RWMutex
	accounts map[string]AccountStatus // by digest
	devices  map[string]DeviceStatus
	last     int64
	checksum int64
	current  bool // it has caught up with the issuer since the process started
}

// NewStatuses returns an empty list that follows no issuer. Verifiers use Follower.Statuses.
func NewStatuses() *Statuses {
	return &Statuses{accounts: map[string]AccountStatus{}, devices: map[string]DeviceStatus{}}
}

// Statuses returns the status list, which Run keeps up to date.
func (f *Follower) Statuses() *Statuses { return f.status.list }

// Account returns what is known of an account. An ID without a record is active.
func (s *Statuses) Account(id string) AccountStatus {
	digest := DigestAccountID(id)
	s.mu.RLock()
	a, listed := s.accounts[digest]
	s.mu.RUnlock()
	if a.ID = id; !listed {
		a.State = AccountActive
	}
	if a.IsActive() && s.follower != nil && s.follower.status.unsupported.Load() && s.follower.IsDisabled(id) {
		a.State = AccountDisabled
	}
	return a
}

// Device returns what is known of a device.
func (s *Statuses) Device(id string) DeviceState {
	s.mu.RLock()
	d, listed := s.devices[id]
	s.mu.RUnlock()
	switch {
	case d.Wiped:
		return DeviceWiped
	case listed || s.follower != nil && s.follower.SignedOut(id):
		return DeviceEnded
	}
	return DeviceActive
}

// ListLeavers returns the accounts that are not active, ordered by ID. Until current is true, they
// come from a stored copy of any age.
func (s *Statuses) ListLeavers() (leavers []AccountStatus, current bool) {
	s.mu.RLock()
	for _, a := range s.accounts {
		if !a.IsActive() {
			leavers = append(leavers, a)
		}
	}
	current = s.current
	s.mu.RUnlock()
	slices.SortFunc(leavers, func(a, b AccountStatus) int { return cmp.Compare(a.ID, b.ID) })
	return leavers, current
}

// Changed returns a channel that is closed at the next change. Call it before reading.
func (s *Statuses) Changed() <-chan struct{} { return s.changed.Wait() }

// LeaversChanged is like Changed, for the results of ListLeavers only.
func (s *Statuses) LeaversChanged() <-chan struct{} { return s.leaversChanged.Wait() }

// Apply adds the records of a verified page.
func (s *Statuses) Apply(page StatusPage) { s.update(page, false) }

// update adds the records of a page, or replaces all records with them.
func (s *Statuses) update(page StatusPage, replace bool) {
	s.mu.Lock()
	if replace {
		clear(s.accounts)
		clear(s.devices)
		s.checksum = 0
	}
	leaversChanged := replace || !s.current
	for _, a := range page.Accounts {
		if a.Digest == "" {
			a.Digest = DigestAccountID(a.ID)
		}
		previous, listed := s.accounts[a.Digest]
		leaversChanged = leaversChanged || !a.IsActive() || listed && !previous.IsActive()
		s.checksum += ToChecksumTerm(a.Number) - ToChecksumTerm(previous.Number)
		s.accounts[a.Digest] = a
	}
	for _, d := range page.Devices {
		s.devices[d.ID] = d
	}
	s.last, s.current = page.Last, s.current || !page.More
	s.mu.Unlock()
	s.changed.Ring()
	if leaversChanged {
		s.leaversChanged.Ring()
	}
}

func (s *Statuses) readPosition() (last int64, current bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.last, s.current
}

// isContinuedBy reports whether adding a page would make the copy equal to the issuer's list.
func (s *Statuses) isContinuedBy(page StatusPage) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	numbers := map[string]int64{} // an account that changed during the download occurs twice
	for _, a := range page.Accounts {
		numbers[a.Digest] = a.Number
	}
	checksum := s.checksum
	for digest, number := range numbers {
		checksum += ToChecksumTerm(number) - ToChecksumTerm(s.accounts[digest].Number)
	}
	return page.After <= s.last && s.last <= page.Last && checksum == page.Checksum
}

// compactRecords drops the expired records, and returns all others as one page.
func (s *Statuses) compactRecords(now time.Time) StatusPage {
	s.mu.Lock()
	maps.DeleteFunc(s.devices, func(_ string, d DeviceStatus) bool { return !d.isPermanent() && d.Until.Before(now) })
	s.mu.Unlock()
	s.mu.RLock()
	defer s.mu.RUnlock()
	return StatusPage{Last: s.last, Checksum: s.checksum, Accounts: slices.Collect(maps.Values(s.accounts)), Devices: slices.Collect(maps.Values(s.devices))}
}
