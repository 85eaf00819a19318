//go:build linux

package phonetest

import (
	"maps"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Requirement C13.
func TestHoldAndResume(t *testing.T) {
	a := startAppliance(t, "")
	carrier := siptest.StartCarrier(t, siptest.CarrierConfig{Gateway: a.SIP, GatewayTLS: a.SIPTLS, Certificate: a.Certificate})
	putTrunk(t, a, store.Trunk{Name: "carrier", Networks: carrierNetworks, Transport: "tls"})
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	listener := siptest.StartPhone(t, siptest.PhoneConfig{Tone: 700})
	listener.CallRefused(t, "sip:"+m.Code+"@"+carrier.Address, 403) // the trunk requires TLS

	for _, encryption := range []string{"srtp-mand", "dtls_srtp"} {
		t.Run(encryption, func(t *testing.T) {
			phone := siptest.StartPhone(t, siptest.PhoneConfig{Transport: "tls", Encryption: encryption, Certificate: a.Certificate})
			phone.Call(t, "sip:"+m.Code+"@"+carrier.TLSAddress+";transport=tls")
			caller := checkTwoWayAudio(t, host, phone.Heard())
			phone.Command(t, "hold", "")
			awaitLiveCall(t, a, "held")

			// On hold, baresip keeps sending its tone, as a PBX sends music.
			listener.Call(t, m.URI)
			listener.Heard().AwaitTones(t, hostTone, phoneTone)
			listener.Command(t, "hangup", "")
			listener.AwaitEvent(t, "CALL_CLOSED")

			phone.Command(t, "resume", "")
			awaitLiveCall(t, a, "meeting")
			host.Heard(caller.ID).AwaitTones(t, phoneTone, hostTone)
			phone.Command(t, "hangup", "")
			host.AwaitTelephones(t, 0)
		})
	}
}

// C13, TR8: the dialog survives an offerless INVITE, refreshes and hold, and cannot leave TLS.
func TestOfferlessInviteRefreshAndDowngrade(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	timer := []string{"Supported: timer", "Session-Expires: 90;refresher=uac"}
	s := a.NewScript(t, m.Code, "tls")
	if offer := s.Expect(t, 200, "INVITE", "", timer...); !strings.Contains(offer.Body, "m=audio") {
		t.Fatalf("the response has no offer: %+v", offer)
	}
	s.Ack(t, s.SDP("sendrecv"))
	caller := host.AwaitTelephones(t, 1)[0].ID
	s.Heard().AwaitTones(t, hostTone, nil)

	if refreshed := s.Expect(t, 200, "UPDATE", "", timer...); !strings.HasPrefix(refreshed.Header.Get("Session-Expires"), "90") {
		t.Errorf("the refresh got %+v", refreshed)
	}
	s.Expect(t, 200, "INVITE", "", timer...)
	s.Ack(t, s.SDP("sendrecv"))
	for _, step := range [][2]string{{"sendonly", "recvonly"}, {"inactive", "inactive"}, {"sendrecv", "sendrecv"}} {
		if answer := s.Expect(t, 200, "INVITE", s.SDP(step[0]), timer...); !strings.Contains(answer.Body, "a="+step[1]) {
			t.Errorf("the answer to %s is %q", step[0], answer.Body)
		}
		s.Ack(t, "")
	}
	for _, transport := range []string{"udp", "tcp"} {
		s.Connect(t, a, transport)
		s.Expect(t, 403, "INVITE", s.SDP("inactive"))
		s.Expect(t, 403, "BYE", "")
	}
	s.Heard().AwaitTones(t, hostTone, nil)
	if now := host.AwaitTelephones(t, 1)[0].ID; now != caller {
		t.Error("the caller has left and joined again")
	}
	s.Connect(t, a, "tls")
	s.Expect(t, 200, "BYE", "")
	host.AwaitTelephones(t, 0)
}

func TestMediaTimeout(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 3\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	dialByScript(t, a, m.Code).AwaitRequest(t, "BYE")
	if c := awaitCDR(t, a, m.Room, nil); c.Reason != "media timeout" || c.EndedBy != "gateway" {
		t.Errorf("CDR: %+v", c)
	}
	host.AwaitTelephones(t, 0)
}

func TestShutdownHangsUpAndKeepsCDRs(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	awaitLiveCall(t, a, "meeting")
	must.Succeed(t, a.Stop())
	phone.AwaitEvent(t, "CALL_CLOSED")
	a.Start(t)
	if c := awaitCDR(t, a, m.Room, nil); c.EndedBy != "gateway" || c.BillSeconds == 0 {
		t.Errorf("CDR: %+v", c)
	}
}

// A gateway that runs by itself keeps its calls while the appliance crashes and restarts.
func TestCallSurvivesLossOfNode(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartSeparately(t)
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone, muted := siptest.StartPhone(t, siptest.PhoneConfig{}), siptest.StartPhone(t, siptest.PhoneConfig{User: "muted", Tone: 700})
	phone.Call(t, m.URI)
	before := checkTwoWayAudio(t, host, phone.Heard())
	muted.Call(t, m.URI)
	phone.Heard().AwaitTones(t, []int{700}, nil)

	must.Succeed(t, a.Kill())
	phone.Heard().AwaitTones(t, nil, hostTone)
	siptest.StartPhone(t, siptest.PhoneConfig{}).CallRefused(t, m.URI, 503)
	muted.Press(t, "*6")
	a.Start(t)
	must.WaitFor(t, "both callers to rejoin, one of them muted", func() bool {
		state := map[string]bool{}
		for _, p := range host.Roster() {
			if p.Telephone && p.ID != before.ID && len(p.Tracks) == 1 {
				state[p.Name] = p.Tracks[0].Muted
			}
		}
		return maps.Equal(state, map[string]bool{before.Name: false, "muted": true})
	})
	muted.Heard().AwaitTones(t, []int{siptest.HostTone, siptest.PhoneTone}, nil)
	phone.Heard().AwaitTones(t, hostTone, []int{700})
	a.AwaitOutput(t, "sip: gateway connected") // its link retries independently of the callers
	if cdrs := listCDRs(t, a); len(cdrs) != 0 {
		t.Errorf("calls have ended: %+v", cdrs)
	}
}
