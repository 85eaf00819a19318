// Package budget bounds the memory that clients make a process hold before they have shown a
// credential.
//
// A process has one [Budget], and passes each of its listeners to [Budget.Wrap]. The code that checks
// a credential then calls [Conn.Release], or [Release] in an HTTP handler. Anything other than a
// connection is counted with [Budget.Open]. [GetBacklog] is a second Budget, for what clients with a
// credential leave unread.
//
// While there is room, no source is limited, because thousands of people may share one address. A
// charge that exceeds the limit evicts accounts until the rest fit; chooseVictim has the rules.
//
// All methods are safe for concurrent use. Those of a nil Budget, Account or Conn count nothing.
package budget

import (
	"cmp"
	"container/heap"
	"container/list"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	// stallTime is how long an account may make no progress before it counts as stalled.
	stallTime = 3 * time.Second
	// A source may hold limit/allowanceShare, and at least minAllowance, without adding to its weight.
	// A browser that loads the web client needs most of a megabyte.
	allowanceShare = 128
	minAllowance   = 256 << 10
	// A source is light while it weighs at most lightWeight, and dominant once it holds more than
	// limit/dominantShare.
	lightWeight   = 4 * ConnCost
	dominantShare = 8
	// credit is what a source earns by showing a credential in a crowded budget: room for one more browser.
	credit = 512 << 10
	// debtHalfLife and maxSources bound what is remembered of sources that hold nothing.
	debtHalfLife = 10 * time.Second
	maxSources   = 16384
)

// Stats describes a Budget together with its reserves.
type Stats struct {
	Bytes      int    `metric:"bytes" help:"Estimated memory held for connections and requests that have shown no credential."`
	Limit      int    `metric:"limit_bytes" help:"Limit of the memory for connections and requests that have shown no credential."`
	Evicted    uint64 `metric:"evicted_total" help:"Connections and requests without a credential that were closed because their memory budget was full."`
	Handshakes uint64 `metric:"oversized_handshakes_total" help:"Connections closed because their handshake exceeded the size limit."`
}

// Budget is an amount of memory that sources share.
type Budget struct {
	limit     int
	log       *slog.Logger
	warning   rate.Sometimes
	oversized atomic.Uint64
	sockets   socketSet

	mu       sync.Mutex
	held     int
	evicted  uint64
	accounts list.List // the longest without progress first
	sources  map[netip.Prefix]*source
	heaviest sourceHeap // the sources that have accounts
	decayed  time.Time
	reserves []*Budget
}

// New returns a Budget of limit bytes. It logs evictions at most once a minute.
func New(limit int, log *slog.Logger) *Budget {
	return &Budget{limit: limit, log: log, warning: rate.Sometimes{Interval: time.Minute}, sources: map[netip.Prefix]*source{}, decayed: time.Now()}
}

// AddReserve returns a further Budget, which a flood of b does not affect.
func (b *Budget) AddReserve(limit int) *Budget {
	if b == nil {
		return nil
	}
	reserve := New(limit, b.log)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserves = append(b.reserves, reserve)
	return reserve
}

// Stats returns the current figures.
func (b *Budget) Stats() Stats {
	b.mu.Lock()
	defer b.mu.Unlock()
	total := Stats{b.held, b.limit, b.evicted, b.oversized.Load()}
	for _, reserve := range b.reserves {
		s := reserve.Stats()
		total = Stats{total.Bytes + s.Bytes, total.Limit + s.Limit, total.Evicted + s.Evicted, total.Handshakes + s.Handshakes}
	}
	return total
}

// Account is the memory of one connection or request.
type Account struct {
	budget *Budget
	evict  func()

	// The budget's lock guards the rest.
	from               netip.Prefix
	source             *source // nil once it is released or evicted
	held               int
	progressed         time.Time
	evicted, idle      bool
	inBudget, inSource *list.Element
}

// Open returns an empty account of a source, as ratelimit.SourceOf returns it. The zero Prefix is one
// source like any other. If the account is evicted, evict is called once, by the goroutine whose
// charge needs the room. It must free the memory, and must neither block nor take a lock that is held
// around a charge.
func (b *Budget) Open(from netip.Prefix, evict func()) *Account {
	if b == nil {
		return nil
	}
	a := &Account{budget: b, evict: evict, from: from, progressed: time.Now()}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(a)
	return a
}

// Charge adds bytes to the account, or refunds them if they are negative. It reports false if the
// account has been evicted, by this call or an earlier one. A released account is not charged.
func (a *Account) Charge(bytes int) bool {
	if a == nil {
		return true
	}
	b := a.budget
	b.mu.Lock()
	if a.source != nil {
		b.adjust(a, max(bytes, -a.held))
	}
	var victims []*Account
	for b.held > b.limit {
		victim, owes := b.chooseVictim()
		victim.evicted = true
		b.evicted++
		b.remove(victim, owes)
		victims = append(victims, victim)
	}
	alive, total := !a.evicted, b.evicted
	b.mu.Unlock()
	for _, victim := range victims {
		victim.evict()
		b.warning.Do(func() {
			b.log.Warn("closed a connection without a credential: the memory budget is full", "source", victim.from, "limit_bytes", b.limit, "evicted_total", total)
		})
	}
	return alive
}

