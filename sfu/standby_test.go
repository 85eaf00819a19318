package sfu_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func inCluster(t testing.TB) func(*sfu.Config) {
	return func(c *sfu.Config) { c.Secret = transporttest.UfragKey(t) }
}

func (f *fixture) export(mode sfu.HandoverMode) sfu.Handover {
	f.t.Helper()
	h, err := f.node.Conference("room").Export(f.ctx, mode)
	must.Succeed(f.t, err)
	return h
}

func (f *fixture) asStandby(id string) sfu.StandbyNode {
	return sfu.StandbyNode{ID: id, Addrs: []netip.AddrPort{f.node.LocalAddr()}}
}

// openSocket opens a client's socket on loopback.
func openSocket(t testing.TB) (*net.UDPConn, netip.AddrPort) {
	t.Helper()
	return openSocketAt(t, net.IPv4(127, 0, 0, 1))
}

func openSocketAt(t testing.TB, ip net.IP) (*net.UDPConn, netip.AddrPort) {
	t.Helper()
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: ip})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn, conn.LocalAddr().(*net.UDPAddr).AddrPort()
}

func readGoldenHandovers(t testing.TB) map[string][]byte {
	names, _ := filepath.Glob("testdata/handover-*.bin")
	if len(names) < 2 {
		t.Fatalf("golden files: %v", names)
	}
	out := make(map[string][]byte)
	for _, name := range names {
		b, err := os.ReadFile(name)
		must.Succeed(t, err)
		out[filepath.Base(name)] = b
	}
	return out
}

// Released handovers activate with their keys, tracks and slots.
func TestGoldenHandovers(t *testing.T) {
	for name, b := range readGoldenHandovers(t) {
		t.Run(name, func(t *testing.T) {
			// A path is the client's address and port, then the server's address. Point it at a socket of this test.
			const loopback = "\x04\x7f\x00\x00\x01"
			var clients []*net.UDPConn
			var replacements []string // applied in one pass, because a socket may get the other path's port
			for _, rest := range strings.Split(string(b), loopback)[1:] {
				if len(rest) == 2 {
					conn, a := openSocket(t)
					clients = append(clients, conn)
					replacements = append(replacements, loopback+rest, loopback+string([]byte{byte(a.Port() >> 8), byte(a.Port())}))
				}
			}
			f, g := pair(t)
			ends := f.takeOver(sfu.NewHandover([]byte(strings.NewReplacer(replacements...).Replace(string(b)))))
			if len(ends) != 2 || len(clients) != 2 {
				t.Fatalf("%d endpoints, %d paths", len(ends), len(clients))
			}
			for _, conn := range clients {
				must.Succeed(t, conn.SetReadDeadline(time.Now().Add(patience)))
				for buf, msg := make([]byte, 1500), new(stun.Message); ; {
					n, err := conn.Read(buf)
					must.Succeed(t, err)
					if msg.Parse(buf[:n]) == nil && msg.UseCandidate() {
						break
					}
				}
			}
			all, err := f.node.Conferences(f.ctx)
			must.Succeed(t, err)
			h, err := f.node.Conference(all[0].ID).Export(f.ctx, sfu.Freeze)
			must.Succeed(t, err)
			g.takeOver(h) // in the current format
			all, err = g.node.Conferences(g.ctx)
			must.Succeed(t, err)
			ciphers := make(map[string]bool)
			for i, e := range all[0].Endpoints {
				ciphers[e.Cipher] = true
				var published, shown []sfu.TrackID
				for _, track := range all[0].Endpoints[1-i].Tracks {
					if track.Live && track.Receivers == 1 {
						published = append(published, track.ID)
					}
				}
				for _, s := range e.Slots {
					if s.Packets >= 150 {
						shown = append(shown, s.Track)
					}
				}
				if len(shown) != 2 || !slices.Equal(published, shown) {
					t.Errorf("%s receives %v of %v", e.Participant, shown, published)
				}
			}
			if len(ciphers) != 2 || ciphers[""] {
				t.Errorf("ciphers: %v", ciphers)
			}
		})
	}
}

