// Package dtlsrecord builds malformed DTLS handshake records (RFC 6347 §4.2.2) for tests.
package dtlsrecord

import "encoding/binary"

// Fragment is a fragment of a ClientHello, without any payload.
type Fragment struct {
	Sequence       uint16
	Length, Offset uint32 // of the message; of the fragment in it
}

// Build returns a datagram with one record of epoch 0.
func Build(sequence uint32, fragments ...Fragment) []byte {
	b := binary.BigEndian.AppendUint32([]byte{22, 0xfe, 0xfd, 0, 0, 0, 0}, sequence)
	b = binary.BigEndian.AppendUint16(b, uint16(12*len(fragments)))
	for _, f := range fragments {
		b = binary.BigEndian.AppendUint32(b, 1<<24|f.Length)
		b = binary.BigEndian.AppendUint16(b, f.Sequence)
		b = append(binary.BigEndian.AppendUint32(b, f.Offset<<8), 0, 0)
	}
	return b
}

// BuildWithoutStart returns an empty message whose only fragment has the offset 1. Reassembly that
// takes the header from the fragment at offset 0 finds none.
func BuildWithoutStart() []byte { return Build(0, Fragment{Offset: 1}) }

// BuildEmptyFragments returns the nth datagram of a series. Each starts 100 further messages, which
// are never finished.
func BuildEmptyFragments(n int) []byte {
	fragments := make([]Fragment, 100)
	for i := range fragments {
		fragments[i] = Fragment{Sequence: uint16(100*n + i), Length: 1}
	}
	return Build(uint32(n), fragments...)
}
