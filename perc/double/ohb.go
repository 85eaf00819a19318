package double

import "encoding/binary"

// Fields are the RTP header fields that a Media Distributor may change (RFC 8723 §4).
type Fields struct {
	PayloadType    uint8
	SequenceNumber uint16
	Marker         bool
}

// Bits of the OHB's last byte, R R R R B M P Q (RFC 8723 §4).
const (
	hasSequenceNumber = 1 << iota // Q
	hasPayloadType                // P
	hasMarker                     // M
	markerValue                   // B
)

const innerTagLen = 16

// OHB is an Original Header Block (RFC 8723 §4): the sender's values of the fields that Media
// Distributors have changed. The zero value records no change.
type OHB struct {
	config         uint8
	payloadType    uint8
	sequenceNumber uint16
}

// ParseOHB splits an RTP payload, without its outer layer, into the inner ciphertext with its
// authentication tag and the OHB. It reports false if the payload is too short or the OHB invalid.
func ParseOHB(payload []byte) (ciphertext []byte, o OHB, ok bool) {
	if len(payload) <= innerTagLen {
		return nil, OHB{}, false
	}
	end := len(payload) - 1
	o.config = payload[end]
	if o.config&hasSequenceNumber != 0 {
		end -= 2
		o.sequenceNumber = binary.BigEndian.Uint16(payload[end:])
	}
	if o.config&hasPayloadType != 0 {
		end--
		o.payloadType = payload[end]
	}
	// B without M is invalid. RFC 8723 §4 writes that combination as 0x80, which its mask 0x0C
	// cannot yield; 0x08 is meant.
	if end < innerTagLen || o.config>>4 != 0 || o.config&(hasMarker|markerValue) == markerValue || o.payloadType > 0x7f {
		return nil, OHB{}, false
	}
	return payload[:end], o, true
}

// Append appends the encoded OHB, one to four bytes, to dst.
func (o OHB) Append(dst []byte) []byte {
	if o.config&hasPayloadType != 0 {
		dst = append(dst, o.payloadType)
	}
	if o.config&hasSequenceNumber != 0 {
		dst = binary.BigEndian.AppendUint16(dst, o.sequenceNumber)
	}
	return append(dst, o.config)
}

// Original returns the sender's values, given those in the header of the packet that carried o.
func (o OHB) Original(received Fields) Fields {
	if o.config&hasPayloadType != 0 {
		received.PayloadType = o.payloadType
	}
	if o.config&hasSequenceNumber != 0 {
		received.SequenceNumber = o.sequenceNumber
	}
	if o.config&hasMarker != 0 {
		received.Marker = o.config&markerValue != 0
	}
	return received
}

// Update returns the OHB for a packet that a Media Distributor received with o and forwards with
// the header fields sent (RFC 8723 §5.2). Values recorded by an earlier hop are kept, and a field
// that has its original value again is dropped.
func (o OHB) Update(received, sent Fields) OHB {
	original := o.Original(received)
	o = OHB{}
	if sent.PayloadType != original.PayloadType {
		o.config |= hasPayloadType
		o.payloadType = original.PayloadType
	}
	if sent.SequenceNumber != original.SequenceNumber {
		o.config |= hasSequenceNumber
		o.sequenceNumber = original.SequenceNumber
	}
	if sent.Marker != original.Marker {
		o.config |= hasMarker
		if original.Marker {
			o.config |= markerValue
		}
	}
	return o
}
