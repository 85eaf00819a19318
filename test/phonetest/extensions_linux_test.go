package phonetest

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	annNumber     = "+12125550201"
	outsideNumber = "+14155550188"
	holdTone      = 659
	ringbackTone  = 480
)

// company is an appliance with users, their scripted phones and a mock carrier.
type company struct {
	*siptest.Appliance
	t         *testing.T
	scimToken string
	stations  int
}

// startCompany starts no gateway. Without messaging, no web client rings.
func startCompany(t *testing.T) *company {
	suite.Require(t, suite.SIP)
	c := &company{Appliance: siptest.StartWithServices(t, "[messaging]", "enabled = false"), t: t}
	c.scimToken = strings.Split(c.ctl("--json directories add scim HR --via-appliance", `"token": *"[^"]+`), `"`)[3]
	return c
}

func (c *company) ctl(command, pattern string) string {
	c.t.Helper()
	return matchCtl(c.t, c.Appliance, command, pattern)
}

// addUser takes the extension, and any further settings of it.
func (c *company) addUser(name, extension string) (id string) {
	_, text := appliancelab.NewClient(nil).Send(c.t, http.MethodPost, c.URL+"/scim/v2/Users", `{"userName":"`+name+`@example.org"}`, "Authorization", "Bearer "+c.scimToken)
	id = regexp.MustCompile(`u_\w+`).FindString(text)
	c.ctl(fmt.Sprintf("sip extensions set %s user=%s@example.org displayName=%[2]s", extension, name), id)
	return id
}

func (c *company) newStation(host, user string) *siptest.Station {
	c.stations++
	s := siptest.NewStation(c.t, host, 1500+250*c.stations)
	s.Gateway, s.User = c.SIP, user
	return s
}

func (c *company) addPhone(account, user string) *siptest.Station {
	putAccount(c.t, c.Appliance, store.Account{Username: account, Password: password, User: user})
	return c.registerPhone(account)
}

func (c *company) registerPhone(account string) *siptest.Station {
	s := c.newStation("127.0.0.1", account)
	s.Password = password
	s.Register()
	return s
}

func (c *company) addCarrier() *siptest.Station {
	s := c.newStation(siptest.CarrierAddress, callerNumber)
	putTrunk(c.t, c.Appliance, store.Trunk{
		Name: "carrier", Address: s.Address, Networks: carrierNetworks, KeepaliveSeconds: -1, CallerID: dialInNumber, AllowTransfer: true,
	})
	allowDialOut(c.t, c.Appliance, "carrier")
	return s
}

func (c *company) awaitLegs(count int) []store.LiveCall {
	c.t.Helper()
	var reply struct{ Calls []store.LiveCall }
	must.WaitFor(c.t, fmt.Sprint(count, " legs"), func() bool {
		reply.Calls = nil
		return c.Admin(c.t.Context(), http.MethodGet, "/sip/calls", nil, &reply) == nil && len(reply.Calls) == count
	})
	return reply.Calls
}

// connect places a call that is answered.
func (c *company) connect(from *siptest.Station, target string, to *siptest.Station) (caller, callee *siptest.StationCall) {
	c.t.Helper()
	caller = from.Dial(target)
	callee = to.AwaitCall().Respond(200)
	caller.Await("SIP/2.0 200")
	return caller, callee
}

// checkAudio waits until two parties hear each other, and not themselves.
func (c *company) checkAudio(x, y *siptest.StationCall) {
	c.t.Helper()
	x.Heard().AwaitTones(c.t, []int{y.Tone()}, []int{x.Tone()})
	y.Heard().AwaitTones(c.t, []int{x.Tone()}, []int{y.Tone()})
}

// talkAndHangUp also checks that the gateways have no other leg.
func (c *company) talkAndHangUp(x, y *siptest.StationCall) {
	c.t.Helper()
	c.checkAudio(x, y)
	x.Request(200, "BYE", "")
	y.Await("BYE sip")
	c.awaitLegs(0)
}

func awaitTone(t *testing.T, heard siptest.Recording, hertz int) {
	t.Helper()
	start := len(heard().Samples)
	must.WaitFor(t, fmt.Sprint("a tone of ", hertz, " Hz"), func() bool { return heard.HasTone(hertz, start) })
}

