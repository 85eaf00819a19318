package smoketest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// reportingFFmpeg stands in for ffmpeg. As a decoder, it writes down what the kernel says of it.
const reportingFFmpeg = `#!/bin/sh
case "$*" in
*-encoders) echo ' libx264 ' ;;
*pipe:0*) { echo "$*"; cat /proc/$$/status /proc/$$/environ; } > "$0.$$" && mv "$0.$$" "$0.report" ;;
*) cat <&3 >/dev/null & cat <&4 >/dev/null ;;
esac
`

// The decoders of a root appliance run as nobody, without capabilities or passwords. If nobody cannot
// start ffmpeg they run as root, and doctor says so.
func TestDecodersRunAsNobody(t *testing.T) {
	suite.RequireRoot(t)
	const password, warning = "a-password", "warn decoders"
	for mode, wantedUser := range map[os.FileMode]string{0o755: "65534", 0o700: "0"} {
		dir := lab.TempDir(t)
		ffmpeg := lab.WriteFile(t, filepath.Join(dir, "ffmpeg"), reportingFFmpeg)
		must.Succeed(t, os.Chmod(dir, 0o777), os.Chmod(ffmpeg, mode))
		path := "PATH=" + dir + ":/usr/bin:/bin"
		a := appliancelab.Start(t, lab.Config{TOML: baseTOML + "recording.enabled = true", Env: []string{path}})
		if output := readDoctor(t, a); strings.Contains(output, warning) != (wantedUser == "0") {
			t.Errorf("decoders run as user %s, and doctor says: %s", wantedUser, output)
		}
		export := lab.Command(t, "recording", "export", recordAudio(t, a), filepath.Join(dir, "meeting.mp4"))
		export.Env = []string{path, "PGPASSWORD=" + password, "https_proxy=http://user:" + password + "@" + lab.ReserveAddress(t)}
		_, _, failure := lab.RunCommand(t, nil, export) // the stand-in makes no video
		text, err := os.ReadFile(ffmpeg + ".report")
		if err != nil {
			t.Fatalf("no decoder has run: %s", failure)
		}
		report := string(text)
		expectText(t, report, "-protocol_whitelist pipe ", "Uid:\t"+wantedUser+"\t"+wantedUser+"\t")
		if strings.Contains(report, password) || wantedUser != "0" && findField(report, "CapPrm:") != "0000000000000000" {
			t.Errorf("the decoder has a password or capabilities: %q", report)
		}
	}
}

// recordAudio records an unencrypted meeting, and returns the directory of the recording.
func recordAudio(t *testing.T, a *appliancelab.Appliance) string {
	t.Helper()
	ctx := must.Context(t)
	meeting := must.Get(client.OpenUnguardedMeeting(ctx, a.URL, appliancelab.InsecureTLS(), ""))(t)
	host := must.Get(client.Join(ctx, client.Config{
		URL: a.URL, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, HostToken: meeting.HostToken, Name: "Ann", Plaintext: true,
		Publish: []client.Publication{{Source: wire.Microphone}},
	}))(t)
	defer host.Close()
	must.Succeed(t, host.Connected(ctx), host.StartRecording(ctx))
	var tracks []string
	for ticks := time.Tick(frameInterval); len(tracks) == 0; <-ticks {
		must.Succeed(t, ctx.Err(), host.Local(wire.Microphone).WriteFrame(buildFrame("Ann", wire.Microphone), frameInterval))
		tracks = must.Get(filepath.Glob(filepath.Join(a.DataDir, "recordings", "*", "*.ogg")))(t)
	}
	must.Succeed(t, host.StopRecording(ctx), a.Shutdown())
	return filepath.Dir(tracks[0])
}
