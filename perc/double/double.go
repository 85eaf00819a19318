// Package double implements the double SRTP transform of RFC 8723, with the profiles
// DOUBLE_AEAD_AES_128_GCM_AEAD_AES_128_GCM and DOUBLE_AEAD_AES_256_GCM_AEAD_AES_256_GCM.
//
// Each of the two layers is an ordinary AES-GCM SRTP context (RFC 7714). This package implements
// the inner, end-to-end layer and the Original Header Block ([OHB]). The caller applies the outer,
// hop-by-hop layer with any SRTP implementation, such as the one of a DTLS-SRTP session:
//
//	sending endpoint    [Sender.Seal], then outer encryption
//	Media Distributor   outer decryption, [ParseOHB], [OHB.Update], [OHB.Append], outer encryption
//	receiving endpoint  outer decryption, then [Receiver.Open]
//
// RTCP and repair packets (RTX, FEC) use the outer layer only (RFC 8723 §6, RFC 8723 §7).
//
// Guarantees:
//   - A Sender never uses an SRTP index twice, and a Receiver never accepts one twice.
//   - A Receiver accepts no change to a packet except of its header extensions, and of a payload
//     type, sequence number or marker whose original value is in the OHB.
//   - There is no allocation per packet if dst has capacity for the result.
package double

import (
	"encoding/binary"
	"errors"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// ErrMalformed reports an RTP header or OHB that cannot be parsed. Seal and Open also return the
// errors of package srtp, such as srtp.ErrAuth and srtp.ErrReplay.
var ErrMalformed = errors.New("double: malformed RTP header or original header block")

var (
	errKeySize = errors.New("double: the master key must have 32 or 64 bytes, and the salt 24")
	errProfile = errors.New("double: the inner profile must be AES-GCM")
)

const (
	saltLen       = 12 // of one layer
	flagExtension = 0x10
	flagMarker    = 0x80
)

// SplitKeys splits a double master key and salt into their inner and outer halves (RFC 8723 §3).
// The key's length, 32 or 64 bytes, selects the profile.
func SplitKeys(key, salt []byte) (inner, outer srtp.Keys, err error) {
	profile := srtp.AEADAES128GCM
	if len(key) == 2*srtp.AEADAES256GCM.KeyLen() {
		profile = srtp.AEADAES256GCM
	}
	n := profile.KeyLen()
	if len(key) != 2*n || len(salt) != 2*saltLen {
		return inner, outer, errKeySize
	}
	if inner, err = srtp.NewKeys(profile, key[:n], salt[:saltLen]); err != nil {
		return inner, outer, err
	}
	outer, err = srtp.NewKeys(profile, key[n:], salt[saltLen:])
	return inner, outer, err
}

// innerLayer is the state that both directions have.
type innerLayer struct {
	context   *srtp.Context
	synthetic []byte // the packet that the inner transform sees; reused
}

func newInnerLayer(keys srtp.Keys, role srtp.Role) (innerLayer, error) {
	if p := keys.Profile(); p != srtp.AEADAES128GCM && p != srtp.AEADAES256GCM {
		return innerLayer{}, errProfile
	}
	context, err := srtp.New(keys, role)
	return innerLayer{context: context}, err
}

// beginSynthetic starts the synthetic packet with the header of pkt, less its extensions
// (RFC 8723 §5.1), and returns that header's length.
func (l *innerLayer) beginSynthetic(pkt []byte) int {
	n := rtp.FixedHeaderLen + 4*int(pkt[0]&0x0f)
	l.synthetic = append(l.synthetic[:0], pkt[:n]...)
	l.synthetic[0] &^= flagExtension
	return n
}

// Sender applies the inner layer under one key. It is not safe for concurrent use.
type Sender struct{ inner innerLayer }

// NewSender returns a Sender with its own copy of the inner keys.
func NewSender(inner srtp.Keys) (*Sender, error) {
	l, err := newInnerLayer(inner, srtp.Sender)
	if err != nil {
		return nil, err
	}
	return &Sender{l}, nil
}

// Seal appends to dst the header of the RTP packet pkt, its encrypted payload and padding, the
// inner authentication tag and an empty OHB (RFC 8723 §5.1). roc is the packet's rollover counter.
// dst may be pkt[:0].
func (s *Sender) Seal(dst, pkt []byte, roc uint32) ([]byte, error) {
	var h rtp.Header
	if !h.Parse(pkt) {
		return nil, ErrMalformed
	}
	l := &s.inner
	stream, err := l.context.Stream(h.SSRC, 0)
	if err != nil {
		return nil, err
	}
	n := l.beginSynthetic(pkt)
	sealed, err := l.context.SealRTP(stream, uint64(roc)<<16|uint64(h.SequenceNumber), l.synthetic, pkt[h.HeaderLen:])
	if err != nil {
		return nil, err
	}
	l.synthetic = sealed
	dst = append(append(dst, pkt[:h.HeaderLen]...), sealed[n:]...)
	return OHB{}.Append(dst), nil
}

// Zero erases the key and makes the Sender unusable.
func (s *Sender) Zero() { s.inner.context.Zero() }

// Receiver removes the inner layer under one key. It is not safe for concurrent use.
type Receiver struct{ inner innerLayer }

// NewReceiver returns a Receiver with its own copy of the inner keys.
func NewReceiver(inner srtp.Keys) (*Receiver, error) {
	l, err := newInnerLayer(inner, srtp.Receiver)
	if err != nil {
		return nil, err
	}
	return &Receiver{l}, nil
}

// Open authenticates and decrypts pkt, whose outer layer has been removed (RFC 8723 §5.3). It
// appends to dst the packet as its sender formed it, without header extensions. roc is the
// sender's rollover counter for the original sequence number, which is independent of the outer
// layer's. dst may be pkt[:0]; after an error, pkt is unchanged.
func (r *Receiver) Open(dst, pkt []byte, roc uint32) ([]byte, error) {
	var h rtp.Header
	if !h.Parse(pkt) {
		return nil, ErrMalformed
	}
	ciphertext, ohb, ok := ParseOHB(pkt[h.HeaderLen:])
	if !ok {
		return nil, ErrMalformed
	}
	l := &r.inner
	n := l.beginSynthetic(pkt)
	original := ohb.Original(Fields{h.PayloadType, h.SequenceNumber, h.Marker})
	l.synthetic[1] = original.PayloadType
	if original.Marker {
		l.synthetic[1] |= flagMarker
	}
	binary.BigEndian.PutUint16(l.synthetic[2:], original.SequenceNumber)
	l.synthetic = append(l.synthetic, ciphertext...)
	plain, err := l.context.OpenRTPWithROC(l.synthetic[:0], l.synthetic, n, roc)
	if err != nil {
		return nil, err
	}
	return append(dst, plain...), nil
}

// Zero erases the key and the last plaintext, and makes the Receiver unusable.
func (r *Receiver) Zero() {
	r.inner.context.Zero()
	clear(r.inner.synthetic)
}
