// Package live is a node's side of live streams: it serves the calls of hosts and of the admin API,
// and passes them to the streaming connectors of the cluster. Start with [Open].
//
// Guarantees:
//   - The node decodes no media, and keeps the state of streams only in memory.
//   - The key of an encrypted stream passes through the node only as ciphertext, and no other key is
//     stored or logged.
package live

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/streamtoken"
)

// childTimeout is how long a start waits for this node's own connector, which may be starting too.
const childTimeout = 8 * time.Second

// Config configures a Manager.
type Config struct {
	// Destinations are those of this node's own connector, as NAME=TARGET.
	Destinations []string
	Seed         token.Seed
	Tokens       *signaling.Tokens
	Credentials  credential.Checker
	Callers      Callers         // nil: there are no accounts
	Routing      *member.Routing // nil on a single node
	// HasParticipants reports whether people are in a meeting of this node.
	HasParticipants func(ctx context.Context, room string) bool
	Service         *signaling.Service
	Audit           func(event, room, destination, actor, reason string)
	Log             *slog.Logger
}

// Manager implements admin.LiveStreams. It is safe for concurrent use.
type Manager struct {
	// Hub serves streamlink.Pattern. The caller closes it.
	Hub *streamlink.Hub
	// Connectors reaches those of all nodes.
	Connectors *Connectors
	cfg        Config
}

// Open returns a Manager.
func Open(cfg Config) *Manager {
	m := &Manager{cfg: cfg}
	m.Hub = streamlink.NewHub(streamlink.Streaming, cfg.Seed, cfg.Log)
	m.Connectors = newConnectors(m.Hub, cfg)
	m.Hub.Handle(streamlink.EndedPath, rpc.NewHandler(streamlink.NewServer(), func(_ context.Context, s streamlink.Stream) (struct{}, error) {
		cfg.Audit("stream.ended", s.Room, s.Destination, "", cmp.Or(s.Reason, s.State))
		return struct{}{}, nil
	}))
	m.Hub.Handle(streamlink.OccupiedPath, rpc.NewHandler(streamlink.NewServer(), func(ctx context.Context, room string) (bool, error) {
		return m.Connectors.Ask(ctx, Query{Room: room}).HasParticipants, nil
	}))
	return m
}

// request starts a stream, or continues the one with that ID.
type request struct {
	Room, Destination, Key string
	ID, Layout             string
	Host, Admission        string // of an encrypted stream
	Resume                 bool
	Credential             credential.Credential // of the host token
}

func (m *Manager) start(ctx context.Context, r request, actor string) (admin.LiveStream, error) {
	if r.Resume && !isSuperseded(r.ID, m.Connectors.marks.listNewest(r.Room)) { // first, so that a stop during this call knows the stream
		m.Connectors.marks.recordStream(r.Room, r.ID, r.Destination)
	}
	a := m.awaitChild(ctx, r)
	running := a.findRunning()
	switch {
	case !a.HasParticipants:
		return admin.LiveStream{}, admin.ErrNotFound
	case running != nil && running.Stream.ID != r.ID, running == nil && a.Stream != nil && a.Stream.State != streamlink.Failed:
		return admin.LiveStream{}, fmt.Errorf("%w: the meeting already has a stream", admin.ErrRefused)
	case running == nil && slices.ContainsFunc(a.Connectors, func(c streamlink.Connector) bool { return c.Stream != nil && c.Stream.ID == r.ID }),
		running == nil && r.Resume && (a.hasEnded(r.ID) || a.Stream != nil): // a.Stream is a later one that has failed
		return admin.LiveStream{}, fmt.Errorf("%w: the stream has ended", admin.ErrRefused)
	case running == nil && a.Stream != nil:
		m.Connectors.Ask(ctx, Query{Room: r.Room, Stop: true}) // forgets the failure
	}
	connector := running
	var err error
	if connector == nil {
		if connector, err = selectConnector(a.Connectors, r); err != nil {
			return admin.LiveStream{}, err
		}
	}
	start := streamlink.Start{
		ID: cmp.Or(r.ID, id.New("")), Ticket: streamlink.Ticket{Room: r.Room}, Destination: r.Destination, Key: r.Key, Layout: r.Layout, Encrypted: r.Host != "", Resume: r.Resume,
	}
	r.Credential.Meeting = credential.Meeting{Epoch: a.Epoch}
	if start.Ticket.Token, err = streamtoken.Issue(m.cfg.Tokens.Signer, streamtoken.Job{ID: start.ID, Room: r.Room, Host: r.Host, Admission: r.Admission, Credential: r.Credential}); err != nil {
		return admin.LiveStream{}, err
	}
	if !start.Encrypted {
		start.Checkpoint = m.Connectors.failover.sealCheckpoint(start)
	}
	connector.Stream = new(streamlink.Stream)
	if err := m.Connectors.Call(ctx, *connector, streamlink.StartPath, start, connector.Stream); err != nil {
		return admin.LiveStream{}, err
	}
	if !start.Encrypted && running == nil {
		m.Connectors.failover.announceJobs(ctx, []streamlink.Job{{Checkpoint: start.Checkpoint}})
	}
	if !r.Resume {
		m.Connectors.Ask(context.WithoutCancel(ctx), Query{Room: r.Room, Started: &Mark{ID: start.ID, Destination: r.Destination}})
		m.cfg.Audit("stream.started", r.Room, r.Destination, actor, "")
	} else if running == nil {
		m.cfg.Audit("stream.started", r.Room, r.Destination, actor, "resumed")
	}
	return *describeStream(*connector), nil
}

