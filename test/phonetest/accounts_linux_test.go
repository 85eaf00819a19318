package phonetest

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func awaitRegistrations(t *testing.T, a *siptest.Appliance, account string, count int) {
	t.Helper()
	must.WaitFor(t, fmt.Sprintf("%d registrations of %s", count, account), func() bool {
		var reply struct{ Registrations []store.Registration }
		err := a.Admin(t.Context(), http.MethodGet, "/sip/registrations", nil, &reply)
		return err == nil && len(slices.DeleteFunc(reply.Registrations, func(r store.Registration) bool { return r.Username != account })) == count
	})
}

// matchCtl runs `sotto ctl`, and returns the match of a regular expression in its output or error.
func matchCtl(t *testing.T, a *siptest.Appliance, command, pattern string) string {
	t.Helper()
	out, err := a.Ctl(t.Context(), strings.Fields(command)...)
	if err != nil {
		out = "error: " + err.Error()
	}
	match := regexp.MustCompile(pattern).FindString(out)
	if match == "" || err != nil && !strings.HasPrefix(pattern, "error") {
		t.Fatalf("ctl %s: want %s, got:\n%s", command, pattern, out)
	}
	return match
}

func registerScript(t *testing.T, a *siptest.Appliance, account, transport string, status int) *siptest.Script {
	t.Helper()
	s := a.NewAccountScript(t, account, account, transport)
	s.Register(t, status, password)
	return s
}

// C13: a phone with an old password affects no other, and its block can be seen and lifted.
func TestOldPasswordBlocksOnlyItsAccount(t *testing.T) {
	t.Parallel()
	a := siptest.StartAppliance(t, "")
	m := a.NewMeeting(t)
	for _, name := range []string{"stale", "desk", "new"} {
		putAccount(t, a, store.Account{Username: name, Password: password})
	}
	stale := a.NewAccountScript(t, "stale", "stale", "udp")
	for range 30 {
		stale.Register(t, 403, "an old password")
	}
	if res := stale.Register(t, 403, password); res.Header.Get("Retry-After") == "" {
		t.Errorf("the response to a blocked account: %+v", res)
	}
	registerScript(t, a, "desk", "udp", 200)
	a.AwaitOutput(t, "SIP account blocked at a source")
	if !regexp.MustCompile(`SIP authentication failed.*account\W+stale.*wrong password`).MatchString(a.Output()) {
		t.Error("the log does not name the account and the cause")
	}
	matchCtl(t, a, "sip blocks", `account +stale@127\.0\.0\.1 .* accountFailures`)
	matchCtl(t, a, "sip blocks delete account stale@127.0.0.2", "error.*not found")
	matchCtl(t, a, "sip blocks delete account stale@127.0.0.1", "deleted")
	stale.Register(t, 200, password)

	// Trying many user names blocks the address, but not the accounts that are known there.
	matchCtl(t, a, "sip access set addressFailures=0", "error.*")
	matchCtl(t, a, "sip access set addressFailures=2", `addressFailures +2`)
	for i := range 6 {
		registerScript(t, a, fmt.Sprint("unknown", i), "udp", 403)
	}
	matchCtl(t, a, "sip blocks", `address +127\.0\.0\.1 .* addressFailures`)
	registerScript(t, a, "desk", "tls", 200)
	a.NewAccountScript(t, "desk", m.Code, "udp").CallWithPassword(t, 200, password)
	matchCtl(t, a, "sip blocks delete address 127.0.0.1", "deleted")
	registerScript(t, a, "new", "udp", 200)

	for range 9 {
		a.NewAccountScript(t, "new", newWrongCode(), "udp").CallWithPassword(t, 404, password)
	}
	a.NewAccountScript(t, "new", m.Code, "udp").CallWithPassword(t, 403, password)
	matchCtl(t, a, "sip blocks", `account +new .* wrongCodes`)
	matchCtl(t, a, "sip blocks delete account new", "deleted")
	matchCtl(t, a, "sip accounts set new maxCalls=1", `maxCalls +1`)
	a.NewAccountScript(t, "new", m.Code, "udp").CallWithPassword(t, 200, password)
	a.NewAccountScript(t, "new", m.Code, "udp").CallWithPassword(t, 486, password)
}

