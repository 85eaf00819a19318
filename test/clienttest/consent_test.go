package clienttest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// defaults undoes the harness's choice of plaintext.
func defaults(cfg *client.Config) { cfg.Plaintext = false }

func TestDefaultClientHoldsPlaintext(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ann, ben := m.join("Ann", with(defaults, auto, publish(microphone))), m.join("Ben", with(encrypted, publish(microphone)))
	awaitGroup(t, ann, ben)
	writeFrames(t, ann.Local(wire.Microphone), "opus")
	writeFrames(t, ben.Local(wire.Microphone), "opus")
	fromAnn, fromBen := ben.stream(wire.Microphone), ann.stream(wire.Microphone)

	for range 2 { // the agreement ends with its fallback
		awaitFrames(t, fromAnn, ann, "opus", true, 3)
		client.EncryptionOf(ann.Client).AllowPlaintext() // there is nothing to agree to yet
		old := m.join("Olga", nil)
		event(ann, func(s *client.EncryptionStatus) bool { return s.AwaitsConsent })
		event(ben, func(e *wire.Updated) bool { return e.Participant.Name == "Ann" && e.Participant.Withheld })
		awaitFrames(t, fromBen, ben, "opus", false, 20)
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		for f, err := fromAnn.ReadFrame(ctx); err == nil; f, err = fromAnn.ReadFrame(ctx) {
			if !f.Encrypted {
				t.Fatal("a plaintext frame was sent without consent")
			}
		}
		cancel()
		if _, err := ann.Chat(t.Context(), "secret"); !errors.Is(err, client.ErrNoConsent) {
			t.Errorf("chat without consent: %v", err)
		}
		if err := ann.Local(wire.Microphone).WriteFrame(testFrame("opus", false), 0); !errors.Is(err, client.ErrNoConsent) {
			t.Errorf("a frame without consent: %v", err)
		}

		client.EncryptionOf(ann.Client).AllowPlaintext()
		awaitFrames(t, fromAnn, ann, "opus", false, 3)
		ann.chat("public")
		old.awaitChat("public", false)
		callWithTimeout(t, "leave", old.Leave)
		awaitGroup(t, ann, ben)
	}
}

func TestEverySendNeedsConsentInAnUnencryptedRoom(t *testing.T) {
	t.Parallel()
	m, ctx := newServer(t, func(cfg *signaling.Config) { cfg.DataBytes = sfu.DataBytes }).open(t), must.Context(t)
	must.Succeed(t, client.EncryptionOf(m.join("Host", with(encrypted, m.host)).Client).SetPolicy(ctx, wire.EncryptionOff, false))
	ann := m.join("Ann", with(defaults, m.host, publish(microphone), func(cfg *client.Config) { cfg.Data = true }))
	event(ann, func(s *client.EncryptionStatus) bool { return s.AwaitsConsent })
	track := ann.Local(wire.Microphone)
	_, chatErr := ann.Chat(ctx, "secret")
	for send, err := range map[string]error{
		"Chat": chatErr, "EditLine": ann.EditLine(ctx, "l_1", "secret"), "Announce": ann.Announce(ctx, "secret"),
		"Caption":         ann.Caption(ctx, wire.Caption{Text: "secret"}),
		"WriteFrame":      track.WriteFrame(testFrame("opus", false), 0),
		"WriteAudioFrame": client.WriteAudioFrame(track, client.AudioFrame{Data: testFrame("opus", false)}),
	} {
		if !errors.Is(err, client.ErrNoConsent) {
			t.Errorf("%s: %v", send, err)
		}
	}
	_, dataErr := ann.OpenData(ctx, "raw", client.DataOptions{})
	perc := newMeeting(t)
	_, percErr := perc.join("Ben", with(defaults, perc.host, withFixedKey)).Chat(ctx, "secret")
	for send, err := range map[string]error{"OpenData": dataErr, "WriteRTP": track.WriteRTP(&rtp.Packet{Payload: []byte{1}}), "chat with PERC": percErr} {
		if err == nil || !strings.Contains(err.Error(), "Config.Plaintext") {
			t.Errorf("%s: %v, want an error that names the option", send, err)
		}
	}
	must.Get(ann.OpenData(ctx, "own cipher", client.DataOptions{Encrypted: true}))(t)
}
