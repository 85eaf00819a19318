package sfu_test

import (
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var (
	historyCount    = flag.Int("histories", 12, "number of random histories")
	transcriptDir   = flag.String("transcripts", "", "directory for the transcripts of the random histories")
	updateHistories = flag.Bool("update", false, "rewrite testdata/histories.txt")
)

// Seeded random histories keep the invariants, and give the recorded bindings, offers and events.
// To see what a change does, compare the output of -transcripts before and after it. Then use -update.
func TestRandomHistories(t *testing.T) {
	const path = "testdata/histories.txt"
	recorded := strings.Fields(string(must.Get(os.ReadFile(path))(t)))
	var digests []byte
	for seed := range *historyCount {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			transcript := runHistory(t, seed)
			if *transcriptDir != "" {
				must.Succeed(t, os.WriteFile(filepath.Join(*transcriptDir, fmt.Sprint(seed, "-", shards)), transcript, 0o644))
			}
			digest := fmt.Sprintf("%.8x", sha256.Sum256(transcript))
			digests = fmt.Appendln(digests, digest)
			if !*updateHistories && seed < len(recorded) && digest != recorded[seed] {
				t.Errorf("the transcript has the digest %s, want %s", digest, recorded[seed])
			}
		})
	}
	if *updateHistories {
		must.Succeed(t, os.WriteFile(path, digests, 0o644))
	}
}

// history drives a conference through its API, in simulated time.
type history struct {
	*fixture
	*rand.Rand
	passThrough bool
	cascade     *sfu.Cascade
	bridge      *sfu.Bridge
	clients     []*simulatedClient
	now         mono.Time
	serial      uint32
	aliases     map[any]int // number the random track IDs, SSRCs and ICE credentials
	transcript  []byte
}

type simulatedClient struct {
	*sfu.Endpoint // nil on another node
	sfu.Member
	offer      *sfu.Offer // unanswered
	lastOffer  int
	subscribed map[sfu.TrackID]bool
	quirk      int // selects what its answers leave out
}

var allSources = []sfu.Source{sfu.Microphone, sfu.Camera, sfu.Screen, sfu.ScreenAudio}

func runHistory(t *testing.T, seed int) []byte {
	h := &history{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), passThrough: seed%6 == 5, now: 1e15, aliases: map[any]int{}}
	h.fixture = start(t, inCluster(t), func(c *sfu.Config) { c.Loudest, c.Videos = 1+h.IntN(4), 1+h.IntN(7) })
	sfu.IgnoreShards(h.node)
	if !h.passThrough {
		h.cascade = sfu.NewCascade(h.node, "here")
		h.bridge = must.Get(h.cascade.OpenBridge(h.ctx, "room"))(t)
	}
	size := 3 + h.IntN(10)
	for step := range 400 {
		action := h.IntN(100)
		h.write("step", step, "action", action)
		switch {
		case len(h.clients) < 2 || len(h.clients) < size && action%4 == 0:
			h.addClient()
		case action < 25:
			h.speak()
		case action == 25 && !h.passThrough:
			h.failOver()
		default:
			if c := h.pickClient(); c.Endpoint != nil {
				h.changeLocal(c, action)
			} else {
				h.changeRemote(c, action)
			}
		}
		h.recordEvents()
		h.recordBindings()
		sfu.CheckInvariants(t, h.node)
	}
	return h.transcript
}

func (h *history) write(words ...any) { h.transcript = fmt.Appendln(h.transcript, words...) }

func (h *history) alias(v any) int {
	if h.aliases[v] == 0 {
		h.aliases[v] = len(h.aliases) + 1
	}
	return h.aliases[v]
}

func (h *history) nextSerial() uint32 { h.serial++; return h.serial }

func (h *history) pickClient() *simulatedClient { return h.clients[h.IntN(len(h.clients))] }

func (h *history) findClient(id sfu.ParticipantID) *simulatedClient {
	return h.clients[slices.IndexFunc(h.clients, func(c *simulatedClient) bool { return c.ID == id })]
}

// pickTracks returns about one in n of the tracks to which c can subscribe.
func (h *history) pickTracks(c *simulatedClient, n int) (ids []sfu.TrackID) {
	for _, other := range h.clients {
		for _, track := range other.Tracks() {
			if other != c && other.Circle == c.Circle && h.IntN(n) == 0 {
				ids = append(ids, track.ID)
			}
		}
	}
	return ids
}

func (c *simulatedClient) Tracks() []sfu.MemberTrack { return c.Member.Tracks }

func (h *history) readTracks(c *simulatedClient) {
	own := must.Get(c.Endpoint.Tracks(h.ctx))(h.t)
	c.Member.Tracks = nil
	for _, source := range slices.Sorted(maps.Keys(own)) {
		c.Member.Tracks = append(c.Member.Tracks, sfu.MemberTrack{ID: own[source], Source: source})
	}
}