func checkInvite(t *testing.T, call *siptest.StationCall, wants ...string) {
	t.Helper()
	checkContains(t, string(call.Invite.Marshal()), wants...)
}

// C13: with callByName, two phones talk without a meeting, and each leg has a CDR and a trace.
func TestPhoneCallsPhone(t *testing.T) {
	c := &company{Appliance: siptest.StartAppliance(t, ""), t: t}
	lobby, kitchen := c.addPhone("lobby", ""), c.addPhone("kitchen", "")
	lobby.Dial("kitchen").Await("SIP/2.0 404")
	c.awaitLegs(0)
	c.ctl("sip calling set ringSeconds=500", "error.*ringSeconds: .*120")
	c.ctl("sip calling set callByName=true", "callByName +true")
	caller, callee := c.connect(lobby, "kitchen", kitchen)
	checkInvite(t, callee, "<sip:lobby@"+c.SIP+">")
	legs := c.awaitLegs(2)
	if legs[1].LinkedID != legs[0].ID || c.Metric(t, "sotto_sip_calls_connected") != 2 {
		t.Errorf("legs: %+v", legs)
	}
	c.talkAndHangUp(caller, callee)
	for _, leg := range legs {
		awaitCDR(t, c.Appliance, "", func(r store.CDR) bool {
			return r.ID == leg.ID && r.From == "lobby" && r.To == "kitchen" && r.BillSeconds > 0
		})
		checkContains(t, readSIPTrace(t, c.Appliance, leg.ID), "INVITE sip", "BYE sip")
	}
}

// C13: an extension rings all phones of its user, and the caller learns the outcome.
func TestExtensionRingsAllPhones(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, ann := c.addCarrier(), c.addUser("ann", "201 number="+annNumber)
	putRoute(t, c.Appliance, store.Route{Name: "any", Direction: store.Inbound, Number: "*"})
	desk, home, bob := c.addPhone("desk", ann), c.addPhone("home", ann), c.addPhone("bob", c.addUser("bob", "202"))
	ring := func(from *siptest.Station, target string, headers ...string) (caller, first, second *siptest.StationCall) {
		caller, first, second = from.Dial(target, headers...), desk.AwaitCall().Respond(180), home.AwaitCall().Respond(180)
		caller.Await("SIP/2.0 180")
		return caller, first, second
	}

	caller, first, second := ring(carrier, "2125550201")
	checkInvite(t, first, "From: <sip:"+callerNumber+"@")
	second.Respond(200)
	first.Await("CANCEL sip", `Reason: SIP;cause=200;text="Call completed elsewhere"`)
	caller.Await("SIP/2.0 200")
	second.SetDirection("sendonly")
	awaitTone(t, caller.Heard(), holdTone)
	caller.Heard().AwaitTones(t, nil, []int{home.Tone})
	c.ctl("sip calls", "(?s)connected.*held")
	second.SetDirection("sendrecv")
	c.talkAndHangUp(caller, second)

	caller, first, second = ring(bob, "201")
	checkInvite(t, first, `From: "bob" <sip:202@`)
	first.Respond(486)
	second.Respond(486)
	caller.Await("SIP/2.0 486")

	caller, first, second = ring(carrier, annNumber, "Privacy: id")
	checkInvite(t, first, "From: <sip:anonymous@")
	first.Respond(603)
	second.Await("CANCEL sip", "cause=603")
	caller.Await("SIP/2.0 603")

	caller, first, _ = ring(bob, annNumber)
	caller.Cancel()
	if reason := first.Await("CANCEL sip").Get("Reason"); reason != "" {
		t.Errorf("a missed call has the Reason %s", reason)
	}

	// RFC 3891 §3: only an early dialog that the gateway has initiated can be replaced.
	caller, first, second = ring(carrier, annNumber)
	must.WaitFor(t, "both phones to ring", func() bool {
		return !slices.ContainsFunc(c.awaitLegs(3), func(leg store.LiveCall) bool { return leg.State != "ringing" })
	})
	carrier.Dial("201", "Replaces: "+caller.FormatReplaces()).Await("SIP/2.0 481")
	bob.Dial("201", "Replaces: "+first.FormatReplaces()).Await("SIP/2.0 403")
	pickup := home.Dial("201", "Replaces: "+first.FormatReplaces()+";early-only")
	first.Await("CANCEL sip", "cause=200")
	second.Await("CANCEL sip", "cause=200")
	c.talkAndHangUp(pickup, caller)

	host := c.JoinAsHost(t, c.NewMeeting(t), "")
	call := host.Dial(t, "202")
	first = bob.AwaitCall().Respond(180)
	expectCall(t, host, call, wire.CallRinging)
	first.Respond(200).Heard().AwaitTones(t, hostTone, nil)
	first.Request(200, "BYE", "")

	c.ctl("sip calling set ringSeconds=1", "ringSeconds +1")
	carrier.Dial("202").Await("SIP/2.0 480", "cause=19")
	awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.To == "202" && r.Status == 480 })

	c.ctl("users disable "+ann, ".")
	awaitRegistrations(t, c.Appliance, "desk", 0)
	carrier.Dial(annNumber).Await("SIP/2.0 480", "suspended")
	c.ctl("users remove "+ann, ".")
	must.WaitFor(t, "the extension to end", func() bool { return !strings.Contains(c.ctl("sip extensions", "(?s).+"), ann) })
	c.awaitLegs(0)
}

