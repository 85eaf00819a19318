package phonetest

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// runTrunksSet runs `sotto ctl sip trunks set` with the password on a pipe.
func runTrunksSet(t *testing.T, a *siptest.Appliance, args string, more ...string) (string, error) {
	t.Helper()
	cmd := lab.Command(t, slices.Concat([]string{"ctl", "--config", a.ConfigFile, "sip", "trunks", "set"}, strings.Fields(args), more)...)
	cmd.Stdin = strings.NewReader(password + "\n")
	output, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, output)
	}
	return string(output), err
}

func awaitTrunkReady(t *testing.T, a *siptest.Appliance, name string, registered bool) {
	t.Helper()
	must.WaitFor(t, "trunk "+name, func() bool {
		var list sipapi.GatewayList
		a.CallAdmin(t, http.MethodGet, "sip/gateways", nil, &list)
		return slices.Contains(list.Gateways[0].Trunks, store.TrunkStatus{Name: name, State: "up", Registered: registered})
	})
}

// allowManyCalls is allowDialOut without the fraud rules.
func allowManyCalls(t *testing.T, a *siptest.Appliance, trunk string) {
	t.Helper()
	allowDialOut(t, a, trunk)
	must.Get(a.Ctl(t.Context(), strings.Fields("sip policy set countries=US,JP burstCalls=0 shortCalls=0 destinationMeetings=0")...))(t)
}

func dialBusyNumber(t *testing.T, a *siptest.Appliance) {
	t.Helper()
	host := a.JoinAsHost(t, a.NewMeeting(t), "")
	expectCall(t, host, host.Dial(t, "+81312345678"), wire.CallBusy)
}

func checkContains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
}

// strictCarrier challenges every request but those of an SBC, logs it, and reports all numbers as busy.
const strictCarrier = `request_route {
  if (is_method("ACK")) exit;
  if ($fd != "sbc.test" && $fU != "ping" && !pv_www_authenticate("carrier", "` + password + `", "0")) { www_challenge("carrier", "1"); exit; }
  xlog("L_NOTICE", "$rm by $au with $ct\n$mb\n");
  if (is_method("REGISTER")) save("location");
  else if (is_method("OPTIONS")) sl_send_reply("200", "OK");
  else sl_send_reply("486", "Busy Here");
}
`

// A11: the requests of each key and preset, as Kamailio receives them. Over
// TLS it demands a client certificate.
func TestTrunkKeysAndPresets(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, `contact_host = "localhost"`)
	carrier := siptest.StartProxy(t, "127.0.0.1", a.Certificate, strictCarrier)
	tlsHost := strings.Replace(carrier.TLSAddress, "127.0.0.1", "localhost", 1)
	plain, secure := " address="+carrier.Address, " address="+tlsHost+" caFile="+a.Certificate.CertFile
	const account = " username=7 passwordFile=/dev/stdin"
	for _, tt := range []struct {
		args          string
		registers     bool
		wants, absent []string
	}{
		{
			args: "keys address=unused.test domain=tenant.test register=true authUsername=0007 fromUser=+15 identityHeader=pai userPhone=true " +
				"headers=X-A:1,2 headers=User-Agent:PBX outboundProxy=" + carrier.Address + account,
			registers: true, absent: []string{"Sotto", "unused.test"},
			wants: []string{
				"REGISTER sip:tenant.test", "To: <sip:7@tenant.test>", "REGISTER by 0007", "OPTIONS by 0007", "INVITE by 0007 with <sip:7@",
				"INVITE sip:+81312345678@tenant.test;transport=udp;user=phone", "Route: <sip:" + carrier.Address, "From: <sip:+15@tenant.test;user=phone>",
				"P-Asserted-Identity: <sip:+81398765432@tenant.test;user=phone>", "X-A: 1,2",
			},
		},
		{"domain domain=tenant.test identityHeader=rpid" + plain + account, false, []string{"Remote-Party-ID: <sip:+81398765432@tenant.test>"}, []string{"Route:"}},
		{"3cx --preset 3cx authUsername=x9Yz" + plain + account, true, []string{"INVITE by x9Yz"}, []string{"From: <sip:+"}},
		{"asterisk --preset asterisk" + plain + account, true, []string{"P-Asserted-Identity: <sip:+81398765432@"}, []string{"From: <sip:+"}},
		{"ntt --preset hikari-denwa authUsername=0007" + plain + account, true, []string{"INVITE sip:0312345678@", "INVITE by 0007"}, []string{"rport", "G722", "From: <sip:0"}},
		{"sipgate --preset sipgate" + plain + account, true, []string{"INVITE sip:81312345678@", "P-Preferred-Identity: <sip:81398765432@"}, []string{"From: <sip:8"}},
		{"telnyx --preset telnyx" + secure + account, true, []string{"INVITE by 7 with <sip:7@localhost:", "From: <sip:+81398765432@", "RTP/SAVP"}, nil},
		{"twilio --preset twilio" + secure + account, false, []string{"INVITE sip:+81312345678@", "From: <sip:+81398765432@", "RTP/SAVP"}, []string{"REGISTER"}},
		{
			// Nothing listens at the first address.
			args: fmt.Sprintf("teams --preset teams fromDomain=sbc.test%s address=localhost:%d backupAddresses=%s", secure, siptest.FreePort(t), tlsHost),
			wants: []string{
				"OPTIONS by <null> with <sip:localhost:", "INVITE by <null> with <sip:+81398765432@localhost:", "Via: SIP/2.0/TLS localhost:",
				"From: <sip:+81398765432@sbc.test;user=phone>", "AES_CM_128_HMAC_SHA1_80", "replaces", "INFO, NOTIFY",
			},
		},
	} {
		name := strings.Fields(tt.args)[0]
		t.Run(name, func(t *testing.T) {
			start := len(carrier.Output())
			if output := must.Get(runTrunksSet(t, a, tt.args, "callerId=+81398765432"))(t); strings.Contains(tt.args, "--preset") && name != "asterisk" {
				checkContains(t, output, "untested against the real service")
			}
			awaitTrunkReady(t, a, name, tt.registers)
			allowManyCalls(t, a, name)
			dialBusyNumber(t, a)
			seen := carrier.Output()[start:]
			checkContains(t, seen, tt.wants...)
			for _, text := range tt.absent {
				if strings.Contains(seen[strings.Index(seen, "INVITE by"):], text) {
					t.Errorf("%q in:\n%s", text, seen)
				}
			}
			must.Get(runTrunksSet(t, a, name+" disabled=true"))(t)
		})
	}
	for args, want := range map[string]string{"x --preset nope": "unknown preset", "ntt --preset asterisk": "exists", "x --preset 3cx": "needs username, authUsername, password"} {
		_, err := runTrunksSet(t, a, args+plain)
		checkContains(t, fmt.Sprint(err), want)
	}
	if list := must.Get(a.Ctl(t.Context(), "sip", "trunks", "presets"))(t); strings.Count(list, "untested") != 6 {
		t.Errorf("presets:\n%s", list)
	}
}