func FuzzDecodeHandover(f *testing.F) {
	for _, b := range readGoldenHandovers(f) {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if err := sfu.Decode(b); err != nil && !errors.Is(err, sfu.ErrState) {
			t.Fatal(err)
		}
		sfu.NewHandover(b).ICE().ICEDigest()
	})
}

func TestHandoverOfAnotherVersion(t *testing.T) {
	f, g := pair(t)
	f.join("a", mic)
	b := f.export(sfu.Copy).Expose()
	for _, version := range []byte{10, 16} {
		b[7] = version
		if _, err := g.node.Import(g.ctx, sfu.NewHandover(b)); !errors.Is(err, sfu.ErrState) || !strings.Contains(err.Error(), fmt.Sprint("version ", version)) {
			t.Errorf("version %d: %v", version, err)
		}
	}
}

// connectedPair returns a node whose conference has two sessions with keys, and an empty node.
func connectedPair(t *testing.T) (f, g *fixture, ends map[sfu.ParticipantID]*sfu.Endpoint) {
	first, f := pair(t)
	first.join("a", mic).answer(1)
	first.join("b", mic).answer(1)
	h := sfu.Connected(t, first.export(sfu.Freeze), func() netip.AddrPort { _, a := openSocket(t); return a })
	first.node.Conference("room").Abandon()
	return f, first, f.takeOver(h)
}

// An ICE-only copy has no keys, cannot be activated, and replaces the keys that a standby had.
func TestICEOnly(t *testing.T) {
	f, g, ends := connectedPair(t)
	full, ice := f.export(sfu.Copy), f.export(sfu.ICEOnly)
	if !bytes.Equal(full.ICE().Expose(), ice.Expose()) || full.ICEDigest() != ice.ICEDigest() {
		t.Error("the ICE-only copy of a Copy differs from an ICE-only export")
	}
	material := make([]byte, 16)
	_, _ = transporttest.NewSeeded(0).Read(material) // the first client's master key
	if !bytes.Contains(full.Expose(), material) || bytes.Contains(ice.Expose(), material) {
		t.Error("the key must be in the Copy only")
	}
	room := f.node.Conference("room")
	if err := room.Renew(f.ctx, full.ICE()); !errors.Is(err, sfu.ErrConflict) {
		t.Errorf("renew by an ICE-only copy: %v", err)
	}
	must.Succeed(t, room.Renew(f.ctx, full))

	s, err := g.node.Import(g.ctx, full)
	must.Succeed(t, err)
	if got := s.Unreached(); !slices.Equal(got, []sfu.ParticipantID{"a", "b"}) {
		t.Errorf("unreached: %v", got)
	}
	for _, evict := range []func() error{func() error { return s.Close(g.ctx) }, func() error { return s.Update(g.ctx, ice) }} {
		must.Succeed(t, s.Update(g.ctx, full))
		held := sfu.Held(s)
		must.Succeed(t, evict())
		if len(held) == 0 || slices.Max(held) != 0 {
			t.Error("the keys were not wiped")
		}
	}
	if _, err := s.Activate(g.ctx); !errors.Is(err, sfu.ErrConflict) {
		t.Errorf("activate without keys: %v", err)
	}
	must.Succeed(t, ends["b"].Close())
	if full = f.export(sfu.Freeze); full.ICEDigest() == ice.ICEDigest() {
		t.Error("the digest does not change when a participant leaves")
	}
	must.Succeed(t, s.Update(g.ctx, full))
	if got, err := s.Activate(g.ctx); err != nil || len(got) != 1 {
		t.Errorf("%d endpoints, %v", len(got), err)
	}
}

