package phonetest

import (
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/siptest"
	"github.com/sotto-edge/sotto/internal/lab/storetest"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/signaling/wire"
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
