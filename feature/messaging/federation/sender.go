package federation

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// maxBacklogBytes is the backlog for a peer at which its events are replaced by a resync.
	maxBacklogBytes = 4 << 20
	itemBytes       = 400 // estimate for an event without content, or for a recipient
	membershipsPage = 1000

	firstRetryDelay = 250 * time.Millisecond
	maxRetryDelay   = 15 * time.Second
	// probeInterval is the time without events after which a node tests the link to a peer.
	probeInterval = 30 * time.Second
)

// batch is the body of POST /events.
type batch struct {
	// Deliveries are events of the sender's spaces for accounts of the receiver.
	Deliveries []delivery `json:"deliveries,omitempty"`
	// Typing holds typing events of the sender's accounts in spaces of the receiver.
	Typing []wire.Event `json:"typing,omitempty"`
	// Rings names the accounts of the receiver that new calls in the sender's spaces ring.
	Rings []ring `json:"rings,omitempty"`
	// Resync lists memberships in the sender's spaces whose events may have been lost.
	Resync []membership `json:"resync,omitempty"`
	// AccountsChanged asks the receiver to fetch the state of the sender's accounts in its spaces.
	AccountsChanged bool `json:"accountsChanged,omitempty"`
}

func (b batch) isEmpty() bool {
	return len(b.Deliveries)+len(b.Typing)+len(b.Rings)+len(b.Resync) == 0 && !b.AccountsChanged
}

type delivery struct {
	Recipients []string   `json:"recipients"`
	Event      wire.Event `json:"event"`
}

// backlog holds what has not been sent to a peer.
type backlog struct {
	ready chan struct{}

	mu      sync.Mutex
	pending batch
	bytes   int
	lost    bool
}

func (b *backlog) add(bytes int, extend func(*batch)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	extend(&b.pending)
	if b.bytes += bytes; b.bytes > maxBacklogBytes {
		b.pending, b.bytes, b.lost = batch{}, 0, true
	}
	signal(b.ready)
}

// markLost makes a resync follow the next batch.
func (b *backlog) markLost() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lost = true
	signal(b.ready)
}

func (b *backlog) take() (pending batch, lost bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	pending, lost = b.pending, b.lost
	b.pending, b.bytes, b.lost = batch{}, 0, false
	return pending, lost
}

func estimateBytes(d delivery) int {
	items, content := 1+len(d.Recipients), 0
	if m := d.Event.Message; m != nil {
		items += 1 + len(m.Accounts) + 2*len(m.Reactions)
		if m.Content != nil {
			content = len(m.Content.Data)
		}
		for _, r := range m.Reactions {
			content += len(r.Content.Data)
		}
	}
	if r := d.Event.Reactions; r != nil && r.Content != nil {
		items, content = items+2, content+len(r.Content.Data)
	}
	if w := d.Event.Whiteboard; w != nil {
		for _, e := range w.Entries {
			items, content = items+2, content+len(e.Content.Data)
		}
	}
	return items*itemBytes + content*4/3
}

// Publish implements spaces.Publisher.
func (s *Service) Publish(recipients []string, event wire.Event) {
	byPeer := map[*peer][]string{}
	for _, account := range recipients {
		if p := s.peers[wire.DomainOf(account)]; p != nil {
			byPeer[p] = append(byPeer[p], account)
		}
	}
	for p, accounts := range byPeer {
		d := delivery{accounts, event}
		p.backlog.add(estimateBytes(d), func(b *batch) { b.Deliveries = append(b.Deliveries, d) })
	}
}

// sendBatches sends one batch at a time, which keeps the events in order. An empty batch is a probe.
func (s *Service) sendBatches(ctx context.Context, p *peer) {
	backoff := run.Backoff{Shortest: firstRetryDelay, Longest: maxRetryDelay}
	for failed := false; ; {
		pending, lost := p.backlog.take()
		err := s.sendBatch(ctx, p, pending, lost || failed)
		if ctx.Err() != nil {
			return
		}
		switch p.down.Store(err != nil); {
		case err != nil && !failed:
			s.cfg.Log.Warn("federated installation unreachable", "peer", p.domain, "err", err)
		case err == nil && failed:
			s.cfg.Log.Info("federated installation reachable again", "peer", p.domain)
		}
		wake, retry := p.backlog.ready, time.After(probeInterval)
		if failed = err != nil; failed {
			wake, retry = p.heard, time.After(backoff.Next(0))
			// Two peers that refuse each other's batches must not wake each other without a pause.
			run.Sleep(ctx, firstRetryDelay)
		} else {
			backoff.Reset()
		}
		select {
		case <-wake:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

func (p *peer) postBatch(ctx context.Context, b batch) error {
	err := p.exchange(ctx, http.MethodPost, "/events", "", b, nil)
	p.health.Record(err)
	return err
}

func (s *Service) sendBatch(ctx context.Context, p *peer, b batch, lost bool) error {
	b.AccountsChanged = b.AccountsChanged || lost
	if !b.isEmpty() { // a probe must not fail because the local database does
		if err := s.checkPolicy(ctx, p); hasCode(err, wire.CodeForbidden) {
			b = batch{}
		} else if err != nil {
			return err
		}
	}
	if err := p.postBatch(ctx, b); err != nil || !lost {
		return err
	}
	p.down.Store(false) // the peer's clients react to the resync at once
	s.resyncs.Add(1)
	for after := (membership{}); ; {
		page, err := s.routes.listGuests(ctx, p.domain, after)
		if err != nil || len(page) == 0 {
			return err
		}
		if err := p.postBatch(ctx, batch{Resync: page}); err != nil {
			return err
		}
		after = page[len(page)-1]
	}
}