// A standby is not listed, does not count as load, and takes over on a node that is full.
func TestStandbyIsNotLive(t *testing.T) {
	f, g := start(t, inCluster(t)), start(t, inCluster(t), func(c *sfu.Config) { c.MaxSessions = 1 })
	for _, id := range []sfu.ParticipantID{"a", "b", "c", "d"} {
		f.join(id)
	}
	s, err := g.node.Import(g.ctx, f.export(sfu.Copy))
	must.Succeed(t, err)
	_, err = g.node.Conference("other").Join(g.ctx, sfu.JoinOptions{Participant: "x"})
	must.Succeed(t, err)
	if _, err := g.node.Conference("room").Export(g.ctx, sfu.Freeze); !errors.Is(err, sfu.ErrAway) {
		t.Errorf("export of a standby: %v", err)
	}
	g.node.Conference("room").Abandon()
	load := g.node.Load()
	load.Utilization = 0
	if want := (sfu.Load{Conferences: 1, Sessions: 1, StandbyConferences: 1, StandbySessions: 4, Full: true}); load != want {
		t.Errorf("%+v", load)
	}
	if all, err := g.node.Conferences(g.ctx); err != nil || len(all) != 1 || all[0].ID != "other" {
		t.Errorf("%+v, %v", all, err)
	}
	_, err = f.node.Conference("third").Join(f.ctx, sfu.JoinOptions{Participant: "y"})
	must.Succeed(t, err)
	h, err := f.node.Conference("third").Export(f.ctx, sfu.Copy)
	must.Succeed(t, err)
	if _, err := g.node.Import(g.ctx, h); !errors.Is(err, transport.ErrTooManySessions) {
		t.Errorf("beyond the standby limit: %v", err)
	}
	_, err = s.Activate(g.ctx)
	must.Succeed(t, err)
	if st, err := g.node.Stats(g.ctx); err != nil || st.Endpoints != 5 || st.Conferences != 2 || st.StandbyEndpoints+st.StandbyConferences != 0 {
		t.Errorf("%+v, %v", st, err)
	}
}

// EventExported separates what a Handover reflects from what it does not, and Abandon emits nothing.
func TestExportEvents(t *testing.T) {
	f, _ := pair(t)
	f.join("a").answer(1)
	b := f.join("b")
	f.export(sfu.ICEOnly)
	b.answer(1) // new ICE credentials of a client
	f.until("the change", func(e sfu.Event) bool { return e.Type == sfu.EventChanged })
	f.join("c").answer(1)
	f.export(sfu.Freeze)
	f.node.Conference("room").Abandon()
	f.settle()
	var got []sfu.EventType
	f.mu.Lock()
	for _, e := range f.events {
		if e.Conference == "room" && e.Type != sfu.EventSlots {
			got = append(got, e.Type)
		}
	}
	f.mu.Unlock()
	want := []sfu.EventType{sfu.EventOffer, sfu.EventOffer, sfu.EventExported, sfu.EventChanged, sfu.EventOffer, sfu.EventExported}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if load := f.node.Load(); load.Conferences+load.Sessions != 0 {
		t.Errorf("after Abandon: %+v", load)
	}
}

// ranked returns the addresses of an offer's candidates by rising priority.
func ranked(o *sfu.Offer) (addrs []netip.AddrPort, lowest uint32) {
	list := slices.Clone(o.ICE.Candidates)
	slices.SortFunc(list, func(a, b sfu.Candidate) int { return int(a.Priority) - int(b.Priority) })
	for _, c := range list {
		addrs = append(addrs, c.Addr)
	}
	return addrs, list[0].Priority
}