// IsEvicted reports whether the account has been evicted, even if its evict function has yet to run.
func (a *Account) IsEvicted() (evicted bool) {
	if a != nil {
		a.budget.mu.Lock()
		defer a.budget.mu.Unlock()
		evicted = a.evicted
	}
	return evicted
}

// NoteProgress records that the client has completed a step of its protocol.
func (a *Account) NoteProgress() {
	a.update(func(b *Budget) {
		a.progressed, a.idle = time.Now(), false
		b.accounts.MoveToBack(a.inBudget)
		a.source.accounts.MoveToBack(a.inSource)
	})
}

// Move transfers the account to another source, such as the client that a proxy names.
func (a *Account) Move(to netip.Prefix) {
	a.update(func(b *Budget) {
		held := a.held
		b.remove(a, false)
		a.from, a.progressed = to, time.Now()
		b.add(a)
		b.adjust(a, held)
	})
}

// Release takes the account out of the budget, because its client has shown a credential or its work
// is done. It may be called more than once.
func (a *Account) Release() { a.update(func(b *Budget) { b.remove(a, false) }) }

// abandon is Release for a connection that has ended without a credential.
func (a *Account) abandon() { a.update(func(b *Budget) { b.remove(a, b.isCrowded()) }) }

// accept is Release for a client that has shown a credential.
func (a *Account) accept() {
	a.update(func(b *Budget) {
		if b.isCrowded() {
			a.source.debt = max(a.source.debt-credit, -b.limit/dominantShare)
		}
		b.remove(a, false)
	})
}

func (b *Budget) isCrowded() bool { return b.held > b.limit/2 }

// update calls change under the lock, unless the account has left the budget.
func (a *Account) update(change func(*Budget)) {
	if a == nil {
		return
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	if a.source != nil {
		change(a.budget)
	}
}

// chooseVictim returns the oldest stalled account of the heaviest source. If that source has none, it
// returns the source's newest, so that the earlier arrivals of a crowd can finish. The source owes
// nothing for that one, or the retries of a crowd would lock it out.
//
// In a flood from many addresses, one browser holds more than each of them. So the oldest account of
// all goes first if it is stalled or if every source is light, unless one source dominates.
func (b *Budget) chooseVictim() (victim *Account, owes bool) {
	s := b.heaviest[0]
	oldest, own := b.accounts.Front().Value.(*Account), s.accounts.Front().Value.(*Account)
	dominant := s.held > b.limit/dominantShare
	switch {
	case s.getWeight() <= lightWeight && !dominant:
		return oldest, true
	case own.isStalled():
		return own, true
	case oldest.isStalled() && !dominant:
		return oldest, true
	}
	return s.accounts.Back().Value.(*Account), false
}

func (a *Account) isStalled() bool { return time.Since(a.progressed) >= stallTime }

func (b *Budget) add(a *Account) {
	b.decayDebts(a.progressed)
	s := b.sources[a.from]
	if s == nil {
		s = &source{allowance: max(b.limit/allowanceShare, minAllowance)}
		b.sources[a.from] = s
	}
	if s.accounts.Len() == 0 {
		heap.Push(&b.heaviest, s)
	}
	a.source, a.inBudget, a.inSource = s, b.accounts.PushBack(a), s.accounts.PushBack(a)
}

func (b *Budget) adjust(a *Account, bytes int) {
	a.held += bytes
	a.source.held += bytes
	b.held += bytes
	heap.Fix(&b.heaviest, a.source.index)
}

func (b *Budget) remove(a *Account, asDebt bool) {
	s := a.source
	if asDebt && !a.idle {
		s.debt += a.held
	}
	b.adjust(a, -a.held)
	b.accounts.Remove(a.inBudget)
	s.accounts.Remove(a.inSource)
	a.source, a.inBudget, a.inSource = nil, nil, nil
	if s.accounts.Len() == 0 {
		heap.Remove(&b.heaviest, s.index)
		if s.debt == 0 || len(b.sources) > maxSources {
			delete(b.sources, a.from)
		}
	}
}

func (b *Budget) decayDebts(now time.Time) {
	halvings := now.Sub(b.decayed) / debtHalfLife
	if halvings <= 0 {
		return
	}
	b.decayed = now
	for from, s := range b.sources {
		if s.debt >>= halvings; max(s.debt, -s.debt) < ConnCost/2 && s.accounts.Len() == 0 {
			delete(b.sources, from)
		}
	}
	heap.Init(&b.heaviest)
}

// source is an IPv4 address or an IPv6 /64.
type source struct {
	held, allowance int
	// debt is what it has recently lost or abandoned in a crowded budget, less its credit. Without it, a
	// source that reconnects quickly would look like a newcomer each time.
	debt     int
	accounts list.List // the longest without progress first
	index    int       // in the heap
}

func (s *source) getWeight() int { return max(max(s.held-s.allowance, 0)+s.debt, 0) }

// sourceHeap is a heap.Interface with the heaviest source first.
type sourceHeap []*source

func (h sourceHeap) Len() int { return len(h) }

func (h sourceHeap) Less(i, j int) bool {
	return cmp.Or(h[i].getWeight()-h[j].getWeight(), h[i].held-h[j].held) > 0
}

func (h sourceHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *sourceHeap) Push(s any) {
	s.(*source).index = len(*h)
	*h = append(*h, s.(*source))
}

func (h *sourceHeap) Pop() any {
	last := len(*h) - 1
	s := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return s
}
