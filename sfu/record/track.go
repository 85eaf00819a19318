package record

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/record/internal/container"
	"github.com/sotto-edge/sotto/sfu/tap"
)

// keyEvery is how often a key frame is asked for at most.
const keyEvery = int64(500e6)

// longPause without anything is not filled: another file begins behind it. Ogg bears a day.
const longPause = int64(12 * time.Hour)

// track writes one publication.
type track struct {
	rec   *Recording
	opts  TrackOptions
	ring  *tap.Ring
	entry TrackEntry
	log   *slog.Logger

	order      reorder
	line       timeline
	sframe     sframeDetector
	outage     outage
	codec      rtp.Codec   // of the current file; for audio, RED once a packet could not be unpacked
	classifier *classifier // not nil until the format of the next file is known
	file       file        // nil: none, or not one yet
	d          disk
	fe         *FileEntry
	begin      int64 // position where the file at hand begins
	past       int64 // bytes of the files before

	layer    int
	doubtful int // sounds that are no Opus
	muted    bool
	mutedAt  int64 // packet clock
	unmuted  bool
	overflow uint64
	keyAt    int64
	end      int64  // position behind the last packet of sound
	unsure   uint64 // packets that may still be lost with what is held back
	size     int64  // what was written when that was last nothing
	failure  writeFailure
	ended    bool
}

// writeFailure is the state of a track's failed writes.
type writeFailure struct {
	from    int64     // position from which nothing was written; -1 if there is no failure
	active  bool      // the last write failed
	triedAt time.Time // of that write
	renewed bool      // a new file was started because of it, and has no data yet
}

func newTrack(r *Recording, number int, o TrackOptions, ring *tap.Ring) *track {
	rate := rtp.VP8.ClockRate()
	kind := "video"
	if o.Kind == rtp.KindAudio {
		rate, kind = rtp.Opus.ClockRate(), "audio"
	}
	return &track{
		rec: r, opts: o, ring: ring, log: r.log.With(slog.Int("track", number)),
		entry: TrackEntry{
			Number: number, ID: o.ID, Participant: o.Participant, Name: o.Name, Source: o.Source, Kind: kind, Files: []*FileEntry{},
			Breakout: o.Breakout,
		},
		line: timeline{rate: int64(rate)}, d: disk{dir: r.dir}, layer: -1, failure: writeFailure{from: -1},
		sframe: sframeDetector{video: o.Kind == rtp.KindVideo},
	}
}

// pump takes what is in the ring.
func (t *track) pump() {
	if t.ended {
		return
	}
	var rec tap.Record
	for t.ring.Take(&rec) {
		t.overflow += uint64(rec.Lost)
		t.entry.Overflow += uint64(rec.Lost)
		switch rec.Kind {
		case tap.Packet:
			t.packet(&rec)
		case tap.Report:
			if ntp, ok := t.rec.sender(t.opts.Participant).reported(unixNano(rec.NTP), t.since(rec.At)); ok {
				t.line.reported(rec.Stream, ntp, uint32(rec.Sequence))
			}
		case tap.Muted:
			t.flush()
			t.muted, t.mutedAt = true, rec.At
			if t.file != nil { // it may be long before there is more
				t.wrote(t.file.settle(true))
			}
		case tap.Unmuted:
			t.unmute(rec.At)
		case tap.End:
			t.unmute(rec.At)
			t.entry.EndSeconds = seconds(t.since(rec.At))
			t.close()
			return
		}
	}
	if t.file != nil {
		t.wrote(t.file.settle(false))
	}
}

// since converts a moment on the packet clock to nanoseconds since the recording began. The wall clock has no part in it: it may
// have been set between the two.
func (t *track) since(at int64) int64 {
	return int64(t.opts.Epoch.Add(time.Duration(at)).Sub(t.rec.started))
}

// wall returns the time of day of a moment on the packet clock.
func (t *track) wall(at int64) time.Time { return t.rec.started.Add(time.Duration(t.since(at))) }

// unixNano converts an NTP timestamp (RFC 5905 §6) to nanoseconds since 1970.
func unixNano(ntp uint64) int64 {
	const from1900 = 2208988800
	return (int64(ntp>>32)-from1900)*1e9 + int64(ntp&0xffffffff*1e9>>32)
}