// C13: a phone calls public numbers only by policy, with early media and keys in both directions.
func TestPhoneCallsPublicNumber(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, ann := c.addCarrier(), c.addUser("ann", "201 number="+annNumber)
	desk := c.addPhone("desk", ann)
	desk.Dial(outsideNumber).Await("SIP/2.0 404")
	c.ctl("sip calling set phonesDialOut=true outsidePrefix=9", "phonesDialOut +true")
	desk.Dial("919005550100").Await("SIP/2.0 403", "premium")
	desk.Dial("14155550188").Await("SIP/2.0 404")

	desk.InBand = true
	caller, callee := desk.Dial("914155550188", "Require: 100rel"), carrier.AwaitCall()
	checkInvite(t, callee, "INVITE sip:"+outsideNumber+"@", "From: <sip:"+annNumber+"@")
	for _, status := range []int{180, 183} {
		callee.Respond(status)
		res := caller.Await(fmt.Sprint("SIP/2.0 ", status))
		caller.Request(200, "PRACK", "", "RAck: "+res.Get("RSeq")+" "+res.Get("CSeq"))
	}
	c.checkAudio(caller, callee)
	callee.Respond(200)
	caller.Await("SIP/2.0 200")
	c.checkAudio(caller, callee)
	caller.Press("47#")
	must.WaitFor(t, "the keys as events", func() bool { return callee.ListEvents() == "47#" })
	callee.Press("0") // silences the carrier's tone
	caller.Heard().AwaitTones(t, nil, []int{carrier.Tone})
	callee.Request(200, "INFO", "Signal=6\r\n", "Content-Type: application/dtmf-relay")
	must.WaitFor(t, "the key as tones", func() bool { return strings.HasSuffix(caller.Heard().ListKeys(), "6") })
	callee.Request(200, "BYE", "")
	awaitCDR(t, c.Appliance, "", func(r store.CDR) bool {
		return r.Trunk == "carrier" && r.User == ann && r.From == annNumber && r.BillSeconds > 0
	})

	caller = desk.Dial(outsideNumber)
	carrier.AwaitCall().Respond(302)
	caller.Await("SIP/2.0 500")
	c.ctl("sip blocks add user "+ann, "blocked")
	desk.Dial(outsideNumber).Await("SIP/2.0 403", "blocked")
	carrier.Dial(outsideNumber).Heard().AwaitPrompt(t, "en", prompt.Greeting)
}

