package gateway

import (
	"errors"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

var (
	errStopping    = errors.New("the gateway is shutting down")
	errGatewayFull = errors.New("the gateway is at its call limit")
	errSourceFull  = errors.New("the source is over its fair share of calls")
	errTrunkFull   = errors.New("the trunk is at its call limit")

	errEmergencyOnly = errors.New("only emergency calls are possible without the database")
)

// callTable holds the calls in progress and enforces the limits on their number.
type callTable struct {
	maxCalls      int
	isOverloaded  func() bool
	checkSettings func() error // store.Fallback.CheckSettings
	running       sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	byID    map[string]*tableEntry
	onTrunk map[string]int
	shares  ratelimit.Shares
}

type tableEntry struct {
	call   *call
	trunk  string
	source netip.Prefix // of an unauthenticated caller
}

func newCallTable(maxCalls int) *callTable {
	return &callTable{
		maxCalls: maxCalls, isOverloaded: func() bool { return false }, checkSettings: func() error { return nil },
		byID: map[string]*tableEntry{}, onTrunk: map[string]int{},
	}
}

// add admits a call. source is valid only for an unauthenticated caller, which gets a fair share of
// the capacity and none of its last tenth.
func (t *callTable) add(c *call, source netip.Addr) error {
	entry := &tableEntry{call: c}
	t.mu.Lock()
	defer t.mu.Unlock()
	left := t.maxCalls - len(t.byID)
	if source.IsValid() {
		entry.source, left = ratelimit.SourceOfAddr(source), left-t.maxCalls/10
	}
	switch {
	case t.closed:
		return errStopping
	case t.checkSettings() != nil:
		return errEmergencyOnly
	case left <= 0:
		return errGatewayFull
	case t.isOverloaded():
		return errOverloaded
	case t.shares.OverShare(entry.source, left):
		return errSourceFull
	}
	t.shares.Acquire(entry.source)
	t.byID[c.id] = entry
	t.running.Add(1)
	return nil
}

// addEmergency admits a call whatever the limits and the load, and gives its audio precedence.
func (t *callTable) addEmergency(c *call) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return errStopping
	}
	c.emergency.Store(true)
	t.insert(c, "")
	return nil
}

// adopt admits a call that is already up, whatever the limits.
func (t *callTable) adopt(c *call, trunk string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.insert(c, trunk)
}

func (t *callTable) insert(c *call, trunk string) {
	t.byID[c.id] = &tableEntry{call: c, trunk: trunk}
	t.shares.Acquire(netip.Prefix{})
	if trunk != "" {
		t.onTrunk[trunk]++
	}
	t.running.Add(1)
}

func (t *callTable) countFree() int {
	if t.isOverloaded() {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.maxCalls - len(t.byID)
}

// assignTrunk moves an admitted call to a trunk.
func (t *callTable) assignTrunk(c *call, trunk store.Trunk) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	entry := t.byID[c.id]
	t.releaseTrunk(entry)
	if trunk.MaxCalls > 0 && t.onTrunk[trunk.Name] >= trunk.MaxCalls {
		return errTrunkFull
	}
	entry.trunk = trunk.Name
	t.onTrunk[trunk.Name]++
	return nil
}

// remove does nothing for a call that was not admitted.
func (t *callTable) remove(c *call) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if entry := t.byID[c.id]; entry != nil {
		t.releaseTrunk(entry)
		t.shares.Release(entry.source)
		delete(t.byID, c.id)
		t.running.Done()
	}
}

func (t *callTable) find(id string) *call {
	t.mu.Lock()
	defer t.mu.Unlock()
	if entry := t.byID[id]; entry != nil {
		return entry.call
	}
	return nil
}

func (t *callTable) list() []*call {
	t.mu.Lock()
	defer t.mu.Unlock()
	calls := make([]*call, 0, len(t.byID))
	for _, entry := range t.byID {
		calls = append(calls, entry.call)
	}
	return calls
}

func (t *callTable) countOnTrunk(name string) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.onTrunk[name]
}

func (t *callTable) isClosed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.closed
}

func (t *callTable) refuseNewCalls() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
}

// close refuses new calls, ends the others and waits until they have been removed.
func (t *callTable) close() {
	t.refuseNewCalls()
	for _, c := range t.list() {
		c.end(&ending{by: byGateway, reason: errStopping.Error(), cause: causeTemporaryFailure})
	}
	t.running.Wait()
}

func (t *callTable) releaseTrunk(entry *tableEntry) {
	if t.onTrunk[entry.trunk]--; t.onTrunk[entry.trunk] <= 0 {
		delete(t.onTrunk, entry.trunk)
	}
	entry.trunk = ""
}
