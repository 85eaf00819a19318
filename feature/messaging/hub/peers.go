package hub

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	// MaxBatchBytes bounds what Receive must be given at once.
	MaxBatchBytes = 32 << 20
	// maxBacklogBytes is the backlog for a node at which its events are replaced by a resync.
	maxBacklogBytes = 8 << 20

	heartbeatInterval = 5 * time.Second
	retryInterval     = 500 * time.Millisecond
	postTimeout       = 5 * time.Second
)

// ErrSnapshotNeeded means that the receiver has no state of the sender. It leads to a resync.
var ErrSnapshotNeeded = errors.New("hub: the batch needs an earlier snapshot")

type delivery struct {
	Recipients []string        `json:"recipients"`
	Frame      json.RawMessage `json:"frame"`
	StatusOf   string          `json:"statusOf,omitempty"` // the account whose status the frame carries
}

// batch is what one node sends to another.
type batch struct {
	// Resync means that earlier events may have been lost, and that Presence is a snapshot.
	Resync     bool              `json:"resync,omitempty"`
	Deliveries []delivery        `json:"deliveries,omitempty"`
	Presence   map[string]string `json:"presence,omitempty"`
	Activities map[string]string `json:"activities,omitempty"` // of accounts in Presence
}

// peer is the backlog for another node. The hub's mutex guards it.
type peer struct {
	pending batch
	bytes   int
	ready   chan struct{}
	stop    context.CancelFunc

	narrowedAt time.Time // when narrowRecipients last omitted an account
}

func (p *peer) enqueue(d delivery) {
	p.bytes += len(d.Frame)
	for _, account := range d.Recipients {
		p.bytes += len(account)
	}
	if p.pending.Deliveries = append(p.pending.Deliveries, d); p.bytes > maxBacklogBytes {
		p.pending, p.bytes = batch{Resync: true}, 0
	}
	signal(p.ready)
}

func (b *batch) setPresence(account string, p presence) {
	if b.Presence == nil {
		b.Presence, b.Activities = map[string]string{}, map[string]string{}
	}
	b.Presence[account], b.Activities[account] = p.state, p.activity
	if p.activity == "" {
		delete(b.Activities, account)
	}
}

// Peers connects a Hub to those of the other nodes.
type Peers struct {
	Hub *Hub
	// List returns the other nodes that are alive, and a channel that is closed when that may change.
	List func() (nodes []string, changed <-chan struct{})
	// Post passes a batch to Receive on another node.
	Post func(ctx context.Context, node string, batch []byte) error
}

// Run forwards events until the context ends.
func (p Peers) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	for {
		nodes, changed := p.List()
		p.reconcile(ctx, nodes, &senders)
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (p Peers) reconcile(ctx context.Context, nodes []string, senders *sync.WaitGroup) {
	h := p.Hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for node, backlog := range h.peers {
		if !slices.Contains(nodes, node) {
			backlog.stop()
			delete(h.peers, node)
			h.updateRemote(node, batch{Resync: true})
			delete(h.remote, node)
			h.requestResync() // it may have failed between a commit and its event
		}
	}
	for _, node := range nodes {
		if h.peers[node] == nil {
			ctx, stop := context.WithCancel(ctx)
			backlog := &peer{pending: batch{Resync: true}, ready: make(chan struct{}, 1), stop: stop}
			h.peers[node] = backlog
			senders.Go(func() { p.forward(ctx, node, backlog) })
		}
	}
}

// forward sends one batch at a time, which keeps the events in order.
func (p Peers) forward(ctx context.Context, node string, backlog *peer) {
	for {
		body, err := json.Marshal(p.takeBatch(backlog))
		if err == nil {
			postCtx, cancel := context.WithTimeout(ctx, postTimeout)
			err = p.Post(postCtx, node, body)
			cancel()
		}
		ready, delay := backlog.ready, cadence.ComputeDelay(heartbeatInterval)
		if err != nil {
			p.Hub.mu.Lock()
			backlog.pending.Resync = true
			p.Hub.mu.Unlock()
			ready, delay = nil, retryInterval
		}
		select {
		case <-ready:
		case <-time.After(delay):
		case <-ctx.Done():
			return
		}
	}
}

func (p Peers) takeBatch(backlog *peer) (b batch) {
	h := p.Hub
	h.mu.Lock()
	defer h.mu.Unlock()
	b, backlog.pending, backlog.bytes = backlog.pending, batch{}, 0
	if b.Resync {
		b.Presence, b.Activities = nil, nil
		for account := range h.accounts {
			b.setPresence(account, h.localPresence(account))
		}
	}
	return b
}

// Receive applies a batch from another node.
func (p Peers) Receive(node string, body []byte) error {
	var b batch
	if err := json.Unmarshal(body, &b); err != nil {
		return err
	}
	h := p.Hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.remote[node] == nil && !b.Resync {
		return ErrSnapshotNeeded
	}
	if backlog := h.peers[node]; backlog != nil {
		backlog.resyncArrivals(b, h.remote[node])
	}
	h.updateRemote(node, b)
	for _, d := range b.Deliveries {
		h.deliver(d)
	}
	if b.Resync {
		h.requestResync()
	}
	return nil
}
