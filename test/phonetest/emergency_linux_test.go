package phonetest

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// C13: a trunk that sends only 100 Trying is passed over, and is tried again after the others.
func TestEmergencyCallPassesStalledTrunk(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, backup := c.addCarrier(), c.newStation(siptest.CarrierAddress, "backup")
	putTrunk(t, c.Appliance, store.Trunk{Name: "backup", Address: backup.Address, KeepaliveSeconds: -1})
	c.ctl("sip calling set emergencyTrunks=carrier,backup emergencyCallback="+dialInNumber, ".")
	caller := c.addPhone("lobby", "").Dial("+1911")
	carrier.AwaitCall().Respond(100).Await("CANCEL sip:911@")
	backup.AwaitCall().Respond(486)
	c.checkAudio(caller, carrier.AwaitCall().Respond(200))
}

// C13: an overloaded gateway connects an emergency call, and gives its audio precedence.
func TestEmergencyCallDuringOverload(t *testing.T) {
	c, monitor := startCompany(t), fmt.Sprintf("127.0.0.1:%d", siptest.FreePort(t))
	gateway := c.AddGateway(t, fmt.Sprintf("metrics_listen = %q\n", monitor))
	c.SIP = gateway.SIP
	carrier, lobby := c.addCarrier(), c.addPhone("lobby", "")
	c.ctl("sip calling set emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	c.connect(carrier, "201", c.addPhone("desk", c.addUser("ann", "201"))) // keeps the media clock running
	isRefused := func() bool { return strings.Contains(lobby.Dial("299").Await("Reason:").Get("Reason"), "overloaded") }
	var caller, callee *siptest.StationCall
	must.WaitFor(t, "an emergency call between two refused calls", func() bool {
		must.Succeed(t, syscall.Kill(gateway.PID(), syscall.SIGSTOP))
		<-time.After(400 * time.Millisecond)
		must.Succeed(t, syscall.Kill(gateway.PID(), syscall.SIGCONT))
		if <-time.After(100 * time.Millisecond); !isRefused() {
			return false
		}
		caller, callee = c.connect(lobby, "911", carrier)
		return isRefused()
	})
	c.checkAudio(caller, callee)
	response := must.Get(http.Get("http://" + monitor + "/metrics"))(t)
	defer response.Body.Close()
	if !strings.Contains(string(must.Get(io.ReadAll(response.Body))(t)), "\nsotto_sip_rtp_emergency_legs 2\n") {
		t.Error("the two legs of the emergency call are not the only ones with precedence")
	}
}

// C13: an emergency call is placed without the gateway's database, and outlasts the outage.
func TestEmergencyCallDuringDatabaseOutage(t *testing.T) {
	c := startCompany(t)
	storetest.Need(t)
	server := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { must.Succeed(t, server.Close()) })
	gateway := c.AddGateway(t, formatSharedConfig("first", "postgres:///?"+strings.Join(strings.Fields(server.DSN("postgres")), "&")))
	c.SIP = gateway.SIP
	carrier, desk := c.addCarrier(), c.addPhone("desk", c.addUser("ann", "201"))
	c.ctl("sip calling set emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	server.Stop()
	gateway.AwaitOutput(t, "saving registrations failed")
	caller, callee := c.connect(desk, "911", carrier)
	c.checkAudio(caller, callee)
	must.Succeed(t, server.Start())
	c.awaitLegs(2)
	awaitCheckpoint()
	c.talkAndHangUp(caller, callee)
	awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.Emergency && r.Trunk == "carrier" && r.BillSeconds > 0 })
}

// C13: an account, but no trunk, reaches emergency services by an RFC 5031 URN.
func TestEmergencyServiceURN(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, lobby := c.addCarrier(), c.addPhone("lobby", "")
	c.ctl("sip calling set emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	carrier.Dial("urn:service:sos").Await("SIP/2.0 416")
	carrier.Dial("urn:service:counseling").Await("SIP/2.0 416")
	c.newStation("127.0.0.1", "stranger").Dial("urn:service:sos").Await("SIP/2.0 401")
	caller, callee := c.connect(lobby, "urn:service:sos", carrier)
	checkInvite(t, callee, "INVITE sip:911@", "Priority: emergency")
	c.talkAndHangUp(callee, caller)

	c.ctl("sip policy set region=JP", "JP")
	caller, callee = lobby.Dial("urn:service:SOS.fire"), carrier.AwaitCall().Respond(180)
	caller.Await("SIP/2.0 180")
	caller.Cancel()
	callee.Await("CANCEL sip:119@")
}

// C13: a pattern reaches a carrier's service numbers, but not the emergency numbers among them.
func TestServiceNumbers(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, lobby := c.addCarrier(), c.addPhone("lobby", "")
	c.ctl("sip policy set region=JP", "JP")
	c.ctl("sip calling set phonesDialOut=true", "phonesDialOut +true")
	for number, pattern := range map[string]string{"171": "17X", "117": "11X"} {
		c.ctl("sip routes set service-"+number+" direction=outbound trunks=carrier number="+pattern, "number +"+pattern)
		caller, callee := c.connect(lobby, number, carrier)
		checkInvite(t, callee, "INVITE sip:"+number+"@")
		c.talkAndHangUp(caller, callee)
	}
	host := c.JoinAsHost(t, c.NewMeeting(t), "")
	for _, number := range []string{"110", "118"} {
		expectCall(t, host, host.Dial(t, number), wire.CallNotAllowed)
	}
}
