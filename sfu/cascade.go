package sfu

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// Cascade connects a Node to the other nodes of a cluster, so that a meeting can have endpoints on
// several of them (docs/design/cascade.md). It holds the keys of the trunks, and opens the [Bridge]
// of a conference. The control connections between nodes are the caller's.
type Cascade struct {
	node    *Node
	name    string
	process uint64
}

// NewCascade lets a node exchange tracks with others, to which it is known by name. Call it once
// per Node: a second call would reset the trunks.
func NewCascade(n *Node, name string) *Cascade {
	for _, s := range n.shards {
		s.finish(func(mono.Time) { s.router.Trunks().Enable(s.index, s.output, s.out) })
	}
	return &Cascade{node: n, name: name, process: random64()}
}

// Process returns a random number that identifies the Cascade. When that of a node changes, the
// node has lost its trunk keys.
func (x *Cascade) Process() uint64 { return x.process }

// AddKey accepts trunk datagrams with a key, which must never be added again. addr is the other
// node's media port, which the Guard admits. If node is not empty, that node's tracks are pulled
// with this key.
func (x *Cascade) AddKey(k trunk.Key, node string, addr netip.AddrPort) error {
	d := &x.node.places
	d.mu.Lock()
	if _, used := d.trunks[k.ID()]; !used {
		d.trunks[k.ID()] = addr
		d.guard.Admit(addr)
	}
	d.mu.Unlock()
	for _, s := range x.node.shards {
		if err := s.call(func(mono.Time) error {
			if !s.router.Trunks().AddKey(k, node, addr) {
				return errors.New("sfu: add trunk key: the key ID is in use")
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// RemoveKey is the reverse of AddKey.
func (x *Cascade) RemoveKey(id uint32) {
	for _, s := range x.node.shards {
		s.post(func(mono.Time) { s.router.Trunks().RemoveKey(id) })
	}
	d := &x.node.places
	d.mu.Lock()
	defer d.mu.Unlock()
	addr, known := d.trunks[id]
	delete(d.trunks, id)
	if known && !slices.Contains(slices.Collect(maps.Values(d.trunks)), addr) {
		d.guard.Forget(addr)
	}
}

// TrunkState reports whether any conference has a track of the given node, and for how long that
// node has left requests for tracks unanswered.
func (x *Cascade) TrunkState(node string) (needed bool, unanswered time.Duration) {
	for _, s := range x.node.shards {
		s.finish(func(now mono.Time) {
			trunks := s.router.Trunks()
			needed = needed || trunks.HasTracksOf(node)
			unanswered = max(unanswered, trunks.Unanswered(node, now))
		})
	}
	return needed, unanswered
}

// Stats returns the trunk metrics of all shards together.
func (x *Cascade) Stats(ctx context.Context) (trunk.Stats, error) {
	var st trunk.Stats
	for _, s := range x.node.shards {
		if err := s.do(ctx, func(mono.Time) error {
			add(&st, s.router.Trunks().Stats())
			return nil
		}); err != nil {
			return st, err
		}
	}
	return st, nil
}

// CountEndpoints returns the number of a conference's endpoints on this node.
func (x *Cascade) CountEndpoints(ctx context.Context, conference string) int {
	c, err := x.node.enter(ctx, conference, false)
	if err != nil {
		return 0
	}
	defer c.leave()
	return len(c.endpoints)
}

// OpenBridge gives a conference a Bridge, and creates the conference if necessary. It returns
// ErrConflict if the conference already has one, or is a pass-through conference.
func (x *Cascade) OpenBridge(ctx context.Context, conference string) (*Bridge, error) {
	c, err := x.node.enter(ctx, conference, true)
	if err != nil {
		return nil, err
	}
	defer c.leave()
	switch {
	case c.away:
		return nil, ErrAway
	case c.bridge != nil || c.passThrough:
		return nil, ErrConflict
	}
	c.bridge = newBridge(c, random64(), 1)
	c.bridge.self = x
	return c.bridge, nil
}

// ResumeBridge returns the Bridge that a conference had on its previous node, with the next epoch,
// and starts pulling its remote tracks. Call it after Standby.Activate. It returns ErrNotFound if
// the conference was not cascaded.
func (x *Cascade) ResumeBridge(ctx context.Context, conference string) (*Bridge, error) {
	c, err := x.node.enter(ctx, conference, false)
	if err != nil {
		return nil, err
	}
	defer c.leave()
	b := c.bridge
	switch {
	case c.away:
		return nil, ErrAway
	case b == nil:
		return nil, ErrNotFound
	case b.self != nil:
		return nil, ErrConflict
	}
	b.self, b.encoded = x, nil
	b.epoch++
	for _, r := range b.remotes {
		r.updateSources()
	}
	return b, nil
}
