package cascade

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pionrtp "github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

func withE2EE(cfg *probe.Config)     { cfg.Client.E2EE = client.E2EEPreferred }
func withoutVideo(cfg *probe.Config) { cfg.NoVideo = true }
func withoutMedia(cfg *probe.Config) { cfg.NoAudio, cfg.NoVideo = true, true }

func waitForEdgeEndpoints(t *testing.T, n *testNode, want int) {
	t.Helper()
	must.Eventually(t, func() error {
		if st := n.stats(t); st.EdgeEndpoints != want || want == 0 && (st.EdgeConferences != 0 || st.Trunk.TracksReceived != 0 && st.Meetings == 0) {
			return fmt.Errorf("%s should serve %d endpoints as an edge: %+v", n.id, want, st)
		}
		return nil
	})
}

func TestEncryptedMeetingOverThreeNodes(t *testing.T) {
	c := newCluster(t, 3)
	var all []*probe.Participant
	for _, i := range []int{1, 2, 0, 1} { // the owner has no endpoint at first
		all = append(all, c.join(fmt.Sprint("p", len(all)), c.nodes[i], withE2EE))
	}
	waitForMedia(t, 6, all...)
	waitForEdgeEndpoints(t, c.nodes[1], 2)
	waitForEdgeEndpoints(t, c.nodes[2], 1)
	if n := c.nodes[1].stats(t).Trunk.TracksReceived; n != 4 {
		t.Errorf("an edge with two subscribers pulls %d tracks, want 4", n)
	}
	for _, p := range all {
		if n := p.PlaintextFrames(); n != 0 {
			t.Errorf("%s received %d frames without end-to-end encryption", p.Name, n)
		}
	}
	for _, p := range all {
		must.Succeed(t, p.Leave(t.Context()))
	}
	for _, n := range c.nodes {
		waitForEdgeEndpoints(t, n, 0)
		must.Eventually(t, func() error {
			if st, err := n.media.Node.Stats(t.Context()); err != nil || st.Conferences != 0 || st.BuffersInUse != 0 || n.stats(t).Meetings != 0 {
				return fmt.Errorf("%s has %d conferences and %d buffers left", n.id, st.Conferences, st.BuffersInUse)
			}
			return nil
		})
	}
}

func TestMuteAndUnpublishReachOtherNodes(t *testing.T) {
	c := newCluster(t, 3)
	host, a, b := c.join("host", c.nodes[0]), c.join("a", c.nodes[1]), c.join("b", c.nodes[2])
	waitForMedia(t, 4, host, a, b)

	must.Succeed(t, host.MuteOther(t.Context(), a.Participant(), a.Local(wire.Microphone).ID()))
	must.Succeed(t, host.Unpublish(t.Context(), host.Local(wire.Camera)))
	waitForMedia(t, 2, b) // frames that were under way arrive meanwhile
	since := time.Now()
	waitForMedia(t, 2, b, host)
	if lastFrameOf(b, a, wire.Microphone).After(since) || lastFrameOf(host, a, wire.Microphone).After(since) {
		t.Error("a muted microphone is still received")
	}
	if n := c.nodes[2].stats(t).Trunk.TracksReceived; n != 3 {
		t.Errorf("%d tracks are pulled after one of 4 has ended", n)
	}
	must.Succeed(t, a.Mute(t.Context(), a.Local(wire.Microphone), false))
	waitForMedia(t, 3, b)
}

func TestBreakoutsSpanNodes(t *testing.T) {
	c := newCluster(t, 3)
	host := c.join("host", c.nodes[0], withoutVideo)
	a, b, other := c.join("a", c.nodes[1], withoutVideo), c.join("b", c.nodes[2], withoutVideo), c.join("other", c.nodes[2], withoutVideo)
	waitForMedia(t, 3, host, a, b, other)

	must.Succeed(t, host.OpenBreakouts(t.Context(), 0, wire.BreakoutPlan{Name: "One", Participants: []string{a.Participant(), b.Participant()}}))
	waitForMedia(t, 1, host, other, a, b)
	since := time.Now()
	waitForMedia(t, 1, host, other, a, b)
	for _, pair := range [][2]*probe.Participant{{host, a}, {a, host}, {other, a}, {a, other}, {b, host}} {
		if lastFrameOf(pair[0], pair[1], wire.Microphone).After(since) {
			t.Errorf("%s hears %s in another breakout room", pair[0].Name, pair[1].Name)
		}
	}
	must.Succeed(t, host.CloseBreakouts(t.Context(), 0))
	waitForMedia(t, 3, host, a, b, other)
}

