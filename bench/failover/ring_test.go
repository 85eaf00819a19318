package failover_test

import (
	"context"
	"net/netip"
	"testing"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/bench/failover"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// prepare waits until every client can follow to the next node.
func (m *meeting) prepare() {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	if err := m.lab.Prepare(ctx); err != nil {
		m.t.Fatal(err)
	}
}

// move hands over to the next node, waits until media flows through it, and returns the number of offers
// that this took.
func (m *meeting) move(mode failover.Mode, people []*person) (offers int) {
	m.t.Helper()
	before := m.lab.Offers()
	m.prepare()
	report, err := m.lab.HandOver(m.t.Context(), mode, 0)
	if err != nil || report.Sessions != len(people) || report.FailedCopies != 0 {
		m.t.Fatalf("%+v, %v", report, err)
	}
	for _, p := range people {
		sent := p.sentTo(report.To)
		must.WaitFor(m.t, "media to the new owner", func() bool { return p.sentTo(report.To) > sent+10 })
	}
	m.waitForMedia(people, wire.Camera)
	for p, n := range m.lab.Offers() {
		offers += n - before[p]
	}
	return offers
}

func (p *person) sentTo(node netip.AddrPort) int {
	p.tap.mu.Lock()
	defer p.tap.mu.Unlock()
	return p.tap.to[node]
}

// waitForMedia waits until everybody has received packets that the others send from now on.
func (m *meeting) waitForMedia(people []*person, s wire.Source) {
	m.t.Helper()
	for _, from := range people {
		from.mu.Lock()
		mark := from.sent[s] + 5
		from.mu.Unlock()
		for _, p := range people {
			must.WaitFor(m.t, string(s), func() bool { return p == from || p.newest(from, s) >= mark })
		}
	}
}

func (m *meeting) checkIndices(people []*person) {
	m.t.Helper()
	for _, p := range people {
		p.tap.mu.Lock()
		if p.tap.reused != 0 {
			m.t.Errorf("%d SRTP indices were used twice", p.tap.reused)
		}
		p.tap.mu.Unlock()
	}
}

func newRing(t *testing.T, nodes int) (*meeting, []*person) {
	m := newMeeting(t, nodes)
	people := []*person{m.join("ada", dtls.SRTP_AEAD_AES_128_GCM), m.join("bob", dtls.SRTP_AEAD_AES_128_GCM)}
	m.waitForMedia(people, wire.Camera)
	return m, people
}

// Clients follow the standbys of their first offer without another one. A node that they have left needs
// one ICE restart, and a restarted standby needs none.
func TestSuccessiveTakeovers(t *testing.T) {
	m, people := newRing(t, 3)
	for i, step := range []struct {
		mode    failover.Mode
		restart bool
		offers  int
	}{{failover.Crash, false, 0}, {failover.Crash, false, 0}, {failover.Planned, false, 2}, {failover.Crash, true, 0}} {
		if step.restart {
			if err := m.lab.RestartStandbys(t.Context(), 0); err != nil {
				t.Fatal(err)
			}
		}
		if offers := m.move(step.mode, people); offers != step.offers {
			t.Errorf("takeover %d took %d offers, want %d", i+1, offers, step.offers)
		}
	}
	m.waitForMedia(people, wire.Microphone)
	m.checkIndices(people)
}

// A takeover by a node that the clients cannot follow to restarts ICE by itself.
func TestTakeoverByUnrankedNode(t *testing.T) {
	m, people := newRing(t, 3)
	m.move(failover.Crash, people)
	m.move(failover.Crash, people)
	before := m.lab.Offers()
	if _, err := m.lab.HandOver(t.Context(), failover.Crash, 0); err != nil {
		t.Fatal(err)
	}
	for p, n := range before {
		must.WaitFor(t, "an ICE restart", func() bool { return m.lab.Offers()[p] == n+1 })
	}
	m.waitForMedia(people, wire.Camera)
	m.checkIndices(people)
}

// Seventeen skipped leases are more than a cycle of sequence numbers. A muted track and a slot that was
// never used must still decrypt afterwards.
func TestIdleStreamsAfterManyTakeovers(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m, people := newRing(t, 4)
	m.waitForMedia(people, wire.Microphone)
	microphone := people[0].Local(wire.Microphone)
	if err := people[0].Mute(t.Context(), microphone, true); err != nil {
		t.Fatal(err)
	}
	for range 17 {
		m.move(failover.Crash, people)
		n := people[1].count(people[0], wire.Camera)
		must.WaitFor(t, "a report interval", func() bool { return people[1].count(people[0], wire.Camera) > n+130 })
	}
	if err := people[0].Mute(t.Context(), microphone, false); err != nil {
		t.Fatal(err)
	}
	people = append(people, m.join("cleo", dtls.SRTP_AEAD_AES_128_GCM))
	m.waitForMedia(people, wire.Microphone)
	m.waitForMedia(people, wire.Camera)
	m.checkIndices(people)
}
