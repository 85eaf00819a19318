package record_test

import (
	"bytes"
	"math"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
)

// TestExport records two epochs whose numbers are equal modulo 256, and a track that the manifest
// attributes to another participant than its sender.
func TestExport(t *testing.T) {
	signal, dir := newSignal(t), t.TempDir()
	rec := start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{Encrypted: true})
	epochs := []frame.Epoch{
		{Number: 3, BaseKey: bytes.Repeat([]byte{1}, 16), Senders: map[uint32]string{0: "ann"}},
		{Number: 259, BaseKey: bytes.Repeat([]byte{2}, 16), Senders: map[uint32]string{0: "ann"}},
	}
	const frames = 3 * fps
	publish := func(participant string, video bool) {
		o, codec, source, frameCodec := record.TrackOptions{Source: "microphone", Kind: rtp.KindAudio}, rtp.Opus, frame.Microphone, frame.Opus
		media, rate := signal.Sounds[:150], int64(50)
		if video {
			o, codec, source, frameCodec = record.TrackOptions{Source: "camera", Kind: rtp.KindVideo}, rtp.VP8, frame.Camera, frame.VP8
			media, rate = signal.Frames[:frames], fps
		}
		o.Participant, o.Epoch = participant, rec.StartedAt()
		s := newStream(rec.Add(o), codec, 0)
		var ring frame.KeyRing
		for i, plaintext := range media {
			e := epochs[2*i/len(media)]
			_ = ring.AddEpoch(e) // fails when it is there already
			ciphertext, err := frame.NewSender(&ring, source).Encrypt(e.Number, frameCodec, 0, plaintext)
			if err != nil {
				t.Fatal(err)
			}
			s.send(int64(i)*sec/rate, ciphertext, video && plaintext[0]&1 == 0)
		}
	}
	publish("ann", true)
	publish("ann", false)
	publish("ben", true)
	src, stored := finish(t, dir, rec)
	for _, track := range stored.Tracks {
		if !track.Files[0].Opaque {
			t.Errorf("track %d is not stored as packets", track.Number)
		}
	}

	dst := filepath.Join(t.TempDir(), "export")
	m, err := record.Export(src, dst, epochs)
	if err != nil {
		t.Fatal(err)
	}
	video, audio := filepath.Join(dst, m.Tracks[0].Files[0].Name), filepath.Join(dst, m.Tracks[1].Files[0].Name)
	if p := mediatest.NewProbe(t, video); p.Frames != frames {
		t.Errorf("video: %+v", p)
	}
	for _, at := range []float64{mediatest.Flash(t, video), mediatest.Beep(t, audio)} {
		if math.Abs(at-mediatest.FlashAt) > 0.04 {
			t.Errorf("the flash or the beep is at %g s", at)
		}
	}
	if swapped := m.Tracks[2]; len(swapped.Files) != 0 || swapped.Undecrypted != frames {
		t.Errorf("track of another sender: %+v", swapped)
	}
	if _, err := record.Export(src, dst, epochs); err == nil {
		t.Error("an existing directory was overwritten")
	}
}
