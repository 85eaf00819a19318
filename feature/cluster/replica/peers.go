package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	redialInterval = 250 * time.Millisecond
	dialTimeout    = time.Second
)

// peers keeps a connection to every other member and accepts theirs, so that a takeover never
// waits for a handshake.
type peers struct {
	cfg      *Config
	counters *counters
	handle   func(*conn, *message) *message
	changed  func() // a connection or the membership has changed

	mu       sync.Mutex
	started  time.Time // zero before run
	dialing  map[node.ID]bool
	outbound map[node.ID]*conn
	inbound  map[node.ID]*conn
}

// get returns the open connection to a node, or nil.
func (p *peers) get(id node.ID) *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.outbound[id]; c != nil && !c.closed() {
		return c
	}
	return nil
}

// settled reports whether the first dials have had their time. Standbys that were chosen earlier
// would be in the order of their handshakes.
func (p *peers) settled() bool {
	p.mu.Lock()
	started := p.started
	p.mu.Unlock()
	if started.IsZero() || time.Since(started) >= dialTimeout {
		return !started.IsZero()
	}
	self := p.cfg.Members.Self().ID
	return !slices.ContainsFunc(p.cfg.Members.List(), func(n node.Info) bool { return n.ID != self && n.Eligible() && p.get(n.ID) == nil })
}

// ask sends a request to a node. The status is statusRetry if no reply arrives.
func (p *peers) ask(ctx context.Context, id node.ID, m message) status {
	if c := p.get(id); c != nil {
		if reply, err := c.call(ctx, m); err == nil {
			return reply.Status
		}
	}
	return statusRetry
}

// run maintains the connections until the context ends.
func (p *peers) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { p.accept(ctx, &wg) })
	defer p.cfg.Listener.Close()
	p.mu.Lock()
	p.started = time.Now()
	p.mu.Unlock()
	self := p.cfg.Members.Self().ID
	for {
		changed := p.cfg.Members.Changed()
		for _, member := range p.cfg.Members.List() {
			if member.ID != self && member.State != node.Left && p.setDialing(member.ID, true) {
				wg.Go(func() { p.keepConnected(ctx, member.ID) })
			}
		}
		p.changed()
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// setDialing reports whether it changed the flag.
func (p *peers) setDialing(id node.ID, on bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	was := p.dialing[id]
	p.dialing[id] = on
	return was != on
}

// keepConnected dials a node again and again while it is a member. Failed members are dialed too:
// the end of a term may depend on them.
func (p *peers) keepConnected(ctx context.Context, id node.ID) {
	for {
		if member, ok := p.cfg.Members.Get(id); !ok || member.State == node.Left {
			p.setDialing(id, false)
			// It may have come back while run saw the flag set.
			if member, ok = p.cfg.Members.Get(id); !ok || member.State == node.Left || !p.setDialing(id, true) {
				return
			}
		}
		p.connect(ctx, id)
		if !run.Sleep(ctx, redialInterval) {
			return
		}
	}
}

// connect dials a node and serves the connection until it ends.
func (p *peers) connect(ctx context.Context, id node.ID) {
	dialCtx, cancel := context.WithTimeout(ctx, dialTimeout)
	raw, err := p.cfg.Dial(dialCtx, id)
	cancel()
	if err != nil {
		return
	}
	c := newConn(id, raw)
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { p.serve(ctx, c, nil) })
	select {
	case <-c.greeted: // the peer has closed any older connection of ours
	case <-c.done:
		return
	}
	p.mu.Lock()
	p.outbound[id] = c
	p.mu.Unlock()
	p.changed()
	<-c.done
	p.changed()
	if ctx.Err() == nil {
		p.counters.lostConnections.Add(1)
		p.cfg.Log.Warn("replication connection lost", "node", id, "reason", c.err)
		if p.cfg.Lost != nil {
			p.cfg.Lost(id)
		}
	}
}

func (p *peers) accept(ctx context.Context, wg *sync.WaitGroup) {
	for {
		raw, peer, err := p.cfg.Listener.AcceptPeer()
		if err != nil {
			return
		}
		c := newConn(peer, raw)
		p.mu.Lock()
		if old := p.inbound[c.peer]; old != nil {
			old.close(errReplaced)
		}
		p.inbound[c.peer] = c
		p.mu.Unlock()
		wg.Go(func() { p.serve(ctx, c, p.handle) })
	}
}

func (p *peers) serve(ctx context.Context, c *conn, handle func(*conn, *message) *message) {
	defer context.AfterFunc(ctx, func() { c.close(errStopping) })()
	if err := c.run(handle); errors.Is(err, errMalformed) {
		p.counters.malformed.Add(1)
		p.cfg.Log.Error("replication message refused", "node", c.peer, "err", err)
	}
}
