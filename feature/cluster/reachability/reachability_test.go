package reachability

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const (
	forever  = time.Hour
	nodeHost = 200
)

// span is an interval from the start of a simulation.
type span struct{ from, to time.Duration }

// age returns for how long the span has lasted, or 0 outside of it.
func (s span) age(at time.Duration) time.Duration {
	if at > s.from && at < s.to {
		return at - s.from
	}
	return 0
}

// client is a simulated client with its outages on this node and on another.
type client struct {
	host                byte
	room                string // empty: this node is its standby
	joins               time.Duration
	here, elsewhere     span
	connecting, unasked bool // unasked: it never got this node's candidate
}

func address(host byte) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, host}) }

func (c client) describe(id int, outage time.Duration) transport.Contact {
	return transport.Contact{
		Session: transport.SessionID(id), Addr: address(c.host), Answering: outage == 0, Expected: !c.unasked, Connecting: c.connecting,
		SinceHeard: outage, SinceAnswer: outage, SinceCheck: outage % (2 * time.Second),
	}
}

// simulate returns the moves, and whether the node was out of service at any time and at the end.
func simulate(t *testing.T, clients []client, length time.Duration) (moved []string, ever, finally bool) {
	var at time.Duration
	m := New(Config{
		ListNodes: func() []node.Info { return []node.Info{{Link: netip.AddrPortFrom(address(nodeHost), 8445)}} },
		ListContacts: func() (contacts []sfu.Contact) {
			for id, c := range clients {
				if at > c.joins {
					contacts = append(contacts, sfu.Contact{Contact: c.describe(id, c.here.age(at)), Conference: c.room, Standby: c.room == ""})
				}
			}
			return contacts
		},
		AskPeers: func(_ context.Context, ids []transport.SessionID) (contacts []transport.Contact) {
			for _, id := range ids {
				contacts = append(contacts, clients[id].describe(int(id), clients[id].elsewhere.age(at)))
			}
			return contacts
		},
		Move: func(_ context.Context, rooms []string) []string {
			rooms = slices.DeleteFunc(rooms, func(room string) bool { return room == "" })
			moved = append(moved, rooms...)
			return rooms
		},
		Log: slog.New(slog.DiscardHandler),
	})
	for start := time.Now(); at < length; at += sampleInterval {
		m.sample(t.Context(), start.Add(at))
		finally = m.Stats().StrandedClients > 0
		ever = ever || finally
	}
	return moved, ever, finally
}

func TestOnlyComparativeEvidenceCounts(t *testing.T) {
	const s = time.Second
	lost, always, repaired := span{5 * s, forever}, span{0, forever}, span{5 * s, 30 * s}
	two := func(c client) []client {
		other := c
		other.host++
		return []client{c, other}
	}
	guest := slices.Repeat([]client{{host: 1, room: "a", here: lost}}, 50)
	for name, tt := range map[string]struct {
		clients       []client
		moves         int
		ever, finally bool
	}{
		"lost address":               {clients: two(client{room: "a", here: lost}), moves: 1, ever: true, finally: true},
		"one office":                 {clients: guest[:2], moves: 1},
		"standby of one office":      {clients: []client{{here: lost}, {here: lost}}},
		"unreachable standby":        {clients: two(client{here: always}), ever: true, finally: true},
		"repair":                     {clients: two(client{here: repaired}), ever: true},
		"no client left to tell":     {clients: two(client{here: lost, elsewhere: span{30 * s, forever}}), ever: true},
		"closed laptops":             {clients: two(client{room: "a", here: lost, elsewhere: lost})},
		"outage of an office":        {clients: two(client{here: span{5 * s, 31 * s}, elsewhere: repaired})},
		"standby that came late":     {clients: two(client{here: always, unasked: true})},
		"one firewalled client":      {clients: guest[:1], moves: 1},
		"guest in a working meeting": {clients: append([]client{{host: 2, room: "a"}}, guest...)},
		"guest in its own meeting":   {clients: append([]client{{host: 2}}, guest...), moves: 1},
		"new meeting":                {clients: two(client{room: "a", here: always, elsewhere: always, connecting: true}), moves: 1},
		"gateway on a node": {
			clients: append(two(client{room: "a", here: lost}), client{host: nodeHost, room: "a"}), moves: 1, ever: true, finally: true,
		},
		"most networks fail": {clients: append(two(client{here: lost}), client{host: 5, here: lost}, client{host: 6}), ever: true},
		"firewalled client reloads": {
			clients: []client{{here: always, elsewhere: span{20 * s, forever}}, {here: always, joins: 20 * s}},
		},
	} {
		moved, ever, finally := simulate(t, tt.clients, moveInterval)
		if len(moved) != tt.moves || ever != tt.ever || finally != tt.finally {
			t.Errorf("%s: moved %v, out of service %t and at the end %t; want %d, %t, %t", name, moved, ever, finally, tt.moves, tt.ever, tt.finally)
		}
	}
}

// Another client's evidence moves the meeting before this one has answered a standby.
func TestTCPClientCountsIfTheMoveRestoresIt(t *testing.T) {
	const never = time.Duration(mono.Never)
	for delay, want := range map[time.Duration]bool{time.Second: true, 10 * time.Second: false} {
		var s session
		moved := time.Now()
		s.update(sfu.Contact{Contact: client{}.describe(0, 0)}, moved.Add(-4*time.Second))
		s.update(sfu.Contact{Contact: client{}.describe(0, time.Second)}, moved.Add(-3*time.Second))
		s.update(sfu.Contact{Contact: client{}.describe(0, 4*time.Second)}, moved)
		now := moved.Add(delay)
		s.compare(client{}.describe(0, 0), now)
		s.update(sfu.Contact{Contact: transport.Contact{SinceHeard: never, SinceAnswer: never, SinceCheck: never}, Standby: true}, now)
		if got := s.isStranded(now); got != want {
			t.Errorf("first answer %v after the move: stranded is %t", delay, got)
		}
	}
}
