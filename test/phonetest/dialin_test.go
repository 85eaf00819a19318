//go:build linux

package phonetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// C13: a softphone calls sip:CODE@host, with no settings in the gateway's database.
func TestSoftphoneJoinsMeeting(t *testing.T) {
	t.Parallel()
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	a := siptest.StartAppliance(t, "[log]\nlevel = \"debug\"\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone.Call(t, m.URI)
	if caller := checkTwoWayAudio(t, host, phone.Heard()); caller.Name != "•••• 0123" {
		t.Errorf("the caller is listed as %q", caller.Name)
	}
	phone.Command(t, "hangup", "")
	host.AwaitTelephones(t, 0)
	c := awaitCDR(t, a, m.Room, nil)
	if c.Direction != store.Inbound || c.From != callerNumber || c.To != "meeting-code" || c.Status != 200 || c.EndedBy != "phone" ||
		c.BillSeconds < 1 || c.Media.Codec != "PCMU" || c.Media.PacketsReceived < 30 || c.Media.PacketsSent < 30 {
		t.Errorf("CDR: %+v", c)
	}
	checkLogLacks(t, a, m.Code)
}

func TestCallerIsAParticipant(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	const otherTone = 700
	other := siptest.StartPhone(t, siptest.PhoneConfig{User: "+14155550777", Codec: "G722", Tone: otherTone})
	other.Call(t, m.URI)
	host.AwaitTelephones(t, 1)

	must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	heard := phone.Heard()
	phone.Call(t, m.URI)
	heard.AwaitPrompt(t, "en", prompt.WaitingRoom)
	heard.AwaitTones(t, nil, []int{siptest.HostTone, otherTone})
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
	var caller string
	for _, p := range host.AwaitTelephones(t, 2) {
		if strings.HasSuffix(p.Name, "0123") {
			caller = p.ID
		}
	}
	heard.AwaitTones(t, []int{siptest.HostTone, otherTone}, phoneTone)
	other.Heard().AwaitTones(t, []int{siptest.HostTone, siptest.PhoneTone}, []int{otherTone})

	checkMuted := func(muted bool) {
		t.Helper()
		host.AwaitParticipant(t, caller, "the mute state", func(p wire.Participant) bool { return p.Tracks[0].Muted == muted })
		if muted {
			other.Heard().AwaitTones(t, hostTone, phoneTone)
		} else {
			other.Heard().AwaitTones(t, phoneTone, nil)
		}
	}
	phone.Press(t, "*6")
	checkMuted(true)
	phone.Press(t, "*6")
	checkMuted(false)
	must.Succeed(t, host.MuteOther(t.Context(), caller, ""))
	checkMuted(true)
	phone.Press(t, "*6")
	checkMuted(false)
	for _, raised := range []bool{true, false} {
		phone.Press(t, "*9")
		host.AwaitParticipant(t, caller, "the hand", func(p wire.Participant) bool { return (p.Hand != 0) == raised })
	}

	must.Succeed(t, host.Remove(t.Context(), caller))
	heard.AwaitPrompt(t, "en", prompt.Removed)
	phone.AwaitEvent(t, "CALL_CLOSED")
	must.Succeed(t, client.EndMeeting(t.Context(), host.Client))
	other.AwaitEvent(t, "CALL_CLOSED")
	for _, reason := range []string{"removed", "meeting ended"} {
		if c := awaitCDR(t, a, m.Room, withReason(reason)); c.EndedBy != "host" {
			t.Errorf("CDR: %+v", c)
		}
	}
}

// dialByScript calls a user at the gateway and acknowledges the answer.
func dialByScript(t *testing.T, a *siptest.Appliance, user string) *siptest.Script {
	t.Helper()
	s := a.NewScript(t, user, "tcp")
	s.Expect(t, 200, "INVITE", s.SDP("sendrecv"))
	s.Ack(t, "")
	return s
}

func TestSpokenNotices(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\nlanguage = \"ja\"\n[recording]\nenabled = true\n")
	run := func(name string, test func(*testing.T, siptest.Meeting, *siptest.Host)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := a.NewMeeting(t)
			host := a.JoinAsHost(t, m, "")
			must.Succeed(t, host.Mute(t.Context(), host.Local(wire.Microphone), true))
			test(t, m, host)
		})
	}
	awaitRefusal := func(t *testing.T, s *siptest.Script, name prompt.Name) {
		t.Helper()
		s.AwaitRequest(t, "BYE")
		s.Heard().AwaitPrompt(t, "ja", name)
		s.Heard().AwaitPrompt(t, "ja", prompt.Goodbye)
	}
	run("locked", func(t *testing.T, m siptest.Meeting, host *siptest.Host) {
		must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Locked: true}))
		awaitRefusal(t, dialByScript(t, a, m.Code), prompt.Locked)
	})
	run("denied", func(t *testing.T, m siptest.Meeting, host *siptest.Host) {
		must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
		s := dialByScript(t, a, m.Code)
		must.Succeed(t, host.TurnAway(t.Context(), host.AwaitKnock(t).Knock))
		awaitRefusal(t, s, prompt.NotAdmitted)
	})
	run("hung up while waiting", func(t *testing.T, m siptest.Meeting, host *siptest.Host) {
		must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
		s := dialByScript(t, a, m.Code)
		host.AwaitKnock(t)
		s.Expect(t, 200, "BYE", "")
		must.WaitFor(t, "an empty waiting room", func() bool { return len(host.Waiting()) == 0 })
	})
	run("recording", func(t *testing.T, m siptest.Meeting, host *siptest.Host) {
		must.Succeed(t, host.StartRecording(t.Context()))
		s := dialByScript(t, a, m.Code)
		caller := host.AwaitTelephones(t, 1)[0].ID
		s.Heard().AwaitPrompt(t, "ja", prompt.Joined) // earlier keys are ignored
		s.Press(t, "*6")                              // cuts the greeting short, but not the notice
		s.Heard().AwaitPrompt(t, "ja", prompt.RecordingStarted)
		s.Heard().AwaitPrompt(t, "ja", prompt.Muted)
		must.Succeed(t, host.StopRecording(t.Context()))
		s.Heard().AwaitPrompt(t, "ja", prompt.RecordingStopped)
		s.Press(t, "*6")
		s.Heard().AwaitPrompt(t, "ja", prompt.Unmuted)
		must.Succeed(t, host.MuteOther(t.Context(), caller, ""))
		s.Heard().AwaitPrompt(t, "ja", prompt.MutedByHost)
		must.Succeed(t, client.EndMeeting(t.Context(), host.Client))
		awaitRefusal(t, s, prompt.Ended)
	})
}

