package client

import (
	"errors"
	"strings"
	"time"

	"github.com/pion/interceptor"
	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client/internal/inner"
)

// percInterceptor applies the inner layer to published packets. It precedes pion's other
// interceptors, so that retransmissions repeat the ciphertext (RFC 8723 §7.1).
type percInterceptor struct {
	interceptor.NoOp
	session *percSession
}

// NewInterceptor implements interceptor.Factory.
func (i *percInterceptor) NewInterceptor(string) (interceptor.Interceptor, error) { return i, nil }

// BindLocalStream implements interceptor.Interceptor.
func (i *percInterceptor) BindLocalStream(info *interceptor.StreamInfo, next interceptor.RTPWriter) interceptor.RTPWriter {
	w := &percWriter{inner.NewSender(i.session.ring, strings.HasPrefix(info.MimeType, "video/")), next}
	i.session.writers.Store(info.SSRC, w)
	return w
}

// UnbindLocalStream implements interceptor.Interceptor.
func (i *percInterceptor) UnbindLocalStream(info *interceptor.StreamInfo) {
	if w, ok := i.session.writers.LoadAndDelete(info.SSRC); ok {
		w.(*percWriter).sender.Erase()
	}
}

// percWriter protects the packets of one published SSRC.
type percWriter struct {
	sender *inner.Sender
	next   interceptor.RTPWriter
}

// Write implements interceptor.RTPWriter.
func (w *percWriter) Write(h *rtp.Header, payload []byte, a interceptor.Attributes) (int, error) {
	h.Padding, h.PaddingSize, h.CSRC = false, 0, nil // the node forwards neither
	pkt, err := marshalPacket(h, payload)
	if err == nil {
		pkt, err = w.sender.Protect(pkt, time.Now())
	}
	if err != nil {
		return 0, err
	}
	return w.next.Write(h, pkt[h.MarshalSize():], a)
}

// marshalPacket encodes an RTP packet, with spare capacity for the inner layer.
func marshalPacket(h *rtp.Header, payload []byte) ([]byte, error) {
	pkt := make([]byte, h.MarshalSize(), h.MarshalSize()+len(payload)+inner.MaxOverhead)
	_, err := h.MarshalTo(pkt)
	return append(pkt, payload...), err
}

// PERCStats counts the packets of a stream that the end-to-end layer of a PERC meeting dropped.
type PERCStats struct {
	// NoKey counts packets that arrived before their sender's key. A few are normal when a stream
	// starts.
	NoKey int64
	// AuthFailed counts packets that were malformed or failed authentication.
	AuthFailed int64
	// Replayed counts packets that had been received before, or were more than 512 packets late.
	Replayed int64
}

// PERCStats returns the counts since the stream's slot was assigned its SSRC. They are zero outside
// PERC meetings.
func (s *Stream) PERCStats() PERCStats {
	s.slot.mu.Lock()
	defer s.slot.mu.Unlock()
	return s.slot.perc.stats
}

// percSlot is the receiving state of one slot in a PERC meeting. The slot's lock guards it.
type percSlot struct {
	stats       PERCStats
	missedKey   bool // the last packet was dropped for lack of a key
	keyFrameDue bool // packets were lost that way, and the key has arrived
}

// unprotect decrypts p and reports whether to deliver it. The sequence number and payload type stay
// those of the outer packet (RFC 8723 §5.3).
func (s *percSlot) unprotect(session *percSession, p *rtp.Packet) bool {
	if p.Padding && len(p.Payload) == 0 {
		return false // the node's own padding, which has no inner layer
	}
	var plain rtp.Packet
	pkt, err := marshalPacket(&p.Header, p.Payload)
	if err == nil {
		pkt, err = session.ring.Unprotect(pkt, time.Now())
	}
	if err == nil {
		err = plain.Unmarshal(pkt)
	}
	switch {
	case err == nil:
		p.Payload, p.Marker = plain.Payload, plain.Marker
		s.keyFrameDue, s.missedKey = s.keyFrameDue || s.missedKey, false
	case errors.Is(err, inner.ErrNoKey):
		s.stats.NoKey++
		s.missedKey = true
	case errors.Is(err, inner.ErrReplay):
		s.stats.Replayed++
	default:
		s.stats.AuthFailed++
	}
	return err == nil
}

// recoverVideo requests a key frame if the slot's video has lost packets for lack of a key.
func (s *slot) recoverVideo() {
	s.mu.Lock()
	due := s.perc.keyFrameDue
	s.perc.keyFrameDue = false
	s.mu.Unlock()
	if due {
		_ = (&Stream{slot: s}).RequestKeyFrame() // fails only if the connection is down
	}
}
