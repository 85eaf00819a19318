package container

import (
	"bytes"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/perc/frame"
)

// TestDecrypt encrypts, packetizes and decrypts the frames of each codec, and compares what ffmpeg
// decodes with the source.
func TestDecrypt(t *testing.T) {
	for _, c := range videoCodecs {
		t.Run(c.String(), func(t *testing.T) {
			var ring frame.KeyRing
			if err := ring.AddEpoch(frame.Epoch{Number: 1, BaseKey: make([]byte, 16), Senders: map[uint32]string{0: "ann"}}); err != nil {
				t.Fatal(err)
			}
			source, sender := encode(t, c), frame.NewSender(&ring, frame.Camera)
			encrypted := video{codec: c}
			for _, f := range source.frames {
				f, err := sender.Encrypt(1, c, 0, f)
				if err != nil {
					t.Fatal(err)
				}
				encrypted.frames = append(encrypted.frames, f)
			}
			var file memory
			var w *Matroska
			d := NewVideoStream(c, func(p *rtpframe.Sample) {
				var err error
				if w == nil {
					w, err = NewMatroska(&file, VideoConfig{Codec: c, Width: p.Width, Height: p.Height, Private: p.Private})
				}
				if err != nil || p.Implausible || w.Write(int64(p.Timestamp)*1e9/90000, p.Key, p.Data) != nil {
					t.Fatalf("frame at %d: doubtful %t, %v", p.Timestamp, p.Implausible, err)
				}
			})
			d.Decrypt = func(ciphertext []byte) ([]byte, bool) {
				plaintext, _, err := ring.Decrypt(c, ciphertext)
				return plaintext, err == nil
			}
			if c == rtp.VP9 { // the payloader reads the frame's header, which is encrypted
				for i, f := range encrypted.frames {
					descriptor := byte(0x0c) // B and E
					if i%testRate != 0 {
						descriptor |= 0x40 // P
					}
					d.Push(int64(i), uint32(i)*90000/testRate, true, append([]byte{descriptor}, f...))
				}
			} else {
				for i, p := range encrypted.packets() {
					d.Push(int64(i), p.Timestamp, p.Marker, p.Payload)
				}
			}
			if w == nil || w.Close() != nil || d.Skipped {
				t.Fatal("frames were skipped, or the file is incomplete")
			}
			if !slices.Equal(pictures(t, file.b, "t.mkv"), pictures(t, source.source, "source"+source.ext)) {
				t.Error("the decoded frames differ from the source")
			}
		})
	}
}

// FuzzDecrypt gives each codec any plaintext, as a member of the meeting can.
func FuzzDecrypt(f *testing.F) {
	f.Add([]byte{0, 0, 0, 1, 0x65, 0x88, 0, 0, 1})
	f.Add([]byte{0x12, 0, 0x36, 0, 0x80, 0x80})
	f.Fuzz(func(_ *testing.T, plaintext []byte) {
		for c, payload := range map[rtp.Codec][]byte{rtp.VP8: {0x10, 0}, rtp.VP9: {0x0c, 0}, rtp.H264: {0x65, 0x88}, rtp.AV1: {0x18, 0x08, 0}} {
			d := NewVideoStream(c, func(*rtpframe.Sample) {})
			d.Decrypt = func([]byte) ([]byte, bool) { return bytes.Clone(plaintext), true }
			d.Push(1, 0, true, payload)
		}
	})
}

func FuzzReadDump(f *testing.F) {
	f.Add(append(make([]byte, 16), 0, 10, 0, 2, 0, 0, 0, 1, 7, 7, 0, 10))
	f.Fuzz(func(t *testing.T, body []byte) {
		read := 0
		_ = ReadDump(bytes.NewReader(append([]byte(dumpMagic), body...)), func(_ int64, packet []byte) error {
			if read += 8 + len(packet); read > len(body) {
				t.Fatal("read more than the file holds")
			}
			return nil
		})
	})
}
