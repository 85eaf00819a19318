package whip

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// splitFrames splits an Annex B stream with one slice per frame into the NAL units of each frame.
func splitFrames(stream string) (frames [][][]byte) {
	var units [][]byte
	for _, unit := range bytes.Split([]byte(stream), []byte{0, 0, 1})[1:] {
		units = append(units, bytes.TrimRight(unit, "\x00"))
		if kind := unit[0] & 0x1f; kind == 1 || kind == 5 {
			frames, units = append(frames, units), nil
		}
	}
	return frames
}

func runTool(t *testing.T, name string, args ...string) string {
	t.Helper()
	suite.SkipIfShort(t)
	suite.RequireTool(t, name)
	out, err := exec.Command(name, append([]string{"-v", "error"}, args...)...).Output()
	if err != nil {
		t.Fatalf("%s %q: %v", name, args, err)
	}
	return string(out)
}

// probeTimes returns the presentation times in milliseconds of a file's packets or decoded frames.
func probeTimes(t *testing.T, path, entry string) (times []int) {
	t.Helper()
	for field := range strings.FieldsSeq(runTool(t, "ffprobe", "-show_entries", entry+"=pts", "-of", "default=nk=1:nw=1", path)) {
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		times = append(times, n)
	}
	return times
}

// recordFrames records what send publishes, and returns the path of the video file.
func (w *world) recordFrames(e *encoder, send func()) string {
	t, conference := w.t, w.node.Conference(w.room)
	t.Helper()
	state, err := conference.StartRecording(t.Context(), sfu.RecordOptions{})
	if err != nil {
		t.Fatal(err)
	}
	// Packets that precede the node's keys are forwarded with the next datagram, and none follows a
	// clip. Stats is also a round trip to the shard, which then has the tap.
	must.WaitFor(t, "the node's side of the handshake", func() bool {
		st, err := w.node.Stats(t.Context())
		return err == nil && st.Transport.HandshakesDone > 0
	})
	send()
	must.WaitFor(w.t, "all packets", func() bool {
		st, err := w.node.Stats(t.Context())
		return err == nil && st.Forward.PacketsIn == e.sequence
	})
	if _, err := conference.StopRecording(t.Context()); err != nil {
		t.Fatal(err)
	}
	var m record.Manifest
	dir := filepath.Join(w.recordings, state.ID)
	must.WaitFor(w.t, "the end of the recording", func() bool {
		m, err = record.ReadManifest(dir)
		return err == nil && len(m.Tracks) > 0 && !slices.ContainsFunc(m.Tracks, func(x *record.TrackEntry) bool { return !x.Ended })
	})
	for _, track := range m.Tracks {
		if len(track.Files) == 1 && track.Files[0].Format == record.FormatMatroska {
			return filepath.Join(dir, track.Files[0].Name)
		}
	}
	manifest, _ := json.Marshal(m)
	t.Fatalf("no playable file in %s", manifest)
	return ""
}

func TestLateViewerAndRecordingGetParameterSets(t *testing.T) {
	for _, offer := range []string{"one-section-no-bundle.sdp", "h264-sprop.sdp"} {
		t.Run(offer, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, nil)
			frames := splitFrames(readCase(t, "h264-sets-once.h264"))
			sets := frames[0][:2]
			e := w.connectEncoder(offer)
			if offer == "h264-sprop.sdp" {
				frames[0] = frames[0][2:]
			}
			e.sendFrame(frames[0]...)
			w.waitForLiveTrack()
			path := w.recordFrames(e, func() {
				for _, frame := range frames[1:] {
					e.sendFrame(frame...)
				}
			})
			if got := probeTimes(t, path, "frame"); len(got) != 5 {
				t.Errorf("decoded frames at %v, want the five from the second IDR frame", got)
			}

			view, found := w.peer(), new(atomic.Bool)
			view.pc.OnTrack(func(track *webrtc.TrackRemote, _ *webrtc.RTPReceiver) {
				for {
					p, _, err := track.ReadRTP()
					if err != nil {
						return
					}
					if bytes.Contains(p.Payload, sets[0]) && bytes.Contains(p.Payload, sets[1]) {
						found.Store(true)
						return
					}
				}
			})
			w.watch(view)
			must.WaitFor(w.t, "the parameter sets at the viewer", func() bool {
				e.sendFrame(frames[5]...)
				return found.Load()
			})
		})
	}
}

func TestBFramesKeepTheirTimestamps(t *testing.T) {
	t.Parallel()
	const file = "testdata/h264-b-frames.mkv"
	want := probeTimes(t, file, "packet")
	frames := splitFrames(runTool(t, "ffmpeg", "-i", file, "-c", "copy", "-f", "h264", "-"))
	w := newWorld(t, nil)
	e := w.connectEncoder("one-section-no-bundle.sdp")
	path := w.recordFrames(e, func() {
		for i, frame := range frames {
			e.sendFrameAt(uint32(want[i]*90), frame...)
		}
	})
	if got := probeTimes(t, path, "packet"); !slices.Equal(got, want) || slices.IsSorted(want) {
		t.Errorf("recorded at %v, want %v", got, want)
	}
	must.WaitFor(w.t, "the warning", func() bool { return w.log.contains("has B-frames") })
}

func TestIntraRefreshIsRecordedFromRecoveryPoint(t *testing.T) {
	t.Parallel()
	frames := splitFrames(readCase(t, "h264-intra-refresh.h264"))
	w := newWorld(t, nil)
	e := w.connectEncoder("one-section-no-bundle.sdp")
	e.sendFrame(frames[0]...)
	w.waitForLiveTrack()
	path := w.recordFrames(e, func() {
		for _, frame := range frames[1:] {
			e.sendFrame(frame...)
		}
	})
	if got := probeTimes(t, path, "frame"); len(got) < len(frames)/4 {
		t.Errorf("%d of %d frames decode", len(got), len(frames))
	}
	must.WaitFor(w.t, "the warning", func() bool { return w.log.contains("intra refresh") })
}
