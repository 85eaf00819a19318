package transport_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
)

func iceOnly(s *transport.Session) transport.Checkpoint {
	return transport.NewCheckpoint(transport.AppendICECheckpoint(nil, s))
}

func newStandby(t *testing.T, n *node, s *transport.Session) *transport.Standby {
	t.Helper()
	b, err := transport.NewStandby(n.mux, iceOnly(s), n.world.now)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// takeOver activates b from a checkpoint of s, and reports whether the client is expected to follow.
func takeOver(t *testing.T, w *world, b *transport.Standby, s *transport.Session, lease uint64, sameSocket bool) bool {
	t.Helper()
	if err := b.Load(s.Checkpoint(w.now, lease), lease, w.now); err != nil {
		t.Fatal(err)
	}
	s.Freeze()
	follows := b.Activate(sameSocket, w.now)
	w.pump()
	return follows
}

// A standby stays silent while the client connects, and then validates the pair by its own check.
func TestStandbyIsSilentUntilConnected(t *testing.T) {
	w := newWorld(t)
	owner, next := w.node(1), w.node(2)
	s, err := owner.mux.Open(1, w.now)
	if err != nil {
		t.Fatal(err)
	}
	c := w.client(owner, 5000, s.Local())
	if err := s.SetRemote(c.Remote(), w.now); err != nil {
		t.Fatal(err)
	}
	b := newStandby(t, next, s)
	next.deliver(c.Addr, c.Request())
	b.Probe(w.now)
	w.run(time.Second)
	if len(next.out.sent) != 0 || b.Unreached(w.now) {
		t.Fatalf("sent %d datagrams before the owner connected", len(next.out.sent))
	}
	owner.deliver(c.Addr, c.Request())
	owner.deliver(c.Addr, transporttest.ClientHello)
	keys, _, _ := transporttest.Exchange(t, srtp.AEADAES128GCM, 1)
	owner.mux.HandshakeDone(1, keys, w.now)
	if err := b.Update(s.Checkpoint(w.now, 10), w.now); err != nil || b.Session().Sender() != nil || !b.Unreached(w.now) {
		t.Fatalf("after the update: %v", err)
	}
	if w.pump(); b.Unreached(w.now) {
		t.Error("the pair was not validated")
	}
}

// Standbys that the client never checked find it by a probe, and each takeover nominates with a higher value.
func TestSuccessiveStandbys(t *testing.T) {
	w := newWorld(t)
	s, c := w.connect(w.node(1), 1, 5000, srtp.AEADAES128GCM)
	stable := iceOnly(s).Expose()
	standbys := []*transport.Standby{newStandby(t, w.node(2), s), newStandby(t, w.node(3), s)}
	for _, b := range standbys {
		b.Probe(w.now)
	}
	w.run(time.Minute)
	if !bytes.Equal(stable, iceOnly(s).Expose()) {
		t.Error("the ICE-only checkpoint changes with time")
	}
	var values []uint32
	for _, b := range standbys {
		if !takeOver(t, w, b, s, 10, false) {
			t.Fatal("the client is not expected to follow")
		}
		s, values = b.Session(), append(values, c.LastCheck().Nomination)
		if !c.LastCheck().UseCandidate || s.State() != transport.StateConnected {
			t.Fatalf("%v after %+v", s.State(), c.LastCheck())
		}
	}
	if values[0] <= 1 || values[1] <= values[0] {
		t.Errorf("nomination values %v", values)
	}
}

// With the owner's socket, media continues on the selected pair without any check.
func TestTakeoverOnTheSameSocket(t *testing.T) {
	w := newWorld(t)
	s, c := w.connect(w.node(1), 1, 5000, srtp.AEADAES128GCM)
	send(t, s, 1, "before")
	w.pump()
	next, checks := w.node(1), len(c.Checks)
	b := newStandby(t, next, s)
	if !takeOver(t, w, b, s, 0, true) {
		t.Fatal("the client is not expected to follow")
	}
	send(t, b.Session(), 2, "after")
	next.deliver(c.Addr, c.packet("up"))
	if payload, _, err := c.open(c.Other[len(c.Other)-1]); err != nil || string(payload) != "after" || next.mux.Counters().RTPIn != 1 {
		t.Errorf("%q, %v, %+v", payload, err, next.mux.Counters())
	}
	if len(c.Checks) != checks {
		t.Errorf("checks: %+v", c.Checks[checks:])
	}
	w.run(time.Minute)
	nominated := slices.ContainsFunc(c.Checks[checks:], func(k transporttest.Check) bool { return k.UseCandidate })
	if nominated || b.Session().State() != transport.StateConnected {
		t.Errorf("after a minute: %v, nominated: %v", b.Session().State(), nominated)
	}
}

type changeCounter int

func (n *changeCounter) Changed(*transport.Session) { *n++ }

// The Watcher hears once per checkpoint that a quarter of the lease is used.
func TestWatcher(t *testing.T) {
	w := newWorld(t)
	var changes changeCounter
	s, _ := w.connect(w.node(1, func(c *transport.Config) { c.Watcher = &changes }), 1, 5000, srtp.AEADAES128GCM)
	var at []uint64
	for index := uint64(1); index <= 100; index++ {
		if index%50 == 1 {
			s.Checkpoint(w.now, 100)
			s.Renew()
		}
		before := changes
		if send(t, s, index, "x"); changes > before {
			at = append(at, index)
		}
	}
	if !slices.Equal(at, []uint64{25, 75}) {
		t.Errorf("changes at packets %v", at)
	}
}

// The connect timeout starts with the client's answer, also after a takeover.
func TestUnansweredSessionOutlastsTakeover(t *testing.T) {
	w := newWorld(t)
	s, err := w.node(1).mux.Open(1, w.now)
	if err != nil {
		t.Fatal(err)
	}
	b := newStandby(t, w.node(2), s)
	takeOver(t, w, b, s, 0, false)
	if w.run(time.Minute); b.Session().State() != transport.StateConnecting {
		t.Errorf("state %v", b.Session().State())
	}
}
