package data

import (
	"time"

	"github.com/pion/sctp"
)

// A closed channel occupies a stream of every receiver until that receiver has answered an offer. So
// that offers stay rare, the members of a room together replace closed channels at this rate at most.
// A further channel waits with its messages, and does not count toward Config.Channels meanwhile.
const (
	channelsPerSecond = 40
	channelBurst      = 256
)

// acceptQueue holds the channels that a client has opened until it is their turn. The member's lock
// guards it.
type acceptQueue struct {
	waiting []*sctp.Stream // a goroutine serves them while there are any
	unpaid  int            // closed channels that the room's limit has not counted
	unheard int            // channels that were closed without being read
	endedAt time.Time      // when a channel that had been forwarded last ended
	vacated chan struct{}  // holds one element when a channel has ended
}

// acceptChannel serves a new channel, or queues it if the member has closed others.
func (m *Member) acceptChannel(s *sctp.Stream) {
	q := &m.accepting
	m.mu.Lock()
	waits := len(q.waiting) > 0 || q.unpaid > 0 || m.expectsVacancy()
	if waits {
		m.inbound.busy.Add(1)
		if q.waiting = append(q.waiting, s); len(q.waiting) == 1 {
			m.hub.work.Go(m.serveWaiting)
		}
	}
	m.mu.Unlock()
	if !waits {
		m.startChannel(s)
	}
}

// expectsVacancy reports whether the member is at its limit of channels, but is closing them. The lock is held.
func (m *Member) expectsVacancy() bool {
	return m.incoming >= m.hub.cfg.Channels && time.Since(m.accepting.endedAt) < m.hub.cfg.Patience
}

func (m *Member) serveWaiting() {
	q := &m.accepting
	for more := true; more; {
		m.awaitTurn()
		m.mu.Lock()
		s := q.waiting[0]
		m.mu.Unlock()
		m.startChannel(s)
		m.inbound.busy.Add(-1)
		m.mu.Lock()
		if q.waiting[0], q.waiting = nil, q.waiting[1:]; len(q.waiting) == 0 {
			q.waiting, more = nil, false
		}
		m.mu.Unlock()
	}
}

// awaitTurn waits until the member may have another channel, or has ended.
func (m *Member) awaitTurn() {
	q := &m.accepting
	for m.ctx.Err() == nil {
		m.mu.Lock()
		isFull, pays := m.expectsVacancy(), q.unpaid > 0
		if pays && !isFull {
			q.unpaid--
		}
		m.mu.Unlock()
		if !isFull {
			if pays && !m.room.replacements.Allow() {
				m.hub.counters.delayed.Add(1)
				_ = m.room.replacements.Wait(m.ctx) // it fails only when the member has ended
			}
			return
		}
		select {
		case <-q.vacated:
		case <-time.After(m.hub.cfg.Patience):
		case <-m.ctx.Done():
		}
	}
}

// startChannel reads a channel, or refuses it. Channels get their places in the order of their arrival.
func (m *Member) startChannel(s *sctp.Stream) {
	if m.ctx.Err() != nil {
		return
	}
	place := &m.incoming
	if !m.occupy(place, m.hub.cfg.Channels) {
		place = &m.refusing
		if !m.occupy(place, maxRefusing) {
			m.hub.counters.notOpened.Add(1)
			_ = s.Close()
			m.mu.Lock()
			defer m.mu.Unlock()
			if m.accepting.unheard++; m.accepting.unheard > maxUnheard {
				m.hub.work.Go(m.Close)
			}
			return
		}
	}
	m.hub.work.Go(func() {
		m.closeIncoming(s, place, m.serve(s, place == &m.refusing))
	})
}
