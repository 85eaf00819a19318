package codec

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4/pkg/media/oggwriter"
	"github.com/thesyncim/gopus"

	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var allCodecs = []Codec{PCMU, PCMA, G722, Opus}

func forEachCodecAndRate(t *testing.T, test func(t *testing.T, c Codec, rate int)) {
	for _, c := range allCodecs {
		for _, rate := range []int{Narrowband, Wideband} {
			t.Run(fmt.Sprintf("%s/%d", c, rate), func(t *testing.T) { test(t, c, rate) })
		}
	}
}

func encodeAll(t testing.TB, c Codec, rate int, pcm []int16) (payloads [][]byte) {
	t.Helper()
	encoder, err := NewEncoder(c, rate)
	if err != nil {
		t.Fatal(err)
	}
	for frame := range slices.Chunk(pcm, rate/FramesPerSecond) {
		payload, err := encoder.Encode(nil, frame)
		if err != nil {
			t.Fatal(err)
		}
		payloads = append(payloads, payload)
	}
	return payloads
}

// decodeAll conceals 20 ms for each nil payload.
func decodeAll(t testing.TB, c Codec, rate int, payloads [][]byte) (pcm []int16) {
	t.Helper()
	decoder, err := NewDecoder(c, rate)
	if err != nil {
		t.Fatal(err)
	}
	for _, payload := range payloads {
		frame := make([]int16, decoder.CountSamples(payload))
		if payload == nil {
			frame = make([]int16, rate/FramesPerSecond)
			decoder.Conceal(frame, nil)
		} else if err := decoder.Decode(frame, payload); err != nil {
			t.Fatal(err)
		}
		pcm = append(pcm, frame...)
	}
	return pcm
}

// makeSweep returns two seconds of a rising tone with noise, which swells until it clips.
func makeSweep() []int16 {
	random, pcm := rand.New(rand.NewPCG(1, 1)), make([]int16, 2*Wideband)
	for i := range pcm {
		at := float64(i) / float64(len(pcm))
		pcm[i] = saturate(int32(40000 * at * at * (math.Sin(2*math.Pi*8000*at*at) + 0.1*random.NormFloat64())))
	}
	return pcm
}

func TestG711MatchesFFmpeg(t *testing.T) {
	codes, samples := make([]byte, 256), make([]int16, 1<<16)
	for i := range samples {
		codes[i%256], samples[i] = byte(i), int16(i)
	}
	for c, name := range map[Codec]string{PCMU: "mulaw", PCMA: "alaw"} {
		levels := audiotest.Unmarshal(audiotest.RunFFmpeg(t, codes, "-f", name, "-ar", "8000", "-i", "-", "-f", "s16le", "-"))
		if got := decodeAll(t, c, Narrowband, [][]byte{codes}); !slices.Equal(got, levels) {
			t.Errorf("%s: decoded levels differ from ffmpeg's:\n%v\n%v", c, got, levels)
		}
		// ffmpeg takes the nearest level, which differs from G.711 at segment boundaries. So each
		// sample must be within half a step of its level, and each level must encode to itself.
		for i, code := range slices.Concat(encodeAll(t, c, Narrowband, samples)...) {
			sample, level := max(-32635, min(32635, int(samples[i]))), int(levels[code])
			halfStep := math.Abs(float64(level-int(levels[code^1]))) / 2
			if math.Abs(float64(sample-level)) > halfStep {
				t.Fatalf("%s: sample %d is encoded as level %d", c, samples[i], level)
			}
		}
		if got := decodeAll(t, c, Narrowband, encodeAll(t, c, Narrowband, levels)); !slices.Equal(got, levels) {
			t.Errorf("%s: encoding a decoded level changes it", c)
		}
	}
}

func TestG722MatchesFFmpeg(t *testing.T) {
	pcm := makeSweep()
	want := audiotest.RunFFmpeg(t, audiotest.Marshal(pcm), "-f", "s16le", "-ar", "16000", "-i", "-", "-f", "g722", "-")
	payloads := encodeAll(t, G722, Wideband, pcm)
	if got := slices.Concat(payloads...); !bytes.Equal(got, want) {
		t.Errorf("the encoder differs from ffmpeg's from byte %d of %d", findDifference(got, want), len(want))
	}
	wantPCM := audiotest.Unmarshal(audiotest.RunFFmpeg(t, want, "-f", "g722", "-i", "-", "-f", "s16le", "-"))
	if got := decodeAll(t, G722, Wideband, slices.Collect(slices.Chunk(want, 160))); !slices.Equal(got, wantPCM) {
		t.Errorf("the decoder differs from ffmpeg's from sample %d of %d", findDifference(got, wantPCM), len(wantPCM))
	}
}

