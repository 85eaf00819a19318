package compose

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	media "github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func FuzzOpusDuration(f *testing.F) {
	for packet, want := range map[string]time.Duration{"": 0, "\xfc": 20, "\x18": 60, "\x61": 20, "\xfb": 0, "\xfb\x03": 60, "\xfb\x07": 0} {
		if got := parseOpusDuration([]byte(packet)); got != want*time.Millisecond {
			f.Errorf("%x: %v", packet, got)
		}
		f.Add([]byte(packet))
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		if d := parseOpusDuration(packet); d < 0 || d > 120*time.Millisecond {
			t.Error(d)
		}
	})
}

// TestLiveVideoFollowsCodecChange switches between publishers of different codecs and sizes.
func TestLiveVideoFollowsCodecChange(t *testing.T) {
	suite.Require(t, suite.Media)
	l, camera := findFFmpeg(t).NewLive(Grid), VideoSource{Participant: "ann"}
	defer l.Close()
	l.SetParticipants([]LiveParticipant{{ID: "ann", Camera: true}})
	for i, c := range []struct {
		codec         media.Codec
		encoder, size string
	}{{media.VP8, "libvpx", "160x90"}, {media.VP8, "libvpx", "90x160"}, {media.H264, "libx264", "320x180"}, {media.VP9, "libvpx-vp9", "160x90"}, {media.AV1, "libaom-av1", "160x90"}} {
		format, color := "ivf", []string{"white", "gray"}[i%2]
		if c.codec == media.H264 {
			format = "h264"
		}
		data := mediatest.Tool(t, "ffmpeg", "-v", "error", "-f", "lavfi", "-i", "color="+color+":size="+c.size, "-frames:v", "1", "-c:v", c.encoder, "-f", format, "-")
		if format == "ivf" {
			data = data[44:][:binary.LittleEndian.Uint32(data[32:])]
		}
		for tick, deadline, shown := time.Tick(100*time.Millisecond), time.After(time.Minute), false; !shown; {
			select {
			case now := <-tick:
				l.WriteVideo(camera, rtpframe.Frame{Codec: c.codec, Data: data, KeyFrame: true, Arrived: now, Timestamp: uint32(now.Sub(l.start).Milliseconds() * 90)})
			case f := <-l.video[camera].decoded:
				luma := f.frame.pixels[360*1280+640]
				shown = luma > 100 && luma > 200 == (color == "white")
			case <-deadline:
				t.Fatalf("%s at %s was not decoded", c.encoder, c.size)
			}
		}
	}
}

func TestDTXDoesNotShiftLiveAudio(t *testing.T) {
	packets := audiotest.EncodeDTX(t)
	l := findFFmpeg(t).NewLive(Grid)
	defer l.Close()
	for i, packet := range packets {
		if packet != nil {
			arrived := l.start.Add(time.Duration(i) * 20 * time.Millisecond)
			l.WriteAudio("0", "ann", rtpframe.Frame{Codec: media.Opus, Data: packet, Timestamp: uint32(960 * i), Arrived: arrived})
		}
	}
	pcm := make([]int16, 10*sampleRate*channels)
	for tick := (audioTick{}); tick.at < 9*time.Second; {
		select {
		case tick = <-l.audio["0"].decoded:
			copy(pcm[tick.at*sampleRate*channels/time.Second:], tick.samples)
		case <-time.After(time.Minute):
			t.Fatalf("no audio after %v", tick.at)
		}
	}
	if starts := audiotest.FindTalkspurts(pcm, sampleRate*channels); len(starts) != 2 || math.Abs(starts[0]-4) > 0.02 || math.Abs(starts[1]-8) > 0.02 {
		t.Errorf("talkspurts start at %v s, want 4 and 8", starts)
	}
}

func TestLiveViewsFollowLayout(t *testing.T) {
	l := new(FFmpeg).NewLive(Grid)
	defer l.Close()
	people := []LiveParticipant{{ID: "ann", Camera: true}, {ID: "ben", Camera: true}, {ID: "cy"}}
	if views := l.SetParticipants(people); len(views) != 2 || views[VideoSource{"ann", false}].X != 636 {
		t.Errorf("grid: %v", views)
	}
	people = []LiveParticipant{{ID: "ann", Camera: true, Screen: true}, {ID: "ben"}}
	if views := l.SetParticipants(people); len(views) != 2 || views[VideoSource{"ann", true}].X != 1024 || views[VideoSource{"ann", false}].X != 252 {
		t.Errorf("screen share: %v", views)
	}
}

func TestStreamKeyIsNoArgument(t *testing.T) {
	for url, want := range map[string][2]string{
		"rtmp://h/live/s3cret":         {"rtmp://h/", "rtmp_app=live\nrtmp_playpath=s3cret\n"},
		"rtmps://h:443/a/b/s3cret?x=/": {"rtmps://h:443/", "rtmp_app=a/b\nrtmp_playpath=s3cret?x=/\n"},
		"rtmp://h/a/s3cret?x=/":        {"rtmp://h/", "rtmp_app=a\nrtmp_playpath=s3cret?x=/\n"},
		"rtmp://h/a/b/c/s3cret":        {"rtmp://h/", "rtmp_app=a/b\nrtmp_playpath=c/s3cret\n"},
		"rtmp://h/s3cret":              {"rtmp://h/", "rtmp_app=s3cret\n"},
		"rtmp://h/s3cret?x=1":          {"rtmp://h/", "rtmp_app=s3cret?x=1\n"},
		"rtmp://h/a?s3cret/name":       {"rtmp://h/", "rtmp_app=a?s3cret\nrtmp_playpath=name\n"},
	} {
		args, options, err := describeOutput(url)
		if err != nil || args[len(args)-1] != want[0] || options != want[1] || strings.Contains(strings.Join(args, " "), "s3cret") {
			t.Errorf("%s: %q, %q, %v", url, args, options, err)
		}
	}
}
