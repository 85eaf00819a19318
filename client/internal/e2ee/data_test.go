package e2ee

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var annsChannel = DataChannel{Label: "label", Sender: "ann"}

func (p *peer) sealData() []byte {
	sealed, err := p.Data.Seal(p.node.t.Context(), annsChannel.Label, DataMessage{Topic: "topic", Payload: []byte("payload")})
	if err != nil || bytes.Contains(sealed, []byte("topic")) {
		p.node.t.Fatalf("Seal = %q, %v", sealed, err)
	}
	return sealed
}

func (p *peer) expectData(want bool, channel DataChannel, sealed []byte) {
	p.node.t.Helper()
	if m, ok := p.Data.Open(p.node.t.Context(), channel, sealed); ok != want || ok && (m.Topic != "topic" || string(m.Payload) != "payload") {
		p.node.t.Errorf("%s: Open = %v, %t, want %t", p.id, m, ok, want)
	}
}

func TestDataMessagesAreAuthenticated(t *testing.T) {
	withMeeting(t, func(t *testing.T, _ *node, ann, ben *peer) {
		sealed := ann.sealData()
		ben.expectData(true, annsChannel, sealed)
		ben.expectData(false, annsChannel, sealed)
		ben.expectData(false, DataChannel{"other", "ann"}, sealed)
		ben.expectAlarms(AlarmReplayed, AlarmMessage)

		ben.membership.self.Participant = "ann" // Ben has the epoch's key, but not Ann's
		ann.expectData(false, annsChannel, ben.sealData())
		ann.expectAlarms(AlarmMessage)

		for code, m := range map[wire.Code]DataMessage{
			wire.BadRequest: {}, wire.NotFound: {Topic: "t", To: "cleo"}, wire.TooLarge: {Topic: "t", Payload: make([]byte, maxPayloadBytes+1)},
		} {
			if _, err := ann.Data.Seal(t.Context(), "", m); !errors.Is(err, &wire.Error{Code: code}) {
				t.Errorf("Seal: %v, want %s", err, code)
			}
		}
	})
}

func TestDataNoncesAreUniqueAndNameTheRecipient(t *testing.T) {
	withMeeting(t, func(t *testing.T, _ *node, ann, ben *peer) {
		channel, nonces := DataChannel{e2eeformat.RoutedReliable, "ann"}, map[string]bool{}
		for _, sender := range []*peer{ann, ben} {
			for _, to := range []string{"", "", "ben", "ben"} {
				sealed, err := sender.Data.Seal(t.Context(), channel.Label, DataMessage{Topic: "topic", To: to, Payload: []byte("payload")})
				if route, _ := e2eeformat.ReadRoute(channel.Label, sealed); err != nil || route != e2eeformat.DeriveRoute(to) || nonces[string(sealed[4:16])] {
					t.Fatalf("a message to %q has the route %x, a used nonce or the error %v", to, route, err)
				}
				nonces[string(sealed[4:16])] = true
			}
		}

		// A modified sender routes a message for all to Ben alone.
		sealed, _ := ann.Data.Seal(t.Context(), channel.Label, DataMessage{Topic: "topic"})
		block, _ := aes.NewCipher(ann.Data.findEpoch(ann.membership.current.number).key)
		gcm, _ := cipher.NewGCM(block)
		plaintext, _ := gcm.Open(nil, sealed[4:16], sealed[16:], nil)
		nonce := e2eeformat.NewDataNonce(e2eeformat.DeriveRoute("ben"), 0, 100)
		ben.expectData(false, channel, gcm.Seal(slices.Concat(sealed[:4], nonce), nonce, plaintext, nil))
		ben.expectAlarms(AlarmMessage)
	})
}

func TestDataMessagesAcrossEpochs(t *testing.T) {
	withMeeting(t, func(_ *testing.T, n *node, ann, ben *peer) {
		late, expired := ann.sealData(), ann.sealData()
		cleo := n.connect("cleo", wire.EncryptionRequired)
		commit := n.order(ann, false, cleo)
		n.peers = []*peer{ann, cleo}
		n.distribute(commit, cleo)
		go ben.expectData(true, annsChannel, ann.sealData()) // it overtakes the commit
		synctest.Wait()
		n.peers = append(n.peers, ben)
		ben.Handle(&wire.E2EECommitted{Epoch: n.epoch, Commit: commit.Commit})

		ben.expectData(true, annsChannel, late)
		cleo.expectData(false, annsChannel, late)
		n.wait(dataKeyLifetime)
		ben.expectData(false, annsChannel, expired)
	})
}

func FuzzDataContent(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x00\x01\x00\x01t\x00\x03annpayload"))
	f.Fuzz(func(t *testing.T, content []byte) {
		if m, _, ok := parseDataContent(content); ok && !bytes.Equal(content[6:], slices.Concat(prefixLength(m.Topic), prefixLength(m.To), m.Payload)) {
			t.Errorf("%q parses as %v", content, m)
		}
	})
}