// talk publishes a microphone that sends silence, or speech while speaking is set.
func talk(t *testing.T, p *probe.Participant, speaking *atomic.Bool) {
	track, err := p.Publish(t.Context(), client.Publication{Source: wire.Microphone})
	must.Succeed(t, err)
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for i := uint16(0); run.Sleep(t.Context(), 20*time.Millisecond); i++ {
			packet, level := &pionrtp.Packet{Header: pionrtp.Header{Version: 2}, Payload: []byte("\x78audio")}, byte(127)
			if packet.SequenceNumber, packet.Timestamp = i, 960*uint32(i); speaking.Load() {
				level = 0x80 | 20
			}
			if id := track.ExtensionID(rtp.URIAudioLevel); id != 0 && packet.SetExtension(id, []byte{level}) == nil {
				_ = track.WriteRTP(packet) // fails until the client is connected
			}
		}
	})
}

// With more microphones than are forwarded, a node must select a speaker whose track it does not
// send to any subscriber yet.
func TestActiveSpeakerOnAnotherNodeIsSelected(t *testing.T) {
	c := newCluster(t, 3)
	listener := c.join("listener", c.nodes[2], withoutMedia)
	var speaking [5]atomic.Bool
	var speakers []*probe.Participant
	for i := range speaking {
		speakers = append(speakers, c.join(fmt.Sprint("p", i), c.nodes[i%2], withoutMedia))
		talk(t, speakers[i], &speaking[i])
	}
	for _, i := range []int{3, 4} { // on the other edge, then on the owner
		since := time.Now()
		speaking[i].Store(true)
		must.Eventually(t, func() error {
			events := probe.EventsOf[*wire.Speaker](listener)
			if len(events) == 0 || events[len(events)-1].Participant != speakers[i].Participant() {
				return fmt.Errorf("%s was not announced as the speaker", speakers[i].Name)
			}
			if !lastFrameOf(listener, speakers[i], wire.Microphone).After(since) {
				return fmt.Errorf("%s is not heard", speakers[i].Name)
			}
			return nil
		})
		speaking[i].Store(false)
	}
}

func TestRecordingHasRemoteTracks(t *testing.T) {
	c := newCluster(t, 2)
	host, other := c.join("host", c.nodes[1]), c.join("other", c.nodes[1], withoutVideo)
	waitForMedia(t, 2, other)
	must.Succeed(t, host.StartRecording(t.Context()))
	must.Eventually(t, func() error {
		if n := c.nodes[0].stats(t).Trunk.Received; n < 200 {
			return fmt.Errorf("the owner has received %d datagrams", n)
		}
		return nil
	})
	must.Succeed(t, host.StopRecording(t.Context()))
	var files []string
	must.Succeed(t, filepath.WalkDir(c.nodes[0].recordings, func(_ string, d fs.DirEntry, err error) error {
		if info, _ := d.Info(); err == nil && !d.IsDir() && filepath.Ext(d.Name()) != ".json" && info.Size() > 1000 {
			files = append(files, d.Name())
		}
		return err
	}))
	if len(files) != 3 {
		t.Errorf("recorded %v, want 3 tracks", files)
	}
}

func TestDataChannelsStayOnTheOwner(t *testing.T) {
	c := newCluster(t, 2)
	c.join("data", c.nodes[1], withoutMedia, func(cfg *probe.Config) { cfg.Client.Data = true })
	late := c.join("late", c.nodes[1], withoutMedia)
	waitForEdgeEndpoints(t, c.nodes[1], 1)
	if err := late.WantData(t.Context()); !errors.Is(err, &wire.Error{Code: wire.Conflict}) {
		t.Errorf("data channels requested on an edge: %v", err)
	}
}