func findDifference[T comparable](a, b []T) (i int) {
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	return i
}

func TestLibopusDecodesOpus(t *testing.T) {
	for _, rate := range []int{Narrowband, Wideband} {
		var file bytes.Buffer
		ogg, err := oggwriter.NewWith(&file, 48000, 1)
		if err != nil {
			t.Fatal(err)
		}
		// The second half is long enough for the encoder to repeat its silent payload.
		for i, payload := range encodeAll(t, Opus, rate, append(audiotest.Tone(440, rate, 0, rate), make([]int16, rate)...)) {
			if err := ogg.WriteRTP(&rtp.Packet{Header: rtp.Header{Timestamp: uint32(960 * i)}, Payload: payload}); err != nil {
				t.Fatal(err)
			}
		}
		pcm := audiotest.Unmarshal(audiotest.RunFFmpeg(t, file.Bytes(), "-c:a", "libopus", "-i", "-", "-f", "s16le", "-"))
		if len(pcm) < 90000 {
			t.Fatalf("%d Hz: got %d samples of two seconds", rate, len(pcm))
		}
		if got := audiotest.MeasureTone(pcm[9600:33600], 440, 48000); math.Abs(got-1) > 0.2 {
			t.Errorf("%d Hz: tone amplitude = %.2f, want 1", rate, got)
		}
		if level := MeasureLevel(pcm[72000:]); level < 70 {
			t.Errorf("%d Hz: silence has a level of -%d dBov", rate, level)
		}
	}
}

// The mode changes in a running stream without a gap, for libopus and for our decoder.
func TestOpusEconomy(t *testing.T) {
	for _, rate := range []int{Narrowband, Wideband} {
		encoder := must.Get(NewEncoder(Opus, rate))(t)
		var file bytes.Buffer
		ogg := must.Get(oggwriter.NewWith(&file, 48000, 1))(t)
		var payloads [][]byte
		for frame := range slices.Chunk(audiotest.Tone(450, rate, 0, 3*rate), rate/FramesPerSecond) {
			i := len(payloads)
			economy := i/FramesPerSecond == 1
			must.Succeed(t, SetEconomy(encoder, economy))
			payload := must.Get(encoder.Encode(nil, frame))(t)
			// Configurations from 16 are CELT (RFC 6716 §3.1). One frame prepares the transition.
			if isCELT := payload[0]>>3 >= 16; isCELT != economy && i%FramesPerSecond > 0 {
				t.Fatalf("%d Hz: frame %d has the TOC byte %#x", rate, i, payload[0])
			}
			must.Succeed(t, ogg.WriteRTP(&rtp.Packet{Header: rtp.Header{Timestamp: uint32(960 * i)}, Payload: payload}))
			payloads = append(payloads, payload)
		}
		for name, pcm := range map[string][]int16{
			"libopus": audiotest.Unmarshal(audiotest.RunFFmpeg(t, file.Bytes(), "-c:a", "libopus", "-i", "-", "-ar", fmt.Sprint(rate), "-f", "s16le", "-")),
			"gopus":   decodeAll(t, Opus, rate, payloads),
		} {
			samples := rate / FramesPerSecond
			for i := 10; i < 140; i++ {
				if got := audiotest.MeasureTone(pcm[i*samples:][:samples], 450, rate); math.Abs(got-1) > 0.3 {
					t.Errorf("%s at %d Hz: the tone's amplitude in frame %d is %.2f, want 1", name, rate, i, got)
				}
			}
		}
	}
}

// splitOgg returns the audio packets of an Ogg Opus file (RFC 3533 §6).
func splitOgg(file []byte) (packets [][]byte) {
	var packet []byte
	for len(file) > 0 {
		segments := file[27 : 27+int(file[26])]
		file = file[27+len(segments):]
		for _, size := range segments {
			if packet, file = append(packet, file[:size]...), file[size:]; size < 255 {
				packets, packet = append(packets, packet), nil
			}
		}
	}
	return packets[2:]
}

