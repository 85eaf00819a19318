package bridge

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// receiverCount is the number of callers that subscribe for a group: one, and a hot standby.
	receiverCount = 2
	// minSharingMembers is the size from which a group's silent callers share their encoding.
	minSharingMembers = 3
)

// member is a caller's session in a group. Its mutable fields are guarded by group.mu.
type member struct {
	bridge      *Bridge
	group       *group
	session     audioport.Session
	participant string

	state         *audioport.State // as of this tick; nil once the session has left the group
	hears, speaks bool             // what the rosters allow
	subscribed    bool
	sentAt        int64 // tick of the last packet
	limiter       limiter
	lastKey       audioport.KeyID // the last epoch that the session was found to hold
}

func (m *member) matches(state *audioport.State) bool {
	return state != nil && state.Session == m.session && makeGroupKey(state) == m.group.key
}

// holdsKey asks the session once per epoch, since a member of an epoch remains entitled to its audio.
func (m *member) holdsKey(key audioport.KeyID, now time.Time) bool {
	if key == m.lastKey {
		return key != audioport.KeyID{}
	}
	holds := m.session.HoldsKey(key, now)
	if holds && key != audioport.Plaintext {
		m.lastKey = key
	}
	return holds
}

func (m *member) maySpeak() bool { return m.speaks && !m.bridge.muted.Load() }

// rateReceiver says how well the member can receive for its group; 0 means not at all.
func (m *member) rateReceiver() int {
	switch s := m.state; {
	case s == nil || !s.Media || !s.Started:
		return 0
	case !s.Signaling:
		return 1
	}
	return 2
}

func (m *member) subscribe(tracks []string) {
	if m.subscribed || len(tracks) > 0 {
		m.subscribed = len(tracks) > 0
		m.session.SetSubscriptions(tracks)
	}
}

// group is the callers of this gateway in one room of a meeting.
type group struct {
	hub            *Hub
	key            groupKey
	keepalivePhase int64
	barredTalkers  atomic.Int32 // by the hub's talkerLimit

	mu       sync.Mutex
	members  []*member
	changed  bool // since the last review
	tick     int64
	now      time.Time
	downlink downlink
	talkers  talkers
	mixer    mixer
}

// processFrame returns the value for Bridge.SharedStream.
func (g *group) processFrame(m *member, heard activity, in, out []int16) *codec.SharedStream {
	g.mu.Lock()
	defer g.mu.Unlock()
	if tick := g.hub.tick.Load(); tick != g.tick {
		g.startTick(tick)
	}
	if err := g.talkers.publishFrame(m, heard, in, g.tick); err != nil {
		g.hub.errors.Add(1)
	}
	if !m.hears {
		clear(out)
		return nil
	}
	if shared := g.mixer.mixFrame(m, out, g.now); len(g.members) >= minSharingMembers {
		return shared
	}
	return nil
}

// startTick collects the inputs of the mix: the other participants, and the talkers' frames of the
// previous tick.
func (g *group) startTick(tick int64) {
	g.tick, g.now = tick, time.Now()
	for _, m := range g.members {
		if state := m.bridge.port.Load(); state != m.state {
			if m.state, g.changed = state, true; !m.matches(state) {
				m.state = nil
			}
		}
	}
	if g.changed {
		g.selectReceivers()
		g.applyRosters()
	}
	g.changed = g.downlink.receiveFrames(g.now)
	g.mixer.startTick(tick)
	g.downlink.addInputs(&g.mixer)
	g.talkers.addInputs(&g.mixer, tick)
	g.talkers.resize(g.countAllowedTalkers())
}

func (g *group) countAllowedTalkers() int {
	barred := int(g.barredTalkers.Load())
	if barred > 0 && slices.ContainsFunc(g.members, func(m *member) bool { return m.bridge.isEmergency() }) {
		return maxTalkers
	}
	return maxTalkers - barred
}

// selectReceivers takes the best members, and among equals those that already receive.
func (g *group) selectReceivers() {
	best := 1
	for _, m := range g.members {
		best = max(best, m.rateReceiver())
	}
	d := &g.downlink
	d.receivers = slices.DeleteFunc(d.receivers, func(m *member) bool { return m.rateReceiver() < best })
	for _, m := range g.members {
		if len(d.receivers) < receiverCount && m.rateReceiver() == best && !slices.Contains(d.receivers, m) {
			d.receivers = append(d.receivers, m)
		}
	}
}

// applyRosters updates the subscriptions, and decides who hears and who is heard. The receivers'
// rosters must agree with a member's own state, which is out of date if its signaling has stalled.
func (g *group) applyRosters() {
	d := &g.downlink
	d.local = make(map[string]bool, len(g.members))
	for _, m := range g.members {
		d.local[m.participant] = true
		m.hears = m.state != nil && m.state.Media
		m.speaks = m.hears && !m.state.Muted
		if m != d.active && !slices.Contains(d.receivers, m) {
			m.subscribe(nil)
		}
	}
	for _, receiver := range d.receivers {
		roster := receiver.session.ListParticipants(g.key.breakout)
		if roster == nil {
			continue
		}
		var tracks []string
		muted := make(map[string]bool, len(g.members))
		for i, p := range roster {
			if d.local[p.ID] {
				muted[p.ID] = audioport.IsMuted(&roster[i])
				continue
			}
			for _, t := range p.Tracks {
				if t.Kind == wire.KindAudio {
					tracks = append(tracks, t.ID)
				}
			}
		}
		receiver.subscribe(tracks)
		for _, m := range g.members {
			isMuted, listed := muted[m.participant]
			m.hears, m.speaks = m.hears && listed, m.speaks && listed && !isMuted
		}
	}
}
