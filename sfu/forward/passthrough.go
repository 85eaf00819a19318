package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/perc/double"
	"github.com/sotto-edge/sotto/perc/ekt"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// A pass-through track carries double-encrypted packets, for which the node is a Media Distributor
// (RFC 8723 §5.2). Their payload is the inner ciphertext, the OHB and an EKT tag. The inner layer
// authenticates the SSRC, the timestamp and the padding bit, so a leg changes only the payload
// type, the sequence number and the marker, and records the original values in the OHB.

// validPassThrough reports whether a packet of a pass-through track can be forwarded. Legs write no
// CSRCs, and RTP padding would hide the EKT tag.
func validPassThrough(t *Track, pkt []byte, h *rtp.Header) bool {
	if len(t.up.ssrcs) != 1 || h.SSRC != t.up.ssrcs[0] || h.Padding || pkt[0]&0x0f != 0 {
		return false
	}
	protected, _, ok := ekt.Split(pkt[h.HeaderLen:])
	if ok {
		_, _, ok = double.ParseOHB(protected)
	}
	return ok
}

// opaqueInfo describes a packet whose payload descriptor is encrypted.
func opaqueInfo(h *rtp.Header) layer.Info { return layer.Info{End: h.Marker} }

// choosePassThrough is Leg.selectPacket for pass-through video. Key frames are not visible, so a leg
// starts with any packet and requests a key frame when it does.
func choosePassThrough(l *Leg, from *Layer, now mono.Time) layer.Verdict {
	if l.selection.Current() != layer.None {
		return layer.Send
	}
	verdict, _ := l.selection.Select(from.index, &layer.Info{Key: true})
	if verdict == layer.Begin {
		from.requestKeyFrame(now)
	}
	return verdict
}

// appendPassThrough appends the payload of p, which validPassThrough has accepted, with the OHB for
// a leg's payload type and sequence number.
func appendPassThrough(dst []byte, p *packet, payloadType uint8, number int64) []byte {
	payload := p.payload()
	protected, _, _ := ekt.Split(payload)
	ciphertext, ohb, _ := double.ParseOHB(protected)
	ohb = ohb.Update(
		double.Fields{PayloadType: p.h.PayloadType, SequenceNumber: p.h.SequenceNumber, Marker: p.h.Marker},
		double.Fields{PayloadType: payloadType, SequenceNumber: uint16(number), Marker: layer.Stamp{}.Marker(&p.info)},
	)
	return append(ohb.Append(append(dst, ciphertext...)), payload[len(protected):]...)
}
