package prompt

import (
	"bytes"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

func sine(rate int, hertz float64, count int) Audio {
	a := Audio{Rate: rate, Samples: make([]int16, count)}
	for i := range a.Samples {
		a.Samples[i] = int16(10000 * math.Sin(2*math.Pi*hertz*float64(i)/float64(rate)))
	}
	return a
}

func encodeWAV(a Audio) []byte {
	b := le.AppendUint32([]byte("RIFF"), uint32(36+2*len(a.Samples)))
	b = append(b, "WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00"...)
	b = le.AppendUint32(le.AppendUint32(b, uint32(a.Rate)), uint32(2*a.Rate))
	b = le.AppendUint32(append(b, "\x02\x00\x10\x00data"...), uint32(2*len(a.Samples)))
	for _, s := range a.Samples {
		b = le.AppendUint16(b, uint16(s))
	}
	return b
}

// rmsError compares two signals away from their ends.
func rmsError(a, b []int16) float64 {
	sum, count := 0.0, min(len(a), len(b))-200
	for i := 100; i < 100+count; i++ {
		d := float64(a[i]) - float64(b[i])
		sum += d * d
	}
	return math.Sqrt(sum / float64(count))
}

func writeFiles(t *testing.T, files map[string][]byte) string {
	t.Helper()
	dir := t.TempDir()
	for name, data := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func mustLoad(t *testing.T, dir string) *Library {
	t.Helper()
	l, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestEveryPromptHasTextAndAudio(t *testing.T) {
	texts, err := os.ReadFile("prompts.tsv")
	if err != nil {
		t.Fatal(err)
	}
	var listed []Name
	for line := range strings.Lines(string(texts)) {
		name, _, _ := strings.Cut(line, "\t")
		listed = append(listed, Name(name))
	}
	if !slices.Equal(append(listed, EntryTone, ExitTone), Names) {
		t.Errorf("prompts.tsv lists %v, want %v", listed, Names)
	}
	l := mustLoad(t, "")
	for _, language := range Languages {
		for _, name := range listed {
			samples := l.Samples(language, name, 8000)
			if len(samples) < 3000 || len(samples) > 8*8000 {
				t.Fatalf("%s/%s has %d samples", language, name, len(samples))
			}
			if level := rmsError(samples, make([]int16, len(samples))); level < 2500 || level > 4500 {
				t.Errorf("%s/%s has an RMS level of %.0f, want about 3277", language, name, level)
			}
		}
	}
}

// The prompts have content above the telephone band, and are decoded only when needed.
func TestPromptsAreWideband(t *testing.T) {
	l := mustLoad(t, "")
	for key, c := range l.clips {
		if len(c.source.Samples)+len(c.byRate) > 0 {
			t.Fatalf("%v is in memory before its first use", key)
		}
	}
	for _, language := range Languages {
		wide := Audio{Rate: 16000, Samples: l.Samples(language, EnterCode, 16000)}
		if high := rmsError(wide.Samples, wide.Resample(10000).Resample(16000).Samples); high < 50 {
			t.Errorf("%s: the RMS level above 4.6 kHz is %.0f", language, high)
		}
	}
}

func TestOptionalPromptsFollowReplacements(t *testing.T) {
	tone := encodeWAV(sine(8000, 440, 800))
	l := mustLoad(t, writeFiles(t, map[string][]byte{"en/enter-code.wav": tone, "en/joined.wav": tone, "ja/enter-code.wav": tone, "ja/greeting.wav": tone}))
	p := l.NewPlayer("en", 8000)
	if p.Play(Greeting, First); p.MeasureQueue() != 0 {
		t.Error("built-in prompts play beside the operator's")
	}
	if len(l.Samples("ja", Greeting, 8000)) != 800 || l.Samples("ja", First, 8000) == nil {
		t.Error("the operator's greeting or an unaffected prompt is missing")
	}
}

func TestReplacementDirectory(t *testing.T) {
	tone := encodeWAV(sine(44100, 440, 44100))
	l := mustLoad(t, writeFiles(t, map[string][]byte{
		"JA/Goodbye.WAV": tone, "JA/._goodbye.wav": {1}, "JA/Thumbs.db": {1}, ".DS_Store": {1}, "__MACOSX/._JA": {1},
	}))
	if e := rmsError(l.Samples("ja", Goodbye, 16000), sine(16000, 440, 16000).Samples); e > 20 {
		t.Errorf("the replacement differs from the tone by %.0f", e)
	}
	if !slices.Equal(l.Samples("en", Goodbye, 8000), mustLoad(t, "").Samples("fr", Goodbye, 8000)) {
		t.Error("the English prompt changed, or is not the default")
	}

	for _, tt := range []struct {
		file string
		data []byte
		want string
	}{
		{"en/godbye.wav", tone, "en/godbye.wav: unknown prompt"},
		{"goodbye.wav", tone, "subdirectories en and ja"},
		{"english/goodbye.wav", tone, "subdirectories en and ja"},
		{"en/goodbye.wav", []byte("ID3 an MP3 file with another name"), "not a WAV file"},
		{"en/goodbye.wav", tone[:1000], "truncated"},
		{"en/goodbye.wav", tone[:36], "no data chunk"},
		{"en/goodbye.wav", encodeWAV(Audio{Rate: 8000}), "no samples"},
		{"en/goodbye.wav", encodeWAV(sine(4000, 440, 100)), "sample rate is 4000"},
		{"en/goodbye.wav", encodeWAV(sine(8000, 440, 61*8000)), "longer than 60 seconds"},
	} {
		_, err := Load(writeFiles(t, map[string][]byte{tt.file: tt.data}))
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: error %v, want %q", tt.file, err, tt.want)
		}
	}
	if _, err := Load(filepath.Join(t.TempDir(), "missing")); err == nil {
		t.Error("a missing directory is accepted")
	}
}

// ffmpeg writes to a pipe here, so the files also lack their sizes and have a LIST chunk.
func TestEncodingsWrittenByFFmpeg(t *testing.T) {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ffmpeg")
	want := sine(8000, 440, 4000)
	for _, options := range []string{
		"-c:a pcm_u8", "-c:a pcm_s16le -ar 22050", "-c:a pcm_s24le -ar 96000 -af pan=stereo|c0=c0|c1=c0",
		"-c:a pcm_s32le -rf64 always", "-c:a pcm_f32le -ar 48000", "-c:a pcm_f64le", "-c:a pcm_alaw", "-c:a pcm_mulaw",
	} {
		cmd := exec.Command("ffmpeg", strings.Fields("-v error -i - "+options+" -f wav -")...)
		cmd.Stdin = bytes.NewReader(encodeWAV(want))
		data, err := cmd.Output()
		if err != nil {
			t.Fatalf("ffmpeg %s: %v", options, err)
		}
		got, err := ParseWAV(data)
		if err != nil {
			t.Fatalf("%s: %v", options, err)
		}
		samples := got.Resample(8000).Samples
		if e := rmsError(samples, want.Samples); len(samples) < 3990 || len(samples) > 4010 || e > 170 {
			t.Errorf("%s: %d samples with an RMS error of %.0f", options, len(samples), e)
		}
	}
}

func TestResampleRemovesAliases(t *testing.T) {
	got := sine(48000, 5000, 48000).Resample(8000).Samples
	if level := rmsError(got, make([]int16, len(got))); level > 10 {
		t.Errorf("a 5 kHz tone has an RMS level of %.0f at 8 kHz", level)
	}
}

func TestPlayer(t *testing.T) {
	l := mustLoad(t, "")
	p := l.NewPlayer("ja", 8000)
	p.Play(Joined)
	p.Stop()
	p.Play(Muted, Goodbye)
	var got, want []int16
	for _, name := range []Name{Muted, Goodbye} {
		want = append(append(want, make([]int16, 2400)...), l.Samples("ja", name, 8000)...)
		want = append(want, make([]int16, (160-len(want)%160)%160)...)
	}
	for len(p.Idle()) == 0 && len(got) <= len(want) {
		frame := make([]int16, 160)
		p.Mix(frame)
		got = append(got, frame...)
	}
	if !slices.Equal(got, want) {
		t.Errorf("played %d samples that differ from the %d of the prompts", len(got), len(want))
	}
	if p.Play(Joined); len(p.Idle()) != 0 {
		t.Error("the player is idle with a prompt in its queue")
	}
	frame := make([]int16, 160)
	if n := testing.AllocsPerRun(500, func() { p.Mix(frame) }); n != 0 {
		t.Errorf("Mix allocates %v times", n)
	}
}

func TestInterruptKeepsRecordingNotices(t *testing.T) {
	p := mustLoad(t, "").NewPlayer("en", 8000)
	p.Play(Joined, RecordingStarted, Muted)
	p.Mix(make([]int16, 8000))
	if p.Interrupt(); len(p.queue) != 1 || p.queue[0].name != RecordingStarted || p.queue[0].pause == 0 {
		t.Errorf("%d prompts are queued, or the notice has begun", len(p.queue))
	}
}

func FuzzParseWAV(f *testing.F) {
	f.Add(encodeWAV(sine(11025, 440, 50)))
	f.Fuzz(func(t *testing.T, data []byte) {
		if a, err := ParseWAV(data); err == nil {
			if len(a.Samples) == 0 || len(a.Samples) > len(data) {
				t.Fatalf("%d samples from %d bytes", len(a.Samples), len(data))
			}
			a.Resample(16000)
		}
	})
}