// C13: 200 phones behind one address start together, among 20 with an old password. A
// script does not retransmit, so no message may be dropped.
func TestOfficeOf200Phones(t *testing.T) {
	for _, transport := range []string{"udp", "tls"} {
		t.Run(transport, func(t *testing.T) {
			a := startAppliance(t, "")
			phones, challenges := make([]*siptest.Script, 220), make([]siptest.Message, 220)
			for i := range phones {
				putAccount(t, a, store.Account{Username: fmt.Sprint(i), Password: password})
			}
			for i := range phones {
				phones[i] = a.NewAccountScript(t, fmt.Sprint(i), fmt.Sprint(i), transport)
				challenges[i] = phones[i].Expect(t, 401, "REGISTER", "")
			}
			for i, p := range phones {
				if i%11 == 0 {
					p.Expect(t, 403, "REGISTER", "", p.Authorize(t, challenges[i], "REGISTER", "an old password"))
				} else {
					p.Expect(t, 200, "REGISTER", "", p.Authorize(t, challenges[i], "REGISTER", password))
				}
			}
			if n := a.Metric(t, "sotto_sip_registrar_bindings"); n != 200 {
				t.Errorf("%v registrations", n)
			}
			m := a.NewMeeting(t)
			host := a.JoinAsHost(t, m, "")
			caller := a.NewAccountScript(t, "219", m.Code, transport)
			caller.CallWithPassword(t, 200, password)
			caller.Heard().AwaitTones(t, hostTone, nil)

			// Registered phones do not depend on the limits of their address.
			matchCtl(t, a, "sip access set messagesPerSecond=1 messageBurst=10 connectionsPerAddress=1", `messageBurst +10`)
			for i, p := range phones {
				if i%11 != 0 {
					p.Register(t, 200, password)
				}
			}
			// A phone is offered wideband audio first.
			host.Dial(t, "218")
			if invite := phones[218].Read(t); !strings.Contains(invite.Body, "AVP 9 111 0 8 ") {
				t.Errorf("the call to a phone: %+v", invite)
			}
		})
	}
}

// TR8: encryption can be required of accounts and of direct callers.
func TestEncryptionCanBeRequired(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	putAccount(t, a, store.Account{Username: "desk", Password: password})
	registerScript(t, a, "desk", "udp", 200)
	registerScript(t, a, "desk", "tls", 200)
	matchCtl(t, a, "sip accounts set desk requireTls=true srtp=required", `srtp +required`)
	awaitRegistrations(t, a, "desk", 1)
	registerScript(t, a, "desk", "tcp", 403)
	a.NewAccountScript(t, "desk", m.Code, "udp").CallWithPassword(t, 403, password)
	a.NewAccountScript(t, "desk", m.Code, "tls").CallWithPassword(t, 488, password)

	callAndTryToDropSRTP := func() {
		s := a.NewScript(t, m.Code, "tls")
		s.Expect(t, 200, "INVITE", s.SDP("sendrecv")+"a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:"+strings.Repeat("test", 10)+"\r\n")
		s.Ack(t, "")
		s.Expect(t, 488, "INVITE", s.SDP("sendrecv"))
		s.Expect(t, 200, "BYE", "")
	}
	callAndTryToDropSRTP()
	matchCtl(t, a, "sip access set directRequireTls=true directRequireSrtp=true", `directRequireSrtp +true`)
	for transport, status := range map[string]int{"udp": 403, "tls": 488} {
		s := a.NewScript(t, m.Code, transport)
		s.Expect(t, status, "INVITE", s.SDP("sendrecv"))
	}
	callAndTryToDropSRTP()
	must.WaitFor(t, "invitations to name the TLS port", func() bool {
		_, body := appliancelab.NewClient(nil).Send(t, http.MethodGet, a.URL+"/api/v1/dial-in", "")
		return strings.Contains(body, strings.TrimPrefix(a.SIPTLS, "127.0.0.1")+";transport=tls")
	})
}

