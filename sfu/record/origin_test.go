package record_test

import (
	"math"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/record"
)

// The RTP timestamps and first arrival times in these tests are those of a Chromium whose renderer
// was stopped from before the recording until 7.8 s into it. Recordings do not store sender reports,
// so those are reconstructed from the manifest's clock.

// startSuspended returns a track whose media time 0 was captured at the given time of the recording.
func startSuspended(t *testing.T, dir string, kind rtp.Kind, codec rtp.Codec, captured int64) (*record.Recording, *stream) {
	t.Helper()
	rec := start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{})
	s := newStream(rec.Add(record.TrackOptions{Kind: kind, Epoch: rec.StartedAt()}), codec, captured)
	s.ntp = 1798315713664*ms + captured
	return rec, s
}

// checkEnd checks where a track's last file ends in the recording, and that the track shows no drift.
func checkEnd(t *testing.T, track *record.TrackEntry, sync string, want float64) {
	t.Helper()
	f := track.Files[len(track.Files)-1]
	end := track.OffsetSeconds + f.OffsetSeconds + f.DurationSeconds
	if math.Abs(end-want) > 0.1 || track.Sync != sync || track.OffsetSeconds < 0 || math.Abs(track.Clock.DriftPPM) > 100 {
		t.Errorf("the track lasts from %g s to %g s by %s, with %+v; want it to end at %g s by %s", track.OffsetSeconds, end, track.Sync, track.Clock, want, sync)
	}
}

// sendVideo sends ten frames and two reports a second between two media times.
func sendVideo(s *stream, frame []byte, from, to int64) {
	for i := int64(0); from+i*100*ms < to; i++ {
		s.send(from+i*100*ms, frame, true)
		if i%5 == 4 {
			s.report(from + i*100*ms)
		}
	}
}

func TestStaleFramesAtStart(t *testing.T) {
	const captured, arrived, fresh = -2314 * ms, 7816 * ms, 918630 * sec / 90000
	frame, dir := newSignal(t).Frames[0], t.TempDir()
	rec, low := startSuspended(t, dir, rtp.KindVideo, rtp.VP8, captured)
	high := newStream(low.ring, rtp.VP8, captured)
	low.ts, high.ts, high.id, high.layer, high.ntp = 2915171189, 1233993917, 8, 2, low.ntp
	low.report(-300 * ms)
	high.report(-300 * ms)
	low.stalled, high.stalled = arrived-captured, arrived-captured
	low.send(0, frame, true)
	low.send(200*ms, frame, true)
	low.send(fresh, frame, true)
	sendVideo(high, frame, fresh, fresh+14*sec)
	_, m := finish(t, dir, rec)
	checkEnd(t, m.Tracks[0], record.SyncReports, float64(captured+fresh)/1e9+14)
}

// In the middle of a recording, the stale frame is the first of another simulcast layer.
func TestStaleFrameAtLayerChange(t *testing.T) {
	frame, dir := newSignal(t).Frames[0], t.TempDir()
	rec, high := startSuspended(t, dir, rtp.KindVideo, rtp.VP8, 0)
	low := newStream(high.ring, rtp.VP8, 0)
	low.id, low.ts, low.ntp = 8, 2915171189, high.ntp
	sendVideo(high, frame, 0, 10*sec)
	low.report(9900 * ms)
	low.stalled = 20130 * ms
	low.send(10*sec, frame, true)
	sendVideo(low, frame, 20200*ms, 23*sec)
	_, m := finish(t, dir, rec)
	checkEnd(t, m.Tracks[0], record.SyncReports, 23)
}

// The audio clock stops with the sender, so the track's first report is early.
func TestStaleAudioReport(t *testing.T) {
	const captured, arrived = 6660 * ms, 7784 * ms
	for _, tt := range []struct {
		name           string
		early, seconds int64
		sync           string
	}{
		{"sent while catching up", 615 * ms, 15, record.SyncReports},
		{"sent before the stop", 9 * sec, 15, record.SyncReports},
		{"the only one", 9 * sec, 3, record.SyncArrival},
	} {
		t.Run(tt.name, func(t *testing.T) {
			sig, dir := newSignal(t), t.TempDir()
			rec, s := startSuspended(t, dir, rtp.KindAudio, rtp.Opus, captured-tt.early)
			s.ts = 3673218250
			s.report(0)
			s.start, s.ntp, s.stalled = captured, s.ntp+tt.early, arrived-captured
			for i := range tt.seconds * 50 {
				s.send(i*20*ms, sig.Sounds[i%250], false)
				if i%200 == 199 {
					s.report(i * 20 * ms)
				}
				if i%100 == 99 {
					awaitPackets(t, rec, s.put)
				}
			}
			_, m := finish(t, dir, rec)
			checkEnd(t, m.Tracks[0], tt.sync, float64(captured)/1e9+float64(tt.seconds))
		})
	}
}

// A participant who is asked for consent sends only reports between the stale frames and the fresh ones.
func TestReportsBetweenStaleAndFreshFrames(t *testing.T) {
	const captured, arrived, fresh = -5700 * ms, 5 * sec, 30 * sec
	for name, id := range map[string]uint32{"the same layer": 7, "another layer": 8} {
		t.Run(name, func(t *testing.T) {
			frame, dir := newSignal(t).Frames[0], t.TempDir()
			rec, s := startSuspended(t, dir, rtp.KindVideo, rtp.VP8, captured)
			s.stalled = arrived - captured
			s.send(0, frame, true)
			for at := s.stalled; at < fresh; at += sec {
				s.report(at)
			}
			s.id = id
			sendVideo(s, frame, fresh, fresh+7*sec)
			_, m := finish(t, dir, rec)
			checkEnd(t, m.Tracks[0], record.SyncReports, float64(captured+fresh)/1e9+7)
		})
	}
}
