// Package dtlsmeter bounds the handshake records that one peer can make pion/dtls hold. That library
// keeps up to 10 MB of them for an association, and accepts 2 MB even after the handshake.
package dtlsmeter

import "encoding/binary"

const (
	// Limit is the most that the handshake records of an association may cost. A flight with an ECDSA
	// certificate costs 2 KiB, so this leaves room for retransmissions.
	Limit = 96 << 10
	// FragmentCost is what pion/dtls allocates for a fragment besides its bytes, even for an empty one.
	FragmentCost = 192

	// Sizes and content types of RFC 6347 §§4.1, 4.2.2 and RFC 9146 §4.
	recordHeaderBytes, fragmentHeaderBytes = 13, 12
	typeHandshake, typeConnectionID        = 22, 25
)

// Meter counts the handshake records of one association. The zero value is ready to use. It is not
// safe for concurrent use.
type Meter struct{ cost int }

// Admit counts a received datagram, and returns its memory beyond its bytes. It reports false for one
// that would exceed the Limit, which the caller drops. Datagrams without handshake records always pass.
func (m *Meter) Admit(datagram []byte) (overhead int, ok bool) {
	size := 0
	for len(datagram) >= recordHeaderBytes {
		record := datagram[:min(len(datagram), recordHeaderBytes+int(binary.BigEndian.Uint16(datagram[11:])))]
		if record[0] == typeHandshake || record[0] == typeConnectionID {
			size += len(record)
			overhead += FragmentCost * countFragments(record)
		}
		datagram = datagram[len(record):]
	}
	if m.cost+size+overhead > Limit {
		return 0, false
	}
	m.cost += size + overhead
	return overhead, true
}

// countFragments returns the number of fragments in a record, or the most that fit if it is encrypted.
func countFragments(record []byte) (n int) {
	body := record[recordHeaderBytes:]
	if epoch := binary.BigEndian.Uint16(record[3:]); epoch > 0 || record[0] != typeHandshake {
		return len(body) / fragmentHeaderBytes
	}
	for ; len(body) >= fragmentHeaderBytes; n++ {
		length := int(binary.BigEndian.Uint32(body[8:]) & 0xffffff)
		body = body[min(len(body), fragmentHeaderBytes+length):]
	}
	return n
}
