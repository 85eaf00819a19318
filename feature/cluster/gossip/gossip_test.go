package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// testNode is a process of a node whose state is in dir.
type testNode struct {
	*Members
	dir   string
	kill  func()
	pause func()     // leaves the sockets open
	done  chan error // of gossip
}

// openNode opens a process on a new port, without running it.
func openNode(t *testing.T, dir string, adjust ...func(*Config)) *testNode {
	var tcp *net.TCPListener
	var udp *net.UDPConn
	for udp == nil {
		tcp = must.GetOrPanic(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
		if udp, _ = net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.MustParseAddrPort(tcp.Addr().String()))); udp == nil {
			tcp.Close()
		}
	}
	n := &testNode{dir: dir, done: make(chan error, 1)}
	identity, file := must.GetOrPanic(pki.Load(dir)), must.GetOrPanic(roster.Open(dir))
	links := link.New(link.Config{
		Identity: identity, Listener: tcp, Removed: file.Removed,
		Resolve:      func(id node.ID) (netip.AddrPort, bool) { return n.Resolve(id) },
		CheckVersion: func(id node.ID, protocol string) error { return n.CheckLink(id, protocol) },
	})
	cfg := Config{
		Self: node.Info{Version: version.OldestSupported, Link: netip.MustParseAddrPort(tcp.Addr().String())}, Identity: identity, Roster: file, Links: links, Socket: udp,
		Load: func() node.Load { return node.Load{Sessions: 7, MaxSessions: 100} },
	}
	for _, f := range adjust {
		f(&cfg)
	}
	n.Members = New(cfg)
	t.Cleanup(func() {
		links.Close()
		udp.Close()
	})
	return n
}

func (n *testNode) start(t *testing.T) *testNode {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	run := n.Start()
	wg.Go(func() { n.cfg.Links.Serve(ctx) })
	wg.Go(func() { n.done <- run(ctx) })
	n.pause = func() {
		cancel()
		wg.Wait()
	}
	n.kill = func() {
		cancel()
		n.cfg.Links.Close()
		wg.Wait()
	}
	t.Cleanup(n.kill)
	return n
}

// startCluster starts the nodes a, b and c.
func startCluster(t *testing.T, adjust ...func(*Config)) (a, b, c *testNode) {
	t.Parallel()
	ca := must.GetOrPanic(pki.NewAuthority())
	var nodes []*testNode
	for _, name := range []node.ID{"a", "b", "c"} {
		dir, identity := t.TempDir(), must.GetOrPanic(pki.NewIdentity(ca, name, pki.NewKey()))
		member := roster.Member{Key: identity.KeyID(), Name: name}
		state := roster.NewState(member)
		if len(nodes) > 0 {
			state = must.GetOrPanic(nodes[len(nodes)-1].Admit(t.Context(), member, func() error { return nil }))
		}
		must.GetOrPanic(roster.Create(dir, state))
		must.GetOrPanic(0, identity.Save(dir))
		nodes = append(nodes, openNode(t, dir, adjust...).start(t))
	}
	waitForView(t, "a=alive b=alive c=alive", nodes...)
	return nodes[0], nodes[1], nodes[2]
}

func waitForView(t *testing.T, want string, nodes ...*testNode) {
	t.Helper()
	for _, n := range nodes {
		for timeout := time.After(time.Minute); ; {
			changed := n.Changed()
			var got []string
			for _, m := range n.List() {
				got = append(got, fmt.Sprintf("%s=%s", m.ID, m.State))
			}
			if strings.Join(got, " ") == want {
				break
			}
			select {
			case <-changed:
			case <-timeout:
				t.Fatalf("node %s sees %v, want %s", n.Self().ID, got, want)
			}
		}
	}
}