// The configured order selects the codec, and a re-INVITE without SDP
// can change it.
func TestCodecOrderAndOfferlessReinvite(t *testing.T) {
	a := startAppliance(t, `codecs = ["G722", "PCMA", "PCMU"]`+"\n")
	m := a.NewMeeting(t)
	a.JoinAsHost(t, m, "")
	s := a.NewScript(t, m.Code, "tcp")
	if answer := s.Expect(t, 200, "INVITE", strings.Replace(s.SDP("sendrecv"), "AVP 0", "AVP 0 8 9", 1)).Body; !strings.Contains(answer, "AVP 9\r\n") {
		t.Errorf("answer:\n%s", answer)
	}
	s.Ack(t, "")
	if offer := s.Expect(t, 200, "INVITE", "").Body; !strings.Contains(offer, "AVP 9 8 0 ") {
		t.Errorf("offer:\n%s", offer)
	}
	s.Ack(t, s.SDP("sendrecv"))
	s.Heard().AwaitTones(t, hostTone, nil)
}

// ME7: the waiting room and the roster tell an account from a caller that claims its name.
func TestAuthenticatedCallerIsMarked(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewGuardedMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	putAccount(t, a, store.Account{Username: "ceo", Password: password})
	for _, authenticated := range []bool{true, false} {
		s := a.NewAccountScript(t, "ceo", m.Code, "udp")
		if authenticated {
			s.CallWithPassword(t, 200, password)
		} else {
			s.FromHost = "elsewhere.test"
			s.Expect(t, 200, "INVITE", s.SDP("sendrecv"))
			s.Ack(t, "")
		}
		knocker := host.AwaitKnock(t)
		must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, knocker.Knock))
		s.Heard().AwaitTones(t, hostTone, nil)
		if p := host.AwaitTelephones(t, 1)[0]; p.Name != "ceo" || p.Authenticated != authenticated || knocker.Authenticated != authenticated {
			t.Errorf("authenticated %v: %+v, %+v", authenticated, knocker, p)
		}
		s.Expect(t, 200, "BYE", "")
		host.AwaitTelephones(t, 0)
	}
	expectNoFallback(t, a)
}

// C13: an account, its registrations and its calls end with its user.
func TestAccountEndsWithItsUser(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithServices(t)
	gateway := a.AddGateway(t, "")
	a.SIP = gateway.SIP
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	token := strings.Split(matchCtl(t, a, "--json directories add scim HR --via-appliance", `"token": *"[^"]+`), `"`)[3]
	sendSCIM := func(method, path, body string) string {
		t.Helper()
		status, text := appliancelab.NewClient(nil).Send(t, method, a.URL+"/scim/v2/Users"+path, body, "Authorization", "Bearer "+token)
		if status >= http.StatusMultipleChoices {
			t.Fatalf("SCIM %s: %d %s", method, status, text)
		}
		return regexp.MustCompile(`u_\w+`).FindString(text)
	}
	create := func(name string) (user string) {
		user = sendSCIM(http.MethodPost, "", `{"userName":"`+name+`@example.org"}`)
		matchCtl(t, a, fmt.Sprintf("sip accounts set %s user=%[1]s@example.org requireTls=false srtp=preferred passwordFile=%s", name, lab.WriteFile(t, "password", password)), user)
		return user
	}
	connect := func(account string) *siptest.Script {
		host.AwaitTelephones(t, 0)
		registerScript(t, a, account, "udp", 200)
		s := a.NewAccountScript(t, account, m.Code, "udp")
		s.CallWithPassword(t, 200, password)
		host.AwaitTelephones(t, 1)
		return s
	}
	expectEnd := func(call *siptest.Script) {
		t.Helper()
		if reason := call.AwaitRequest(t, "BYE").Header.Get("Reason"); !strings.Contains(reason, "the account has ended") {
			t.Errorf("Reason: %s", reason)
		}
		awaitRegistrations(t, a, call.From, 0)
		registerScript(t, a, call.From, "udp", 403)
	}
	lee, kim, ann := create("lee"), create("kim"), create("ann")
	matchCtl(t, a, "sip accounts set lee user=u_aaaaaaaaaaaaaaaa", "error.*is unknown")

	call := connect("lee")
	matchCtl(t, a, "users disable "+lee, ".")
	expectEnd(call)
	matchCtl(t, a, "sip accounts", lee+" +disabled")
	matchCtl(t, a, "users enable "+lee, ".")
	must.WaitFor(t, "the account to return", func() bool { return strings.HasSuffix(matchCtl(t, a, "sip accounts", lee+` +\w+`), "active") })
	call = connect("lee")
	sendSCIM(http.MethodDelete, "/"+lee, "")
	expectEnd(call)

	call = connect("kim")
	matchCtl(t, a, "users remove "+kim, ".")
	expectEnd(call)
	matchCtl(t, a, "sip accounts delete kim", "error.*not found")

	call = connect("ann")
	awaitCheckpoint()
	gateway.Kill()
	sendSCIM(http.MethodPut, "/"+ann, `{"userName":"ann@example.org","active":false}`)
	gateway.Start(t)
	registerScript(t, a, "ann", "udp", 403)
	call.AwaitRequest(t, "BYE")
}

