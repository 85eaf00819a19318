//go:build linux

package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Rows A10 and AV1. The gateway of n1 has a phone's registration, a call, and the only contact that the
// carrier keeps. The meeting and the operator use n3, which has no gateway.
func TestTelephonesSurviveLostGateway(t *testing.T) {
	suite.Require(t, suite.SIP)
	t.Run("power loss, UDP", func(t *testing.T) { loseGateway(t, "udp", (*lab.Node).PowerOff) })
	t.Run("freeze, TCP", func(t *testing.T) { loseGateway(t, "tcp", (*lab.Node).Freeze) })
}

func loseGateway(t *testing.T, transport string, lose func(*lab.Node) error) {
	const password, number = "password-of-a-phone", "+16502530000"
	cluster := formWithSettings(t, func(l *lab.Lab) string {
		must.Succeed(t, l.Nodes[1].Configure("sip = {enabled = true, name = 'n2'}"))
		return fmt.Sprintf("cluster.placement = 'entry'\nsip = {tls_listen = '', database = %q, secret_key = 'the key that the gateways of this test share'}",
			must.Get(l.Database.Create(t.Context(), "sotto_sip"))(t))
	})
	n1, n2, n3, outside := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2], netns.Address.String()
	awaitSinglePoints(t, n3, "database has no standby", "works only on node n2")
	server := siptest.Connect(t, siptest.Server{URL: n3.URL, OwnerToken: must.Get(cluster.OwnerToken())(t)})
	room := server.NewMeeting(t)
	carrier, passwordFile := siptest.StartCarrier(t, siptest.CarrierConfig{Host: outside, OneContact: true}), "passwordFile="+lab.WriteFile(t, "password", password)
	ctl(t, n3, "sip", "accounts", "set", "boardroom", "allowMd5=true", "requireTls=false", "srtp=preferred", passwordFile)
	ctl(t, n3, "sip", "trunks", "set", "carrier", "transport=udp", "address="+carrier.Address, "register=true", "username=sotto", passwordFile)
	ctl(t, n3, "sip", "routes", "set", "main", "direction=inbound", "number="+number, "meeting="+room.Code)
	awaitLog := func(n *lab.Node, text string) {
		t.Helper()
		must.WaitFor(t, text, func() bool { return strings.Contains(n.Log(), text) })
	}
	awaitLog(n2, "trunk registered")
	must.Succeed(t, n1.Stop(), n1.Configure("sip = {enabled = true, name = 'n1'}"), n1.Start(must.Context(t)))
	awaitLog(n1, "trunk registered")
	awaitSinglePoints(t, n3, "database has no standby")

	host := server.JoinAsHost(t, room, "")
	register := func(n *lab.Node) *siptest.Phone {
		return siptest.StartPhone(t, siptest.PhoneConfig{
			Host: outside, User: "boardroom", Domain: n.Addr.String(), Password: password, Transport: transport, Register: true, AutoAnswer: true, Echo: true,
		})
	}
	call := func(phone *siptest.Phone) string {
		t.Helper()
		host.Dial(t, "boardroom")
		phone.AwaitEvent(t, "CALL_ESTABLISHED")
		return host.AwaitTelephones(t, 1)[0].ID
	}
	hangUp := func(phone *siptest.Phone) {
		t.Helper()
		phone.Command(t, "hangup", "")
		phone.AwaitEvent(t, "CALL_CLOSED")
		host.AwaitTelephones(t, 0)
	}
	// Either gateway is chosen if it has the latest registration.
	earlier := register(n2)
	call(earlier)
	hangUp(earlier)
	phone := register(n1)
	before := call(phone)
	host.Heard(before).AwaitTones(t, []int{siptest.HostTone}, nil)
	must.WaitFor(t, "the call and both registrations to be saved", func() bool {
		return must.Get(cluster.Database.QueryIn(t.Context(), "sotto_sip", "SELECT count(*) FROM shared_value, sip_checkpoints WHERE name LIKE 'bindings/%'"))(t) == "2"
	})

	registrations := strings.Count(carrier.Output(), "carrier: REGISTER")
	must.Succeed(t, lose(n1))
	t.Cleanup(func() { _ = n1.PowerOff() })
	lost := time.Now()
	must.WaitFor(t, "the call to move", func() bool { return host.AwaitTelephones(t, 1)[0].ID != before })
	host.Heard(host.AwaitTelephones(t, 1)[0].ID).AwaitTones(t, []int{siptest.HostTone}, nil)
	awaitLog(n2, "registrations taken over")
	must.WaitFor(t, "the trunk to register", func() bool { return strings.Count(carrier.Output(), "carrier: REGISTER") > registrations })
	t.Logf("the call and the registrations moved within %v", time.Since(lost))
	hangUp(phone)
	call(phone)
	hangUp(phone)
	caller := siptest.StartPhone(t, siptest.PhoneConfig{Host: outside})
	caller.Call(t, "sip:"+number+"@"+carrier.Address)
	caller.Heard().AwaitTones(t, []int{siptest.HostTone}, nil)
	awaitSinglePoints(t, n3, "database has no standby", "the SIP gateway", `trunk "carrier" works only on node n2`)
}
