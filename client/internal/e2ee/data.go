package e2ee

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/cryptobyte"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	dataLabel       = "sotto data 1"
	dataKeyLifetime = 30 * time.Second // after the next epoch has begun
	maxTopicBytes   = 128
	maxPayloadBytes = 60_000
)

var errReplayed = errors.New("e2ee: replayed data message")

// DataMessage is the content of a data message.
type DataMessage struct {
	Topic, To string
	Payload   []byte
}

// A DataChannel identifies the data channel that carries a message.
type DataChannel struct{ Label, Sender string }

// DataCipher signs and encrypts data messages. The Session's lock guards its state.
type DataCipher struct {
	session  *Session
	epochs   []*dataEpoch // oldest first
	sequence uint64
}

type dataEpoch struct {
	number             int64
	key, authenticator []byte
	members            []member
	entered            time.Time
	received           map[DataChannel]uint64 // the highest sequence numbers
}

// Seal returns a message for the channel with a label. The caller sends a channel's messages in order.
func (d *DataCipher) Seal(ctx context.Context, label string, m DataMessage) ([]byte, error) {
	switch {
	case m.Topic == "" || len(m.Topic) > maxTopicBytes || !utf8.ValidString(m.Topic):
		return nil, &wire.Error{Code: wire.BadRequest, Message: "the topic must have 1 to 128 bytes of UTF-8"}
	case len(m.Payload) > maxPayloadBytes:
		return nil, &wire.Error{Code: wire.TooLarge, Message: "the payload exceeds 60000 bytes"}
	}
	s := d.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state.Policy == wire.EncryptionOff {
		return nil, fmt.Errorf("%w: the room's encryption policy is off; data messages need preferred or required", ErrNoKey)
	}
	if err := s.waitForKeys(ctx, func() bool { return s.isMember() && !hasState(s.status.Certifications, Checking) }); err != nil {
		return nil, err
	}
	e := d.findEpoch(s.membership.current.number)
	switch {
	case s.transitions.consent.isAwaited():
		return nil, ErrNoConsent
	case s.status.Paused || e == nil:
		return nil, ErrNoKey
	case m.To != "" && e.findSignatureKey(m.To) == nil:
		return nil, &wire.Error{Code: wire.NotFound, Message: "the recipient does not have the meeting's keys"}
	}
	block, err := aes.NewCipher(e.key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	d.sequence++
	content := slices.Concat(binary.BigEndian.AppendUint64(nil, d.sequence)[2:], prefixLength(m.Topic), prefixLength(m.To), m.Payload)
	signatureKey := ed25519.NewKeyFromSeed(s.membership.signatureKey)
	defer clear(signatureKey)
	signature := ed25519.Sign(signatureKey, e.encodeSigned(DataChannel{label, s.membership.self.Participant}, content))
	nonce := e2eeformat.NewDataNonce(e2eeformat.DeriveRoute(m.To), s.membership.current.OwnLeaf(), d.sequence)
	return gcm.Seal(append(binary.BigEndian.AppendUint32(nil, uint32(e.number)), nonce...), nonce, append(signature, content...), nil), nil
}

// ListJoining returns the recipients that cannot read the current epoch: to, or if it is empty the
// key holders, which are announced before the epoch that adds them.
func (d *DataCipher) ListJoining(to string) (participants []string) {
	s := d.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.state.Policy == wire.EncryptionOff {
		return nil
	}
	if to != "" {
		participants = []string{to}
	} else {
		for _, holder := range s.status.KeyHolders {
			participants = append(participants, holder.Participant)
		}
	}
	if !s.isMember() {
		return participants
	}
	members := make(map[string]bool, len(s.membership.current.members))
	for _, m := range s.membership.current.members {
		members[m.Participant] = true
	}
	return slices.DeleteFunc(participants, func(id string) bool { return members[id] })
}

// Open returns an authentic message, and raises an alarm for a forged or replayed one. A message can
// overtake its epoch's commit, for which Open waits until ctx ends.
func (d *DataCipher) Open(ctx context.Context, channel DataChannel, sealed []byte) (_ DataMessage, ok bool) {
	if len(sealed) < epochSize {
		return DataMessage{}, false
	}
	s, number := d.session, int64(binary.BigEndian.Uint32(sealed))
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.waitFor(ctx, func() bool { return s.membership.last.number >= number })
	e := d.findEpoch(number)
	if err != nil || e == nil {
		return DataMessage{}, false
	}
	m, err := e.open(channel, sealed[epochSize:])
	if route, ok := e2eeformat.ReadRoute(channel.Label, sealed); err == nil && ok && route != e2eeformat.DeriveRoute(m.To) {
		err = errMalformed // the sender would give one member what passes for a message to all
	}
	if errors.Is(err, errReplayed) {
		s.raiseAlarm(&Alarm{AlarmReplayed, channel.Sender, "a data message arrived a second time"})
	} else if err != nil {
		s.raiseAlarm(&Alarm{AlarmMessage, channel.Sender, "a data message is forged or altered"})
	}
	return m, err == nil
}

func (d *DataCipher) enter(e *epoch, now time.Time) error {
	if d.session.membership.self.Connector != "" {
		return nil
	}
	key, err := e.Export(e2eeformat.LabelApplication, []byte(dataLabel), 32)
	if err == nil {
		d.epochs = append(d.epochs, &dataEpoch{e.number, key, e.Authenticator(), e.members, now, map[DataChannel]uint64{}})
	}
	return err
}

func (d *DataCipher) expire(now time.Time) {
	for len(d.epochs) > 1 && now.Sub(d.epochs[1].entered) >= dataKeyLifetime {
		clear(d.epochs[0].key)
		d.epochs = slices.Delete(d.epochs, 0, 1)
	}
}

func (d *DataCipher) erase() {
	for _, e := range d.epochs {
		clear(e.key)
	}
	d.epochs = nil
}

func (d *DataCipher) findEpoch(number int64) *dataEpoch {
	for _, e := range d.epochs {
		if e.number == number {
			return e
		}
	}
	return nil
}

func (e *dataEpoch) open(channel DataChannel, ciphertext []byte) (DataMessage, error) {
	gcm, err := newGCM(e.key)
	if err != nil {
		return DataMessage{}, err
	}
	plaintext, err := gcm.Open(nil, nil, ciphertext, nil)
	key := e.findSignatureKey(channel.Sender)
	if err != nil || len(plaintext) < ed25519.SignatureSize || len(key) != ed25519.PublicKeySize {
		return DataMessage{}, errMalformed
	}
	signature, content := plaintext[:ed25519.SignatureSize], plaintext[ed25519.SignatureSize:]
	m, sequence, ok := parseDataContent(content)
	if !ok || !ed25519.Verify(key, e.encodeSigned(channel, content), signature) {
		return DataMessage{}, errMalformed
	}
	if sequence <= e.received[channel] {
		return DataMessage{}, errReplayed
	}
	e.received[channel] = sequence
	return m, nil
}

func (e *dataEpoch) findSignatureKey(participant string) []byte {
	for i := range e.members {
		if e.members[i].Participant == participant {
			return e.members[i].leaf.SignatureKey
		}
	}
	return nil
}

func (e *dataEpoch) encodeSigned(channel DataChannel, content []byte) []byte {
	return slices.Concat([]byte(dataLabel), e.authenticator, prefixLength(channel.Label), prefixLength(channel.Sender), content)
}

func parseDataContent(content cryptobyte.String) (m DataMessage, sequence uint64, ok bool) {
	var topic, to cryptobyte.String
	ok = content.ReadUint48(&sequence) && content.ReadUint16LengthPrefixed(&topic) && content.ReadUint16LengthPrefixed(&to) &&
		len(topic) <= maxTopicBytes && utf8.Valid(topic) && len(content) <= maxPayloadBytes
	return DataMessage{string(topic), string(to), content}, sequence, ok
}

func prefixLength(text string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...)
}
