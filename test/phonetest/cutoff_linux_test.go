package phonetest

import (
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A11, AV1: to a gateway, a stopped phone looks like a lost route.
func TestGatewayWithoutMediaReleasesCalls(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	first := a.AddGateway(t, formatSharedConfig("first", database))
	a.AddGateway(t, formatSharedConfig("second", database))
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
	phone.Call(t, "sip:"+m.Code+"@"+first.SIP)
	caller := awaitEcho(t, host, wire.Participant{})

	must.Succeed(t, phone.Signal(syscall.SIGSTOP))
	must.WaitFor(t, "the second gateway to claim the call", func() bool {
		var reply struct{ Calls []store.LiveCall }
		a.CallAdmin(t, http.MethodGet, "sip/calls", nil, &reply)
		return slices.ContainsFunc(reply.Calls, func(c store.LiveCall) bool { return c.State == "resuming" })
	})
	must.Succeed(t, phone.Signal(syscall.SIGCONT))
	awaitEcho(t, host, caller)
	phone.Command(t, "hangup", "")
	if c := checkOnlyCDR(t, a, m.Room, "hung up", 1); c.Gateway != "second" {
		t.Errorf("the call ended on the gateway %q", c.Gateway)
	}
}
