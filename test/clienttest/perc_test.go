package clienttest

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// fixedKey is a Key Distributor whose key never changes.
type fixedKey struct {
	uri    kmswire.URI
	secret []byte
}

func (f fixedKey) Resource(context.Context, kmswire.URI) (kmswire.Resource, error) {
	return kmswire.Resource{Current: f.uri}, nil
}

func (f fixedKey) Key(context.Context, kmswire.URI) (kmswire.Key, error) {
	material, err := kmswire.NewMaterial(f.secret)
	return kmswire.Key{URI: f.uri, Material: material}, err
}

func withPERC(kms client.KeyDistributor, resource kmswire.URI) func(*client.Config) {
	return func(cfg *client.Config) { cfg.PERC = &client.PERCConfig{KMS: kms, Resource: resource} }
}

func withFixedKey(cfg *client.Config) {
	key, _ := kmswire.ParseURI("kms://example.org/keys/7c35c3eb-95d6-4558-a7fc-1942e5c09b4b")
	resource, _ := kmswire.ParseURI("kms://example.org/resources/7c35c3eb-95d6-4558-a7fc-1942e5c09b4c")
	withPERC(fixedKey{key, make([]byte, kmswire.KeyLen)}, resource)(cfg)
}

// checkPassThrough reads packets of a talker and checks that they have the publisher's SSRC,
// timestamps and markers.
func checkPassThrough(t *testing.T, s *client.Stream, w *talker, count int) {
	t.Helper()
	for _, p := range read(t, s, count) {
		n, _, ok := number(p)
		if !ok {
			t.Fatalf("%s: payload %x", s.Track.Source, p.Payload)
		}
		if want := w.packet(n, 0, false); p.SSRC != w.track.SSRCs()[0] || p.Timestamp != want.Timestamp || p.Marker != want.Marker {
			t.Fatalf("%s: got %+v, sent %+v", s.Track.Source, p.Header, want.Header)
		}
	}
	if stats := s.PERCStats(); stats.AuthFailed != 0 || stats.Replayed != 0 {
		t.Errorf("%s: %+v", s.Track.Source, stats)
	}
}

func TestPERCRetransmission(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	var uplink, downlink lossy
	ann := m.join("Ann", with(m.host, withFixedKey, publish(camera), socket(t, nil, uplink.lose)))
	bob := m.join("Bob", with(withFixedKey, auto, socket(t, downlink.lose, nil)))
	w := talk(t, ann.Local(wire.Camera), nil)
	s := bob.stream(wire.Camera)
	checkPassThrough(t, s, w, 10)

	uplink.choose(s.SSRC())
	downlink.choose(s.SSRC())
	whole(t, s, 100)
	if forward := m.stats().Forward; forward.Retransmitted == 0 || forward.Recovered == 0 {
		t.Errorf("%+v", forward)
	}
	checkPassThrough(t, s, w, 10)

	if err := s.RequestKeyFrame(); err != nil {
		t.Fatal(err)
	}
	await(t, "key frame", s.Packets(), isKey)
}

func TestPERCWholeFrames(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	var largest atomic.Int64
	measure := func(b []byte) bool {
		if header(b) != nil {
			largest.Store(max(largest.Load(), int64(len(b))))
		}
		return false
	}
	ann := m.join("Ann", with(m.host, withFixedKey, publish(camera)))
	bob := m.join("Bob", with(withFixedKey, auto, socket(t, measure, nil)))
	s := bob.stream(wire.Camera)
	keyFrame := append([]byte{0x10, 0, 0, 0x9d, 0x01, 0x2a}, bytes.Repeat([]byte("video"), 1000)...)
	must.WaitFor(t, "a frame", func() bool {
		if err := ann.Local(wire.Camera).WriteFrame(keyFrame, frameEvery); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*frameEvery)
		defer cancel()
		f, err := s.ReadFrame(ctx)
		if err == nil && !bytes.Equal(f.Data, keyFrame) {
			t.Fatalf("received a frame of %d bytes, sent %d", len(f.Data), len(keyFrame))
		}
		return err == nil
	})
	if largest.Load() > 1200 {
		t.Errorf("a datagram of %d bytes", largest.Load())
	}
}

func TestPERCSlotsFollowSSRCs(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann := m.join("Ann", with(m.host, withFixedKey, auto))
	for range 3 {
		bob := m.join("Bob", with(withFixedKey, publish(microphone, camera)))
		for _, source := range []wire.Source{wire.Microphone, wire.Camera} {
			w := talk(t, bob.Local(source), nil)
			checkPassThrough(t, ann.stream(source), w, 5)
			w.quit()
		}
		callWithTimeout(t, "unpublish", func(ctx context.Context) error { return bob.Unpublish(ctx, bob.Local(wire.Camera)) })
		callWithTimeout(t, "publish", func(ctx context.Context) error {
			_, err := bob.Publish(ctx, camera)
			return err
		})
		w := talk(t, bob.Local(wire.Camera), nil)
		s := ann.stream(wire.Camera)
		checkPassThrough(t, s, w, 5)

		callWithTimeout(t, "mute", func(ctx context.Context) error { return bob.Mute(ctx, w.track, true) })
		muted := w.sent.Load()
		must.WaitFor(t, "packets while muted", func() bool { return w.sent.Load() > muted+5 })
		callWithTimeout(t, "unmute", func(ctx context.Context) error { return bob.Mute(ctx, w.track, false) })
		awaitNewer(t, s, w)
		w.quit()
		callWithTimeout(t, "leave", bob.Leave)
		event[*wire.Left](ann, nil)
	}
	if slots := ann.Slots(); len(slots) != 2 {
		t.Errorf("the slots of ended tracks were not reused: %v", slots)
	}
}

// awaitNewer waits for a packet that the talker has not sent yet.
func awaitNewer(t *testing.T, s *client.Stream, w *talker) {
	t.Helper()
	sent := w.sent.Load()
	await(t, "a new packet", s.Packets(), func(p client.Packet) bool {
		n, _, _ := number(p)
		return n > sent
	})
}

func TestPERCRefusals(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	join := func(change ...func(*client.Config)) error {
		cfg := client.Config{URL: m.http.URL, Room: m.Room, Name: "Ann", TLS: m.tls}
		with(slices.Concat([]func(*client.Config){m.host, withFixedKey}, change)...)(&cfg)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cfg.Plaintext = true
		c, err := client.Join(ctx, cfg)
		if err == nil {
			_ = c.Close()
		}
		return err
	}
	if err := join(publish(client.Publication{Source: wire.Camera, Simulcast: true})); !errors.Is(err, &wire.Error{Code: wire.UnsupportedCodec}) {
		t.Errorf("simulcast: %v", err)
	}
	if join(withPERC(nil, kmswire.URI{})) == nil {
		t.Error("joined without a KMS")
	}
}
