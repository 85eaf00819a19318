package record_test

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestDTXDoesNotShiftAudio(t *testing.T) {
	packets := audiotest.EncodeDTX(t)
	epoch := frame.Epoch{Number: 1, BaseKey: make([]byte, 16), Senders: map[uint32]string{0: "ann"}}
	for name, encrypted := range map[string]bool{"plaintext": false, "encrypted": true} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			rec := start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{Encrypted: encrypted})
			s := newStream(rec.Add(record.TrackOptions{Participant: "ann", Source: "microphone", Kind: rtp.KindAudio, Epoch: rec.StartedAt()}), rtp.Opus, 0)
			var ring frame.KeyRing
			must.Succeed(t, ring.AddEpoch(epoch))
			for i, packet := range packets {
				if packet == nil {
					continue
				}
				if encrypted {
					packet = must.Get(frame.NewSender(&ring, frame.Microphone).Encrypt(epoch.Number, frame.Opus, 0, packet))(t)
				}
				s.send(int64(i)*20*ms, packet, false)
			}
			path, m := finish(t, dir, rec)
			if encrypted {
				export := filepath.Join(t.TempDir(), "export")
				path, m = export, must.Get(record.Export(path, export, []frame.Epoch{epoch}))(t)
			}
			track := m.Tracks[0]
			if len(track.Files) != 1 || track.Files[0].Opaque || len(track.Gaps) > 0 || track.Lost+track.Malformed+track.Undecrypted > 0 {
				t.Fatalf("%+v", track)
			}
			for _, decoder := range []string{"opus", "libopus"} {
				pcm := audiotest.RunFFmpeg(t, nil, "-c:a", decoder, "-i", filepath.Join(path, track.Files[0].Name), "-ac", "1", "-f", "s16le", "-")
				if d := cmp.Diff([]float64{4, 8}, audiotest.FindTalkspurts(audiotest.Unmarshal(pcm), 48000), cmpopts.EquateApprox(0, 0.01)); d != "" {
					t.Errorf("talkspurts with the decoder %s: %s", decoder, d)
				}
			}
		})
	}
}
