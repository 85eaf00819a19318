// Package bridgetest tests the SIP gateway's audio bridge against a real SFU and signaling service,
// which the gateway's own packages may not import.
package bridgetest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/bridge"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/signaling/ws"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const testTimeout = time.Minute

// meeting is a room on a real SFU and signaling service, with callers that the test ticks.
type meeting struct {
	t         *testing.T
	cfg       client.Config
	hub       *bridge.Hub // of the callers that join next
	hostToken string
	tick      int64
	callers   []*caller
}

// sharingMedia puts the callers on one transport, as signaling does only for telephones.
type sharingMedia struct{ *signaling.NodeMedia }

func (m sharingMedia) Join(ctx context.Context, op *roomgate.Operation, conference, _ string, o sfu.JoinOptions) (signaling.Endpoint, error) {
	if len(o.Publish) == 1 && o.Publish[0].Source == sfu.Microphone {
		o.TransportKey = "gateway"
	}
	return m.NodeMedia.Join(ctx, op, conference, "", o)
}

func newMeeting(t *testing.T, level client.E2EELevel) *meeting {
	log, media := slog.New(slog.DiscardHandler), &signaling.NodeMedia{}
	service, err := signaling.New(signaling.Config{
		Media: sharingMedia{media}, Tokens: &signaling.Tokens{Signer: token.NewSigner(token.Seed{})},
		Rooms: signaling.NewRooms(id.NewRooms([32]byte{7}), nil), Participants: 50,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	media.Node, err = sfu.NewNode(sfu.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0"), Observer: service, Shards: 1, Steering: sfu.NoSteering}, log)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewTLSServer(ws.New(service, ws.Config{}, log))
	t.Cleanup(func() {
		_ = service.Close()
		server.Close()
		_ = media.Node.Close()
	})
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AddCert(server.Certificate())
	opened, err := client.OpenUnguardedMeeting(t.Context(), server.URL, trust, "")
	if err != nil {
		t.Fatal(err)
	}
	return &meeting{t: t, hub: bridge.NewHub(), hostToken: opened.HostToken, cfg: client.Config{URL: server.URL, Room: opened.Room, Name: "Caller", TLS: trust, E2EE: level}}
}

// caller plays a tone, unless its frequency is zero, and keeps the last 100 ms that it heard.
type caller struct {
	*bridge.Bridge
	hub        *bridge.Hub
	port       *audioport.Port
	client     *client.Client
	sampleRate int
	hz         float64
	played     int
	heard      []int16
}

func (m *meeting) join(hz float64, sampleRate int) *caller {
	m.t.Helper()
	cfg := m.cfg
	ctx, cancel := context.WithTimeout(m.t.Context(), testTimeout)
	defer cancel()
	port := bridge.Prepare(&cfg)
	cfg.Plaintext = true
	c, err := client.Join(ctx, cfg)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _ = c.Close() })
	b, err := m.hub.Attach(port, sampleRate, func() bool { return false })
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(b.Close)
	m.callers = append(m.callers, &caller{Bridge: b, port: port, hub: m.hub, client: c, sampleRate: sampleRate, hz: hz, heard: make([]int16, sampleRate/10)})
	return m.callers[len(m.callers)-1]
}

func (m *meeting) tickUntil(what string, done func() bool) {
	m.t.Helper()
	pace := time.Tick(codec.FrameDuration)
	for deadline := time.Now().Add(testTimeout); !done(); <-pace {
		if time.Now().After(deadline) {
			m.t.Fatalf("timeout waiting for %s", what)
		}
		m.tick++
		for _, c := range m.callers {
			c.hub.Advance(m.tick)
			n := c.sampleRate / codec.FramesPerSecond
			c.ProcessFrame(audiotest.Tone(c.hz, c.sampleRate, c.played, n), c.heard[copy(c.heard, c.heard[n:]):])
			c.played += n
		}
	}
}

func (c *caller) isEncrypting(members int) bool {
	status := client.EncryptionOf(c.client).Status()
	return status.Mode == client.EncryptionActive && len(status.Members) == members
}

// hearsExactly reports whether the caller hears the given tones and no other of the test.
func (c *caller) hearsExactly(tones ...float64) bool {
	return !slices.ContainsFunc([]float64{440, 1000}, func(hz float64) bool {
		amplitude := audiotest.MeasureTone(c.heard, hz, c.sampleRate)
		if slices.Contains(tones, hz) {
			return amplitude < 0.6
		}
		return amplitude > 0.05
	})
}

func TestCallersHearEachOther(t *testing.T) {
	for name, level := range map[string]client.E2EELevel{"plain": "", "encrypted": client.E2EEPreferred} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMeeting(t, level)
			b := m.join(1000, codec.Wideband)
			m.hub = bridge.NewHub() // another gateway
			first, second, a := m.join(0, codec.Narrowband), m.join(0, codec.Wideband), m.join(440, codec.Narrowband)
			m.tickUntil("all tones", func() bool {
				if level != "" && slices.ContainsFunc(m.callers, func(c *caller) bool { return !c.isEncrypting(len(m.callers)) }) {
					return false
				}
				return a.hearsExactly(1000) && b.hearsExactly(440) && first.hearsExactly(440, 1000) && second.hearsExactly(440, 1000)
			})
			before := m.hub.Counters().PacketsDecoded
			played := a.played
			m.tickUntil("one second of audio", func() bool { return a.played-played >= codec.Narrowband })
			if streams := float64(m.hub.Counters().PacketsDecoded-before) / 50; streams > 1.5 {
				t.Errorf("%.1f streams are decoded; one comes from another gateway", streams)
			}

			_ = first.client.Close()
			a.SetMuted(true)
			m.tickUntil("the mute and the end of a client", func() bool {
				return first.hearsExactly() && b.hearsExactly() && second.hearsExactly(1000)
			})
			a.SetMuted(false)
			m.tickUntil("the unmute", func() bool { return second.hearsExactly(440, 1000) })
			for _, c := range m.callers {
				c.Close()
			}
			if c := m.hub.Counters(); c.Sources != 0 || c.Errors != 0 {
				t.Errorf("counters = %+v", c)
			}
		})
	}
}

