//go:build linux

package phonetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// dialOnLine calls from a trunk, with or without telephone-event in the offer.
func dialOnLine(t *testing.T, a *siptest.Appliance, user string, events bool, headers ...string) (*siptest.Script, *siptest.Line) {
	t.Helper()
	s, line := a.NewScript(t, user, "tcp"), siptest.NewLine(t)
	line.Connect(s.Expect(t, 200, "INVITE", line.SDP(events), headers...).Body)
	s.Ack(t, "")
	return s, line
}

// C13: tones in the audio work as keys, and the meeting does not hear them.
func TestInBandKeys(t *testing.T) {
	a := startAppliance(t, "")
	for _, tt := range []struct {
		name, setting  string
		events, keypad bool
		mayHear        string
	}{
		{name: "no telephone-event"},
		{name: "unused telephone-event", events: true, keypad: true},
		{name: "first tone in the meeting", events: true, mayHear: "1"},
		{name: "forced", events: true, setting: "inband"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			trunk := store.Trunk{Name: "pbx", Networks: phoneNetworks}
			trunk.DTMF = tt.setting
			putTrunk(t, a, trunk)
			m := a.NewMeeting(t)
			host, user, keys := a.JoinAsHost(t, m, ""), m.Code, ""
			if tt.keypad {
				user, keys = "meeting", m.Code
			}
			s, line := dialOnLine(t, a, user, tt.events)
			line.Press(keys)
			caller := host.AwaitTelephones(t, 1)[0].ID
			line.PlayTone(time.Minute)
			host.Heard(caller).AwaitTones(t, phoneTone, nil)
			line.Press("1234*9")
			host.AwaitParticipant(t, caller, "a raised hand", func(p wire.Participant) bool { return p.Hand != 0 })
			line.PlayTone(time.Minute)
			host.Heard(caller).AwaitTones(t, phoneTone, nil)
			if heard := host.Heard(caller).ListKeys(); heard != "" && heard != tt.mayHear {
				t.Errorf("the meeting heard the keys %q", heard)
			}
			s.Expect(t, 200, "BYE", "")
		})
	}
}

// An entry with a digit too many is one attempt, so the third one is still read.
func TestSurplusDigitCostsOneAttempt(t *testing.T) {
	a := startAppliance(t, "")
	putTrunk(t, a, store.Trunk{Name: "pbx", Networks: phoneNetworks})
	m := a.NewMeeting(t)
	s := dialByScript(t, a, "meeting")
	s.Press(t, newWrongCode()+"5")
	s.Heard().AwaitPrompt(t, "en", prompt.InvalidCode)
	s.Press(t, newWrongCode()+"5#"+m.Code+"#")
	if call := awaitLiveCall(t, a, "meeting"); call.CodeAttempts != 3 {
		t.Errorf("%d attempts, want 3", call.CodeAttempts)
	}
}

// A listener who suppresses silence stays for as long as it responds to requests.
func TestSilentListenerStays(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 3\n")
	putTrunk(t, a, store.Trunk{Name: "pbx", Networks: phoneNetworks})
	for _, method := range []string{"UPDATE", "OPTIONS"} {
		m := a.NewMeeting(t)
		s, _ := dialOnLine(t, a, m.Code, true, "Allow: INVITE, ACK, BYE, "+method)
		for range 3 {
			s.AwaitRequest(t, method)
		}
		awaitLiveCall(t, a, "meeting")
		s.AwaitRequest(t, "BYE") // after a request that is left unanswered
		awaitCDR(t, a, m.Room, withReason("media timeout"))
	}
}

// C13: a pause, a greeting, "you are the first", tones for the others, and never a dead line.
func TestFirstCallerIsLookedAfter(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n")
	m := a.NewMeeting(t)
	heard := dialByScript(t, a, m.Code).Heard()
	for _, name := range []prompt.Name{prompt.Greeting, prompt.Joined, prompt.First} {
		heard.AwaitPrompt(t, "en", name)
	}
	if start := slices.IndexFunc(heard().Samples, func(s int16) bool { return s > 500 }); start < 7200 {
		t.Errorf("the first word comes after %d ms", start/8)
	}
	awaitComfortNoise(t, heard)
	other := dialByScript(t, a, m.Code)
	heard.AwaitPrompt(t, "en", prompt.EntryTone)
	awaitComfortNoise(t, heard)
	other.Expect(t, 200, "BYE", "")
	heard.AwaitPrompt(t, "en", prompt.ExitTone)

	waiting := dialByScript(t, a, a.NewGuardedMeeting(t).Code).Heard()
	waiting.AwaitPrompt(t, "en", prompt.WaitingRoom)
	awaitComfortNoise(t, waiting)
}

// awaitComfortNoise waits until the last two seconds are faint but not silent.
func awaitComfortNoise(t *testing.T, heard siptest.Recording) {
	t.Helper()
	must.WaitFor(t, "comfort noise", func() bool {
		samples := heard().Samples
		for frame := range slices.Chunk(samples[max(0, len(samples)-16000):], 800) {
			if level := codec.MeasureLevel(frame); level < 60 || level > 72 {
				return false
			}
		}
		return true
	})
}

// One file adds a company's greeting, and a key skips it.
func TestCompanyGreeting(t *testing.T) {
	suite.Require(t, suite.SIP)
	dir := must.Get(os.MkdirTemp("", "prompts"))(t) // the gateway's user cannot enter t.TempDir
	defer os.RemoveAll(dir)
	must.Succeed(t, os.Chmod(dir, 0o755))
	must.Succeed(t, os.Mkdir(filepath.Join(dir, "en"), 0o755))
	must.Succeed(t, exec.Command(suite.RequireTool(t, "ffmpeg"), "-f", "lavfi", "-i", "sine=f=700:d=55", filepath.Join(dir, "en", "greeting.wav")).Run())
	a := startAppliance(t, fmt.Sprintf("prompt_dir = %q\n", dir))
	s := dialByScript(t, a, a.NewMeeting(t).Code)
	s.Heard().AwaitTones(t, []int{700}, nil)
	awaitLiveCall(t, a, "joining")
	s.Press(t, "#")
	s.Heard().AwaitPrompt(t, "en", prompt.Joined)
}