// C13: a meeting code that has expired, is mistyped or is over the limit of guesses reaches no carrier.
func TestMeetingCodeIsNeverDialedOutside(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, desk := c.addCarrier(), c.addPhone("desk", c.addUser("ann", "201"))
	c.ctl("sip calling set phonesDialOut=true", ".")
	var codes, mistyped []string
	for i := range 100 {
		number := fmt.Sprint(4155550100 + i)
		if _, isCode := id.ParseCode(number); isCode {
			codes = append(codes, number)
		} else {
			mistyped = append(mistyped, number)
		}
	}
	desk.Dial(mistyped[0]).Await("SIP/2.0 404", "country code")
	for _, code := range codes[:9] {
		desk.Dial(code).Await("SIP/2.0 404")
	}
	desk.Dial(codes[9]).Await("SIP/2.0 403", "too many")
	caller, callee := c.connect(desk, "1"+codes[0], carrier)
	c.checkAudio(caller, callee)
	expectTransfer(caller, referTo(codes[1]), 404)
	expectTransfer(caller, referTo(mistyped[0]), 404)
	if c.talkAndHangUp(caller, callee); carrier.CountCalls() > 0 {
		t.Error("the carrier got another call")
	}
}

// C13: an emergency call passes every block and limit, and needs no appliance.
func TestEmergencyCall(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "max_calls = 2\n").SIP
	carrier, ann := c.addCarrier(), c.addUser("ann", "201 number="+annNumber)
	desk, lobby := c.addPhone("desk", ann), c.addPhone("lobby", "")
	caller := desk.Dial("911")
	caller.Heard().AwaitPrompt(t, "en", prompt.NoEmergency)
	caller.Await("SIP/2.0 403", "cannot be reached")
	c.awaitLegs(0)

	backup := c.newStation(siptest.CarrierAddress, "backup")
	putTrunk(t, c.Appliance, store.Trunk{Name: "backup", Address: backup.Address, KeepaliveSeconds: -1})
	c.ctl("sip calling set emergencyTrunks=carrier", "error.*emergencyCallback")
	c.ctl("sip calling set emergencyTrunks=carrier,backup emergencyNumbers=933 emergencyCallback="+dialInNumber, "933")
	carrier.Dial("911").Await("SIP/2.0 403", "only an account")
	c.awaitLegs(0)
	for _, command := range []string{"blocks add user " + ann, "blocks add destination +", "accounts set desk maxCalls=1", "trunks set carrier maxCalls=1", "policy set countries="} {
		c.ctl("sip "+command, ".")
	}
	c.connect(carrier, "201", desk)
	lobby.Dial("201").Await("SIP/2.0 503")
	caller, callee := c.connect(desk, "9911", carrier)
	checkInvite(t, callee, "INVITE sip:911@", "From: <sip:"+annNumber+"@", "Priority: emergency")
	must.WaitFor(t, "two events", func() bool { return strings.Count(c.ctl("activity", "(?s).+"), "sip.emergency.call") == 2 })
	c.ctl("users disable "+ann, ".")
	if legs := c.awaitLegs(2); !legs[0].Emergency || !legs[1].Emergency {
		t.Errorf("legs: %+v", legs)
	}
	c.checkAudio(caller, callee)

	c.Kill()
	caller = lobby.Dial("933")
	carrier.AwaitCall() // stays silent
	callee = backup.AwaitCall().Respond(200)
	checkInvite(t, callee, "INVITE sip:933@", "From: <sip:"+dialInNumber+"@")
	c.checkAudio(caller, callee)
}

// C13: ctl names the user of an extension, and of each leg of a call.
func TestCallsAreAttributedToUsers(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	ann, bob := c.addUser("ann", "201"), c.addUser("bob", "202")
	appliancelab.NewClient(nil).Send(t, http.MethodPost, c.URL+"/scim/v2/Users",
		`{"userName":"cy@example.org","displayName":"Cy Stone"}`, "Authorization", "Bearer "+c.scimToken)
	c.ctl("sip extensions set 203 user=cy@example.org", "displayName +Cy Stone")
	c.ctl("sip extensions set 203 displayName=Sales", "displayName +Sales")
	c.ctl("sip extensions set 203 user=cy@example.org", "displayName +Sales")
	c.ctl("sip extensions", "(?s)ann@example.org.*bob@example.org.*cy@example.org")

	c.talkAndHangUp(c.connect(c.addPhone("ann", ann), "202", c.addPhone("bob", bob)))
	for direction, user := range map[string]string{store.Inbound: ann, store.Outbound: bob} {
		awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.Direction == direction && r.PartyUser == user && r.User == "" })
		c.ctl("sip cdrs", direction+" .* 202 .*"+user)
	}
}