// Standbys are offered above the owner in their order, a ranking changes only with an ICE restart, and the
// owner's priority never falls.
func TestStandbyCandidates(t *testing.T) {
	f, g := pair(t)
	a, b := f.node.LocalAddr(), g.node.LocalAddr()
	c6, c4 := netip.MustParseAddrPort("[2001:db8::3]:1"), netip.MustParseAddrPort("198.18.0.3:1")
	third := sfu.StandbyNode{ID: "c", Addrs: []netip.AddrPort{c6, {}, c4}}
	e, err := f.node.Conference("room").Join(f.ctx, sfu.JoinOptions{Participant: "p", Standbys: []sfu.StandbyNode{g.asStandby("b"), third}})
	must.Succeed(t, err)
	first := (&member{e, f, "p"}).answer(1)
	if got, _ := ranked(first); !slices.Equal(got, []netip.AddrPort{a, b, c4, c6}) || first.ICE.Candidates[0].Addr != a {
		t.Fatalf("%+v", first.ICE.Candidates)
	}
	if err := f.node.Conference("room").SetStandbys(f.ctx, make([]sfu.StandbyNode, 4)); !errors.Is(err, sfu.ErrTooMany) {
		t.Errorf("four standbys: %v", err)
	}

	e, room := f.handOver(g)["p"], g.node.Conference("room")
	refresh := func(offers, wantPending int) *sfu.Offer {
		t.Helper()
		pending, err := room.RefreshStandby(g.ctx, nil)
		all := g.all("p", sfu.EventOffer)
		if err != nil || pending != wantPending || len(all) != offers {
			t.Fatalf("%d pending, %d offers, %v", pending, len(all), err)
		}
		return all[offers-1].Offer
	}
	if len(g.all("p", sfu.EventSlots)) != 1 {
		t.Error("the slots were not repeated")
	}
	must.Succeed(t, room.SetStandbys(g.ctx, []sfu.StandbyNode{third, f.asStandby("a")}))
	_, err = e.Publish(g.ctx, mic)
	must.Succeed(t, err)
	second := refresh(1, 0)
	if second.ICE.Ufrag != first.ICE.Ufrag || !slices.Equal(second.ICE.Candidates, first.ICE.Candidates[1:]) {
		t.Errorf("an offer without a restart: %+v", second.ICE)
	}
	must.Succeed(t, e.Answer(g.ctx, 2, accept(second)))

	must.Succeed(t, room.SetStandbys(g.ctx, []sfu.StandbyNode{f.asStandby("a")}))
	restart := refresh(2, 1)
	_, before := ranked(second)
	if got, own := ranked(restart); restart.ICE.Ufrag == first.ICE.Ufrag || !slices.Equal(got, []netip.AddrPort{b, a}) || own < before {
		t.Errorf("the restart: %+v", restart.ICE)
	}
	must.Succeed(t, e.Answer(g.ctx, 3, accept(restart)))
	refresh(2, 1)
}

// A client without a pair gets an ICE restart, and one whose DTLS handshake is unfinished is told to rejoin.
func TestClientsThatCannotFollow(t *testing.T) {
	f, _, _ := connectedPair(t)
	for _, p := range []sfu.ParticipantID{"a", "b"} {
		if offers := f.all(p, sfu.EventOffer); len(offers) != 1 || offers[0].Offer.Number != 2 {
			t.Errorf("%s: %+v", p, offers)
		}
	}
	f, g := pair(t)
	o := f.join("late").answer(1)
	f.handOver(g)
	conn, _ := openSocket(t)
	_, err := conn.WriteToUDPAddrPort(check(o.ICE, "clnt"), g.node.LocalAddr())
	must.Succeed(t, err)
	g.until("the failure", func(e sfu.Event) bool { return e.Participant == "late" && e.State == sfu.StateFailed })
}