func TestOpusDecodesLibopus(t *testing.T) {
	tone := audiotest.Marshal(audiotest.Tone(440, 48000, 0, 48000))
	for name, options := range map[string][]string{
		"SILK 60 ms":        {"-b:a", "12k", "-application", "voip", "-frame_duration", "60"},
		"hybrid 20 ms":      {"-b:a", "32k", "-application", "voip"},
		"stereo CELT 10 ms": {"-b:a", "128k", "-af", "pan=stereo|c0=c0|c1=c0", "-application", "lowdelay", "-frame_duration", "10"},
		"120 ms":            {"-b:a", "32k", "-frame_duration", "120"},
	} {
		args := slices.Concat([]string{"-f", "s16le", "-ar", "48000", "-i", "-", "-c:a", "libopus"}, options, []string{"-f", "ogg", "-"})
		payloads := splitOgg(audiotest.RunFFmpeg(t, tone, args...))
		for _, rate := range []int{Narrowband, Wideband} {
			pcm := decodeAll(t, Opus, rate, payloads)
			if len(pcm) < rate || len(pcm) > rate*115/100 {
				t.Fatalf("%s at %d Hz: got %d samples of one second", name, rate, len(pcm))
			}
			if got := audiotest.MeasureTone(pcm[rate/4:rate*3/4], 440, rate); math.Abs(got-1) > 0.2 {
				t.Errorf("%s at %d Hz: tone amplitude = %.2f, want 1", name, rate, got)
			}
		}
	}
}

func TestOpusRecoversFromFEC(t *testing.T) {
	// The pitch changes in every frame, so that concealment cannot guess it.
	var speech []int16
	pitchOf := func(frame int) float64 { return float64(200 + 150*(frame%3)) }
	for frame := range 50 {
		speech = append(speech, audiotest.Tone(pitchOf(frame), 48000, 0, 960)...)
	}
	encoder, _ := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: 48000, Channels: 1, Application: gopus.ApplicationVoIP})
	encoder.SetFEC(true)
	if err := errors.Join(encoder.SetPacketLoss(20), encoder.SetBitrate(28000)); err != nil {
		t.Fatal(err)
	}
	var payloads [][]byte
	for frame := range slices.Chunk(speech, 960) {
		payload, err := encoder.EncodeInt16Slice(frame)
		if err != nil {
			t.Fatal(err)
		}
		payloads = append(payloads, payload)
	}
	lost := 5 + slices.IndexFunc(payloads[6:], gopus.PacketHasLBRR)
	if lost < 5 {
		t.Fatal("no packet has FEC")
	}
	want := decodeAll(t, Opus, Narrowband, payloads[:lost+1])[lost*160:]
	conceal := func(next []byte) float64 {
		decoder, _ := NewDecoder(Opus, Narrowband)
		pcm := make([]int16, 160)
		for _, payload := range payloads[:lost] {
			if err := decoder.Decode(pcm, payload); err != nil {
				t.Fatal(err)
			}
		}
		decoder.Conceal(pcm, next)
		return audiotest.MeasureSNR(want, pcm)
	}
	if with, without := conceal(payloads[lost+1]), conceal(nil); with < without+6 {
		t.Errorf("SNR is %.1f dB with FEC and %.1f dB without", with, without)
	}
}

func TestRoundTripBetweenRates(t *testing.T) {
	forEachCodecAndRate(t, func(t *testing.T, c Codec, rate int) {
		payloads := encodeAll(t, c, rate, audiotest.Tone(700, rate, 0, rate))
		for _, outRate := range []int{Narrowband, Wideband} {
			pcm := decodeAll(t, c, outRate, payloads)
			if got := audiotest.MeasureTone(pcm[outRate/2:], 700, outRate); len(pcm) != outRate || math.Abs(got-1) > 0.15 {
				t.Errorf("at %d Hz: %d samples with a tone amplitude of %.2f", outRate, len(pcm), got)
			}
		}
	})
}

func TestRateConversionDoesNotAlias(t *testing.T) {
	down := NewRateConverter(Wideband).Convert(audiotest.Tone(4600, Wideband, 0, Wideband))
	up := NewRateConverter(Narrowband).Convert(audiotest.Tone(3400, Narrowband, 0, Narrowband))
	if alias := audiotest.MeasureTone(down, 3400, Narrowband); alias > 0.001 {
		t.Errorf("alias amplitude = %f", alias)
	}
	if tone, image := audiotest.MeasureTone(up, 3400, Wideband), audiotest.MeasureTone(up, 4600, Wideband); tone < 0.95 || image > 0.001 {
		t.Errorf("tone amplitude = %f, image amplitude = %f", tone, image)
	}
}