func (h *history) addClient() {
	c := &simulatedClient{subscribed: map[sfu.TrackID]bool{}, quirk: h.IntN(16)}
	c.ID = sfu.ParticipantID(fmt.Sprint("p", h.nextSerial()))
	h.clients = append(h.clients, c)
	options := sfu.JoinOptions{Participant: c.ID, Publish: []sfu.Publish{mic, {Source: sfu.Camera}}, PassThrough: h.passThrough}
	switch kind := h.IntN(12); {
	case h.passThrough:
	case kind == 0:
		c.Endpoint, _ = h.offered(c.ID, clientOffer(sfu.RecvOnly))
	case kind == 1:
		c.Endpoint, _ = h.offered(c.ID, clientOffer(sfu.SendOnly), whipSources...)
	case kind == 2:
		options.TransportKey, options.Publish = "gateway", options.Publish[:1]
	case kind == 3:
		options.Publish[1].Simulcast = true
	case kind < 6:
		c.Node = "there"
		must.Succeed(h.t, h.bridge.Set(c.Member))
		return
	}
	if c.Endpoint == nil {
		c.Endpoint = must.Get(h.node.Conference("room").Join(h.ctx, options))(h.t)
	}
	h.readTracks(c)
}

func (h *history) removeClient(c *simulatedClient) {
	h.clients = slices.DeleteFunc(h.clients, func(other *simulatedClient) bool { return other == c })
}

func (h *history) speak() {
	var ids []sfu.ParticipantID
	for range h.IntN(4) {
		ids = append(ids, h.pickClient().ID)
	}
	for range 1 << h.IntN(8) {
		h.now = h.now.Add(20 * ms)
		sfu.Speak(h.node, "room", ids, h.now)
	}
}

func (h *history) failOver() {
	handover := h.export(sfu.Freeze)
	h.node.Conference("room").Abandon()
	for id, e := range h.takeOver(handover) {
		h.findClient(id).Endpoint = e
	}
	h.bridge = must.Get(h.cascade.ResumeBridge(h.ctx, "room"))(h.t)
}

func (h *history) pickCircle() string { return []string{"", "", "", "breakout"}[h.IntN(4)] }

func (h *history) changeLocal(c *simulatedClient, action int) {
	var (
		own sfu.TrackID
		err error
	)
	if tracks := c.Tracks(); len(tracks) > 0 {
		own = tracks[h.IntN(len(tracks))].ID
	}
	switch {
	case c.offer != nil && h.IntN(3) > 0:
		err = c.Answer(h.ctx, c.offer.Number, h.buildAnswer(c))
		c.offer = nil
	case action < 50:
		ids := h.pickTracks(c, 1+action%2)
		for _, id := range ids {
			c.subscribed[id] = true
		}
		err = c.Subscribe(h.ctx, ids)
	case action < 55:
		ids := h.pickTracks(c, 3)
		for _, id := range ids {
			delete(c.subscribed, id)
		}
		err = c.Unsubscribe(h.ctx, ids)
	case action < 65:
		var views []sfu.View
		for _, id := range h.pickTracks(c, 3) {
			views = append(views, sfu.View{Track: id, Width: 640 * h.IntN(3), Height: 720, Pinned: h.IntN(5) == 0})
		}
		err = c.SetViews(h.ctx, views)
	case action < 68:
		err = c.SetVideos(h.ctx, h.IntN(8))
	case action < 78:
		err = c.SetMuted(h.ctx, own, h.IntN(2) == 0)
	case action < 87:
		p := sfu.Publish{Source: allSources[h.IntN(4)], Muted: h.IntN(5) == 0}
		if p.Source.Kind() == sfu.Video && action%3 == 0 {
			p.Codec = "vp9"
		}
		_, err = c.Publish(h.ctx, p)
	case action < 92:
		err = c.Unpublish(h.ctx, own)
	case action < 95:
		c.Circle = h.pickCircle()
		err = c.SetCircle(h.ctx, c.Circle)
	case action < 96:
		err = c.Restart(h.ctx)
	case action < 97:
		err = c.OpenData(h.ctx)
	default:
		h.removeClient(c)
		h.write(c.ID, c.Close())
		return
	}
	h.write(c.ID, err)
	h.readTracks(c)
}