func TestStatesAndLoad(t *testing.T) {
	a, b, c := startCluster(t)
	b.SetDraining(true)
	waitForView(t, "a=alive b=draining c=alive", a, b, c)
	if info, _ := a.Get("c"); info.Load != (node.Load{Sessions: 7, MaxSessions: 100}) {
		t.Errorf("load %+v", info.Load)
	}
	for _, r := range a.Probe(t.Context()) {
		if err := errors.Join(r.Outbound, r.Inbound, r.UDP); err != nil {
			t.Errorf("probe of %s: %v", r.Peer.ID, err)
		}
	}
	b.AnnounceShutdown()
	b.kill()
	c.kill()
	waitForView(t, "a=alive b=left c=failed", a)
	if info, _ := a.Get("c"); info.Load != (node.Load{MaxSessions: 100}) {
		t.Errorf("load of a failed node %+v", info.Load)
	}
}

func TestNodeMissesKeyRotationAndReturnsAtNewAddress(t *testing.T) {
	a, b, c := startCluster(t)
	old := a.keys.ring.GetPrimaryKey()
	c.kill()
	if unreached := must.GetOrPanic(b.RotateKey(t.Context())); !cmp.Equal(unreached, []node.ID{"c"}) {
		t.Errorf("unreached: %v", unreached)
	}
	restarted := openNode(t, c.dir).start(t)
	must.WaitFor(t, "the new incarnation", func() bool {
		info, _ := a.Get("c")
		return info.Incarnation == restarted.Self().Incarnation && info.Link == restarted.Self().Link
	})
	waitForView(t, "a=alive b=alive c=alive", a, b, restarted)
	for _, n := range []*testNode{a, b, restarted} {
		if keys := n.keys.ring.GetKeys(); len(keys) != 1 || bytes.Equal(keys[0], old) || !bytes.Equal(keys[0], b.keys.ring.GetPrimaryKey()) {
			t.Errorf("node %s has the wrong keys", n.Self().ID)
		}
	}
}

// A failed in-place upgrade pauses and resumes gossip in one process.
func TestResumeAfterPause(t *testing.T) {
	suite.SkipIfShort(t)
	a, b, c := startCluster(t)
	c.pause()
	must.GetOrPanic(0, <-c.done)
	waitForView(t, "a=alive b=alive c=failed", a, b)
	b.kill()
	waitForView(t, "a=alive b=failed c=alive", a, c.start(t))
}

func TestRemovedNodeIsRefusedByAll(t *testing.T) {
	a, b, c := startCluster(t)
	must.GetOrPanic(a.Remove(t.Context(), "c"))
	waitForView(t, "a=alive b=alive", a, b)
	if err := <-c.done; !errors.Is(err, ErrRemoved) {
		t.Errorf("Run: %v", err)
	}
	a.kill()
	if err := openNode(t, c.dir).CheckPeers(t.Context()); !errors.Is(err, ErrRemoved) {
		t.Errorf("CheckPeers: %v", err)
	}
}

func TestResign(t *testing.T) {
	a, b, c := startCluster(t)
	old := a.keys.ring.GetPrimaryKey()
	must.GetOrPanic(0, c.Resign(t.Context()))
	waitForView(t, "a=alive b=alive", a, b)
	must.WaitFor(t, "a new key", func() bool { return !bytes.Equal(b.keys.ring.GetPrimaryKey(), old) })
	a.kill()
	if err := b.Resign(t.Context()); err == nil || !strings.Contains(err.Error(), "no other node can be reached") {
		t.Errorf("Resign without peers: %v", err)
	}
}

func TestDuplicatesAreRefused(t *testing.T) {
	a, b, c := startCluster(t)
	_, err := a.Admit(t.Context(), roster.Member{Key: pki.NewKey().ID(), Name: "b"}, func() error {
		t.Error("the token was used")
		return nil
	})
	if !errors.Is(err, ErrNameTaken) {
		t.Errorf("Admit: %v", err)
	}
	dir := t.TempDir()
	must.GetOrPanic(roster.Create(dir, c.cfg.Roster.State()))
	must.GetOrPanic(0, c.cfg.Identity.Save(dir))
	clone := openNode(t, dir)
	if err := clone.CheckPeers(t.Context()); !errors.Is(err, ErrDuplicate) {
		t.Errorf("CheckPeers: %v", err)
	}
	if err := <-clone.start(t).done; !errors.Is(err, ErrDuplicate) {
		t.Errorf("Run: %v", err)
	}
	clone.kill()
	must.WaitFor(t, "the original's address", func() bool {
		member, _ := b.cfg.Roster.State().Named("c")
		addr, _ := b.Resolve("c")
		return addr == c.Self().Link && member.Addr == addr
	})
}

