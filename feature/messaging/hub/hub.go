// Package hub delivers messaging events to the connected clients of a node and of its peers, and
// tracks presence.
//
// Call [New]; in a cluster, also run [Peers]. Delivery is best effort, but a loss is always
// signaled: a slow subscriber is closed, and after a failure between nodes subscribers get a resync
// event. Clients then read what they missed from the database.
package hub

import (
	"encoding/json"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// MaxSubscriptions is the number of sockets that one account can have on a node.
	MaxSubscriptions = 32
	// maxQueuedBytes is the backlog at which a subscriber is dropped.
	maxQueuedBytes = 4 << 20
)

// Stats counts since the start.
type Stats struct {
	Sockets    int   `metric:"sockets" help:"Authenticated event sockets."`
	Deliveries int64 `metric:"deliveries_total" help:"Events queued for sockets."`
	Overflows  int64 `metric:"overflows_total" help:"Sockets closed because the client did not read its events."`
	Resyncs    int64 `metric:"resyncs_total" help:"Times that all clients were told to catch up, because events of another node may have been lost."`
}

// Hub routes events by account. It is safe for concurrent use.
type Hub struct {
	mu       sync.Mutex
	accounts map[string]set                 // subscriptions by their own account
	watchers map[string]set                 // subscriptions by the accounts whose presence they follow
	remote   map[string]map[string]presence // by node and account
	peers    map[string]*peer
	stats    Stats
}

type set map[*Subscription]struct{}

func addTo(index map[string]set, key string, s *Subscription) {
	if index[key] == nil {
		index[key] = set{}
	}
	index[key][s] = struct{}{}
}

func removeFrom(index map[string]set, key string, s *Subscription) {
	if delete(index[key], s); len(index[key]) == 0 {
		delete(index, key)
	}
}

// New returns a Hub without subscribers.
func New() *Hub {
	return &Hub{accounts: map[string]set{}, watchers: map[string]set{}, remote: map[string]map[string]presence{}, peers: map[string]*peer{}}
}

// Stats returns the counters.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stats
}

func encode(event wire.Event) []byte {
	frame, _ := json.Marshal(event) // the type has nothing that cannot be encoded
	return frame
}

// Publish sends an event to all sockets of some accounts, on all nodes. It does not block.
func (h *Hub) Publish(recipients []string, event wire.Event) {
	h.publishDelivery(delivery{Recipients: recipients, Frame: encode(event)})
}

// PublishLocally is Publish for the sockets of this node only.
func (h *Hub) PublishLocally(recipients []string, event wire.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.deliver(delivery{Recipients: recipients, Frame: encode(event)})
}

func (h *Hub) publishDelivery(d delivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.deliver(d)
	for node, p := range h.peers {
		p.enqueue(p.narrowRecipients(d, h.remote[node]))
	}
}

func (h *Hub) deliver(d delivery) {
	if d.StatusOf != "" {
		h.deliverStatus(d.StatusOf, d.Frame)
	}
	for _, account := range d.Recipients {
		for s := range h.accounts[account] {
			s.enqueue(d.Frame)
		}
	}
}

// Resync tells all clients of this node to read their spaces again.
func (h *Hub) Resync() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.requestResync()
}

func (h *Hub) requestResync() {
	h.stats.Resyncs++
	frame := encode(wire.Event{Type: wire.TypeResync})
	for _, subscriptions := range h.accounts {
		for s := range subscriptions {
			s.enqueue(frame)
		}
	}
}

// Subscription is the event queue of one socket.
type Subscription struct {
	hub     *Hub
	account string
	ready   chan struct{}

	// Guarded by the hub's mutex.
	queue      [][]byte
	bytes      int
	overflowed bool
	presence   presence
	detailed   bool
	watched    []string
	changed    []string // watched accounts that have a new status
}

// Subscribe returns a subscription in the state away, which the caller must close.
func (h *Hub) Subscribe(account string) (*Subscription, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.accounts[account]) >= MaxSubscriptions {
		return nil, wire.Errorf(wire.CodeRateLimited, "an account can have %d event sockets", MaxSubscriptions)
	}
	s := &Subscription{hub: h, account: account, ready: make(chan struct{}, 1), presence: presence{state: wire.Away}}
	h.changePresence(account, func() { addTo(h.accounts, account, s) })
	h.stats.Sockets++
	return s, nil
}

func (s *Subscription) enqueue(frame []byte) {
	switch {
	case s.overflowed:
		return
	case s.bytes+len(frame) > maxQueuedBytes:
		s.queue, s.overflowed = nil, true
		s.hub.stats.Overflows++
	default:
		s.queue, s.bytes = append(s.queue, frame), s.bytes+len(frame)
		s.hub.stats.Deliveries++
	}
	signal(s.ready)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Ready is signaled when Take has something to return.
func (s *Subscription) Ready() <-chan struct{} { return s.ready }

// Take returns the queued frames. ok is false if the queue has overflowed and events are lost.
func (s *Subscription) Take() (frames [][]byte, ok bool) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	frames, s.queue, s.bytes = s.queue, nil, 0
	return frames, !s.overflowed
}

// Close ends the subscription. Call it once.
func (s *Subscription) Close() {
	s.Watch(nil, false)
	h := s.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changePresence(s.account, func() { removeFrom(h.accounts, s.account, s) })
	h.stats.Sockets--
}
