package clienttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestAskConsentHoldsPlaintext(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	ask := func(cfg *client.Config) { cfg.AskConsent = true }
	ann, ben := m.join("Ann", with(encrypted, ask, publish(microphone))), m.join("Ben", with(encrypted, publish(microphone)))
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

		client.EncryptionOf(ann.Client).AllowPlaintext()
		awaitFrames(t, fromAnn, ann, "opus", false, 3)
		ann.chat("public")
		old.awaitChat("public", false)
		callWithTimeout(t, "leave", old.Leave)
		awaitGroup(t, ann, ben)
	}
}
