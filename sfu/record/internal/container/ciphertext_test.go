package container

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/perc/sframe"
)

// TestLocateCiphertext finds the SFrame header of every encrypted frame in its RTP packets.
func TestLocateCiphertext(t *testing.T) {
	for _, c := range videoCodecs {
		t.Run(c.String(), func(t *testing.T) {
			var ring frame.KeyRing
			if err := ring.AddEpoch(frame.Epoch{Number: 1, BaseKey: make([]byte, 16), Senders: map[uint32]string{0: "ann"}}); err != nil {
				t.Fatal(err)
			}
			encrypted, sender := video{codec: c}, frame.NewSender(&ring, frame.Camera)
			for _, f := range encode(t, c).frames {
				f, err := sender.Encrypt(1, c, 0, f)
				if err != nil {
					t.Fatal(err)
				}
				encrypted.frames = append(encrypted.frames, f)
			}
			var payloads [][]byte
			if c == rtp.VP9 { // the payloader reads the frame's header, which is encrypted
				for _, f := range encrypted.frames {
					payloads = append(payloads, append([]byte{0x08}, f[:20]...), append([]byte{0x04}, f[20:]...))
				}
			} else {
				for _, p := range encrypted.packets() {
					payloads = append(payloads, p.Payload)
				}
			}
			want := sframe.Header{KID: uint64(frame.Camera)<<20 | 1}
			for _, payload := range payloads {
				if rest, ok := rtpframe.LocateCiphertext(c, payload); ok {
					if h, _, err := sframe.ParseHeader(rest); err != nil || h != want {
						t.Fatalf("header %+v, %v; want %+v", h, err, want)
					}
					want.Counter++
				}
			}
			if int(want.Counter) != len(encrypted.frames) {
				t.Errorf("found %d of %d frames", want.Counter, len(encrypted.frames))
			}
		})
	}
}

func FuzzLocateCiphertext(f *testing.F) {
	for _, seed := range [][]byte{{0x10, 0}, {0x0c}, {0x7c, 0x85, 0x88}, {0x78, 0, 1, 0x65}, {0x20, 1, 0x08, 0x36}} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		for _, c := range []rtp.Codec{rtp.Opus, rtp.VP8, rtp.VP9, rtp.H264, rtp.AV1} {
			if rest, _ := rtpframe.LocateCiphertext(c, payload); len(rest) > len(payload) {
				t.Errorf("%v: %d bytes from a payload of %d", c, len(rest), len(payload))
			}
		}
	})
}
