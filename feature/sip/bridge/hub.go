package bridge

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
)

// Counters are the metrics of all bridges of a Hub, for obs.Expose.
type Counters struct {
	Sources        int    `metric:"sources" help:"Meeting tracks being decoded for callers."`
	FramesEncoded  uint64 `metric:"frames_encoded_total" help:"Opus frames of callers' speech encoded for meetings."`
	PacketsDecoded uint64 `metric:"packets_decoded_total" help:"Opus packets from meetings passed to a decoder."`
	Errors         uint64 `metric:"errors_total" help:"Audio frames lost because a codec or a track failed."`
	LimitedGroups  int    `metric:"limited_meetings" help:"Meetings and dial pad calls in which fewer callers are heard for lack of CPU time."`
}

// Hub holds the groups of a process. It is safe for concurrent use.
type Hub struct {
	tick, sources, limited   atomic.Int64
	encoded, decoded, errors atomic.Uint64
	economy                  atomic.Bool

	mu     sync.Mutex // taken before a group's lock
	groups map[groupKey]*group
	byAge  []*group // the oldest first
	limit  talkerLimit
}

// groupKey selects the callers that share their work. It grants no access to encrypted audio.
type groupKey struct {
	room, breakout string
	// inMLSGroup keeps a caller that can decrypt nothing from receiving for those that can.
	inMLSGroup bool
}

func makeGroupKey(s *audioport.State) groupKey { return groupKey{s.Room, s.Breakout, s.InGroup} }

// NewHub returns an empty hub.
func NewHub() *Hub { return &Hub{groups: map[groupKey]*group{}} }

// Advance starts a frame. tick counts periods of 20 ms, and must increase. No call of ProcessFrame
// may be in progress.
func (h *Hub) Advance(tick int64) { h.tick.Store(tick) }

// SetEconomy applies [codec.SetEconomy] to the speech of all callers.
func (h *Hub) SetEconomy(economy bool) { h.economy.Store(economy) }

// AdjustTalkers may be called once before each frame. A negative direction lets fewer callers be heard,
// which saves CPU time, and a positive one gradually undoes that.
func (h *Hub) AdjustTalkers(direction int) {
	if direction >= 0 && h.limited.Load() == 0 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	groups := len(h.byAge)
	h.limit.adjust(groups, direction)
	for i, g := range h.byAge {
		g.barredTalkers.Store(int32(maxTalkers - h.limit.countAllowed(groups, groups-1-i)))
	}
	h.limited.Store(int64(min(groups, h.limit.reductions)))
}

// Counters returns the hub's metrics.
func (h *Hub) Counters() Counters {
	return Counters{
		Sources: int(h.sources.Load()), FramesEncoded: h.encoded.Load(), PacketsDecoded: h.decoded.Load(), Errors: h.errors.Load(),
		LimitedGroups: int(h.limited.Load()),
	}
}

func (h *Hub) addMember(b *Bridge, state *audioport.State) *member {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := makeGroupKey(state)
	g := h.groups[key]
	if g == nil {
		g = &group{hub: h, key: key, keepalivePhase: h.tick.Load() % keepaliveTicks, downlink: downlink{hub: h}}
		h.groups[key], h.byAge = g, append(h.byAge, g)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	m := &member{bridge: b, group: g, session: state.Session, participant: state.Participant, sentAt: h.tick.Load() - keepaliveTicks}
	m.session.DiscardPackets(time.Now()) // they belong to its previous room
	g.members = append(g.members, m)
	return m
}

func (h *Hub) removeMember(m *member) {
	h.mu.Lock()
	defer h.mu.Unlock()
	g := m.group
	g.mu.Lock()
	defer g.mu.Unlock()
	m.state, m.hears, m.speaks = nil, false, false
	m.subscribe(nil)
	g.members, g.changed = slices.DeleteFunc(g.members, func(other *member) bool { return other == m }), true
	if len(g.members) == 0 {
		h.sources.Add(-int64(len(g.downlink.sources)))
		delete(h.groups, g.key)
		if h.byAge = slices.DeleteFunc(h.byAge, func(other *group) bool { return other == g }); len(h.byAge) == 0 {
			h.limit = talkerLimit{} // the clock may stop
			h.limited.Store(0)
		}
	}
}