func TestConcealmentContinuesAndFades(t *testing.T) {
	for _, hz := range []float64{110, 217, 440} {
		want := audiotest.Tone(hz, Narrowband, 0, 20*160)
		payloads := encodeAll(t, PCMU, Narrowband, want)
		payloads[5] = nil
		clear(payloads[10:15])
		got := decodeAll(t, PCMU, Narrowband, payloads)
		if snr := audiotest.MeasureSNR(want[5*160:7*160], got[5*160:]); snr < 15 {
			t.Errorf("%v Hz: SNR around a lost frame = %.1f dB", hz, snr)
		}
		if level := MeasureLevel(got[13*160 : 15*160]); level != SilentLevel {
			t.Errorf("%v Hz: level after 60 ms of loss = %d", hz, level)
		}
		for i := 1; i < len(got); i++ {
			if step := math.Abs(float64(got[i] - got[i-1])); step > 8192*2*math.Pi*hz/Narrowband+600 {
				t.Fatalf("%v Hz: click of %v at sample %d", hz, step, i)
			}
		}
	}
}

func TestMeasureLevel(t *testing.T) {
	for want, pcm := range map[uint8][]int16{
		0: slices.Repeat([]int16{32767, -32768}, 160), 15: audiotest.Tone(400, Narrowband, 0, 160), SilentLevel: slices.Repeat([]int16{8}, 160),
	} {
		if got := MeasureLevel(pcm); got != want {
			t.Errorf("level = %d, want %d", got, want)
		}
	}
}

func TestMixSaturates(t *testing.T) {
	dst := []int16{30000, -30000, 1, 7}
	if Mix(dst, []int16{30000, -30000, 2}); !slices.Equal(dst, []int16{32767, -32768, 3, 7}) {
		t.Errorf("mix = %v", dst)
	}
}

func TestCodecsDoNotAllocate(t *testing.T) {
	forEachCodecAndRate(t, func(t *testing.T, c Codec, rate int) {
		encoder, _ := NewEncoder(c, rate)
		decoder, _ := NewDecoder(c, rate)
		in, payload := audiotest.Tone(400, rate, 0, rate/FramesPerSecond), make([]byte, 0, 400)
		out := make([]int16, len(in))
		allocs := testing.AllocsPerRun(50, func() {
			payload, _ = encoder.Encode(payload[:0], in)
			if err := decoder.Decode(out, payload); err != nil {
				t.Fatal(err)
			}
		})
		if allocs > 0 {
			t.Errorf("%v allocations per frame", allocs)
		}
	})
}

func FuzzDecode(f *testing.F) {
	for i, c := range allCodecs {
		f.Add(uint8(i), encodeAll(f, c, Wideband, audiotest.Tone(400, Wideband, 0, 320))[0])
	}
	f.Add(uint8(3), []byte{0x1b, 0x3f})
	f.Fuzz(func(t *testing.T, selector uint8, payload []byte) {
		decoder, _ := NewDecoder(allCodecs[selector%4], Narrowband<<(selector>>2&1))
		samples := decoder.CountSamples(payload)
		if samples > MaxPacketSamples {
			t.Fatalf("payload has %d samples", samples)
		}
		if err := decoder.Decode(make([]int16, samples), payload); samples == 0 && err == nil {
			t.Fatal("an invalid payload was decoded")
		}
		decoder.Conceal(make([]int16, 1+selector>>1), payload)
	})
}

func BenchmarkFrame(b *testing.B) {
	for _, c := range allCodecs {
		for _, rate := range slices.Compact([]int{Narrowband, c.SampleRate()}) {
			frames := slices.Collect(slices.Chunk(makeSweep(), rate/FramesPerSecond))
			payloads := encodeAll(b, c, rate, makeSweep())
			b.Run(string(c)+"/"+strconv.Itoa(rate)+"/encode", func(b *testing.B) {
				encoder, _ := NewEncoder(c, rate)
				payload := make([]byte, 0, 400)
				for i := 0; b.Loop(); i++ {
					_, _ = encoder.Encode(payload, frames[i%len(frames)])
				}
			})
			b.Run(string(c)+"/"+strconv.Itoa(rate)+"/decode", func(b *testing.B) {
				decoder, _ := NewDecoder(c, rate)
				pcm := make([]int16, rate/FramesPerSecond)
				for i := 0; b.Loop(); i++ {
					_ = decoder.Decode(pcm, payloads[i%len(payloads)])
				}
			})
		}
	}
}