func TestControlOutageLosesNothing(t *testing.T) {
	c := newCluster(t, 2)
	proxy := c.intercept(c.nodes[1])
	a, b := c.join("a", c.nodes[0]), c.join("b", c.nodes[1])
	waitForMedia(t, 2, a, b)

	proxy.setCut(true)
	late := c.join("late", c.nodes[0])
	must.Succeed(t, b.Mute(t.Context(), b.Local(wire.Camera), true))
	waitForMedia(t, 2, b) // over the trunk, meanwhile
	proxy.setCut(false)

	waitForMedia(t, 4, b)
	since := time.Now()
	waitForMedia(t, 3, a, late)
	if lastFrameOf(a, b, wire.Camera).After(since) {
		t.Error("a mute during the outage was lost")
	}
	if st := c.nodes[0].stats(t); b.Stats().Rejoins != 0 || st.Reconnects == 0 {
		t.Errorf("client %+v, owner %+v", b.Stats(), st)
	}
}

func TestParticipantsOfDeadEdgeRejoin(t *testing.T) {
	c := newCluster(t, 3)
	a, b, lost := c.join("a", c.nodes[0]), c.join("b", c.nodes[1]), c.join("lost", c.nodes[2])
	waitForMedia(t, 4, a, b, lost)
	c.nodes[2].kill()
	waitForMedia(t, 4, a, b, lost)
	if got := []int{int(a.Stats().Rejoins), int(b.Stats().Rejoins), int(lost.Stats().Rejoins)}; !slices.Equal(got, []int{0, 0, 1}) {
		t.Errorf("rejoins: %v", got)
	}
}

func TestJoinFallsBackToTheOwner(t *testing.T) {
	c := newCluster(t, 2)
	c.nodes[1].kill()
	a, b := c.join("a", c.nodes[1]), c.join("b", c.nodes[1])
	waitForMedia(t, 2, a, b)
	if st := c.nodes[0].stats(t); st.Fallbacks != 1 || st.Meetings != 0 {
		t.Errorf("%+v", st)
	}
}

func TestDrainingEdgeEmpties(t *testing.T) {
	c := newCluster(t, 2)
	a, b := c.join("a", c.nodes[0]), c.join("b", c.nodes[1])
	waitForMedia(t, 2, a, b)
	c.mu.Lock()
	c.members[1].State = node.Draining
	c.mu.Unlock()
	waitForEdgeEndpoints(t, c.nodes[1], 0)
	waitForMedia(t, 2, a, b)
}

func TestChooseNode(t *testing.T) {
	info := func(id node.ID, region string, sessions int) node.Info {
		return node.Info{ID: id, State: node.Alive, Region: region, Load: node.Load{Sessions: sessions, MaxSessions: 100}}
	}
	nodes := []node.Info{info("owner", "eu", 50), info("eu2", "eu", 20), info("eu3", "eu", 10), info("us1", "us", 20), info("us2", "us", 10)}
	for _, tt := range []struct {
		name        string
		entry, want node.ID
		counts      map[node.ID]int
		change      func(nodes []node.Info)
	}{
		{name: "same region", entry: "eu2", want: "owner"},
		{name: "unknown entry", entry: "other", want: "owner"},
		{name: "other region", entry: "us1", want: "us1"},
		{name: "one edge per region", entry: "us1", want: "us2", counts: map[node.ID]int{"us2": 1}},
		{name: "threshold", entry: "owner", want: "eu3", counts: map[node.ID]int{"owner": 30}},
		{name: "threshold prefers the entry", entry: "eu2", want: "eu2", counts: map[node.ID]int{"owner": 30}},
		{name: "all past the threshold", entry: "owner", want: "eu2", counts: map[node.ID]int{"owner": 32, "eu2": 31, "eu3": 32}},
		{name: "full owner", entry: "owner", want: "eu3", change: func(n []node.Info) { n[0].Load.Sessions = 100 }},
		{name: "busy owner, small meeting", entry: "owner", want: "owner", change: func(n []node.Info) { n[0].Load.CPU = 1 }},
		{name: "busy owner", entry: "owner", want: "eu3", counts: map[node.ID]int{"owner": 25}, change: func(n []node.Info) { n[0].Load.CPU = 1 }},
		{name: "draining entry", entry: "us1", want: "us2", change: func(n []node.Info) { n[3].State = node.Draining }},
		{name: "region without a node", entry: "us1", want: "owner", change: func(n []node.Info) { n[3].WitnessOnly, n[4].State = true, node.Failed }},
	} {
		nodes := slices.Clone(nodes)
		if tt.change != nil {
			tt.change(nodes)
		}
		if got := chooseNode(nodes, "owner", tt.entry, tt.counts, 30); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