// With separate databases, every call goes through the gateway that has the registration.
func TestPhoneAtOneOfTwoGateways(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	for _, name := range []string{"first", "second"} {
		a.SIP = a.AddGateway(t, fmt.Sprintf("name = %q\n", name)).SIP
		a.CallAdmin(t, http.MethodPut, "sip/accounts/desk?gateway="+name, store.Account{Password: password, AllowMD5: true, RequireTLS: new(false), SRTP: store.SRTPPreferred}, nil)
	}
	phone := siptest.StartPhone(t, siptest.PhoneConfig{User: "desk", Domain: a.SIP, Password: password, Register: true})
	host := a.JoinAsHost(t, a.NewMeeting(t), "")
	for range 8 {
		call := ringPhone(t, host, "desk", phone)
		phone.Command(t, "hangup", "")
		phone.AwaitEvent(t, "CALL_CLOSED")
		expectCall(t, host, call, wire.CallBusy)
	}
}

// With a shared database, a registration outlives its gateway. Blocks are managed on all.
func TestRegistrationSurvivesItsGateway(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	first := a.AddGateway(t, formatSharedConfig("first", database))
	putAccount(t, a, store.Account{Username: "desk", Password: password, AllowMD5: true})
	matchCtl(t, a, "sip access set accountFailures=1", ".")
	matchCtl(t, a, "sip blocks add caller +1900", ".")
	second := a.AddGateway(t, formatSharedConfig("second", database))
	for _, a.SIP = range []string{first.SIP, second.SIP} {
		a.NewAccountScript(t, "desk", "desk", "udp").Register(t, 403, "an old password")
	}
	matchCtl(t, a, "sip blocks", `GATEWAY\ncaller .*\naccount .* first\naccount .* second$`)
	matchCtl(t, a, "sip blocks delete account desk", "deleted")
	matchCtl(t, a, "sip blocks", `GATEWAY\ncaller .*$`)

	siptest.StartPhone(t, siptest.PhoneConfig{User: "desk", Domain: first.SIP, Password: password, Register: true, AutoAnswer: true, Echo: true})
	host := a.JoinAsHost(t, a.NewMeeting(t), "")
	awaitCheckpoint()
	first.Kill()
	second.AwaitOutput(t, "registrations taken over")
	host.Dial(t, "desk")
	caller := awaitEcho(t, host, wire.Participant{})

	// The mark moves with the call.
	first.Start(t)
	awaitCheckpoint()
	must.Succeed(t, second.Stop())
	if resumed := awaitEcho(t, host, caller); !caller.Authenticated || !resumed.Authenticated {
		t.Errorf("before the move %+v, and after it %+v", caller, resumed)
	}
}