func TestMalformedMessagesChangeNothing(t *testing.T) {
	a, b, c := startCluster(t)
	sender := must.GetOrPanic(net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(a.Self().Link)))
	defer sender.Close()
	label := "sotto-" + a.cfg.Identity.Authority().Pin().ClusterID()
	body := bytes.Repeat([]byte{9}, 64)
	for _, datagram := range [][]byte{
		[]byte("hello"),
		must.GetOrPanic(memberlist.AddLabelHeaderToPacket(append([]byte{1}, body...), "other")),
		must.GetOrPanic(memberlist.AddLabelHeaderToPacket(append([]byte{0}, body...), label)),
		must.GetOrPanic(memberlist.AddLabelHeaderToPacket(append([]byte{1}, body...), label)),
	} {
		must.GetOrPanic(sender.Write(datagram))
	}
	keys := a.cfg.Roster.State().Keyring
	for _, message := range []string{"]", `{"state":{"members":[],"keyring":{"revision":99,"keys":["AA=="]}}}`} {
		conn := must.GetOrPanic(b.cfg.Links.Dial(t.Context(), "a", exchangeProtocol))
		io.WriteString(conn, message)
		if response, _ := io.ReadAll(conn); !bytes.Contains(response, []byte(`"error"`)) {
			t.Errorf("%s was accepted", message)
		}
		conn.Close()
	}
	must.WaitFor(t, "the counter", func() bool { return a.Stats().Malformed == 6 })
	waitForView(t, "a=alive b=alive c=alive", a, b, c)
	if !cmp.Equal(keys, a.cfg.Roster.State().Keyring) {
		t.Error("the keys changed")
	}
}

func fullProcess() process {
	v6 := netip.MustParseAddrPort("[2001:db8:1111:2222:3333:4444:5555:6666]:65535")
	return process{key: pki.NewKey().ID(), started: time.Now().UnixMilli(), digest: "0123456789ab", Info: node.Info{
		ID: "n1", Incarnation: 1<<64 - 1, State: node.Draining, Version: "v1", Region: "eu", Zone: "a", WitnessOnly: true,
		Link: v6, Media: []netip.AddrPort{v6},
		Load: node.Load{Meetings: 1e5, Sessions: 1e6, StandbySessions: 2e6, MaxSessions: 3e6, CPU: 0.25, StrandedClients: 4096, Overload: 2, Resource: "cpu_quota", Used: 0.85, UplinkMbps: 1e5},
	}}
}

func TestMetaCarriesEveryField(t *testing.T) {
	want := fullProcess()
	for _, v := range []reflect.Value{reflect.ValueOf(want.Info), reflect.ValueOf(want.Load)} {
		for i := range v.NumField() {
			if v.Field(i).IsZero() && v.Type().Field(i).Name != "LastResort" { // each node derives that
				t.Errorf("add %s to meta and to this test", v.Type().Field(i).Name)
			}
		}
	}
	if diff := cmp.Diff(want, must.GetOrPanic(parseMeta(encodeMeta(want))), cmp.AllowUnexported(process{}), cmpopts.EquateComparable(netip.AddrPort{})); diff != "" {
		t.Error(diff)
	}
	long := strings.Repeat("x", 63)
	want.ID, want.Version, want.Region, want.Zone = node.ID(long), long, long, long
	want.WitnessOnly = false // a witness has no media addresses
	for range 20 {
		want.Media = append(want.Media, want.Link)
	}
	if got := must.GetOrPanic(parseMeta(encodeMeta(want))); len(got.Media) == 0 {
		t.Error("no media address fits beside the longest names")
	}
}

func FuzzParseMeta(f *testing.F) {
	f.Add(encodeMeta(fullProcess()))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := parseMeta(text)
		if err == nil && (pki.CheckName(p.ID) != nil || !p.Link.IsValid() || p.State == node.Failed || p.Load.CPU > 1 || p.Load.Sessions < 0) {
			t.Errorf("accepted %+v", p)
		}
	})
}
