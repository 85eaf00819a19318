package rtpleg

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// sharedTone is a processor for a running engine. It counts the frames in which it hears 1000 Hz.
type sharedTone struct {
	played int
	heard  atomic.Int64
}

func (p *sharedTone) ProcessFrame(in, out []int16) {
	rate := len(in) * codec.FramesPerSecond
	if audiotest.MeasureTone(in, 1000, rate) > 0.4 {
		p.heard.Add(1)
	}
	p.played += copy(out, audiotest.Tone(440, rate, p.played, len(out)))
}

// TestFFmpeg exchanges RTP and SRTP with ffmpeg, which has its own implementation of both, on the
// real clock (TR8).
func TestFFmpeg(t *testing.T) {
	for _, c := range []struct{ encoder, payloadType, rtpmap, rate, suite string }{
		{"pcm_mulaw", "0", "PCMU/8000", "8000", "AES_CM_128_HMAC_SHA1_80"},
		{"pcm_alaw", "8", "PCMA/8000", "8000", ""},
		{"g722", "9", "G722/8000", "16000", "AES_CM_128_HMAC_SHA1_32"},
		{"libopus", "97", "opus/48000/2", "48000", "AES_CM_128_HMAC_SHA1_80"},
	} {
		newLeg := func(t *testing.T) (r *rig, e *endpoint, tone *sharedTone, makeSDP func(port uint16, key string) string) {
			t.Parallel()
			engine, err := NewEngine(EngineConfig{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(engine.Close)
			r, tone = &rig{t: t, engine: engine}, &sharedTone{}
			e = r.newEndpoint(0, Config{SecureSignaling: true})
			e.SetProcessor(tone)
			return r, e, tone, func(port uint16, key string) string {
				protocol, crypto := "RTP/AVP", ""
				if c.suite != "" {
					protocol, crypto = "RTP/SAVP", "a=crypto:1 "+c.suite+" inline:"+key
				}
				return offerLines(fmt.Sprintf("m=audio %d %s %s", port, protocol, c.payloadType), "a=rtpmap:"+c.payloadType+" "+c.rtpmap, crypto)
			}
		}

		t.Run(c.encoder+"/from ffmpeg", func(t *testing.T) {
			r, e, tone, makeSDP := newLeg(t)
			r.answer(e, makeSDP(r.newPhone("127.0.0.1").addr.Port(), testKey)+"a=rtcp-mux\r\n")
			args := []string{
				"-re", "-f", "lavfi", "-i", "sine=1000:r=" + c.rate + ":d=1:samples_per_frame=160", "-c:a", c.encoder, "-payload_type", c.payloadType, "-f", "rtp",
			}
			url := "rtp://" + e.bound.String()
			if c.suite != "" {
				args, url = append(args, "-srtp_out_suite", c.suite, "-srtp_out_params", testKey), "s"+url
			}
			audiotest.RunFFmpeg(t, nil, append(args, url)...)
			must.WaitFor(t, "ffmpeg's tone", func() bool { return tone.heard.Load() >= 5 && e.Stats().PacketsReceived >= 40 })
			if s := e.Stats(); s.PacketsLost != 0 || s.SRTPProfile != c.suite {
				t.Errorf("stats = %+v", s)
			}
		})

		t.Run(c.encoder+"/to ffmpeg", func(t *testing.T) {
			r, e, _, makeSDP := newLeg(t)
			reserved := r.newEndpoint(0, Config{})
			reserved.Close()
			port := reserved.bound.Port()
			_, key, _ := strings.Cut(r.answer(e, makeSDP(port, testKey)), "inline:")
			cmd := audiotest.NewFFmpeg(t, "-protocol_whitelist", "pipe,fd,udp,rtp", "-analyzeduration", "1", "-localaddr", "127.0.0.1", "-f", "sdp", "-i", "-",
				"-t", "0.5", "-ac", "1", "-ar", "8000", "-f", "s16le", "-")
			cmd.Stdin = strings.NewReader(makeSDP(port, key))
			output, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			pcm := audiotest.Unmarshal(output)
			if got := audiotest.MeasureTone(pcm[max(0, len(pcm)-800):], 440, 8000); got < 0.8 || got > 1.2 {
				t.Errorf("tone amplitude = %.2f in %d samples", got, len(pcm))
			}
		})
	}
}
