package record_test

import (
	"math"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
)

// encryptSignal returns the signal with the frames between two media times encrypted. The epoch
// changes every 330 ms.
func encryptSignal(t *testing.T, leaf uint32, from, to int64) *mediatest.Signal {
	t.Helper()
	encrypt := func(frames [][]byte, rate int64, source frame.Source, codec frame.Codec) (out [][]byte) {
		var ring frame.KeyRing
		for i, f := range frames {
			if at := int64(i) * sec / rate; at >= from && at < to {
				e := frame.Epoch{Number: uint64(1 + (at-from)/(330*ms)), BaseKey: make([]byte, 16), OwnLeaf: leaf, Senders: map[uint32]string{leaf: "ann"}}
				_ = ring.AddEpoch(e) // fails when it is there already
				var err error
				if f, err = frame.NewSender(&ring, source).Encrypt(e.Number, codec, 0, f); err != nil {
					t.Fatal(err)
				}
			}
			out = append(out, f)
		}
		return out
	}
	sig := newSignal(t)
	return &mediatest.Signal{Frames: encrypt(sig.Frames, fps, frame.Camera, frame.VP8), Sounds: encrypt(sig.Sounds, 50, frame.Microphone, frame.Opus)}
}

func startTracks(t *testing.T, dir string) (rec *record.Recording, video, audio *stream) {
	t.Helper()
	rec = start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{})
	video = newStream(rec.Add(record.TrackOptions{Kind: rtp.KindVideo, Epoch: rec.StartedAt()}), rtp.VP8, 0)
	audio = newStream(rec.Add(record.TrackOptions{Kind: rtp.KindAudio, Epoch: rec.StartedAt()}), rtp.Opus, 0)
	return rec, video, audio
}

// checkRecovered checks that a track's last file is media that starts at the given time, follows an
// opaque file, and has the flash or the beep at its time.
func checkRecovered(t *testing.T, dir string, track *record.TrackEntry, files int, from float64) {
	t.Helper()
	if len(track.Files) != files || !track.Files[files-2].Opaque || track.Files[files-1].Opaque {
		t.Fatalf("%s: %d files, the last %+v", track.Kind, len(track.Files), track.Files[len(track.Files)-1])
	}
	f := track.Files[files-1]
	path, onset := filepath.Join(dir, f.Name), mediatest.Flash
	if track.Kind == "audio" {
		onset = mediatest.Beep
	}
	if math.Abs(f.OffsetSeconds-from) > 0.001 || math.Abs(mediatest.NewProbe(t, path).Duration-(5-from)) > 0.04 {
		t.Errorf("%+v: want it to last from %g s to 5 s", f, from)
	}
	if at := f.OffsetSeconds + onset(t, path); math.Abs(at-mediatest.FlashAt) > 0.04 {
		t.Errorf("%s: the onset is at %g s", track.Kind, at)
	}
}

// A sender that leaves encryption late is recorded from its first plaintext audio packet and key frame.
func TestLatePlaintext(t *testing.T) {
	for _, tt := range []struct {
		name     string
		leaf     uint32
		from, to int64
		files    int
		keyFrame float64
	}{
		{"one-byte SFrame header", 0, 0, 1200 * ms, 2, 1.5},
		{"two-byte KID", 3, 0, 1200 * ms, 2, 1.5},
		{"shorter than the classifier's sample", 3, 0, 80 * ms, 2, 0.5},
		{"between plaintext", 3, 600 * ms, 1200 * ms, 3, 1.5},
	} {
		t.Run(tt.name, func(t *testing.T) {
			sig, dir := encryptSignal(t, tt.leaf, tt.from, tt.to), t.TempDir()
			rec, video, audio := startTracks(t, dir)
			video.pictures(sig, 0, 5*sec)
			audio.sounds(sig, 0, 5*sec)
			path, m := finish(t, dir, rec)
			checkRecovered(t, path, m.Tracks[0], tt.files, tt.keyFrame)
			checkRecovered(t, path, m.Tracks[1], tt.files, float64(tt.to)/1e9)
			dump := m.Tracks[1].Files[tt.files-2]
			if got, want := len(dumped(t, read(t, filepath.Join(path, dump.Name)))), int((tt.to-tt.from)/(20*ms)); got != want {
				t.Errorf("%d audio packets are stored as ciphertext, want %d", got, want)
			}
			if tt.from > 0 {
				if p := mediatest.NewProbe(t, filepath.Join(path, m.Tracks[0].Files[0].Name)); p.Frames != int(tt.from*fps/sec) {
					t.Errorf("%d frames before the ciphertext", p.Frames)
				}
			}
		})
	}
}

// A track that is unreadable for another reason than SFrame is recorded again after a valid sample.
func TestUnreadableRecovers(t *testing.T) {
	sig, dir := newSignal(t), t.TempDir()
	rec, video, audio := startTracks(t, dir)
	video.mangle, audio.mangle = scramble(4), scramble(0)
	video.pictures(sig, 0, sec)
	audio.sounds(sig, 0, sec)
	video.mangle, audio.mangle = nil, nil
	video.pictures(sig, sec, 5*sec)
	audio.sounds(sig, sec, 5*sec)
	_, m := finish(t, dir, rec)
	for _, track := range m.Tracks {
		f := track.Files
		if len(f) != 2 || !f[0].Opaque || f[1].Opaque || f[1].OffsetSeconds < 1 || f[1].OffsetSeconds > 2.01 || math.Abs(f[1].OffsetSeconds+f[1].DurationSeconds-5) > 0.04 {
			t.Errorf("%s: %d files, the last %+v", track.Kind, len(f), f[len(f)-1])
		}
	}
}

func TestAlternatingCiphertextIsBounded(t *testing.T) {
	const changes, packetsPerChange = 60, 10
	plain, encrypted, dir := newSignal(t), encryptSignal(t, 3, 0, 5*sec), t.TempDir()
	rec, _, audio := startTracks(t, dir)
	for i := range changes * packetsPerChange {
		sig := []*mediatest.Signal{encrypted, plain}[i/packetsPerChange%2]
		audio.send(int64(i)*20*ms, sig.Sounds[i%packetsPerChange], false)
	}
	_, m := finish(t, dir, rec)
	files := m.Tracks[1].Files
	if last := files[len(files)-1]; len(files) != 2*16-1 || !last.Opaque || math.Abs(last.OffsetSeconds+last.DurationSeconds-12) > 0.1 {
		t.Errorf("%d files, the last %+v", len(files), last)
	}
}
