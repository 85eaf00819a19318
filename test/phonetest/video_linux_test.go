package phonetest

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const patientConfig = "media_timeout_seconds = 300\n"

func admitCaller(t *testing.T, host *siptest.Host, count int) wire.Participant {
	t.Helper()
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
	return host.AwaitTelephones(t, count)[count-1]
}

func awaitCamera(t *testing.T, host *siptest.Host, caller string, muted bool) (track string) {
	t.Helper()
	host.AwaitParticipant(t, caller, "the caller's camera", func(p wire.Participant) bool {
		return slices.ContainsFunc(p.Tracks, func(c wire.Track) bool {
			track = c.ID
			return c.Source == wire.Camera && c.Live && c.Muted == muted
		})
	})
	return track
}

// A11: room systems in an encrypted meeting see the speaker or the screen, and only while they take part.
func TestRoomSystemsFollowTheMeeting(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := startAppliance(t, patientConfig)
	m, host := joinRequiredMeeting(t, a)
	publishVideo(t, host, wire.Camera, "h")
	ann, ben := newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'a'), newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'b')
	ann.offerVideo(t, withPLI)
	host.AwaitKnock(t)
	ann.expectNoVideo(t)
	annID := admitCaller(t, host, 1).ID
	ann.awaitVideo(t, 'h')
	ann.Heard().AwaitTones(t, hostTone, nil)

	ben.line = siptest.NewLine(t)
	ben.offerVideo(t, withPLI)
	benID := admitCaller(t, host, 2).ID
	ben.line.PlayTone(5 * time.Minute)
	host.Heard(benID).AwaitTones(t, []int{siptest.PhoneTone}, nil)
	ann.awaitVideo(t, 'b')
	ben.awaitVideo(t, 'h')
	screen := publishVideo(t, host, wire.Screen, "s")
	ann.awaitVideo(t, 's')
	must.Succeed(t, host.Unpublish(t.Context(), screen))
	ann.awaitVideo(t, 'b')

	must.Succeed(t, host.MuteOther(t.Context(), benID, awaitCamera(t, host, benID, false)))
	ann.awaitVideo(t, 'h')
	ben.offerVideo(t, withPLI+"a=inactive\r\n")
	ben.offerVideo(t, withPLI)
	ben.awaitVideo(t, 'h')
	awaitCamera(t, host, benID, true)
	ben.Press(t, "*4")
	ann.awaitVideo(t, 'b')

	must.Succeed(t, host.OpenBreakouts(t.Context(), 0, wire.BreakoutPlan{Name: "Aside", Participants: []string{annID, benID}}))
	ben.awaitVideo(t, 'a')
	ann.awaitVideo(t, 'b')
	must.Succeed(t, host.Move(t.Context(), benID, ""))
	ann.awaitBlank(t)
	ben.awaitVideo(t, 'h')

	must.Succeed(t, host.CloseBreakouts(t.Context(), 0))
	ann.awaitVideo(t, 'b')
	must.Succeed(t, host.Remove(t.Context(), annID))
	ann.Heard().AwaitPrompt(t, "en", prompt.Removed)
	ann.expectNoVideo(t)
	if ann.frames['a'].Load()+ben.frames['b'].Load() > 0 {
		t.Error("an endpoint has seen itself")
	}
}

// A11: re-INVITEs add, limit and remove the video of an endpoint that has no RTCP feedback.
func TestVideoIsRenegotiated(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := startAppliance(t, patientConfig)
	m, host := joinRequiredMeeting(t, a)
	publishVideo(t, host, wire.Camera, "qhf")
	e := newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'a')
	e.sendOffer(t, "m=video 9 RTP/AVP 34\r\n")
	caller := admitCaller(t, host, 1)
	awaitProblem := func(problem string) {
		t.Helper()
		host.AwaitParticipant(t, caller.ID, "the problem "+problem, func(p wire.Participant) bool { return p.Video != nil && p.Video.Problem == problem })
	}
	awaitProblem("codec")
	must.Succeed(t, host.Mute(t.Context(), host.Local(wire.Microphone), true))
	e.Heard().AwaitPrompt(t, "en", prompt.VideoUnsupported)

	e.offerVideo(t, "a=fmtp:100 max-fs=1620\r\n")
	request := e.AwaitRequest(t, "INFO")
	if !strings.Contains(request.Body, "<picture_fast_update") {
		t.Fatalf("INFO: %s", request.Body)
	}
	e.keyFrameDue.Store(true)
	e.awaitVideo(t, 'h')
	if caller = host.AwaitTelephones(t, 1)[0]; caller.Connector == "" || e.frames['f'].Load() > 0 {
		t.Errorf("the caller has lost its admission, or got frames that are too large: %+v", caller)
	}
	const contentType = "Content-Type: application/media_control+xml"
	keyFrames := e.keyFrames.Load()
	e.Expect(t, 400, "INFO", "<media_control>", contentType)
	e.Expect(t, 200, "INFO", request.Body, contentType)
	must.WaitFor(t, "a key frame", func() bool { return e.keyFrames.Load() > keyFrames })

	e.offerVideo(t, withPLI)
	e.awaitVideo(t, 'f')
	awaitCamera(t, host, caller.ID, false)
	e.offerVideo(t, "b=TIAS:100000\r\n"+withPLI)
	e.awaitVideo(t, 'q')
	e.offerVideo(t, "a=fmtp:100 max-fs=99\r\n"+withPLI)
	awaitProblem("sender-limit")
	e.awaitBlank(t)

	e.sendOffer(t, "m=video 0 RTP/AVP 100\r\n")
	awaitCamera(t, host, caller.ID, true)
	host.AwaitParticipant(t, caller.ID, "a roster entry without video", func(p wire.Participant) bool { return p.Video == nil })
	e.Expect(t, 200, "BYE", "")
	if c := awaitCDR(t, a, m.Room, nil); c.Media.Video != "vp8" || c.Media.VideoProblem != "sender-limit" {
		t.Errorf("CDR: %+v", c.Media)
	}
}

