package phonetest

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// dialListener places a call that sends no audio.
func dialListener(t *testing.T, a *siptest.Appliance, m siptest.Meeting) *siptest.Script {
	t.Helper()
	s := a.NewScript(t, m.Code, "tcp")
	s.Expect(t, 200, "INVITE", s.SDP("recvonly"))
	s.Ack(t, "")
	return s
}

// ME7: the callers of an encrypted meeting share one transport and decoder, and the host still controls each.
// The CDR has the MOS.
func TestCallersShareOneMix(t *testing.T) {
	a, ctx := startAppliance(t, ""), t.Context()
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	encryption := client.EncryptionOf(host.Client)
	must.Succeed(t, encryption.SetPolicy(ctx, wire.EncryptionRequired, false))
	admit := func(count int) {
		must.Succeed(t, client.AdmitTelephones(ctx, host.Client, host.AwaitKnock(t).Knock))
		host.AwaitTelephones(t, count)
	}
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	admit(1)
	talker := checkTwoWayAudio(t, host, phone.Heard())
	dialListener(t, a, m)
	admit(2)
	listener := dialListener(t, a, m)
	admit(3)
	waiting, both := dialListener(t, a, m), []int{siptest.PhoneTone, siptest.HostTone}
	host.AwaitKnock(t)

	listener.Heard().AwaitTones(t, both, nil)
	waiting.Heard().AwaitTones(t, nil, both)
	phone.Heard().AwaitTones(t, hostTone, phoneTone)
	if sources, leaves := a.Metric(t, "sotto_sip_bridge_sources"), len(encryption.Status().Members); sources != 1 || leaves != 4 {
		t.Errorf("%v decoders and %d MLS members, want 1 and 4", sources, leaves)
	}
	must.Succeed(t, host.MuteOther(ctx, talker.ID, ""))
	listener.Heard().AwaitTones(t, hostTone, phoneTone)
	phone.Press(t, "*6")
	listener.Heard().AwaitTones(t, both, nil)

	must.Succeed(t, host.Remove(ctx, talker.ID)) // its session has received for the others
	listener.Heard().AwaitTones(t, hostTone, phoneTone)
	checkHandshakes(t, a, 2) // the host and the gateway
	if mos := awaitCDR(t, a, m.Room, withReason("removed")).Media.MOS; mos < 1 || mos > 4.5 {
		t.Errorf("MOS = %v", mos)
	}
}

// A gateway that lacks CPU time refuses new calls and is not ready, until it recovers.
func TestStarvedGatewayRefusesCalls(t *testing.T) {
	suite.Require(t, suite.SIP)
	a, monitor := siptest.StartWithoutGateway(t), fmt.Sprintf("127.0.0.1:%d", siptest.FreePort(t))
	gateway := a.AddGateway(t, fmt.Sprintf("metrics_listen = %q\n", monitor))
	a.SIP = gateway.SIP
	isOverloaded := func() bool {
		response := must.Get(http.Get("http://" + monitor + "/readyz"))(t)
		defer response.Body.Close()
		return response.StatusCode == 503 && strings.Contains(string(must.Get(io.ReadAll(response.Body))(t)), "overloaded")
	}
	stall := func(d time.Duration) {
		must.Succeed(t, syscall.Kill(gateway.PID(), syscall.SIGSTOP))
		<-time.After(d)
		must.Succeed(t, syscall.Kill(gateway.PID(), syscall.SIGCONT))
	}
	m := a.NewMeeting(t)
	a.JoinAsHost(t, m, "")
	listener := dialListener(t, a, m)
	listener.Heard().AwaitTones(t, hostTone, nil)

	stall(2 * time.Second)
	if listener.Heard().AwaitTones(t, hostTone, nil); isOverloaded() {
		t.Error("one stall counts as overload")
	}
	must.WaitFor(t, "overload", func() bool {
		stall(400 * time.Millisecond)
		<-time.After(200 * time.Millisecond)
		return isOverloaded()
	})
	late := a.NewScript(t, m.Code, "tcp")
	if reason := late.Expect(t, 503, "INVITE", late.SDP("sendrecv")).Header.Get("Reason"); !strings.Contains(reason, "overloaded") {
		t.Errorf("Reason: %s", reason)
	}
	listener.Heard().AwaitTones(t, hostTone, nil)

	must.WaitFor(t, "recovery", func() bool { return !isOverloaded() })
	dialListener(t, a, m).Heard().AwaitTones(t, hostTone, nil)
}
