package phonetest

import (
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A11, ME7: a caller whom a host has admitted stays a connector on each further gateway.
func TestAdmissionMovesWithTheCall(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	gateway := a.AddGateway(t, formatSharedConfig("first", database))
	m := a.NewGuardedMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	siptest.StartPhone(t, siptest.PhoneConfig{Echo: true}).Call(t, "sip:"+m.Code+"@"+gateway.SIP)
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
	caller := awaitEcho(t, host, wire.Participant{})
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		next := a.AddGateway(t, formatSharedConfig("after-"+signal.String(), database))
		awaitCheckpoint()
		must.Succeed(t, gateway.Signal(signal))
		if gateway, caller = next, awaitEcho(t, host, caller); caller.Connector != wire.ConnectorTelephone {
			t.Errorf("after its gateway was %s, the caller is %+v", signal, caller)
		}
	}
	expectNoFallback(t, a)
}

// Requirement C13.
func TestTransferReachesAnotherGateway(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	first := a.AddGateway(t, formatSharedConfig("first", database))
	for _, user := range []string{"desk", "room"} {
		putAccount(t, a, store.Account{Username: user, Password: password, DisplayName: "The " + user, AllowMD5: true})
	}
	second := a.AddGateway(t, formatSharedConfig("second", database))
	desk := siptest.StartPhone(t, siptest.PhoneConfig{User: "desk", Domain: first.SIP, Password: password, Register: true})
	room := siptest.StartPhone(t, siptest.PhoneConfig{User: "room", Domain: second.SIP, Password: password, Register: true})
	room.AwaitOutput(t, ";expires=60\r")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	transfer := func(answer string) {
		host.AwaitTelephones(t, 0)
		desk.Call(t, "sip:"+m.Code+"@"+first.SIP)
		awaitLiveCall(t, a, "meeting")
		desk.Command(t, "transfer", "sip:room@"+first.SIP)
		room.AwaitEvent(t, "CALL_INCOMING")
		room.Command(t, answer, "")
	}
	transfer("hangup")
	desk.AwaitOutput(t, "SIP/2.0 486")
	room.AwaitEvent(t, "CALL_CLOSED")
	transfer("accept")
	awaitCDR(t, a, m.Room, withReason("transferred"))
	must.WaitFor(t, "the room to replace the desk", func() bool { return host.AwaitTelephones(t, 1)[0].Name == "The room" })
	checkTwoWayAudio(t, host, room.Heard())
	if c := awaitLiveCall(t, a, "meeting"); c.Gateway != "second" || c.User != "account:desk" {
		t.Errorf("the new call: %+v", c)
	}
}
