package forward

import (
	"encoding/binary"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/speaker"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// speechTail is how long audio is still sent after speech to a node that pulls speech only. Its
// speaker detection needs the quiet packets to see the pause.
const speechTail = 500 * time.Millisecond

// feed sends a local track to one other node: it is the publisher's side of a Pull.
type feed struct {
	trunks     *Trunks
	id, name   uint64
	mirror     Mirror // the entry in the track's list of mirrors
	route      trunk.Route
	expiresAt  mono.Time
	speechOnly bool
	speechAt   mono.Time // time of the last packet with speech
}

// handlePull starts or refreshes a feed, and serves the requests that come with the pull.
func (x *Trunks) handlePull(id uint64, r *plain.Reader, from trunk.Route, now mono.Time) {
	name, flags, top, sentAt := r.Uint64(), r.Uint8(), int(r.Uint8()), r.Uint64()
	if !r.OK() {
		return
	}
	t, f := x.offered[name], x.feeds[id]
	if f != nil && (f.mirror.origin != t || f.name != name) {
		f.close(now)
		f = nil
	}
	ack := binary.BigEndian.AppendUint64(x.begin(messageAck, id), sentAt)
	ack = binary.BigEndian.AppendUint64(ack, x.router.readNTP(now))
	if t == nil {
		from.Send(append(ack, 0, 0), nil)
		return
	}
	from.Send(append(ack, 1, byte(t.sizes)), nil) // before the sender reports, which need its clock
	top = min(top, len(t.layers)-1)
	if f == nil {
		f = &feed{trunks: x, id: id, name: name, route: from}
		f.mirror = Mirror{origin: t, feed: f, demand: top}
		x.feeds[id] = f
		t.AddMirror(&f.mirror, now)
		flags |= flagKeyFrame
	}
	f.route, f.expiresAt, f.speechOnly = from, now.Add(feedLifetime), flags&flagSpeechOnly != 0
	before := f.mirror.demand
	f.mirror.demand = top
	for _, l := range t.layers[:before+1] {
		if !f.carries(l) {
			f.sendStopped(l)
		}
	}
	t.updateDemand(now)
	if flags&flagKeyFrame != 0 {
		f.requestKeyFrame(now)
	}
	f.mirror.handleFeedback(r.Rest(), now)
}

func (f *feed) close(now mono.Time) {
	delete(f.trunks.feeds, f.id)
	f.mirror.origin.RemoveMirror(&f.mirror, now)
}

// carries reports whether l is sent: it is wanted, or the publisher sends no lower layer.
func (f *feed) carries(l *Layer) bool {
	if l.index <= f.mirror.demand {
		return true
	}
	for _, lower := range l.track.layers[:l.index] {
		if lower.live(l.lastAt) {
			return false
		}
	}
	return true
}

// requestKeyFrame asks the publisher for a key frame of the highest layer that is sent.
func (f *feed) requestKeyFrame(now mono.Time) {
	t := f.mirror.origin
	for i := len(t.layers) - 1; i >= 0 && t.kind == rtp.KindVideo; i-- {
		if l := t.layers[i]; l.live(now) && f.carries(l) {
			l.requestKeyFrame(now)
			return
		}
	}
}

func (f *feed) sendPacket(l *Layer, packet []byte, ext int64, late bool) {
	if !f.carries(l) || f.speechOnly && !f.detectSpeech(l, packet) {
		return
	}
	if late {
		f.trunks.port.Stats.Retransmitted++
	}
	ids := &l.peer.ext
	head := plain.AppendBool(append(f.trunks.begin(messagePacket, f.id), byte(l.index)), late)
	head = binary.BigEndian.AppendUint64(head, uint64(ext))
	f.route.Send(append(head, ids.AudioLevel, ids.Orientation, ids.Dependency), packet)
}

// detectSpeech reports whether an audio packet has speech or closely follows it (RFC 6464).
func (f *feed) detectSpeech(l *Layer, packet []byte) bool {
	var h rtp.Header
	if id := l.peer.ext.AudioLevel; id != 0 && h.Parse(packet) {
		if level, voice, ok := rtp.ParseAudioLevel(h.Extension(id)); ok && speaker.Active(level, voice) || !ok && !h.Padding { // without a level, it may be speech
			f.speechAt = l.lastAt
		}
	}
	return f.speechAt != 0 && l.lastAt.Sub(f.speechAt) <= speechTail
}

// sendReport sends the last sender report of l, converted to this node's clock.
func (f *feed) sendReport(l *Layer) {
	b := binary.BigEndian.AppendUint32(append(f.trunks.begin(messageReport, f.id), byte(l.index)), l.ssrc)
	b = binary.BigEndian.AppendUint64(b, l.reception.SenderNTP+l.peer.clock.offset)
	f.route.Send(binary.BigEndian.AppendUint32(b, l.reception.SenderRTP), nil)
}

func (f *feed) sendStopped(l *Layer) {
	f.route.Send(append(f.trunks.begin(messageStopped, f.id), byte(l.index)), nil)
}
