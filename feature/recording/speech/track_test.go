package speech

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/speechtest"
)

func mixNoise(pcm []int16, gain, noise float64) []int16 {
	random, mixed := rand.New(rand.NewPCG(1, 2)), make([]int16, len(pcm))
	for i, sample := range pcm {
		mixed[i] = int16(float64(sample)*gain + random.NormFloat64()*noise)
	}
	return mixed
}

func listSegments(pcm []int16) (segments []Segment) {
	s := segmenter{emit: func(s Segment) { segments = append(segments, s) }}
	for part := range slices.Chunk(pcm, 240) {
		s.addSamples(part, true)
	}
	s.flush()
	return segments
}

func TestSegmentsAreSentences(t *testing.T) {
	sentence, pause := speechtest.Synthesize(t, "review the budget on monday"), make([]int16, 4*SampleRate)
	twice := slices.Concat(pause, sentence, pause[:SampleRate], sentence, pause)
	for name, c := range map[string]struct {
		pcm  []int16
		want int
	}{
		"clean":           {twice, 2},
		"quiet":           {mixNoise(twice, 0.05, 5), 2},
		"noisy":           {mixNoise(twice, 0.7, 400), 2},
		"without a pause": {sentence, 1},
		"noise":           {mixNoise(pause, 0, 1000), 0},
		"hum":             {audiotest.Tone(100, SampleRate, 0, 10*SampleRate), 0},
		"click":           {slices.Concat(pause, mixNoise(pause[:800], 0, 5000), pause), 0},
	} {
		segments := listSegments(c.pcm)
		if len(segments) != c.want {
			t.Errorf("%s: %d segments, want %d", name, len(segments), c.want)
		}
		for _, s := range segments {
			if excess := len(s.PCM) - len(sentence); excess < -windowSamples || excess > SampleRate || (s.Age-MeasureDuration(len(sentence))).Abs() > time.Second/2 {
				t.Errorf("%s: %d samples of age %v for a sentence of %d", name, len(s.PCM), s.Age, len(sentence))
			}
		}
	}
}

func TestLongSpeechIsCutWithoutLoss(t *testing.T) {
	pcm := speechtest.Synthesize(t, strings.Repeat("we review the budget and ", 15))
	var joined []int16
	for _, s := range listSegments(pcm) {
		if joined = append(joined, s.PCM...); len(s.PCM) > 8*SampleRate {
			t.Errorf("a segment of %v", MeasureDuration(len(s.PCM)))
		}
	}
	if len(joined) < len(pcm)-SampleRate/2 || !slices.Equal(joined, pcm[:len(joined)]) {
		t.Errorf("the segments have %d of %d samples, or other ones", len(joined), len(pcm))
	}
}

func TestSpeechSurvivesLossDuplicatesAndDTX(t *testing.T) {
	server := speechtest.StartRecognizer(t)
	recognizer := must.Get(NewRecognizer(Config{URL: server.URL, Model: "sphinx", APIKey: server.APIKey}))(t)
	var got []string
	track := must.Get(NewTrack(func(s Segment) {
		got = append(got, strings.TrimSuffix(must.Get(recognizer.Transcribe(t.Context(), s.PCM, "en-us"))(t), " "+server.Marker))
	}))(t)
	want, timestamp := []string{"open the window today", "review the budget on monday", "close the schedule tomorrow"}, uint32(1<<32-48000)
	for _, sentence := range want {
		for i, packet := range speechtest.EncodeOpus(t, speechtest.Synthesize(t, sentence)) {
			if timestamp += 960; i%20 != 19 {
				must.Succeed(t, track.AddPacket(timestamp, packet), track.AddPacket(timestamp, packet))
			}
		}
		timestamp += 48000 * 3600
	}
	if track.Flush(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func FuzzTrack(f *testing.F) {
	f.Add(uint32(1920), speechtest.EncodeOpus(f, audiotest.Tone(440, SampleRate, 0, windowSamples))[0])
	f.Fuzz(func(t *testing.T, step uint32, packet []byte) {
		track := must.Get(NewTrack(func(Segment) {}))(t)
		for i := range uint32(8) {
			_ = track.AddPacket(i*step, packet) // most are invalid
		}
		if n := len(track.segmenter.pcm); n > maxWindows*windowSamples {
			t.Fatalf("%d samples are buffered", n)
		}
	})
}

func TestDTXNoiseNeitherOpensNorProlongsASegment(t *testing.T) {
	const frameDuration = 20 * time.Millisecond
	var now time.Duration
	segments := 0
	track := must.Get(NewTrack(func(s Segment) {
		segments++
		start := time.Duration(segments) * audiotest.DTXPeriod * frameDuration
		if end := start + audiotest.DTXTalkspurt*frameDuration; (now-s.Age-start).Abs() > 2*frameDuration || now-end > 1100*time.Millisecond {
			t.Errorf("the speech from %v to %v is a segment from %v to %v", start, end, now-s.Age, now)
		}
	}))(t)
	for i, packet := range audiotest.EncodeDTX(t) {
		if now = time.Duration(i) * frameDuration; packet != nil {
			must.Succeed(t, track.AddPacket(uint32(960*i), packet))
		}
	}
	if segments != 2 {
		t.Errorf("%d segments, want 2", segments)
	}
}