func (h *history) buildAnswer(c *simulatedClient) sfu.Answer {
	a := accept(c.offer)
	for i, offered := range c.offer.Sections {
		s, videoSlot := &a.Sections[i], offered.Kind == sfu.Video && offered.Direction == sfu.SendOnly
		s.SSRCs = []uint32{h.nextSerial()}
		switch {
		case c.quirk == 0 && videoSlot, c.quirk == 1 && h.IntN(4) == 0:
			s.Direction = sfu.Inactive
		case c.quirk == 2 && videoSlot:
			s.Codecs = s.Codecs[:1]
		case c.quirk > 12 && offered.Kind == sfu.Audio: // no audio levels, and no transport-wide feedback
			s.Extensions = s.Extensions[:1]
		}
	}
	return a
}

func (h *history) changeRemote(c *simulatedClient, action int) {
	source, tracks := allSources[min(h.IntN(4), h.IntN(4))], slices.Clone(c.Tracks())
	switch i := slices.IndexFunc(tracks, func(t sfu.MemberTrack) bool { return t.Source == source }); {
	case action > 96:
		h.removeClient(c)
		must.Succeed(h.t, h.bridge.Remove(c.ID))
		return
	case action > 92:
		c.Circle = h.pickCircle()
	case i < 0:
		tracks = append(tracks, sfu.MemberTrack{ID: sfu.TrackID(fmt.Sprint("t", h.nextSerial())), Source: source, Levels: c.quirk <= 12})
	case action > 84:
		tracks = slices.Delete(tracks, i, i+1)
	case tracks[i].Codecs == nil:
		name := map[sfu.Kind]string{sfu.Audio: "opus", sfu.Video: "VP8"}[source.Kind()]
		tracks[i].Codecs = []forward.CodecMap{{Codec: rtp.ParseCodec(name), PayloadType: 96}}
	default:
		tracks[i].Muted = !tracks[i].Muted
	}
	c.Member.Tracks = tracks
	must.Succeed(h.t, h.bridge.Set(c.Member))
}

// recordEvents writes down the events of the last step. Only those of one participant have a fixed order.
func (h *history) recordEvents() {
	sfu.EmitMarker(h.node)
	h.until("the marker", func(e sfu.Event) bool { return e.Type == 0 })
	h.mu.Lock()
	events := h.events
	h.events = nil
	h.mu.Unlock()
	slices.SortStableFunc(events, func(a, b sfu.Event) int {
		return cmp.Or(cmp.Compare(a.Participant, b.Participant), cmp.Compare(a.Circle, b.Circle))
	})
	for _, e := range events {
		h.write(" event", e.Participant, e.Type, e.State, e.Speaker, e.Circle, h.alias(e.Track), e.Layers)
		for _, s := range e.Slots {
			h.write("  slot", s.MID, s.Participant, h.alias(s.Track))
		}
		if o := e.Offer; o != nil {
			c := h.findClient(e.Participant)
			if c.offer != nil || o.Number != c.lastOffer+1 {
				h.t.Fatalf("%s got offer %d after offer %d; unanswered: %v", c.ID, o.Number, c.lastOffer, c.offer != nil)
			}
			c.offer, c.lastOffer = o, o.Number
			h.write("  offer", o.Number, h.alias(o.ICE.Ufrag))
			for _, s := range o.Sections {
				h.write("  section", s.MID, s.Kind, s.Direction, s.Source, h.alias(s.Track), s.StreamID, s.RIDs, s.Rejected, s.Data,
					h.alias(s.SSRC), h.alias(s.RTXSSRC), h.alias(s.FECSSRC), len(s.Codecs), len(s.Extensions))
			}
		}
	}
}

// recordBindings writes down the slots, and checks that each has another subscribed track of the client's breakout group.
func (h *history) recordBindings() {
	circles, receivers := map[sfu.TrackID]string{}, map[sfu.TrackID]int{}
	for _, c := range h.clients {
		for _, track := range c.Tracks() {
			circles[track.ID] = c.Circle
		}
	}
	for _, conference := range must.Get(h.node.Conferences(h.ctx))(h.t) {
		for _, e := range conference.Endpoints {
			c, bound := h.findClient(e.Participant), map[sfu.TrackID]bool{}
			for _, s := range e.Slots {
				if circle, exists := circles[s.Track]; !exists || circle != c.Circle || !c.subscribed[s.Track] || bound[s.Track] {
					h.t.Fatalf("%s must not have the slot %+v", c.ID, s)
				}
				if bound[s.Track] = true; !s.Resting {
					receivers[s.Track]++
				}
				h.write(" binding", c.ID, s.MID, h.alias(s.Track), s.Resting)
			}
		}
		for _, e := range conference.Endpoints {
			for _, track := range e.Tracks {
				if track.Receivers != receivers[track.ID] {
					h.t.Fatalf("track %s counts %d receivers, and is in %d slots", track.ID, track.Receivers, receivers[track.ID])
				}
			}
		}
	}
}