func newWrongCode() string { return strings.ReplaceAll(id.NewCode(), "-", "") }

// Requirement C13.
func TestKeypadAndRoutes(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n[log]\nlevel = \"debug\"\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	putTrunk(t, a, store.Trunk{Name: "pbx", Networks: phoneNetworks, Region: "US"})

	// A trunk without routes gets the keypad for any number, also one that looks like a code.
	s := a.NewScript(t, newWrongCode(), "tcp")
	s.From = "+14155550100"
	s.Expect(t, 200, "INVITE", s.SDP("sendrecv"))
	s.Ack(t, "")
	s.Heard().AwaitPrompt(t, "en", prompt.EnterCode)
	s.Press(t, "123#")
	s.Heard().AwaitPrompt(t, "en", prompt.InvalidCode)
	s.Press(t, "99*"+m.Code+"#")
	host.AwaitTelephones(t, 1)
	s.Expect(t, 200, "BYE", "")
	if c := awaitCDR(t, a, m.Room, nil); c.CodeAttempts != 2 || c.Trunk != "pbx" {
		t.Errorf("CDR: %+v", c)
	}
	host.AwaitTelephones(t, 0)

	putRoute(t, a, store.Route{Name: "tokyo", Direction: store.Inbound, Number: "+81355550100", Language: "ja"})
	putRoute(t, a, store.Route{Name: "standup", Direction: store.Inbound, Number: dialInNumber, Meeting: m.Room})
	s = a.NewScript(t, "+12125550999", "udp")
	s.Expect(t, 404, "INVITE", s.SDP("sendrecv"))

	s = a.NewScript(t, "2125550100", "udp") // the national format of the route's number
	s.Expect(t, 200, "INVITE", s.SDP("sendrecv"), "Privacy: id", "P-Asserted-Identity: <tel:+14155550142>")
	s.Ack(t, "")
	if name := host.AwaitTelephones(t, 1)[0].Name; name != "Anonymous" {
		t.Errorf("a caller who withholds the number is listed as %q", name)
	}
	a.CallAdmin(t, http.MethodDelete, "sip/calls/"+awaitLiveCall(t, a, "meeting").ID, nil, nil)
	s.AwaitRequest(t, "BYE")
	if c := awaitCDR(t, a, m.Room, withReason("administrator")); c.From != "+14155550142" || c.To != dialInNumber {
		t.Errorf("CDR: %+v", c)
	}
	host.AwaitTelephones(t, 0)

	// Three calls with three wrong codes each spend the caller's budget.
	for range 3 {
		s = dialByScript(t, a, "+81355550100")
		s.Press(t, newWrongCode()+"#"+newWrongCode()+"#"+newWrongCode())
		s.AwaitRequest(t, "BYE")
		s.Heard().AwaitPrompt(t, "ja", prompt.InvalidCode)
	}
	s = dialByScript(t, a, "+81355550100")
	s.Press(t, m.Code)
	s.Heard().AwaitPrompt(t, "ja", prompt.TooManyAttempts)

	s = a.NewScript(t, "+81355550100", "udp")
	s.From = "+14155550111"
	s.Expect(t, 200, "INVITE", s.SDP("sendrecv"))
	s.Ack(t, "")
	s.Press(t, m.Code)
	host.AwaitTelephones(t, 1)
	checkLogLacks(t, a, m.Code)
}

