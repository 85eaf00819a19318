package sfu

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
)

// Hear gives the conference of e the level of one of its packets, as a shard's notice does; what packets carry is shown in
// sfu/forward.
func Hear(e *Endpoint, loud uint8, voice bool, now mono.Time) {
	c := e.e.conf
	c.hear([]level{{conf: c, id: e.e.speakerID, loud: loud, voice: voice, at: now}})
}

// Look lets the conference of e see who speaks at a moment. It returns whether it would look again without hearing anything.
func Look(e *Endpoint, now mono.Time) bool { return e.e.conf.findSpeaker(now) }

// Peak has a shard need n packet buffers for a moment. It returns whether there is memory of them that may be given back a while later,
// and whether there is still when it has been looked at once more.
func Peak(n *Node, buffers int) (soon, later bool) {
	s := n.shards[0]
	s.finish(func(now mono.Time) {
		var all []*pktbuf.Buf
		for range buffers {
			all = append(all, s.pool.Get())
		}
		for _, b := range all {
			b.Release()
		}
		s.runTimers(now.Add(trimInterval))
		soon = s.spare && s.NextDeadline() != mono.Never
		s.runTimers(now.Add(2 * trimInterval))
		later = s.spare
	})
	return soon, later
}

// Decode parses and validates a Handover.
func Decode(b []byte) error {
	_, err := decodeHandover(b)
	return err
}

// Held returns the bytes that a standby holds of its last Handover.
func Held(s *Standby) []byte { return s.raw }

// Connected rewrites a Handover of answered sessions as if each had completed ICE and DTLS with a client
// at the address that client returns, and had sent a packet on every stream.
func Connected(t testing.TB, h Handover, client func() netip.AddrPort) Handover {
	st, err := decodeHandover(slices.Clone(h.b))
	if err != nil {
		t.Fatal(err)
	}
	for i := range st.Endpoints {
		e := &st.Endpoints[i]
		keys, _, _ := transporttest.Exchange(t, srtp.AEADAES128GCM, byte(i))
		send, _ := srtp.New(keys.Local, srtp.Sender)
		recv, _ := srtp.New(keys.Remote, srtp.Receiver)
		for _, x := range e.Sections {
			for _, ssrc := range []uint32{x.Leg.SSRC, x.Leg.RTX} {
				if s, err := send.Stream(ssrc, 0); ssrc != 0 && err == nil {
					_, _ = send.SealRTP(s, 1, rtp.AppendHeader(nil, false, 96, 1, 0, ssrc, false), nil)
				}
			}
		}
		// The checkpoint of an unconnected session ends with: no paths, none selected, no keys.
		b, a := slices.Clone(e.Transport[:len(e.Transport)-3]), client()
		b[9], e.State = byte(StateConnected), StateConnected
		b = binary.BigEndian.AppendUint16(plain.AppendAddr(append(b, 1, 0, 0, 1), a.Addr()), a.Port())
		b = append(b, make([]byte, 1+4+3*8)...)
		st.Sessions[i].Transport = append(slices.Clone(b), 0)
		e.Transport = recv.AppendState(send.AppendState(append(b, 1)))
	}
	encoded, err := st.encode(len(h.b))
	b := encoded.b
	if err != nil {
		t.Fatal(err)
	}
	return Handover{b: b}
}

// EncodeHeld encodes the state that a standby would activate.
func EncodeHeld(s *Standby) ([]byte, error) {
	h, err := s.state.encode(0)
	return h.b, err
}

// IgnoreShards stops the node from acting on its shards' notices, which come in real time.
func IgnoreShards(n *Node) { n.notices.close() }

// EmitMarker queues an event without a type behind all events so far.
func EmitMarker(n *Node) { n.mail.put(Event{}) }

// Speak reports one audio packet of each given participant, local or remote, and runs speaker detection.
func Speak(n *Node, conference string, ids []ParticipantID, now mono.Time) {
	c, err := n.enter(context.Background(), conference, false)
	if err != nil {
		return
	}
	var levels []level
	for i, id := range ids {
		for speakerID, p := range c.speakers {
			if p.id == id {
				levels = append(levels, level{conf: c, id: speakerID, loud: uint8(20 + 4*i), voice: true, at: now})
			}
		}
	}
	c.leave()
	c.hear(levels)
	c.findSpeaker(now)
}

// CheckInvariants compares the node's derived state with its sources: the
// counts of available tracks, the sets of limited endpoints, and the shards' legs.
func CheckInvariants(t testing.TB, n *Node) {
	for _, c := range n.live() {
		c.mu.Lock()
		surplus := 0
		for _, g := range c.groups {
			surplus += len(g.limited[Audio]) + len(g.limited[Video])
		}
		for _, e := range c.endpoints {
			surplus -= checkSubscriber(t, e)
		}
		if c.mu.Unlock(); surplus != 0 {
			t.Errorf("%d stale references to endpoints", surplus)
		}
	}
}

// checkSubscriber returns the number of lists and sets that should have the endpoint.
func checkSubscriber(t testing.TB, e *endpoint) (references int) {
	var available [Video + 1]int
	for i, pref := range e.subscription.preferences {
		if p := e.conf.tracks[i]; pref.subscribed && p.media != nil {
			available[p.source.Kind()]++
		}
	}
	for k := Audio; k <= Video; k++ {
		if limited := e.group.limited[k][e]; available != e.subscription.available || limited != (available[k] > e.getLimit(k)) {
			t.Errorf("%s has %v tracks and counts %v; %s is limited: %v", e.id, available, e.subscription.available, k, limited)
		} else if limited {
			references++
		}
	}
	e.shard.finish(func(mono.Time) {
		for _, s := range e.slots {
			if got := s.leg.Track(); (got != nil) != s.isSending() || got != nil && got != s.track.mirrors[e.shard].track {
				t.Errorf("the leg of slot %s of %s does not follow its binding", s.mid, e.id)
			}
		}
	})
	return references
}

// WithTrailerField calls f as a later release, which knows a further field and writes it first.
func WithTrailerField(required bool, f func()) {
	known := trailerFields
	defer func() { trailerFields = known }()
	field := declareEndpointField(1000, required, plain.Text, func(e *endpointState) *ParticipantID { return &e.ID })
	trailerFields = append([]trailerField{field}, known...)
	f()
}

// Reencode decodes a Handover, and encodes it again.
func Reencode(b []byte) ([]byte, error) {
	st, err := decodeHandover(b)
	if err != nil {
		return nil, err
	}
	encoded, err := st.encode(0)
	return encoded.b, err
}

// LacksAudioFeedback reports for each endpoint of a Handover whether it has declined transport-cc for audio.
func LacksAudioFeedback(t testing.TB, h Handover) (declined []bool) {
	st, err := decodeHandover(h.b)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range st.Endpoints {
		declined = append(declined, e.Peer.Extensions.AudioLacksTransportCC)
	}
	return declined
}
