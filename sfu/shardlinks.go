package sfu

import (
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/internal/scheduler"
)

// linkRoom is the number of packets that may be under way from one shard to another: some tens of milliseconds.
const linkRoom = 1024

// shardLink is a shard's end of the links to and from another one.
type shardLink struct {
	to      *shard
	out, in *forward.Link
	dropped uint64 // of out, as last reported to the other shard
}

// linkTable holds the links between the shards. Two shards get theirs when they first share a track.
type linkTable struct {
	mu    sync.Mutex
	links map[[2]*shard]*forward.Link // by sender and receiver

	sources []*shard // from which sessions have moved; only one migration runs at a time
}

// connectMigration links a migration's target to every shard on which its tracks may have begun. Other nodes
// of a cascade go on addressing that shard, which passes their messages on.
func (t *linkTable) connectMigration(from, to *shard) {
	if !slices.Contains(t.sources, from) {
		t.sources = append(t.sources, from)
	}
	for _, source := range t.sources {
		if source != to {
			t.connectShards(source, to)
		}
	}
}

// connectShards returns the links from a to b and back. Each shard knows them before it runs what is posted later.
func (t *linkTable) connectShards(a, b *shard) (forth, back *forward.Link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if forth = t.links[[2]*shard{a, b}]; forth != nil {
		return forth, t.links[[2]*shard{b, a}]
	}
	if t.links == nil {
		t.links = map[[2]*shard]*forward.Link{}
	}
	forth, back = forward.NewLink(linkRoom), forward.NewLink(linkRoom)
	t.links[[2]*shard{a, b}], t.links[[2]*shard{b, a}] = forth, back
	a.post(func(mono.Time) { a.addLink(shardLink{to: b, out: forth, in: back}) })
	b.post(func(mono.Time) { b.addLink(shardLink{to: a, out: back, in: forth}) })
	return forth, back
}

func (s *shard) addLink(l shardLink) {
	s.linked, s.out[l.to.index] = append(s.linked, l), l.out
}

// readLinks handles a batch of messages from each of the other shards, and returns their number.
func (s *shard) readLinks(now mono.Time) (n int) {
	for i := range s.linked {
		n += s.linked[i].in.Receive(s.router, s.mux, batchSize, now)
	}
	if n > 0 {
		s.scheduler.RecordMedia(now)
	}
	return n
}

// publishLinks makes the queued messages visible to the other shards, and notifies them.
func (s *shard) publishLinks() {
	for i := range s.linked {
		l := &s.linked[i]
		if dropped := l.out.Counters.Dropped; dropped != l.dropped {
			l.to.inboundLinkDrops.Add(dropped - l.dropped)
			l.dropped = dropped
		}
		if l.out.Publish() {
			l.to.scheduler.Notify(scheduler.LinkMessage)
		}
	}
}
