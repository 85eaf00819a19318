package sfu

import (
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// legQueue collects the new bindings of one change, so that each shard gets them in one message.
type legQueue struct {
	updates    map[*shard][]legUpdate
	newMirrors map[*shard]bool // the shards that may not yet know a mirror of one of their tracks
}

type legUpdate struct {
	slot  *slot
	track *forward.Track // nil: nothing is sent
	view  forward.View
}

func newLegQueue() legQueue { return legQueue{map[*shard][]legUpdate{}, map[*shard]bool{}} }

func (q legQueue) add(s *shard, u legUpdate) { q.updates[s] = append(q.updates[s], u) }

// flush sends the updates to their shards, and waits for waitFor, which may be nil.
func (q legQueue) flush(waitFor *shard) {
	for s := range q.newMirrors { // the requests of an unknown mirror would be lost, the first for a key frame among them
		s.finish(func(mono.Time) {})
	}
	for s, updates := range q.updates {
		apply := func(now mono.Time) {
			for _, u := range updates {
				if u.slot.leg.Bind(u.track, now); u.track != nil {
					u.slot.leg.SetView(u.view, now)
				}
			}
		}
		if s == waitFor {
			s.finish(apply)
		} else {
			s.post(apply)
		}
	}
	clear(q.newMirrors)
	clear(q.updates)
}
