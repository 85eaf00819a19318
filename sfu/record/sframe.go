package record

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/perc/sframe"
)

const (
	sframeTagLen = 16
	// minEvidence is the number of header bytes that must follow from the preceding frame's header
	// before frames count as ciphertext. That takes three frames of video, and up to seven of audio.
	minEvidence = 6
	// maxCounterStep allows for lost frames and for the other layers, which share the counter.
	maxCounterStep = 1024
	// maxFirstCounter bounds the counter of the first frame that arrives in a new epoch.
	maxFirstCounter = 7
)

// sframeDetector marks the packets of a track that carry SFrame ciphertext (RFC 9605). A sender
// that is slow to follow the meeting's fallback changes to plaintext during the recording.
//
// The codec's syntax cannot show that: encrypted H.264 and AV1 are valid by design, and encrypted
// Opus often is by chance. Nor can one frame, because much plaintext parses as an SFrame header.
// The detector therefore holds back such frames until their KIDs and counters form a sequence, or
// fail to.
type sframeDetector struct {
	video bool

	last      sframe.Header // of the latest frame
	hasLast   bool          // that frame may be ciphertext
	evidence  int           // of the sequence that ends with last
	timestamp uint32        // of the latest frame

	held        []packet
	heldBytes   int
	unconfirmed int // the first held packets, whose sequence lacks evidence

	started   bool // a packet was passed on
	encrypted bool // that packet was ciphertext
}

// push takes the next packet and passes on, in order, those whose class is known.
func (d *sframeDetector) push(p *packet, out func(*packet)) {
	rest, startsFrame := rtpframe.LocateCiphertext(p.codec, p.payload())
	if !startsFrame {
		if len(d.held) == 0 && (p.ts == d.timestamp || p.to == p.from) {
			d.emit(p, d.encrypted, out)
		} else { // parameter sets, for example, belong to the frame that follows
			d.hold(p, out)
		}
		return
	}
	h, n, ok := d.parseHeader(rest)
	if ok && d.continuesSequence(h, p.missing) {
		d.evidence = min(d.evidence+max(1, n-1), minEvidence)
	} else {
		d.rejectSequence(out)
		d.evidence = 0
	}
	d.last, d.hasLast, d.timestamp = h, ok, p.ts
	if ok && d.evidence < minEvidence {
		d.hold(p, out)
		return
	}
	d.release(len(d.held), ok, out)
	d.emit(p, ok, out)
}

// parseHeader accepts a header in its shortest encoding whose KID names a source of the track's kind.
func (d *sframeDetector) parseHeader(b []byte) (h sframe.Header, n int, ok bool) {
	h, n, err := sframe.ParseHeader(b)
	var buf [17]byte
	if err != nil || len(b) < n+sframeTagLen || len(h.Append(buf[:0])) != n || h.KID>>20 > uint64(frame.ScreenAudio) {
		return h, n, false
	}
	source := frame.Source(h.KID >> 20)
	return h, n, d.video == (source == frame.Camera || source == frame.Screen)
}

// continuesSequence reports whether the sender of the latest frame could have sent h next.
func (d *sframeDetector) continuesSequence(h sframe.Header, missing int64) bool {
	confirmed := d.evidence >= minEvidence
	switch {
	case !d.hasLast || h.KID>>8 != d.last.KID>>8:
		return false
	case h.KID != d.last.KID: // the low byte is the epoch
		return confirmed && h.Counter <= maxFirstCounter
	}
	step := uint64(maxCounterStep)
	if !d.video && !confirmed { // Opus with the TOC byte 0x78 parses as KID 7 and a random counter
		step = min(step, 1+uint64(missing))
	}
	return h.Counter > d.last.Counter && h.Counter-d.last.Counter <= step
}

// rejectSequence passes on the frames of a sequence that ended without enough evidence. Plaintext
// video rarely parses as a header, so that is taken as ciphertext unless it follows plaintext.
func (d *sframeDetector) rejectSequence(out func(*packet)) {
	d.release(d.unconfirmed, d.video && (d.encrypted || !d.started), out)
}

// flush passes on all held packets.
func (d *sframeDetector) flush(out func(*packet)) {
	d.rejectSequence(out)
	d.release(len(d.held), d.encrypted, out)
}

func (d *sframeDetector) hold(p *packet, out func(*packet)) {
	q := *p
	q.data = slices.Clone(p.data)
	d.held, d.heldBytes = append(d.held, q), d.heldBytes+len(q.data)
	if d.hasLast && d.evidence < minEvidence && p.ts == d.timestamp {
		d.unconfirmed = len(d.held)
	}
	if len(d.held) >= reorderPackets || d.heldBytes >= reorderBytes {
		d.flush(out)
	}
}

// release passes on the first n held packets, which include the unconfirmed ones.
func (d *sframeDetector) release(n int, encrypted bool, out func(*packet)) {
	for i := range n {
		d.heldBytes -= len(d.held[i].data)
		d.emit(&d.held[i], encrypted, out)
	}
	d.held, d.unconfirmed = slices.Delete(d.held, 0, n), 0
}

func (d *sframeDetector) emit(p *packet, encrypted bool, out func(*packet)) {
	p.encrypted, p.reclassified = encrypted, d.started && encrypted != d.encrypted
	d.started, d.encrypted = true, encrypted
	out(p)
}