// A client at the previous owner's address is on its TURN server and gets an ICE restart despite a valid pair.
func TestRelayedClientIsRestarted(t *testing.T) {
	if runtime.GOOS != "linux" {
		suite.Missing(t, "a second loopback address", "run the tests on Linux")
	}
	f, g := start(t, inCluster(t), func(c *sfu.Config) { c.Listen = netip.MustParseAddrPort("127.0.0.2:0") }), start(t, inCluster(t))
	var addrs []netip.AddrPort
	for i, p := range []sfu.ParticipantID{"direct", "relayed"} {
		ice := f.join(p).answer(1).ICE
		conn, a := openSocketAt(t, net.IPv4(127, 0, 0, byte(1+i)))
		agent := transporttest.NewAgent(t, a, g.node.LocalAddr(), transport.LocalParams{Ufrag: ice.Ufrag, Pwd: ice.Pwd})
		addrs = append(addrs, a)
		go func() { // ends with the socket
			for buf := make([]byte, 1500); ; {
				n, from, err := conn.ReadFromUDPAddrPort(buf)
				if err != nil {
					return
				}
				for _, reply := range agent.Receive(buf[:n], 0) {
					_, _ = conn.WriteToUDPAddrPort(reply, from)
				}
			}
		}()
	}
	s, err := g.node.Import(g.ctx, sfu.Connected(t, f.export(sfu.Copy), func() (a netip.AddrPort) { a, addrs = addrs[0], addrs[1:]; return a }))
	must.Succeed(t, err)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for len(s.Unreached()) > 0 && g.ctx.Err() == nil {
		<-tick.C
	}
	_, err = s.Activate(g.ctx)
	must.Succeed(t, err)
	if direct, relayed := g.all("direct", sfu.EventOffer), g.all("relayed", sfu.EventOffer); len(direct) != 0 || len(relayed) != 1 {
		t.Errorf("%d offers to the direct client, %d to the relayed one", len(direct), len(relayed))
	}
}

// The end of the data channels is announced by the first takeover only.
func TestDataIsLostOnce(t *testing.T) {
	f, g := pair(t)
	f.joinWithData("a").answer(1)
	f.handOver(g)
	f.node.Conference("room").Abandon()
	g.handOver(f)
	if first, second := g.all("a", sfu.EventData), f.all("a", sfu.EventData); len(first) != 1 || len(second) != 0 {
		t.Errorf("%d and %d events", len(first), len(second))
	}
}

// A recording is finished on the old node and continues on the new one, if that has a recorder.
func TestRecordingContinues(t *testing.T) {
	for _, mode := range []sfu.HandoverMode{sfu.Copy, sfu.Freeze} {
		oldDir, newDir := t.TempDir(), t.TempDir()
		f, g, last := start(t, inCluster(t), recorder(t, oldDir)), start(t, inCluster(t), recorder(t, newDir)), start(t, inCluster(t))
		f.join("ann", mic).answer(1)
		old, err := f.node.Conference("room").StartRecording(f.ctx, sfu.RecordOptions{By: "ann", Encrypted: true})
		must.Succeed(t, err)
		h := f.export(mode)
		f.node.Conference("room").Abandon()
		g.takeOver(h)
		next := g.recording(true)
		g.handOver(last)
		if ended := last.recording(false); ended.ID != next.ID || ended.Reason != string(record.Moved) {
			t.Errorf("without a recorder: %+v", ended)
		}
		finished := func(dir, id string) record.Manifest {
			tick := time.NewTicker(5 * time.Millisecond)
			defer tick.Stop()
			for manifest(t, dir, id).State == record.StateRecording && f.ctx.Err() == nil {
				<-tick.C
			}
			return manifest(t, dir, id)
		}
		if m := finished(oldDir, old.ID); m.Reason != record.Moved || m.Continues != nil {
			t.Errorf("old: %+v", m)
		}
		m := finished(newDir, next.ID)
		if m.Continues == nil || m.Continues.ID != old.ID || m.Continues.GapSeconds <= 0 || m.By != "ann" || len(m.Tracks) != 1 {
			t.Errorf("new: %+v, continues %+v", m, m.Continues)
		}
	}
}

// A participant stays in the conference through every move, although its media has never connected.
func TestFailedEndpointMoves(t *testing.T) {
	f, g := pair(t)
	o := f.join("late", mic).answer(1)
	f.handOver(g)
	conn, _ := openSocket(t)
	must.Get(conn.WriteToUDPAddrPort(check(o.ICE, "clnt"), g.node.LocalAddr()))(t)
	g.until("the failure", func(e sfu.Event) bool { return e.State == sfu.StateFailed })
	for range 2 {
		next := start(t, inCluster(t))
		e := g.handOver(next)["late"]
		if e == nil {
			t.Fatal("the participant was dropped")
		}
		if err := e.Restart(next.ctx); !errors.Is(err, sfu.ErrClosed) {
			t.Errorf("ICE restart of a failed transport: %v", err)
		}
		g = next
	}
}
