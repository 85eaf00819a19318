package appliancetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	meeting "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// publishSignal repeats the test signal until the test ends.
func publishSignal(t *testing.T, c *meeting.Client, signal *mediatest.Signal) {
	var senders sync.WaitGroup
	t.Cleanup(senders.Wait)
	start := time.Now()
	for source, frames := range map[wire.Source][][]byte{wire.Camera: signal.Frames, wire.Microphone: signal.Sounds} {
		each := mediatest.Seconds * time.Second / time.Duration(len(frames))
		senders.Go(func() {
			for i := 0; t.Context().Err() == nil; i++ {
				<-time.After(time.Until(start.Add(time.Duration(i) * each)))
				_ = c.Local(source).WriteFrame(frames[i%len(frames)], each) // the client may have left
			}
		})
	}
}

// TestLiveStream streams to ffmpeg as an RTMP server and to an HLS directory, across an upgrade.
func TestLiveStream(t *testing.T) {
	suite.Require(t, suite.Media)
	t.Parallel()
	const key = "s3cret-key"
	dir, work, address, signal := lab.TempDir(t), lab.TempDir(t), lab.ReserveAddress(t), mediatest.NewSignal(t)
	must.Succeed(t, os.Chmod(work, 0o755)) // for the user of the connector
	s := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: "[streaming]\ndestinations = [\"tube=rtmp://" + address + "/live/\", \"site=" + work + "/hls\"]\n"})
	keyFile := lab.WriteFile(t, filepath.Join(work, "key"), key+"\n")
	ctl := func(want string, args ...string) {
		t.Helper()
		if out, _ := lab.RunCombined(t, append([]string{"ctl", "-data", dir}, args...)...); !strings.Contains(out, want) || strings.Contains(out, key) {
			t.Fatalf("ctl %v: %s, want %q\n%s", args, out, want, s.Log())
		}
	}
	join := func(level meeting.E2EELevel) (string, *meeting.Client) {
		room := must.Get(meeting.OpenUnguardedMeeting(t.Context(), s.URL, appliancelab.InsecureTLS(), ""))(t)
		c := must.Get(meeting.Join(t.Context(), meeting.Config{
			URL: s.URL, Room: room.Room, HostToken: room.HostToken, Name: "Ann", TLS: appliancelab.InsecureTLS(), E2EE: level, Plaintext: true,
			Publish: []meeting.Publication{{Source: wire.Microphone}, {Source: wire.Camera}},
		}))(t)
		t.Cleanup(func() { _ = c.Close() })
		return room.Room, c
	}
	must.WaitFor(t, "the connector", func() bool {
		out, _ := lab.RunCombined(t, "ctl", "-data", dir, "stream", "connectors")
		return strings.Contains(out, "tube (127.0.0.1), site (HLS)")
	})
	secret, _ := join(meeting.E2EEPreferred)
	ctl("required", "encryption", "set", secret, "required")
	ctl("end-to-end encryption", "stream", "start", secret, "site")

	room, host := join(meeting.E2EEPreferred)
	isBroadcast := func() bool {
		return slices.ContainsFunc(host.Roster(), func(p wire.Participant) bool { return p.Broadcast })
	}
	publishSignal(t, host, signal)
	ctl("no destination of that name", "stream", "start", room, "rtmp://"+address+"/live/x")
	ctl("failed (destination)", "stream", "start", room, "tube", "-key-file", keyFile) // nothing listens yet

	received := filepath.Join(work, "received.flv")
	listen := func(seconds, file string) (waitForEnd func()) {
		listener := lab.StartProcess(t, nil, exec.Command("ffmpeg", "-v", "debug", "-listen", "1", "-i", "rtmp://"+address+"/live/"+key, "-t", seconds, "-c", "copy", file))
		must.WaitFor(t, "ffmpeg to listen", func() bool { return strings.Contains(listener.Output(), "Opening '") })
		return func() {
			must.WaitFor(t, "the RTMP server to hang up", func() bool { return strings.Contains(listener.Output(), "muxing overhead") })
			if strings.Contains(listener.Output(), "Unexpected stream") {
				t.Error("the RTMP server got another key")
			}
		}
	}
	waitForEnd := listen("20", received)
	ctl("live", "stream", "start", room, "tube", "-key-file", keyFile)
	must.WaitFor(t, "the host to see the broadcast", isBroadcast)
	ctl("already has a stream", "stream", "start", room, "site")
	for _, file := range must.Get(filepath.Glob("/proc/*/cmdline"))(t) {
		if line, _ := os.ReadFile(file); strings.Contains(string(line), key) && !strings.Contains(string(line), "-listen") { // the process may have exited
			t.Errorf("a command line has the key: %q", line)
		}
	}
	waitForEnd()
	listen("1", filepath.Join(work, "retried.flv"))() // the connector tries again
	ctl("stopped", "stream", "stop", room)
	must.WaitFor(t, "the broadcast to end", func() bool { return !isBroadcast() })
	// The signal turns white when its tone begins.
	onsets := string(mediatest.Tool(t, "ffmpeg", "-i", received, "-vf", "crop=320:240,blackdetect=d=1:pix_th=0.05", "-af", "silencedetect=n=-30dB:d=1", "-f", "null", "-"))
	parse := func(pattern string) (times []time.Duration) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(onsets, -1) {
			times = append(times, must.Get(time.ParseDuration(m[1]+"s"))(t))
		}
		return times
	}
	flashes, beeps := parse(`black_end:([0-9.]+)`), parse(`silence_end: ([0-9.]+)`)
	t.Logf("flashes %v, beeps %v", flashes, beeps)
	if !slices.ContainsFunc(flashes, func(flash time.Duration) bool {
		return flash < 19*time.Second && slices.ContainsFunc(beeps, func(beep time.Duration) bool { return (flash - beep).Abs() < 150*time.Millisecond })
	}) {
		t.Error("no flash is in sync with a beep")
	}

	playlist := filepath.Join(work, "hls", "index.m3u8")
	hasPlaylist := func() bool { _, err := os.Stat(playlist); return err == nil }
	ctl("live", "stream", "start", room, "site")
	must.WaitFor(t, "a playlist", hasPlaylist)
	ctl("", "node", "upgrade")
	if err := os.Remove(playlist); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(t, "the successor's playlist", hasPlaylist)
	ctl("stopped", "stream", "stop", room)
	must.WaitFor(t, "the broadcast to end", func() bool { return !isBroadcast() })
	if codecs := string(mediatest.Tool(t, "ffprobe", "-v", "error", "-show_entries", "stream=codec_name", "-of", "csv=p=0", must.Get(filepath.Glob(filepath.Join(work, "hls", "*.ts")))(t)[0])); !strings.Contains(codecs, "h264\naac") {
		t.Errorf("HLS has %q", codecs)
	}

	ctl("live", "stream", "start", room, "site")
	if err := host.Leave(t.Context()); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(t, "the stream to end with the meeting", func() bool { _, err := lab.RunCombined(t, "ctl", "-data", dir, "stream", room); return err != nil })
	ctl("stream.started", "activity")
	if _, err := os.Stat(filepath.Join(datadir.Streaming(dir), datadir.StreamingState)); err == nil || strings.Contains(s.Log(), key) {
		t.Errorf("a state file is left (%v), or the log has the key:\n%s", err, s.Log())
	}
}