func TestCallerIsActiveSpeakerAndGetsNoVideo(t *testing.T) {
	t.Parallel()
	m := newMeeting(t, client.E2EEPreferred)
	cfg := m.cfg
	cfg.Publish = []client.Publication{{Source: wire.Camera}}
	cfg.Plaintext = true
	observer, err := client.Join(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer observer.Close()
	c := m.join(440, codec.Narrowband)
	m.tickUntil("a speaker event", func() bool {
		for len(observer.Events()) > 0 {
			if e, ok := (<-observer.Events()).(*wire.Speaker); ok && e.Participant == c.client.Participant() {
				return true
			}
		}
		return false
	})
	for len(c.client.Events()) > 0 {
		if e, ok := (<-c.client.Events()).(*wire.Slots); ok && slices.ContainsFunc(e.Slots, func(s wire.Slot) bool { return s.Track != "" }) {
			t.Errorf("the caller is subscribed to %+v", e.Slots)
		}
	}
}

// The bridge follows the server by itself: no application reacts to events here.
func TestHostControlsEachCaller(t *testing.T) {
	t.Parallel()
	m, ctx := newMeeting(t, client.E2EEPreferred), t.Context()
	cfg := m.cfg
	cfg.HostToken = m.hostToken
	cfg.Plaintext = true
	host := must.Get(client.Join(ctx, cfg))(t)
	defer host.Close()
	remote := m.join(1000, codec.Narrowband)
	m.hub = bridge.NewHub()
	talker, first, second := m.join(440, codec.Narrowband), m.join(0, codec.Narrowband), m.join(0, codec.Narrowband)
	awaitAll := func(step string) {
		t.Helper()
		m.tickUntil(step, func() bool {
			return remote.hearsExactly(440) && talker.hearsExactly(1000) && first.hearsExactly(440, 1000) && second.hearsExactly(440, 1000)
		})
	}
	awaitAll("the start")

	must.Succeed(t, host.MuteOther(ctx, talker.client.Participant(), ""))
	m.tickUntil("the mute", func() bool { return remote.hearsExactly() && talker.hearsExactly(1000) && first.hearsExactly(1000) })
	must.Succeed(t, talker.client.Mute(ctx, talker.client.Local(wire.Microphone), false))
	for _, c := range m.callers {
		must.Succeed(t, c.client.Restart(ctx))
	}
	awaitAll("the unmute and ICE restarts")

	must.Succeed(t, host.OpenBreakouts(ctx, 0, wire.BreakoutPlan{Name: "Side", Participants: []string{talker.client.Participant(), first.client.Participant()}}))
	m.tickUntil("the breakout room", func() bool {
		return remote.hearsExactly() && talker.hearsExactly() && first.hearsExactly(440) && second.hearsExactly(1000)
	})
	must.Succeed(t, host.CloseBreakouts(ctx, 0))
	awaitAll("the return")

	must.Succeed(t, host.Remove(ctx, talker.client.Participant()))
	must.Succeed(t, host.Remove(ctx, second.client.Participant()))
	m.tickUntil("the removals", func() bool {
		return remote.hearsExactly() && talker.hearsExactly() && first.hearsExactly(1000) && second.hearsExactly()
	})
}

// Equal epoch numbers in two meetings give different keys, whatever the server calls their rooms.
func TestKeysOfAnotherMeetingAreNotHeld(t *testing.T) {
	t.Parallel()
	m, other := newMeeting(t, client.E2EEPreferred), newMeeting(t, client.E2EEPreferred)
	a, b, outsider := m.join(0, codec.Narrowband), m.join(0, codec.Narrowband), other.join(0, codec.Narrowband)
	other.join(0, codec.Narrowband)
	must.WaitFor(t, "the keys", func() bool { return a.isEncrypting(2) && b.isEncrypting(2) && outsider.isEncrypting(2) })
	key, now := b.port.Load().Session.SendKey(), time.Now()
	if member := a.port.Load().Session; !member.HoldsKey(key, now) || member.HoldsKey(audioport.Plaintext, now) {
		t.Error("a member refuses its meeting's key, or accepts plaintext")
	}
	if outsider.port.Load().Session.HoldsKey(key, now) {
		t.Error("a member of another meeting holds the key")
	}
}