func (t *track) unmute(at int64) {
	if !t.muted {
		return
	}
	t.muted, t.unmuted = false, true
	from := seconds(t.mutedAt - t.line.firstAt)
	if !t.line.started { // it was muted from its beginning
		return
	}
	put(&t.entry.Mutes, Span{AtSeconds: from, Seconds: seconds(at - t.mutedAt)}, &t.entry.Omitted)
}

func (t *track) packet(rec *tap.Record) {
	var h rtp.Header
	if !h.Parse(rec.Data) {
		t.entry.Malformed++
		return
	}
	pad := rtp.PaddingLen(rec.Data, &h)
	if pad < 0 {
		t.entry.Malformed++
		return
	}
	if !t.line.started && t.entry.StartedAt == nil {
		at := t.wall(rec.At)
		t.entry.StartedAt = &at
		t.keyAt = rec.At // the tap has asked for the first one
	}
	t.entry.Packets++
	p := packet{
		codec: rec.Codec, layer: rec.Layer, key: rec.Key, stream: rec.Stream, at: rec.At, seq: rec.Sequence,
		ts: h.Timestamp, marker: h.Marker, data: rec.Data, from: h.HeaderLen, to: len(rec.Data) - pad,
		overflow: t.overflow, unmuted: t.unmuted,
	}
	t.overflow, t.unmuted = 0, false
	t.order.push(&p, t.ordered)
	t.entry.Late = t.order.late
}

// ordered takes the packets of the track in their order.
func (t *track) ordered(p *packet) { t.line.place(p, t.placed) }

// flush writes what waits for other packets.
func (t *track) flush() {
	t.order.flush(t.ordered)
	t.line.settle(t.placed)
	t.sframe.flush(t.route)
}

// placed takes them when it is clear where in time they lie.
func (t *track) placed(p *packet) {
	if !p.unmuted { // what came while muted is no loss
		t.entry.Lost += uint64(max(0, p.missing-int64(p.overflow)))
	}
	if int(p.layer) != t.layer && t.opts.Kind == rtp.KindVideo {
		t.layer = int(p.layer)
		put(&t.entry.Layers, LayerEntry{AtSeconds: seconds(p.pos), Layer: t.layer}, &t.entry.Omitted)
	}
	if t.opts.Encrypted {
		p.encrypted = true
		t.route(p)
	} else {
		t.sframe.push(p, t.route)
	}
}

// maxOpaqueFiles bounds the files of a publisher that alternates ciphertext and plaintext. The last
// one keeps all further packets.
const maxOpaqueFiles = 16

func countOpaqueFiles(files []*FileEntry) (n int) {
	for _, f := range files {
		if f.Opaque {
			n++
		}
	}
	return n
}

// route passes a packet to a file of the right format, or to the classifier if that is unknown.
func (t *track) route(p *packet) {
	dump, opaque := t.file.(*raw)
	changed := p.reclassified || opaque && !p.encrypted && dump.detectMedia(p)
	if changed && (!opaque || countOpaqueFiles(t.entry.Files) < maxOpaqueFiles) {
		t.closeFile()
		t.codec, t.doubtful = p.codec, 0
	}
	if t.opts.Kind == rtp.KindVideo && p.codec != t.codec || t.file != nil && p.pos-t.begin-t.file.duration() > longPause {
		t.closeFile()
	}
	if t.codec != rtp.RED {
		t.codec = p.codec
	}
	if t.file == nil && t.classifier == nil {
		t.begin = p.pos
		if p.encrypted {
			t.openFile(true)
		} else {
			t.classifier = newClassifier(p.codec)
		}
	}
	if p.to > p.from && !t.isUnreadable() && !t.failure.active {
		t.outage.received = true
	}
	if t.classifier != nil {
		switch {
		case t.classifier.hold(p):
			t.writeSample()
		case t.classifier.isFull(): // without a frame: the key frame is still to come
			t.classifier.held, t.classifier.bytes = nil, 0
			fallthrough
		case t.classifier.needsKeyFrame():
			t.wantKey(p.at)
		}
		return
	}
	t.write(p)
}