// imsCarrier refuses a caller that is not registered with it or ignores its Service-Route. It grants
// registrations for 2 s, and passes the calls of sipp to the registered contact.
const imsCarrier = `modparam("registrar", "min_expires", 1)
request_route {
  if (is_method("OPTIONS")) { sl_send_reply("200", "OK"); exit; }
  if (is_method("REGISTER")) {
    xlog("L_NOTICE", "registered $tU\n");
    save("location", "2");
    append_to_reply("Service-Route: <sip:orig@scscf.test;lr>\r\nExpires: 2\r\n");
    sl_send_reply("200", "OK");
    exit;
  }
  if ($fU == "sipp") { if (lookup("location")) t_relay(); exit; }
  if (is_method("ACK")) exit;
  if (registered("location", "$fu") && $hdr(Route) == "<sip:orig@scscf.test;lr>") sl_send_reply("486", "Busy Here");
  else sl_send_reply("403", "Not Registered");
}
`

// C13: two SRV targets of equal weight, of which only one holds the registration.
func TestCallsFollowTheRegistration(t *testing.T) {
	suite.Require(t, suite.SIP)
	var servers []*siptest.Carrier
	var records []string
	for i, host := range []string{"127.0.0.2", "127.0.0.3"} {
		servers = append(servers, siptest.StartProxy(t, host, siptest.Certificate{}, imsCarrier))
		records = append(records, fmt.Sprintf("--host-record=p%d.ims.test,%s", i, host),
			fmt.Sprintf("--srv-host=_sip._udp.ims.test,p%d.ims.test,%s,10,50", i, strings.TrimPrefix(servers[i].Address, host+":")))
	}
	a := siptest.StartWithDNS(t, records...)
	must.Get(runTrunksSet(t, a, "ims address=ims.test username=alice passwordFile=/dev/stdin register=true"))(t)
	awaitTrunkReady(t, a, "ims", true)
	allowManyCalls(t, a, "ims")
	for i := range 10 {
		t.Run(fmt.Sprint("call ", i), func(t *testing.T) { dialBusyNumber(t, a) })
	}
	countRegisters := func(i int) int { return strings.Count(servers[i].Output(), "registered alice") }
	if countRegisters(0) == 0 {
		slices.Reverse(servers)
	}
	must.WaitFor(t, "four refreshes", func() bool { return countRegisters(0) > 4 })
	if countRegisters(1) > 0 {
		t.Error("a refresh went to the other server")
	}
	servers[0].Kill()
	must.WaitFor(t, "the registration to move", func() bool { return countRegisters(1) > 1 })
	dialBusyNumber(t, a)
}

