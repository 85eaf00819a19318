package data

import (
	"fmt"
	"maps"
	"net"
	"slices"

	"github.com/pion/datachannel"
	"github.com/pion/sctp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/telemetry/pionlog"
)

// streamSkip is the number of outgoing streams that a resumed member uses last, because the previous
// node may have opened them after its export.
const streamSkip = 64

// channelTable lists the channels that the client considers open. The member's lock guards it.
type channelTable struct {
	streams map[uint16]*incoming // nil for a channel that the server has opened
	reopens bool                 // see Member.SetReopens
}

// record adds a channel until the returned function is called. The table of a closed member stays as
// it is, for Export.
func (t *channelTable) record(m *Member, stream uint16, c *incoming) (remove func()) {
	change := func(f func()) {
		m.mu.Lock()
		if m.ctx.Err() == nil {
			f()
		}
		changed := m.ctx.Err() == nil && !t.reopens
		m.mu.Unlock()
		if changed && m.room.changed != nil {
			m.room.changed()
		}
	}
	change(func() { t.streams[stream] = c })
	return func() {
		change(func() {
			if t.streams[stream] == c {
				delete(t.streams, stream)
			}
		})
	}
}

// memberState is what another node needs to resume a member. It has no messages.
type memberState struct {
	Muted, Reopens bool
	Takes          int64
	NextStream     uint16
	Channels       []channelState
}

type channelState struct {
	Stream   uint16
	Incoming bool
	incoming
}

func (s *memberState) code(c *plain.Coder) {
	c.UseVarints()
	c.Bool(&s.Muted)
	c.Bool(&s.Reopens)
	plain.Int(c, &s.Takes)
	plain.Int(c, &s.NextStream)
	plain.List(c, &s.Channels, func(c *plain.Coder, x *channelState) {
		plain.Int(c, &x.Stream)
		if c.Bool(&x.Incoming); x.Incoming {
			plain.Int(c, &x.kind)
			plain.Int(c, &x.value)
			plain.Text(c, &x.label)
			plain.Text(c, &x.proto)
		}
	})
}

// Watch has changed called, without any lock held, when a channel that Export lists opens or closes.
// Call it before the first member joins.
func (r *Room) Watch(changed func()) { r.changed = changed }

// SetReopens says whether the client cannot restart an SCTP association, and instead opens a new one,
// and its channels again, when it is interrupted.
func (m *Member) SetReopens(reopens bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.reopens = reopens
}

// Export returns the state for Room.Resume. It also works after Close.
func (m *Member) Export() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := memberState{Muted: m.muted.Load(), Reopens: m.table.reopens, Takes: m.takes.Load(), NextStream: m.next}
	if m.next > maxStream && len(m.streams) > 0 {
		s.NextStream = m.streams[0]
	}
	if !s.Reopens {
		for stream, c := range m.table.streams {
			x := channelState{Stream: stream, Incoming: c != nil}
			if c != nil {
				x.incoming = *c
			}
			s.Channels = append(s.Channels, x)
		}
	}
	w := plain.NewWriter(nil)
	s.code(w)
	return w.Bytes()
}

// Resume continues an exported member in a breakout group, by restarting its SCTP association over
// conn. The client's own channels stay open; those on which it receives are closed, and opened again
// by the next message. Messages in flight are lost. If the client does not answer, the Hub reports
// Moved. Interrupt is called repeatedly to reach a client for which SetReopens was set.
func (r *Room) Resume(id, circle string, conn net.Conn, interrupt func(), state []byte) (*Member, error) {
	var s memberState
	reader := plain.NewReader(state)
	if s.code(reader); reader.End() != nil {
		return nil, fmt.Errorf("data: read member state: %w", reader.End())
	}
	if !s.Reopens {
		interrupt = nil
	}
	m := newMember(r, id, &restartConn{Conn: conn, interrupt: interrupt})
	m.circle, m.table.reopens = circle, s.Reopens
	m.SetMuted(s.Muted)
	m.SetTakes(int(s.Takes))
	for _, x := range s.Channels {
		if m.table.streams[x.Stream] = nil; x.Incoming {
			x.from = m
			m.table.streams[x.Stream] = &x.incoming
		}
	}
	m.next = maxStream + 2
	for i := range uint16(maxStream+1) / 2 {
		stream := (s.NextStream+2*(streamSkip+i))%(maxStream+1) | 1
		if _, used := m.table.streams[stream]; !used {
			m.streams = append(m.streams, stream)
		}
	}
	r.add(m) // messages queue up until the association is established
	r.hub.work.Go(m.run)
	return m, nil
}

// reattach serves the channels that the client had with the previous node, and returns their streams.
func (t *channelTable) reattach(m *Member, a *sctp.Association) (streams []*sctp.Stream) {
	m.mu.Lock()
	inherited := maps.Clone(t.streams)
	m.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(inherited)) {
		s, err := a.OpenStream(id, sctp.PayloadTypeWebRTCBinary)
		if err != nil {
			break // the association has ended
		}
		streams = append(streams, s)
		if c := inherited[id]; c != nil {
			m.occupy(&m.incoming, len(inherited))
			m.hub.work.Go(func() { m.closeIncoming(s, &m.incoming, c.forward(s)) })
		} else if dc, err := datachannel.Client(s, &datachannel.Config{Negotiated: true, LoggerFactory: pionlog.Logger{}}); err == nil {
			o := &outgoing{of: &incoming{}, dc: dc, stream: id, ending: true} // the page may not have seen it yet
			m.mu.Lock()
			m.turn = append(m.turn, o)
			m.mu.Unlock()
			m.hub.work.Go(func() { m.watch(o) })
		}
	}
	return streams
}