// stop stops a room's stream and keeps it from being continued. It returns what the nodes knew before,
// and reports whether they knew a stream.
func (m *Manager) stop(ctx context.Context, room string) (a Answer, found bool) {
	a = m.Connectors.Ask(ctx, Query{Room: room, Stop: true})
	if awaited := a.findAwaited(); awaited != nil {
		a.Stream = &admin.LiveStream{ID: awaited.ID, Destination: awaited.Destination, State: streamlink.Starting}
	}
	if a.Stream != nil && a.Stream.State != streamlink.Failed && a.findRunning() == nil { // no connector reports its end
		m.cfg.Audit("stream.ended", room, a.Stream.Destination, "", streamlink.Stopped)
	}
	return a, a.Stream != nil
}

// awaitChild asks about a room, and waits for this node's connector if the request needs it.
func (m *Manager) awaitChild(ctx context.Context, r request) Answer {
	isOwn := slices.ContainsFunc(m.cfg.Destinations, func(entry string) bool { return strings.HasPrefix(entry, r.Destination+"=") })
	for deadline := time.Now().Add(childTimeout); ; {
		a := m.Connectors.Ask(ctx, Query{Room: r.Room})
		if !isOwn || r.Resume && a.hasEnded(r.ID) || slices.ContainsFunc(a.Connectors, offers(r.Destination)) || time.Now().After(deadline) || !run.Sleep(ctx, childTimeout/32) {
			return a
		}
	}
}

func offers(destination string) func(streamlink.Connector) bool {
	return func(c streamlink.Connector) bool {
		return slices.ContainsFunc(c.Destinations, func(d streamlink.Destination) bool { return d.Name == destination })
	}
}

// selectConnector returns the first connector that can take a stream. Those of this node come first,
// so that an HLS directory is on the node that was asked.
func selectConnector(all []streamlink.Connector, r request) (*streamlink.Connector, error) {
	err := fmt.Errorf("%w: streaming.destinations has no destination of that name", admin.ErrRefused)
	if len(all) == 0 || r.Resume || r.Host != "" {
		err = &admin.UnavailableError{Reason: "no streaming connector for that destination is connected and, if the stream is encrypted, approved", RetryAfter: 2 * time.Second}
	}
	for i, c := range all {
		switch {
		case !offers(r.Destination)(c) || r.Host != "" && !c.Certified:
		case c.Running < c.MaxStreams:
			return &all[i], nil
		default:
			err = &admin.UnavailableError{Reason: "the streaming connectors have reached streaming.max_streams", RetryAfter: time.Minute}
		}
	}
	return nil, err
}

// LiveStream implements admin.LiveStreams.
func (m *Manager) LiveStream(ctx context.Context, room string) (admin.LiveStream, error) {
	if s := m.Connectors.Ask(ctx, Query{Room: room}).Stream; s != nil {
		return *s, nil
	}
	return admin.LiveStream{}, admin.ErrNotFound
}

// StartLiveStream implements admin.LiveStreams. No host's client admits the stream, so it needs plaintext.
func (m *Manager) StartLiveStream(ctx context.Context, room, destination, key string) (admin.LiveStream, error) {
	return m.start(ctx, request{Room: room, Destination: destination, Key: key}, "")
}

// StopLiveStream implements admin.LiveStreams.
func (m *Manager) StopLiveStream(ctx context.Context, room string) error {
	if _, found := m.stop(ctx, room); !found {
		return admin.ErrNotFound
	}
	return nil
}

// StreamingToken implements admin.LiveStreams.
func (m *Manager) StreamingToken() string { return m.Hub.Token }

// ListStreamingConnectors implements admin.LiveStreams.
func (m *Manager) ListStreamingConnectors(ctx context.Context) []admin.StreamingConnector {
	list := []admin.StreamingConnector{}
	for _, c := range m.Connectors.Ask(ctx, Query{}).Connectors {
		entry := admin.StreamingConnector{
			Name: c.Name, Node: c.Node, Destinations: []string{}, Streams: c.Running, MaxStreams: c.MaxStreams, Certified: c.Certified, Approval: c.Approval,
		}
		for _, d := range c.Destinations {
			entry.Destinations = append(entry.Destinations, d.Label)
		}
		list = append(list, entry)
	}
	return list
}