// writeSample opens a file in the format that the classifier found, and writes the held packets.
func (t *track) writeSample() {
	c := t.classifier
	t.classifier = nil
	if pos, ok := c.findFirstFrame(); ok && !c.isOpaque() { // players put the first frame at time 0
		t.begin = pos
	}
	t.openFile(c.isOpaque())
	for i := range c.held {
		t.write(&c.held[i])
	}
}

// openFile begins a file. Its name is made of numbers and words of ours.
func (t *track) openFile(opaque bool) {
	t.fe = &FileEntry{Codec: t.codec.String(), Opaque: opaque, OffsetSeconds: seconds(t.begin)}
	stem := fileStem(t.entry.Number, t.entry.Kind, len(t.entry.Files))
	t.d = disk{dir: t.rec.dir}
	var err error
	var f file
	switch {
	case opaque:
		t.fe.Name, t.fe.Index, t.fe.Format = stem+".rtp", stem+".rtp.index", FormatRTPDump
		f, err = asFile(newRaw(&t.d, t.fe.Name, t.fe.Index, t.wall(t.line.firstAt).UnixNano()+t.begin))
	case t.opts.Kind == rtp.KindAudio:
		t.fe.Name, t.fe.Format, t.fe.Codec = stem+".ogg", FormatOgg, rtp.Opus.String()
		f, err = asFile(newSound(&t.d, t.fe.Name, uint32(t.entry.Number)))
	default:
		video := newPictures(&t.d, t.codec, t.fe, func(ext string) string { return fileStem(t.entry.Number, t.entry.Kind, len(t.entry.Files)) + ext }, t.pictureGap)
		video.camera, f = newCameraFiles(&t.entry), video
	}
	t.size, t.unsure = 0, 0
	if err != nil {
		t.fe = nil
		t.wrote(err)
		return
	}
	t.file = f
	listFile(&t.entry, t.fe)
}

// fileStem returns the name, without an extension, of the file that follows a track's earlier files.
func fileStem(track int, kind string, earlier int) string {
	if earlier == 0 {
		return fmt.Sprintf("%03d-%s", track, kind)
	}
	return fmt.Sprintf("%03d-%s-%d", track, kind, earlier+1)
}

// asFile keeps a nil of a type from becoming an interface that is not nil.
func asFile[F file](f F, err error) (file, error) {
	if err != nil {
		return nil, err
	}
	return f, nil
}

// write puts a packet into the file at hand.
func (t *track) write(p *packet) {
	if t.file == nil { // it could not be opened; the next packet tries again
		t.entry.NotWritten++
		return
	}
	pos := max(0, p.pos-t.begin)
	t.gap(p)
	if p.to > p.from {
		t.unsure++
	}
	t.wrote(t.file.write(p, pos))
	switch f := t.file.(type) {
	case *sound:
		n, ok := container.OpusSamples(p.payload())
		switch {
		case ok && p.codec == rtp.Opus:
			t.end = p.pos + int64(n)*1e9/container.OpusRate
			t.doubtful = max(0, t.doubtful-1)
		case p.to > p.from:
			t.entry.Malformed++
			t.doubtful++
		}
	case *pictures:
		listFile(&t.entry, f.entry)
		t.doubtful = f.doubtful
		if f.waiting() {
			t.wantKey(p.at)
		}
	case *raw:
		if t.rec.encrypted && t.opts.Kind == rtp.KindVideo && f.needsKeyFrame(p, pos) {
			t.wantKey(p.at)
		}
	}
	if t.doubtful > maxDoubtful { // what could be read is encrypted from here on
		from := t.begin + t.file.duration()
		t.closeFile()
		put(&t.entry.Gaps, Gap{Span: Span{AtSeconds: seconds(from), Seconds: seconds(max(0, p.pos-from))}, Reason: GapUnreadable}, &t.entry.Omitted)
		t.begin, t.doubtful = p.pos, 0
		t.openFile(true)
	}
}

// gap notes what is missing before a packet of sound; of pictures it is known when the next one is shown.
func (t *track) gap(p *packet) {
	_, video := t.file.(*pictures)
	if video || p.missing == 0 && p.overflow == 0 || p.unmuted {
		if video && p.overflow > 0 {
			put(&t.entry.Gaps, Gap{Span{AtSeconds: seconds(p.pos)}, p.overflow, GapOverflow}, &t.entry.Omitted)
		}
		return
	}
	g := Gap{Span: Span{AtSeconds: seconds(t.end), Seconds: seconds(max(0, p.pos-t.end))}, Packets: uint64(p.missing), Reason: GapLoss}
	if p.overflow > 0 {
		g.Reason, g.Packets = GapOverflow, max(g.Packets, p.overflow)
	}
	put(&t.entry.Gaps, g, &t.entry.Omitted)
}

