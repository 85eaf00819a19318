package cascade

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/sfu"
)

const (
	relocationPath     = "/cascade/relocation" // on the links between nodes
	maxRelocationBytes = 4096

	// A relocation is repeated at growing intervals, because the owner may be moving too.
	firstRelocationInterval = 20 * time.Millisecond
	maxRelocationInterval   = time.Second
)

// relocation tells a meeting's owner which node now has one of its edge conferences.
type relocation struct {
	Conference string
	Moves      uint64 // orders the relocations of a conference
	Node       node.ID
	Process    uint64 // see sfu.Cascade.Process
}

// formatUniqueID returns the ID of a new edge conference. No other has it, so it can move to any node.
func formatUniqueID(instance uint64, s sessionID, room string) string {
	return fmt.Sprintf("%s%016x.%d.%d/%s", edgePrefix, instance, s.Epoch, s.Number, room)
}

// RoomOf returns the room of a conference, whether or not it is an edge conference.
func RoomOf(conference string) string {
	if rest, ok := strings.CutPrefix(conference, edgePrefix); ok {
		_, conference, _ = strings.Cut(rest, "/")
	}
	return conference
}

// announceRelocation tells all nodes where a conference that has moved is, until ctx ends.
func (c *edgeConference) announceRelocation(ctx context.Context) {
	if c.moves == 0 || !c.Movable() {
		return
	}
	m := c.media
	r := relocation{Conference: c.id, Moves: c.moves, Node: m.self, Process: m.cascade.Process()}
	var senders sync.WaitGroup
	for _, n := range m.cfg.Members.List() {
		if n.WitnessOnly {
			continue
		}
		client := rpc.Client{Send: m.cfg.Links.Transport(n.ID).RoundTrip, MaxResponseBytes: maxRelocationBytes, Timeout: silenceTimeout}
		senders.Go(func() {
			for interval := firstRelocationInterval; ctx.Err() == nil; interval = min(interval*5/4, maxRelocationInterval) {
				if n.ID == m.self { // the owner's connection is the confirmation
					_, _ = m.followRelocation(ctx, r)
				} else {
					_ = client.Call(ctx, http.MethodPost, "http://node"+relocationPath, r, new(struct{}))
				}
				run.Sleep(ctx, interval)
			}
		})
	}
	senders.Wait()
}

// followRelocation redirects the control connection of a conference, if this node is its owner.
func (m *Media) followRelocation(_ context.Context, r relocation) (struct{}, error) {
	mt := m.findMeeting(RoomOf(r.Conference))
	if mt == nil {
		return struct{}{}, nil
	}
	mt.mu.Lock()
	defer mt.mu.Unlock()
	for _, l := range mt.edges {
		if l.hello.Conference != r.Conference || r.Moves <= l.moves {
			continue
		}
		if l.moves = r.Moves; l.node != r.Node {
			m.counters.edgeMoves.Add(1)
			m.log.Info("cascade: edge moved", "room", mt.room, "from", l.node, "to", r.Node, "participants", len(l.endpoints))
			m.penalize(l.node)
			m.trunks.require(&sfu.Member{Node: string(r.Node), Process: r.Process}) // while the connection is made
			l.node = r.Node
			l.redial()
		}
	}
	return struct{}{}, nil
}
