package phonetest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// SIPp plays carriers whose early media is elsewhere than that of the answer.
func TestCarrierWithEarlyDialogs(t *testing.T) {
	c := &company{Appliance: siptest.StartAppliance(t, ""), t: t}
	sipp, lobby := suite.RequireTool(t, "sipp"), c.addPhone("lobby", "")
	c.addCarrier()
	c.ctl("sip calling set phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	findPort := func(l *siptest.Line) string { return regexp.MustCompile(`m=audio \d+`).FindString(l.SDP(false)) }
	for _, scenario := range []string{"two-forks.xml", "update-then-200.xml"} {
		for _, number := range []string{outsideNumber, "911"} {
			t.Log(scenario, number)
			callee, other, port := siptest.NewLine(t), siptest.NewLine(t), fmt.Sprint(siptest.FreePort(t))
			script := strings.NewReplacer("m=audio 7000", findPort(callee), "m=audio 7002", findPort(other), "c=IN IP4 [local_ip]", "c=IN IP4 127.0.0.1").
				Replace(string(must.Get(os.ReadFile(filepath.Join("testdata", scenario)))(t)))
			messages := filepath.Join(t.TempDir(), "messages")
			lab.StartProcess(t, nil, exec.Command(sipp, "-sf", lab.WriteFile(t, scenario, script), "-i", siptest.CarrierAddress, "-bind_local",
				"-p", port, "-ci", "127.0.0.1", "-nostdin", "-trace_msg", "-message_file", messages))
			putTrunk(t, c.Appliance, store.Trunk{
				Name: "carrier", Address: net.JoinHostPort(siptest.CarrierAddress, port), Networks: carrierNetworks, KeepaliveSeconds: -1,
			})
			caller := lobby.Dial(number)
			caller.Await("SIP/2.0 200")
			callee.Connect(string(must.Get(os.ReadFile(messages))(t)))
			callee.PlayTone(siptest.Timeout)
			caller.Heard().AwaitTones(t, []int{siptest.PhoneTone}, nil)
			leaked := other.Heard().FromNow()
			if awaitTone(t, callee.Heard(), lobby.Tone); len(leaked().Samples) > 0 {
				t.Error("the address of the early media still gets RTP")
			}
			c.awaitLegs(2)
			caller.Request(200, "BYE", "")
			c.awaitLegs(0)
		}
	}
}

func TestEmergencyCallWithoutDNS(t *testing.T) {
	c, office := startCompany(t), siptest.StartOffice(t)
	gateway := c.AddGateway(t, "")
	c.SIP = gateway.SIP
	restart := func() {
		must.Succeed(t, gateway.Stop())
		gateway.Start(t)
	}
	office.UseResolver(gateway)
	restart()
	carrier, lobby := c.addCarrier(), c.addPhone("lobby", "")
	address := strings.Replace(carrier.Address, siptest.CarrierAddress, siptest.CarrierName, 1)
	putTrunk(t, c.Appliance, store.Trunk{Name: "carrier", Address: address, Networks: carrierNetworks, KeepaliveSeconds: -1})
	c.ctl("sip calling set emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	must.WaitFor(t, "the lookup of the trunk", func() bool {
		_, err := os.Stat(filepath.Join(gateway.Dir, "known-servers.json"))
		return err == nil
	})
	office.SilenceResolver(t)
	c.talkAndHangUp(c.connect(lobby, "911", carrier))
	restart()
	c.talkAndHangUp(c.connect(lobby, "911", carrier))
}

func TestOutsideCallsOfOffice(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, desk := c.addCarrier(), c.addPhone("desk", c.addUser("ann", "201 number="+annNumber))
	dial := func(phone *siptest.Station, target string, headers ...string) string {
		t.Helper()
		caller, callee := phone.Dial(target, headers...), carrier.AwaitCall().Respond(486)
		caller.Await("Reason:")
		return string(callee.Invite.Marshal())
	}
	checkContains(t, dial(desk, "988"), "INVITE sip:988@")
	c.ctl("sip calling set phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")

	for _, invite := range []string{dial(desk, outsideNumber, "Privacy: id"), dial(desk, "*67"+outsideNumber), dial(desk, "*67988"), dial(desk, "*673122530000")} {
		checkContains(t, invite, `From: "Anonymous" <sip:anonymous@anonymous.invalid>`, "Privacy: id", "P-Asserted-Identity: <sip:"+annNumber)
		if strings.Count(invite, annNumber) != 1 || strings.Contains(invite, "*67") {
			t.Errorf("with a withheld number:\n%s", invite)
		}
	}
	for _, invite := range []string{dial(desk, "*67911", "Privacy: id"), dial(desk, outsideNumber)} {
		if checkContains(t, invite, "From: <sip:"+annNumber); strings.Contains(invite, "Privacy") {
			t.Errorf("the number is withheld:\n%s", invite)
		}
	}
	for i := range 6 {
		dial(c.addPhone(fmt.Sprint("colleague", i), ""), outsideNumber)
	}

	// A hotline's announcements pass, and the chime fills a hold without any.
	caller, hotline := c.connect(desk, outsideNumber, carrier)
	hotline.SetDirection("sendonly")
	heard := caller.Heard().FromNow()
	must.WaitFor(t, "a second on hold", func() bool { return len(heard().Samples) > 8000 })
	awaitTone(t, caller.Heard(), carrier.Tone)
	hotline.SetDirection("sendrecv")
	hotline.Press("1") // ends its tone
	hotline.SetDirection("inactive")
	awaitTone(t, caller.Heard(), holdTone)
}

func TestCallerIDOfTransfersAndEmergencyCalls(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, desk := c.addCarrier(), c.addPhone("desk", c.addUser("ann", "201 number="+annNumber))
	c.ctl("sip calling set phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	for _, headers := range [][]string{{referTo(outsideNumber), "Privacy: id"}, {"Refer-To: <sip:" + outsideNumber + "@127.0.0.1?privacy=id%3Bcritical>"}} {
		caller, transferor := c.connect(carrier, "201", desk)
		transferor.Request(202, "REFER", "", headers...)
		checkInvite(t, carrier.AwaitCall().Respond(200), "Privacy: id")
		transferor.Await("BYE sip")
		caller.Request(200, "BYE", "")
	}

	dial := func(target string) string {
		caller, callee := c.connect(desk, target, carrier)
		caller.Request(200, "BYE", "")
		return string(callee.Invite.Marshal())
	}
	c.ctl("sip trunks set carrier headers=Privacy:id fromUser=acme dialPrefix=*67", ".")
	for _, target := range []string{"911", "*82911", "9*67911", "1911"} {
		invite := dial(target)
		if checkContains(t, invite, "INVITE sip:911@", "From: <sip:acme@", "P-Asserted-Identity: <sip:"+annNumber); strings.Contains(invite, "Privacy") {
			t.Errorf("the number is withheld:\n%s", invite)
		}
	}
	checkContains(t, dial(outsideNumber), "INVITE sip:*67", "Privacy: id")
	c.talkAndHangUp(c.connect(desk, "1911", c.addPhone("lab", c.addUser("bob", "1911"))))
}
