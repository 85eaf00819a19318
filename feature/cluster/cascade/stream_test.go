package cascade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestStreamDeliversOnceAcrossConnections(t *testing.T) {
	sender, receiver := newStream[int, int](), newStream[int, int]()
	var want, got []int
	for connections := 0; len(got) < 1000; connections++ {
		for range min(70, 1000-len(want)) {
			want = append(want, len(want))
			sender.send(len(want) - 1)
		}
		a, b := net.Pipe()
		ctx, cancel := context.WithCancel(t.Context())
		var both sync.WaitGroup
		both.Go(func() { _ = sender.run(ctx, a, func(*int) {}) })
		both.Go(func() {
			_ = receiver.run(ctx, b, func(m *int) {
				if got = append(got, *m); len(got)%37 == 0 || len(got) == len(want) {
					cancel()
				}
			})
		})
		both.Wait()
		cancel()
	}
	if !slices.Equal(got, want) {
		t.Errorf("received %v", got)
	}
}

func TestStreamLimitsItsBacklog(t *testing.T) {
	s := newStream[[]byte, int]()
	for range maxBacklog >> 20 {
		s.send(make([]byte, 1<<20))
	}
	if !errors.Is(s.failure(), errBacklog) || s.backlog > maxBacklog {
		t.Errorf("backlog of %d bytes, error %v", s.backlog, s.failure())
	}
}

func TestEdgeRefusesReplacedOwner(t *testing.T) {
	c := newCluster(t, 2)
	for _, step := range []struct {
		hello   hello
		refused bool
	}{
		{hello{Conference: "room", Session: sessionID{2, 1}}, true},
		{hello{Conference: "cascade/x", Session: sessionID{2, 1}, Resume: true}, true},
		{hello{Conference: "cascade/x", Session: sessionID{2, 1}}, false},
		{hello{Conference: "cascade/x", Session: sessionID{1, 9}}, true},
		{hello{Conference: "cascade/x", Session: sessionID{2, 1}, Resume: true}, false},
		{hello{Conference: "cascade/x", Session: sessionID{3, 1}}, false},
		{hello{Conference: "cascade/x", Session: sessionID{2, 1}, Resume: true}, true},
	} {
		conn, err := c.nodes[0].links.Dial(t.Context(), "n2", controlProtocol)
		must.Succeed(t, err)
		var w welcome
		must.Succeed(t, errors.Join(writeHandshake(conn, step.hello), readHandshake(conn, &w)))
		if _ = conn.Close(); (w.Refusal != "") != step.refused {
			t.Errorf("%+v: refusal %q", step.hello, w.Refusal)
		}
	}
}

// FuzzCommands runs arbitrary bytes of a control connection on an edge.
func FuzzCommands(f *testing.F) {
	remote := sfu.Member{ID: "r", Node: "n1", Tracks: []sfu.MemberTrack{{ID: "t", Source: sfu.Camera}}}
	remote.Tracks[0].Codecs = []forward.CodecMap{{Codec: rtp.VP8, PayloadType: 96}}
	var seed []byte
	for i, cmd := range []command{
		{Op: opJoin, Call: 1, Participant: "p", Publish: []sfu.Publish{{Source: sfu.Microphone}}},
		{Op: opSet, Members: []sfu.Member{remote}},
		{Op: opSubscribe, Participant: "p", Tracks: []sfu.TrackID{"t"}},
		{Op: opAnswer, Participant: "p", Number: 1, Answer: &sfu.Answer{}},
		{Op: opSetCircle, Participant: "p", Circle: "b"},
		{Op: opAttach, Members: []sfu.Member{{ID: "p"}}, Keep: []sfu.ParticipantID{"r"}},
		{Op: opRemove, Participant: "r"},
	} {
		body, _ := json.Marshal(cmd)
		seed = frame{seq: uint64(i + 1), body: body}.appendTo(seed)
	}
	f.Add(seed)
	m := startNode(f, &cluster{links: linktest.NewCluster(f)}, "n1").media
	f.Fuzz(func(t *testing.T, input []byte) {
		bridge, err := m.cascade.OpenBridge(t.Context(), edgePrefix)
		must.Succeed(t, err) // the previous input must have left nothing
		c := newEdgeConference(m, edgePrefix, bridge)
		defer c.close()
		for r := bytes.NewReader(input); ; {
			f, err := readFrame(r)
			if err != nil {
				return
			}
			if cmd, _ := c.stream.accept(f); cmd != nil {
				c.handleCommand(t.Context(), cmd)
			}
		}
	})
}
