package compose

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func findFFmpeg(t *testing.T) *FFmpeg {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ffmpeg")
	f, err := FindFFmpeg(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// fixture builds one part of a recording.
type fixture struct {
	t   *testing.T
	dir string
	record.Manifest
}

func newFixture(t *testing.T, start, seconds float64) *fixture {
	at := time.Unix(1.8e9, 0).Add(toDuration(start))
	return &fixture{t, t.TempDir(), record.Manifest{Version: 1, StartedAt: at, UpdatedAt: at.Add(toDuration(seconds))}}
}

// add encodes a lavfi source as a track.
func (f *fixture) add(name, source string, offset, seconds float64, graph string) *record.TrackEntry {
	track := &record.TrackEntry{Participant: name, Name: name, Source: source, Kind: "video", OffsetSeconds: offset, Ended: true}
	file, codec := &record.FileEntry{Name: fmt.Sprint(len(f.Tracks), ".webm"), DurationSeconds: seconds}, []string{"-c:v", "libvpx", "-deadline", "realtime", "-fps_mode", "passthrough"}
	if source == "microphone" {
		track.Kind, file.Name, codec = "audio", file.Name+".ogg", []string{"-c:a", "libopus"}
	} else if _, s, ok := strings.Cut(graph, "size="); ok {
		_, _ = fmt.Sscanf(s, "%dx%d", &file.Width, &file.Height)
	}
	mediatest.Tool(f.t, "ffmpeg", append(append([]string{"-v", "error", "-f", "lavfi", "-i", graph, "-t", fmt.Sprint(seconds)}, codec...), filepath.Join(f.dir, file.Name))...)
	track.Files, f.Tracks = []*record.FileEntry{file}, append(f.Tracks, track)
	return track
}

func (f *fixture) save() string {
	text, _ := json.Marshal(f.Manifest)
	if err := os.WriteFile(filepath.Join(f.dir, "manifest.json"), text, 0o600); err != nil {
		f.t.Fatal(err)
	}
	return f.dir
}

// output is a decoded export, with the video reduced to 64x36 RGB.
type output struct{ video, audio []byte }

func decodeOutput(t *testing.T, path string) output {
	return output{
		mediatest.Tool(t, "ffmpeg", "-v", "error", "-i", path, "-s", "64x36", "-pix_fmt", "rgb24", "-f", "rawvideo", "-"),
		mediatest.Tool(t, "ffmpeg", "-v", "error", "-i", path, "-ac", "1", "-f", "s16le", "-"),
	}
}

// color names the pixel at a position of the 1280x720 output.
func (o output) color(seconds float64, x, y int) string {
	p := o.video[((int(seconds*frameRate)*36+y/20)*64+x/20)*3:]
	return [8]string{"dark", "red", "lime", "yellow", "blue", "magenta", "cyan", "white"}[p[0]>>7|p[1]>>7<<1|p[2]>>7<<2]
}

// hasTone reports whether the 40 ms from a time on contain a frequency.
func (o output) hasTone(seconds, hz float64) bool {
	var re, im float64
	for i := range tickSamples {
		s := float64(int16(binary.LittleEndian.Uint16(o.audio[2*(int(seconds*sampleRate)+i):])))
		sin, cos := math.Sincos(2 * math.Pi * hz * float64(i) / sampleRate)
		re, im = re+s*cos, im+s*sin
	}
	return math.Hypot(re, im)/tickSamples > 300
}

func export(t *testing.T, layout Layout, parts ...string) (o output, warnings []error) {
	x := Export{Parts: parts, Output: filepath.Join(t.TempDir(), "a:b.mp4"), Layout: layout, Warn: func(err error) { warnings = append(warnings, err) }}
	if _, err := findFFmpeg(t).Export(t.Context(), x); err != nil {
		t.Fatal(err)
	}
	return decodeOutput(t, "file:"+x.Output), warnings
}

// Row C8: the composed video has each track at its time.
func TestExportKeepsSync(t *testing.T) {
	suite.Require(t, suite.Media)
	const ben = `Ben',drawtext=text=%{eif\:1\:d};[x] -y 山田`
	first := newFixture(t, 0, 4)
	// Ann's tracks began before the recording. Her camera sends nothing for a second, and turns white with her tone.
	first.add("Ann", "camera", -0.2, 4.2, "color=red:size=160x90:rate=30,drawbox=color=white:t=fill:enable='gte(t,1.6)',select='not(between(t,0.4,1.4))'").
		Mutes = []record.Span{{AtSeconds: 2.2, Seconds: 0.4}}
	first.add("Ann", "microphone", -0.2, 4.2, "aevalsrc='0.2*sin(2*PI*500*t)*gte(t,1.6)':s=48000")
	first.add(ben, "camera", 1, 3, "color=blue:size=90x160:rate=15")
	first.add(ben, "microphone", 1, 3, "sine=800:r=48000")
	first.add(ben, "screen", 3, 0.2, "color=lime:size=320x180:rate=5").EndSeconds = 3.6
	second := newFixture(t, 4.4, 1.6) // after a takeover
	second.add("Ann", "camera", 0, 1.6, "color=red:size=160x90:rate=30,drawbox=color=yellow:t=fill:enable='gte(t,0.6)'")
	second.add("Ann", "microphone", 0, 1.6, "aevalsrc='0.2*sin(2*PI*1200*t)*gte(t,0.6)':s=48000")

	o, warnings := export(t, Grid, first.save(), second.save())
	if frames := len(o.video) / (64 * 36 * 3); frames != 6*frameRate || math.Abs(float64(len(o.audio))/2/sampleRate-6) > 0.05 || len(warnings) > 0 {
		t.Fatalf("%d frames, %d bytes of audio, warnings %v", frames, len(o.audio), warnings)
	}
	for _, c := range []struct {
		what    string
		seconds float64
		x, y    int
		want    string
	}{
		{"alone, through a gap", 0.9, 1200, 100, "red"},
		{"late joiner", 1.06, 960, 360, "blue"},
		{"top of a portrait camera", 1.5, 960, 210, "blue"},
		{"beside a portrait camera", 1.5, 760, 360, "dark"},
		{"before the flash", 1.34, 320, 300, "red"},
		{"flash", 1.46, 320, 300, "white"},
		{"muted camera", 2.2, 320, 260, "dark"},
		{"unmuted camera", 2.5, 320, 260, "white"},
		{"still screen", 3.5, 500, 360, "lime"},
		{"camera beside the screen", 3.5, 1160, 260, "white"},
		{"after the screen", 3.7, 320, 260, "white"},
		{"second part", 4.94, 320, 260, "red"},
		{"flash in the second part", 5.06, 320, 260, "yellow"},
	} {
		if got := o.color(c.seconds, c.x, c.y); got != c.want {
			t.Errorf("%s: %s at %v s, want %s", c.what, got, c.seconds, c.want)
		}
	}
	for hz, onset := range map[float64]float64{800: 1, 500: 1.4, 1200: 5} {
		if o.hasTone(onset-0.05, hz) || !o.hasTone(onset+0.01, hz) {
			t.Errorf("%v Hz does not begin at %v s", hz, onset)
		}
	}
	if !o.hasTone(2, 500) || !o.hasTone(2, 800) {
		t.Error("two speakers are not mixed")
	}
}

func TestSpeakerLayoutSurvivesDamagedFiles(t *testing.T) {
	suite.Require(t, suite.Media)
	f := newFixture(t, 0, 3)
	for i, name := range []string{"red", "blue"} {
		f.add(name, "camera", 0, 3, "color="+name+":size=160x90:rate=5")
		f.add(name, "microphone", float64(i)*1.5, 1.5, "sine=500:r=48000")
	}
	f.Tracks = append(f.Tracks, nil, &record.TrackEntry{Kind: "audio", Files: []*record.FileEntry{
		nil, {Name: "../outside", DurationSeconds: 1}, {Name: "manifest.json", DurationSeconds: 1}, {Name: "x.rtp", Opaque: true},
	}})
	o, warnings := export(t, Speaker, f.save())
	if a, b := o.color(1, 500, 300), o.color(2.9, 500, 300); a != "red" || b != "blue" || len(warnings) != 3 {
		t.Errorf("the main area is %s, then %s; warnings %v", a, b, warnings)
	}
	x := Export{Parts: []string{f.dir}, Output: filepath.Join(t.TempDir(), "out.mp4"), MaxBytes: 2000, Warn: func(error) {}}
	_, err := findFFmpeg(t).Export(t.Context(), x)
	if left, _ := os.ReadDir(filepath.Dir(x.Output)); !errors.Is(err, ErrTooLarge) || len(left) > 0 {
		t.Errorf("over the limit: %v, left %v", err, left)
	}
}

func TestLabelsAreText(t *testing.T) {
	f, widths := findFFmpeg(t), map[string]int{}
	for _, name := range []string{"1", "%{eif:1:d}", `':x=\,[a];`} {
		label, err := f.renderLabel(t.Context(), name)
		if err != nil {
			t.Fatal(name, err)
		}
		widths[name] = label.width
	}
	if widths["1"] == 0 || widths["%{eif:1:d}"] < 3*widths["1"] || widths[`':x=\,[a];`] < 2*widths["1"] {
		t.Errorf("widths %v", widths)
	}
}

func TestMissingFFmpeg(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := FindFFmpeg(t.Context()); !errors.Is(err, ErrNoFFmpeg) {
		t.Error(err)
	}
}

func TestTilesFitAndIncludeSpeaker(t *testing.T) {
	videos := []*frame{newFrame(size{2, 720}), newFrame(size{1280, 2}), newFrame(size{90, 160}), nil}
	canvas := newCanvas(func(string) plane {
		return plane{labelSize, labelSize.width, make([]byte, labelSize.width*labelSize.height)}
	})
	for _, layout := range []Layout{Grid, Speaker} {
		for _, screens := range []int{0, 1, 5} {
			var tiles []tile
			for n := range 32 {
				speaker := strconv.Itoa(n)
				tiles = append(tiles, tile{participant: speaker, screen: n < screens, video: func() *frame { return videos[n%4] }})
				placed, found := arrange(layout, tiles, speaker), n < screens
				for i, a := range placed {
					found = found || a.participant == speaker
					for _, b := range placed[:i] {
						if a.x < b.x+b.width && b.x < a.x+a.width && a.y < b.y+b.height && b.y < a.y+a.height {
							t.Fatalf("%s, %d tiles: %v overlaps %v", layout, n+1, a.rect, b.rect)
						}
					}
					if a.x < 0 || a.y < 0 || a.x+a.width > outputSize.width || a.y+a.height > outputSize.height || (a.x|a.y|a.width|a.height)&1 != 0 {
						t.Fatalf("%s, %d tiles: %v", layout, n+1, a.rect)
					}
				}
				if canvas.draw(placed); !found {
					t.Fatalf("%s, %d tiles: the speaker is missing", layout, n+1)
				}
			}
		}
	}
}

func TestVideoHasOnlyTheMainRoom(t *testing.T) {
	findFFmpeg(t)
	f := newFixture(t, 0, 3)
	f.add("Ann", "camera", 0, 3, "color=red:size=320x180")
	f.add("Bob", "microphone", 0, 1, "sine=880")
	f.add("Bob", "microphone", 1, 1, "sine=880").Breakout = "b1"
	f.add("Bob", "microphone", 2, 1, "sine=880")
	o, _ := export(t, Grid, f.save())
	for seconds, isPresent := range map[float64]bool{0.5: true, 1.5: false, 2.5: true} {
		// Ann fills the frame while she is alone.
		if hasTile := o.color(seconds, 1000, 300) != "red"; o.hasTone(seconds, 880) != isPresent || hasTile != isPresent {
			t.Errorf("at %v s, Bob is heard: %t, and has a tile: %t", seconds, o.hasTone(seconds, 880), hasTile)
		}
	}
}
