package cascade

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/signaling/ws"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

const timeout = time.Minute

// cluster is a set of nodes in one process, each in a region of its own, with one meeting. Clients
// connect to the owner, which is told that they came through the entry node.
type cluster struct {
	t       *testing.T
	nodes   []*testNode
	links   *linktest.Cluster
	server  *httptest.Server
	tls     *tls.Config
	meeting wire.Meeting
	owner   atomic.Pointer[testNode]
	entry   atomic.Pointer[testNode]

	mu      sync.Mutex
	members []node.Info
}

type testNode struct {
	id         node.ID
	links      *link.Endpoint
	media      *Media
	service    *signaling.Service
	handler    *ws.Handler
	recordings string
}

func (c *cluster) List() []node.Info {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

func (c *cluster) Get(id node.ID) (node.Info, bool) {
	for _, n := range c.List() {
		if n.ID == id {
			return n, true
		}
	}
	return node.Info{}, false
}

func newCluster(t *testing.T, n int) *cluster {
	t.Parallel()
	c := &cluster{t: t, links: linktest.NewCluster(t)}
	for i := range n {
		name := node.ID(fmt.Sprint("n", i+1))
		c.members = append(c.members, node.Info{ID: name, State: node.Alive, Region: string(name)})
		c.nodes = append(c.nodes, startNode(t, c, name))
	}
	c.owner.Store(c.nodes[0])
	c.entry.Store(c.nodes[0])
	c.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h := c.owner.Load().handler; r.URL.Path == "/ws" {
			h.ServeProxied(w, r, string(c.entry.Load().id))
		} else {
			h.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(c.server.Close)
	c.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	c.tls.RootCAs.AddCert(c.server.Certificate())
	var err error
	c.meeting, err = client.OpenUnguardedMeeting(t.Context(), c.server.URL, c.tls, "")
	must.Succeed(t, err)
	return c
}

func startNode(t testing.TB, c *cluster, name node.ID) *testNode {
	log := slog.New(slog.DiscardHandler)
	if c.t != nil { // a fuzz target cannot log through its testing.F
		log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})).With("self", name)
	}
	n := &testNode{id: name, links: c.links.Start(name), recordings: t.TempDir()}
	recorder, err := record.New(record.Config{Directory: n.recordings, MinFree: 1}, nil)
	must.Succeed(t, err)
	n.media = New(&signaling.NodeMedia{}, Config{Links: n.links, Members: c, Threshold: 100, Log: log})
	n.service, err = signaling.New(signaling.Config{
		Media: n.media, Recorder: n.media, Tokens: &signaling.Tokens{Signer: token.NewSigner(token.Seed{})},
		Rooms: signaling.NewRooms(id.NewRooms([32]byte{7}), nil), DataBytes: sfu.DataBytes,
	}, log)
	must.Succeed(t, err)
	n.media.Node, err = sfu.NewNode(sfu.Config{
		Listen: netip.MustParseAddrPort("127.0.0.1:0"), Observer: n.media.Observe(n.service), Recorder: recorder,
		Secret: transporttest.UfragKey(t), Shards: 2, Together: 1, Steering: sfu.NoSteering,
	}, log)
	must.Succeed(t, err)
	n.media.Start()
	n.handler = ws.New(n.service, ws.Config{}, log)
	t.Cleanup(func() {
		_ = n.service.Close()
		n.media.Close()
		_ = n.media.Node.Close()
		_ = recorder.Close()
	})
	return n
}

// kill ends a node's links and media as the end of its process would.
func (n *testNode) kill() {
	_ = n.links.Close()
	n.media.Close()
	_ = n.media.Node.Halt()
}

func (n *testNode) stats(t testing.TB) Stats {
	st, err := n.media.Stats(t.Context())
	must.Succeed(t, err)
	return st
}

// join adds a participant through an entry node. The one named "host" is a host.
func (c *cluster) join(name string, entry *testNode, options ...func(*probe.Config)) *probe.Participant {
	c.t.Helper()
	c.entry.Store(entry)
	cfg := probe.Config{Client: client.Config{URL: c.server.URL, TLS: c.tls, Room: c.meeting.Room, Name: name, Rejoin: true}}
	if name == "host" {
		cfg.Client.HostToken = c.meeting.HostToken
	}
	for _, option := range options {
		option(&cfg)
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	p, err := probe.Join(ctx, cfg)
	must.Succeed(c.t, err)
	c.t.Cleanup(func() {
		if _ = p.Close(); c.t.Failed() {
			lines := slices.DeleteFunc(strings.Split(p.Log(), "\n"), func(line string) bool { return strings.Contains(line, "pion=") })
			c.t.Logf("log of %s:\n%s", name, strings.Join(lines, "\n"))
		}
	})
	return p
}

// waitForMedia waits until each participant receives new frames of that many tracks.
func waitForMedia(t testing.TB, tracks int, participants ...*probe.Participant) {
	t.Helper()
	since := time.Now()
	for _, p := range participants {
		must.Eventually(t, func() error { return p.CheckMedia(tracks, since) })
	}
}

// lastFrameOf returns when p received its last frame of a participant's source.
func lastFrameOf(p, from *probe.Participant, source wire.Source) (last time.Time) {
	for track, times := range p.Arrivals() {
		if track.Participant == from.Participant() && track.Source == source {
			last = times[len(times)-1]
		}
	}
	return last
}

// A cutter is a TCP proxy in front of a node's links.
type cutter struct {
	mu    sync.Mutex
	cut   bool
	conns []net.Conn
}

func (c *cluster) intercept(n *testNode) *cutter {
	target, _ := c.links.Addr(n.id)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(c.t, err)
	c.links.SetAddr(n.id, netip.MustParseAddrPort(listener.Addr().String()))
	p := &cutter{}
	var workers sync.WaitGroup
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	workers.Go(func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			p.mu.Lock()
			if p.cut {
				_ = in.Close()
			} else if out, err := net.Dial("tcp", target.String()); err == nil {
				p.conns = append(p.conns, in, out)
				workers.Go(func() { pipe(in, out) })
				workers.Go(func() { pipe(out, in) })
			}
			p.mu.Unlock()
		}
	})
	c.t.Cleanup(func() {
		_ = listener.Close()
		p.setCut(true)
		workers.Wait()
	})
	return p
}

// setCut closes all connections and refuses new ones, or accepts them again.
func (p *cutter) setCut(cut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = cut
	for _, conn := range p.conns {
		_ = conn.Close()
	}
	p.conns = nil
}
