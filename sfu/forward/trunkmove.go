package forward

import (
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// moveTracks hands over the offers and feeds of the tracks whose publishers have moved to another shard.
// Other nodes are not told: this shard relays their messages from now on.
func (x *Trunks) moveTracks(to *Trunks) {
	for name, t := range x.offered {
		if t.peer.router == to.router {
			delete(x.offered, name)
			to.offered[name], x.hasMoved = t, true
			to.wake()
		}
	}
	for id, f := range x.feeds {
		if f.mirror.origin.peer.router == to.router {
			delete(x.feeds, id)
			to.feeds[id], f.trunks, f.route = f, to, to.port.Adopt(f.route)
		}
	}
}

// isForUnknownTrack reports whether a message is for a publisher that this shard does not have.
func (x *Trunks) isForUnknownTrack(message []byte) bool {
	r := plain.Read(message)
	kind, id := r.Uint8(), r.Uint64()
	return kind == messagePull && x.offered[r.Uint64()] == nil || kind == messageRelease && x.feeds[id] == nil
}

// relayMessage passes a message to all other shards, since its track may have moved more than once.
func (x *Trunks) relayMessage(message []byte, from trunk.Route) {
	for _, l := range x.links {
		if l == nil || len(message) > pktbuf.Size {
			continue
		}
		if p := l.parcel(parcelTrunk, nil); p != nil {
			p.size, p.from = copy(p.data[:], message), from
			l.ring.Push()
			l.Counters.Messages++
		}
	}
}

func (x *Trunks) handleRelayed(message []byte, from trunk.Route, now mono.Time) {
	if !x.isForUnknownTrack(message) {
		x.handleMessage(message, x.port.Adopt(from), now)
	}
}