// A screen without frames stays, unless the SFU withholds them because they exceed the endpoint's bit rate.
func TestVideoOfStillScreenStays(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := startAppliance(t, patientConfig)
	m, host := joinRequiredMeeting(t, a)
	publishVideo(t, host, wire.Camera, "h")
	screen, err := host.Publish(t.Context(), client.Publication{Source: wire.Screen})
	must.Succeed(t, err)
	var frameBytes atomic.Int64
	frameBytes.Store(600)
	repeatEachFrame(t, func() {
		if size, key := int(frameBytes.Load()), false; size > 0 {
			if len(screen.KeyFrames()) > 0 {
				_, key = <-screen.KeyFrames()
			}
			_ = screen.WriteFrame(newVideoFrame(key, 's', 320, size), videoFrameTime)
		}
	})
	e := newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'a')
	e.offerVideo(t, "b=TIAS:200000\r\n"+withPLI)
	admitCaller(t, host, 1)
	e.awaitVideo(t, 's')

	frameBytes.Store(0)
	countOthers := func() int64 { return e.frames['h'].Load() + e.frames[blankLabel].Load() }
	before := countOthers()
	if awaitIncrease(t, "twelve seconds of the endpoint's frames", &e.sent, 120); countOthers() != before {
		t.Error("the still screen has been replaced")
	}
	frameBytes.Store(600)
	e.awaitVideo(t, 's')

	// A screen beyond the endpoint's bitrate goes on with fewer frames. 200 kbit/s are 15 of these in twelve seconds.
	frameBytes.Store(20_000)
	awaitIncrease(t, "the end of the small frames", &e.sent, 30)
	before = e.frames['s'].Load()
	awaitIncrease(t, "twelve seconds of the endpoint's frames", &e.sent, 120)
	got := e.frames['s'].Load() - before
	if t.Log(got, "large frames"); got < 3 || got > 24 {
		t.Errorf("the endpoint received %d large frames", got)
	}
}

// An endpoint that must be admitted again shows a blank frame meanwhile.
func TestVideoEndsInWaitingRoom(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := startAppliance(t, patientConfig)
	m, host := joinRequiredMeeting(t, a)
	publishVideo(t, host, wire.Camera, "h")
	e := newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'a')
	e.offerVideo(t, withPLI)
	admitCaller(t, host, 1)
	e.awaitVideo(t, 'h')
	must.Succeed(t, host.Leave(t.Context()))
	host = a.JoinAsHost(t, m, client.E2EEPreferred)
	host.AwaitKnock(t)
	awaitIncrease(t, "blank frames", &e.frames[blankLabel], 2)
	publishVideo(t, host, wire.Camera, "i")
	admitCaller(t, host, 1)
	e.awaitVideo(t, 'i')
}

// A11, AV1: video continues in both directions after the loss of the meeting's node.
func TestVideoSurvivesLossOfNode(t *testing.T) {
	addresses := map[*lab.Node]string{}
	cluster, m, host := startCluster(t, func(cluster *lab.Lab) {
		database, err := cluster.Database.Create(t.Context(), "sip")
		must.Succeed(t, err)
		for _, n := range cluster.Nodes {
			addresses[n] = fmt.Sprint("127.0.0.1:", siptest.FreePort(t))
			must.Succeed(t, n.Configure(fmt.Sprintf("[sip]\nenabled = true\nlisten = %q\ntls_listen = \"\"\n", addresses[n])+patientConfig+formatSharedConfig(n.Name, database)))
		}
	})
	owner, err := cluster.FindOwner(t.Context(), m.Room)
	must.Succeed(t, err)
	var endpoints []*videoEndpoint
	for i, n := range cluster.Others(owner) {
		must.WaitFor(t, "the gateway of "+n.Name, func() bool { return strings.Contains(n.Log(), "connected to the appliance") })
		siptest.AllowPlaintext(t, n)
		e := newVideoEndpoint(t, (&siptest.Appliance{SIP: addresses[n]}).NewScript(t, m.Code, "tcp"), "ab"[i])
		e.offerVideo(t, withPLI)
		endpoints = append(endpoints, e)
	}
	endpoints[0].awaitVideo(t, 'b')
	must.Succeed(t, owner.WaitUntilProtected(t.Context(), 1))
	must.Succeed(t, owner.Kill())
	endpoints[0].awaitVideo(t, 'b')
	endpoints[1].awaitVideo(t, 'a')
	publishVideo(t, host, wire.Screen, "s")
	endpoints[0].awaitVideo(t, 's')
}

func TestVideoIsRecorded(t *testing.T) {
	suite.Require(t, suite.SIP)
	dir := t.TempDir()
	a := startAppliance(t, patientConfig+fmt.Sprintf("[recording]\nenabled = true\ndirectory = %q\n", dir))
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	e := newVideoEndpoint(t, a.NewScript(t, m.Code, "tcp"), 'a')
	e.offerVideo(t, withPLI)
	awaitCamera(t, host, host.AwaitTelephones(t, 1)[0].ID, false)
	must.Succeed(t, host.StartRecording(t.Context()))
	must.WaitFor(t, "the endpoint's frames in a recording", func() (found bool) {
		_ = filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error {
			data, _ := os.ReadFile(name)
			found = found || bytes.Count(data, newVideoFrame(false, 'a', 320, 1500)) >= 10
			return nil
		})
		return found
	})
}