// C13: an unauthenticated source gets no media without a valid code, and few guesses.
func TestUnauthenticatedCallers(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	invite := func(status int, user string, edit ...string) {
		t.Helper()
		s := a.NewScript(t, user, "udp")
		s.Expect(t, status, "INVITE", strings.NewReplacer(edit...).Replace(s.SDP("sendrecv")))
	}
	invite(404, "+19005550100")
	invite(404, "meeting")
	invite(488, m.Code, "RTP/AVP 0", "RTP/AVP 18")
	invite(400, m.Code, "m=audio ", "m=audio x")
	for range 9 {
		invite(404, newWrongCode())
	}
	invite(403, m.Code)
	if sent := a.Metric(t, "sotto_sip_rtp_packets_sent_total"); sent != 0 {
		t.Errorf("the gateway has sent %v RTP packets", sent)
	}
	if cdrs := listCDRs(t, a); len(cdrs) != 2 {
		t.Errorf("only the calls with the valid code should have CDRs: %+v", cdrs)
	}
	a.AwaitOutput(t, "too many wrong meeting codes")

	// Neither the web nor a trunk is affected.
	if room, err := client.FindRoom(t.Context(), a.URL, appliancelab.InsecureTLS(), m.Code); room != m.Room {
		t.Errorf("FindRoom: %q, %v", room, err)
	}
	putTrunk(t, a, store.Trunk{Name: "pbx", Networks: phoneNetworks, MaxCalls: 1})
	dialByScript(t, a, m.Code)
	invite(503, m.Code)
}

func TestDirectDialOff(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "direct_dial = false\n")
	siptest.StartPhone(t, siptest.PhoneConfig{}).CallRefused(t, a.NewMeeting(t).URI, 403)
}

func TestReplacedPrompt(t *testing.T) {
	suite.Require(t, suite.SIP)
	dir, err := os.MkdirTemp("", "sotto-prompts-") // the gateway may run as another user
	must.Succeed(t, err)
	defer os.RemoveAll(dir)
	must.Succeed(t, os.Chmod(dir, 0o755))
	must.Succeed(t, os.Mkdir(filepath.Join(dir, "en"), 0o755))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "en", "joined.wav"), siptest.EncodeToneWAV(600, 44100, 10*time.Second), 0o644))
	a := siptest.StartAppliance(t, fmt.Sprintf("prompt_dir = %q\n", dir))
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Codec: "G722"})
	phone.Call(t, a.NewMeeting(t).URI)
	phone.Heard().AwaitTones(t, []int{600}, phoneTone)
}

func TestCallerInBreakoutRoom(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	caller := checkTwoWayAudio(t, host, phone.Heard())
	must.Succeed(t, host.OpenBreakouts(t.Context(), 0, wire.BreakoutPlan{Name: "Aside", Participants: []string{caller.ID}}))
	phone.Heard().AwaitTones(t, nil, hostTone)
	must.Succeed(t, host.CloseBreakouts(t.Context(), 0))
	checkTwoWayAudio(t, host, phone.Heard())
}
