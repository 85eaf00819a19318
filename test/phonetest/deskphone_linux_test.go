package phonetest

import (
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// C13: on SQLite, a phone rings after a stop and after a crash without registering again.
func TestDeskPhoneRingsAfterRestart(t *testing.T) {
	suite.Require(t, suite.SIP)
	c := &company{Appliance: siptest.StartWithoutGateway(t), t: t}
	gateway := c.AddGateway(t, "")
	c.SIP = gateway.SIP
	c.ctl("sip calling set callByName=true", "callByName +true")
	lobby, kitchen := c.addPhone("lobby", ""), c.addPhone("kitchen", "")
	must.Succeed(t, gateway.Stop())
	for range 2 {
		gateway.Start(t)
		must.WaitFor(t, "the registration", func() bool { return c.ctl("sip registrations", "(?s).*kitchen|") != "" })
		c.talkAndHangUp(c.connect(lobby, "kitchen", kitchen))
		awaitCheckpoint()
		gateway.Kill()
	}
}

// C13: a terminator or the prefix for outside lines does not change what a phone has dialed.
func TestDeskPhoneDialStrings(t *testing.T) {
	suite.Require(t, suite.SIP)
	t.Parallel()
	c := &company{Appliance: siptest.StartAppliance(t, ""), t: t}
	carrier, lobby := c.addCarrier(), c.addPhone("lobby", "")
	c.ctl("sip calling set phonesDialOut=true outsidePrefix=9 emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	for dialed, sent := range map[string]string{"911%23": "911", "9" + outsideNumber[1:] + "%23": outsideNumber} {
		caller, callee := c.connect(lobby, dialed, carrier)
		checkInvite(t, callee, "INVITE sip:"+sent+"@")
		c.talkAndHangUp(caller, callee)
	}

	const code = "4829130563"
	lobby.Dial("9" + code).Await("SIP/2.0 404")
	record := awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.To == "meeting-code" })
	if trace := readSIPTrace(t, c.Appliance, record.ID); strings.Contains(trace, code) {
		t.Errorf("the trace has the code:\n%s", trace)
	}

	putRoute(t, c.Appliance, store.Route{Name: "main", Direction: store.Inbound, Number: dialInNumber})
	lobby.Dial("9" + dialInNumber[1:]).Await("SIP/2.0 200")
	awaitLiveCall(t, c.Appliance, "keypad")
}

// C13: a call stays on hold only for as long as the phone responds.
func TestDeskPhoneLosesPowerOnHold(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := startAppliance(t, "media_timeout_seconds = 3\n")
	m := a.NewMeeting(t)
	s := a.NewScript(t, m.Code, "udp")
	s.Expect(t, 200, "INVITE", s.SDP("inactive"))
	s.Ack(t, "")
	for range 2 {
		s.AwaitRequest(t, "OPTIONS")
	}
	s.AwaitRequest(t, "BYE") // after a request that is left unanswered
	awaitCDR(t, a, m.Room, withReason("no response on hold"))
}

// A11: an account that adds video keeps its participant session, and so its audio.
func TestDeskPhoneAddsVideo(t *testing.T) {
	suite.Require(t, suite.SIP)
	c := &company{Appliance: siptest.StartAppliance(t, patientConfig), t: t}
	putAccount(t, c.Appliance, store.Account{Username: "boardroom", Password: password, Video: true})
	m := c.NewMeeting(t)
	host := c.JoinAsHost(t, m, "")
	other := c.addPhone("lobby", "").Dial(m.Code)
	first := host.AwaitTelephones(t, 1)[0]
	call := c.registerPhone("boardroom").Dial(m.Code)
	call.Await("SIP/2.0 200")
	caller := slices.DeleteFunc(host.AwaitTelephones(t, 2), func(p wire.Participant) bool { return p.ID == first.ID })[0]
	host.Heard(caller.ID).AwaitTones(t, []int{call.Tone()}, nil)
	c.checkAudio(call, other)
	call.SetDirection("sendrecv\r\nm=video 9000 RTP/AVP 100\r\na=rtpmap:100 VP8/90000")
	host.AwaitParticipant(t, caller.ID, "video", func(p wire.Participant) bool { return p.Video != nil })
	call.Heard().AwaitTones(t, hostTone, nil)
}