// pictureGap notes that pictures are missing between two that are shown, in positions of the file.
func (t *track) pictureGap(from, to int64) {
	put(&t.entry.Gaps, Gap{Span: Span{AtSeconds: seconds(t.begin + from), Seconds: seconds(to - from)}, Reason: GapLoss}, &t.entry.Omitted)
}

// wrote takes the outcome of a write. After a failure everything since the last success is missing, and what follows is until the
// next one.
func (t *track) wrote(err error) {
	if err != nil {
		if t.failure.from < 0 {
			t.failure.from = t.line.pos
			if t.file != nil {
				t.failure.from = min(t.failure.from, t.begin+t.file.duration())
			}
			t.log.Warn("record: write", slog.Any("error", err))
		}
		t.entry.NotWritten += t.unsure
		t.unsure, t.failure.active, t.failure.triedAt = 0, true, time.Now()
		return
	}
	if t.file == nil {
		return
	}
	n := t.file.written()
	if t.size != 0 && n != t.size { // what comes first is only the file's head
		t.unsure, t.failure.active, t.failure.renewed = 0, false, false
		if t.failure.from >= 0 {
			put(&t.entry.Gaps, Gap{Span: Span{AtSeconds: seconds(t.failure.from), Seconds: seconds(max(0, t.line.pos-t.failure.from))}, Reason: GapDisk}, &t.entry.Omitted)
			t.failure.from = -1
		}
	}
	t.size = n
}

// renew has the track go on in another file if the one at hand takes nothing, although the disk does: it is as large as it may be.
func (t *track) renew() {
	if t.failure.active && !t.failure.renewed {
		t.closeFile()
		t.failure.active, t.failure.renewed = false, true
	}
}

func (t *track) wantKey(at int64) {
	if t.opts.Keys != nil && !t.ended && at-t.keyAt >= keyEvery {
		t.keyAt = at
		t.opts.Keys.RequestKey()
	}
}

// closeFile ends the file at hand; what is held back is written first.
func (t *track) closeFile() {
	if t.classifier != nil {
		t.writeSample()
	}
	if t.file == nil {
		return
	}
	t.wrote(t.file.finish())
	describeFile(t.file, t.fe)
	t.past += t.file.written()
	t.file, t.fe = nil, nil
}

// close ends the track.
func (t *track) close() {
	if t.ended {
		return
	}
	t.flush()
	t.closeFile()
	t.ended, t.entry.Ended = true, true
	t.ring = nil
	t.describe()
}

// encrypted says whether any of it is, as far as we know.
func (t *track) encrypted() bool {
	return t.opts.Encrypted || slices.ContainsFunc(t.entry.Files, func(f *FileEntry) bool { return f.Opaque })
}

func (t *track) written() int64 {
	if t.file == nil {
		return t.past
	}
	return t.past + t.file.written()
}

// describe brings the manifest's entry up to date.
func (t *track) describe() {
	if t.file != nil {
		describeFile(t.file, t.fe)
	}
	if !t.line.started {
		return
	}
	t.entry.Sync, t.entry.OffsetSeconds = SyncArrival, seconds(t.since(t.line.firstAt))
	origin := &t.line.origin
	t.entry.Clock = &Clock{Rate: uint32(t.line.rate), FirstTimestamp: t.line.firstTS, Reports: origin.count, DriftPPM: origin.measureDrift()}
	if origin.count == 0 {
		return
	}
	t.entry.Clock.NTPSeconds = seconds(origin.ntp)
	byReports, byArrival := origin.ntp+t.rec.sender(t.opts.Participant).delta, t.since(t.line.firstAt)+t.line.least
	if origin.count < minConfirmedReports && byArrival-byReports > maxDrift { // the reports are stale
		t.entry.OffsetSeconds = seconds(byArrival)
		return
	}
	t.entry.Sync, t.entry.OffsetSeconds = SyncReports, seconds(byReports)
}