// The call itself discovers the loss: no refresh or keepalive is due.
func TestFirstCallAfterRegistrarLoss(t *testing.T) {
	suite.Require(t, suite.SIP)
	script := strings.Replace(imsCarrier, "Expires: 2", "Expires: 3600", 1)
	primary := siptest.StartProxy(t, "127.0.0.2", siptest.Certificate{}, script)
	backup := siptest.StartProxy(t, "127.0.0.3", siptest.Certificate{}, script)
	a := startAppliance(t, "")
	must.Get(runTrunksSet(t, a, "ims username=alice passwordFile=/dev/stdin register=true address="+primary.Address+" backupAddresses="+backup.Address))(t)
	awaitTrunkReady(t, a, "ims", true)
	allowManyCalls(t, a, "ims")
	primary.Kill()
	dialBusyNumber(t, a)
}

func TestEachTrunkVerifiesWithItsOwnCA(t *testing.T) {
	suite.Require(t, suite.SIP)
	t.Parallel()
	a := startAppliance(t, "")
	carrier := siptest.StartProxy(t, "127.0.0.1", a.Certificate, strictCarrier)
	keys := " transport=tls username=a passwordFile=/dev/stdin address=" + siptest.NameLoopback(carrier.TLSAddress) + " caFile="
	for _, name := range []string{"first", "second"} {
		must.Get(runTrunksSet(t, a, name+keys+a.Certificate.CertFile))(t)
		awaitTrunkReady(t, a, name, false)
	}
	must.Get(runTrunksSet(t, a, "first caFile="+siptest.NewCertificate(t).CertFile))(t)
	a.AwaitOutput(t, "unknown authority")
	allowManyCalls(t, a, "second")
	dialBusyNumber(t, a)
	a.AwaitOutput(t, "trunk_failing")
}

// sipp calls each of two accounts through the carrier at which both are registered.
func TestTwoAccountsAtOneCarrier(t *testing.T) {
	a := startAppliance(t, "")
	carrier := siptest.StartProxy(t, siptest.CarrierAddress, siptest.Certificate{}, imsCarrier)
	for _, name := range []string{"100", "200"} {
		must.Get(runTrunksSet(t, a, name+" register=true passwordFile=/dev/stdin username="+name+" address="+carrier.Address))(t)
		putRoute(t, a, store.Route{Name: name, Direction: store.Inbound, Number: name, Trunks: []string{name}})
		awaitTrunkReady(t, a, name, true)
	}
	for _, name := range []string{"200", "100"} {
		args := fmt.Sprintf("-sn uac -s %s -m 1 -d 200 -i 127.0.0.1 -p %d -nostdin -timeout 30s -timeout_error %s", name, siptest.FreePort(t), carrier.Address)
		if output, err := exec.Command(suite.RequireTool(t, "sipp"), strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("sipp: %v\n%s", err, output)
		}
		awaitCDR(t, a, "", func(c store.CDR) bool { return c.Trunk == name && c.Status == 200 })
	}
}

func runSipsak(t *testing.T, args string) (string, error) {
	t.Helper()
	output, err := exec.CommandContext(must.Context(t), suite.RequireTool(t, "sipsak"), strings.Fields("-vv -H 127.0.0.1 "+args)...).CombinedOutput()
	return string(output), err
}

// Kamailio's dispatcher starts with the gateway marked down, and sipsak registers as the PBX.
func TestPBXWithOnlyAPassword(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	pbx := siptest.StartProxy(t, siptest.CarrierAddress, siptest.Certificate{}, fmt.Sprintf(`loadmodule "dispatcher.so"
modparam("dispatcher", "list_file", %q)
modparam("dispatcher", "ds_ping_interval", 1)
request_route { exit; }
event_route[dispatcher:dst-up] { xlog("L_NOTICE", "the gateway is up\n"); }
`, lab.WriteFile(t, "dispatcher.list", "1 sip:"+a.SIP+" 9\n")))
	a.AwaitOutput(t, "SIP OPTIONS not answered")
	must.Get(runTrunksSet(t, a, "pbx inboundUsername=pbx inboundPasswordFile=/dev/stdin allowMd5=true"))(t)
	pbx.AwaitOutput(t, "the gateway is up")

	register := "-U -x 600 -u pbx -a " + password + " -s sip:pbx@" + a.SIP
	if output, err := runSipsak(t, register); err != nil || a.Metric(t, "sotto_sip_authentication_failures_total") != 0 {
		t.Errorf("REGISTER: %v\n%s", err, output)
	}
	checkContains(t, must.Get(a.Ctl(t.Context(), "sip", "registrations"))(t), "pbx")
	must.Get(runTrunksSet(t, a, "pbx networks=192.0.2.0/24"))(t)
	if output, err := runSipsak(t, register); err == nil {
		t.Errorf("REGISTER from outside the trunk's networks:\n%s", output)
	}
	must.Get(runTrunksSet(t, a, "pbx disabled=true"))(t)
	must.WaitFor(t, "the binding to end", func() bool { return a.Metric(t, "sotto_sip_registrar_bindings") == 0 })
}
