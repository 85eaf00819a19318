package frame

import (
	"slices"
)

// redHistory is the number of encrypted primary blocks that are kept for RED to repeat.
const redHistory = 16

// Sender encrypts the frames of one track, all layers included. One goroutine uses it at a time.
type Sender struct {
	ring   *KeyRing
	source Source
	sent   []sentBlock // oldest first
}

type sentBlock struct {
	timestamp uint32
	data      []byte
}

// NewSender returns a Sender that takes its keys and counters from ring.
func NewSender(ring *KeyRing, source Source) *Sender {
	return &Sender{ring: ring, source: source}
}

// Encrypt returns the frame to packetize. Only RED uses the RTP timestamp, to find the ciphertext
// of a repeated block.
func (s *Sender) Encrypt(epoch uint64, codec Codec, timestamp uint32, frame []byte) ([]byte, error) {
	if codec == RED {
		return s.encryptRED(epoch, timestamp, frame)
	}
	l, ok := layouts[codec]
	if !ok || len(frame) == 0 {
		return nil, ErrMalformed
	}
	plain, ok := l.split(frame)
	if !ok {
		return nil, ErrMalformed
	}
	key, counter, err := s.ring.reserveCounter(epoch, s.source)
	if err != nil {
		return nil, err
	}
	return plain.wrap(key.Encrypt(nil, counter, buildMetadata(codec, plain.prefix), plain.plaintext)), nil
}

// encryptRED gives a redundant block the ciphertext that it had as a primary block, or leaves it out.
func (s *Sender) encryptRED(epoch uint64, timestamp uint32, payload []byte) ([]byte, error) {
	redundant, primary, ok := parseRED(payload)
	if !ok {
		return nil, ErrMalformed
	}
	primary, err := s.Encrypt(epoch, Opus, timestamp, primary)
	if err != nil {
		return nil, err
	}
	var blocks []redundantBlock
	for _, b := range redundant {
		for _, sent := range slices.Backward(s.sent) {
			if sent.timestamp == timestamp-b.offset {
				blocks = append(blocks, redundantBlock{b.offset, sent.data})
				break
			}
		}
	}
	if len(s.sent) == redHistory {
		s.sent = slices.Delete(s.sent, 0, 1)
	}
	s.sent = append(s.sent, sentBlock{timestamp, primary})
	return encodeRED(blocks, primary), nil
}
