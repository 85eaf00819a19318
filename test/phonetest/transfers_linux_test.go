package phonetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func referTo(target string) string { return "Refer-To: <sip:" + target + "@127.0.0.1>" }

func expectTransfer(call *siptest.StationCall, header string, status int) {
	call.Request(202, "REFER", "", header)
	call.Await("NOTIFY sip", "terminated", fmt.Sprint("SIP/2.0 ", status))
}

// exerciseTransfers lets ann, at 201, transfer calls from the carrier to bob, at 202.
func (c *company) exerciseTransfers(carrier, ann, bob *siptest.Station) {
	// Blind, by a phone that hangs up at once.
	caller, first := c.connect(carrier, "201", ann)
	first.Request(202, "REFER", "", referTo("202"))
	first.Request(200, "BYE", "")
	target := bob.AwaitCall().Respond(180)
	checkInvite(c.t, target, "From: <sip:"+callerNumber+"@")
	awaitTone(c.t, caller.Heard(), ringbackTone)
	c.talkAndHangUp(caller, target.Respond(200))

	// The call outlasts a busy target. Then attended.
	caller, first = c.connect(carrier, "201", ann)
	first.Request(202, "REFER", "", referTo("202"))
	bob.AwaitCall().Respond(486)
	first.Await("NOTIFY sip", "SIP/2.0 486")
	c.checkAudio(caller, first)
	first.SetDirection("sendonly")
	consultation, target := c.connect(ann, "202", bob)
	expectTransfer(first, consultation.FormatReferTo(), 200)
	consultation.Await("BYE sip")
	first.Await("BYE sip")
	// The caller's gateway knows the new party, whose name a web client or a further transfer shows.
	must.WaitFor(c.t, "the name of the new party", func() bool {
		c.checkAudio(target, caller)
		caller.Request(202, "REFER", "", referTo("201"))
		from := ann.AwaitCall().Respond(486).Invite.Get("From")
		caller.Await("NOTIFY sip", "SIP/2.0 486")
		return strings.HasPrefix(from, `"bob" <sip:202@`)
	})
	c.talkAndHangUp(target, caller)

	// Attended while the target rings.
	caller, first = c.connect(carrier, "201", ann)
	consultation, target = ann.Dial("202"), bob.AwaitCall().Respond(180)
	consultation.Await("SIP/2.0 180")
	first.Request(202, "REFER", "", consultation.FormatReferTo())
	consultation.Await("SIP/2.0 487")
	awaitTone(c.t, caller.Heard(), ringbackTone)
	target.Respond(200)
	first.Await("NOTIFY sip", "SIP/2.0 200")
	c.talkAndHangUp(caller, target)

	// The caller gives up during a transfer.
	caller, first = c.connect(carrier, "201", ann)
	first.Request(202, "REFER", "", referTo("202"))
	target = bob.AwaitCall().Respond(180)
	caller.Request(200, "BYE", "")
	target.Await("CANCEL sip")
	c.awaitLegs(0)
}

// C13: blind and attended transfers work, and bypass neither the policy nor a waiting room.
func TestTransfersBetweenPeople(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, ann, bob := c.addCarrier(), c.addPhone("ann", c.addUser("ann", "201 number="+annNumber)), c.addPhone("bob", c.addUser("bob", "202"))
	c.exerciseTransfers(carrier, ann, bob)

	caller, first := c.connect(carrier, "201", ann)
	expectTransfer(first, referTo(outsideNumber), 403)
	expectTransfer(first, referTo("bob"), 403)
	c.ctl("sip calling set callByName=true phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	expectTransfer(caller, referTo(outsideNumber), 403)
	expectTransfer(caller, referTo("911"), 403)
	expectTransfer(first, referTo("+19005550100"), 403)
	expectTransfer(first, first.FormatReferTo(), 403)
	foreign, outside := c.connect(bob, outsideNumber, carrier)
	expectTransfer(first, foreign.FormatReferTo(), 404)
	outside.Request(200, "BYE", "")
	first.Request(202, "REFER", "", referTo(outsideNumber))
	outside = carrier.AwaitCall().Respond(200)
	checkInvite(t, outside, "From: <sip:"+annNumber+"@")
	first.Await("BYE sip")
	caller.Request(200, "BYE", "")

	caller, first = c.connect(carrier, "201", ann)
	for i := range 10 {
		next := []*siptest.Station{bob, ann}[i%2]
		first.Request(202, "REFER", "", referTo(next.User))
		first = next.AwaitCall().Respond(200)
		first.Await("ACK sip") // the next REFER follows at once, as from an automated attendant
	}
	first.Request(603, "REFER", "", referTo("202"))
	c.talkAndHangUp(caller, first)

	m := c.NewMeeting(t)
	host := c.JoinAsHost(t, m, "")
	attending := ann.Dial(m.Code)
	attending.Heard().AwaitTones(t, hostTone, nil)
	must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
	consultation, target := c.connect(ann, "202", bob)
	expectTransfer(attending, consultation.FormatReferTo(), 200)
	must.Succeed(t, host.Admit(t.Context(), host.AwaitKnock(t).Knock))
	target.Heard().AwaitTones(t, hostTone, nil)
	must.Succeed(t, host.SetDoor(t.Context(), wire.Door{}))
	caller, first = c.connect(carrier, "201", ann)
	expectTransfer(first, referTo(m.Code), 200)
	caller.Heard().AwaitTones(t, []int{siptest.HostTone, bob.Tone}, nil)
}

// C13: a blind transfer can name the number of a route, and from a meeting a public number.
func TestTransfersToRoutesAndFromMeetings(t *testing.T) {
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	carrier, user, m := c.addCarrier(), c.addUser("ann", "201"), c.NewMeeting(t)
	ann := c.addPhone("ann", user)
	c.JoinAsHost(t, m, "")
	putRoute(t, c.Appliance, store.Route{Name: "room", Direction: store.Inbound, Number: "500", Meeting: m.Room})
	putRoute(t, c.Appliance, store.Route{Name: "prompt", Direction: store.Inbound, Number: dialInNumber})
	attending := ann.Dial("500")
	attending.Heard().AwaitTones(t, hostTone, nil)
	attending.Request(603, "REFER", "", referTo(outsideNumber))
	c.ctl("sip calling set phonesDialOut=true", ".")
	expectTransfer(attending, referTo("+19005550100"), 403)
	awaitCDR(t, c.Appliance, m.Room, func(r store.CDR) bool { return r.User == user && r.Status == 403 })
	attending.Request(202, "REFER", "", referTo(outsideNumber))
	carrier.AwaitCall().Respond(200).Heard().AwaitTones(t, hostTone, nil)

	caller, first := c.connect(carrier, "201", ann)
	expectTransfer(first, referTo("500"), 200)
	caller.Heard().AwaitTones(t, hostTone, nil)
	caller, first = c.connect(carrier, "201", ann)
	expectTransfer(first, referTo(dialInNumber), 200)
	caller.Heard().AwaitPrompt(t, "en", prompt.EnterCode)

	c.ctl("sip trunks set carrier allowTransfer=false", ".")
	caller, _ = c.connect(carrier, "201", ann)
	caller.Request(603, "REFER", "", referTo("201"))
}

// transferIntoDistantMeeting moves ann, whose phone is at the other gateway, into a meeting at bob's. The
// meeting learns her name, and hears no chime while she holds.
func (c *company) transferIntoDistantMeeting(ann, bob *siptest.Station, other string) {
	t, m, own := c.t, c.NewMeeting(c.t), bob.Gateway
	host := c.JoinAsHost(t, m, "")
	for _, attended := range []bool{false, true} {
		var first, moved *siptest.StationCall
		if attended {
			attending := bob.Dial(m.Code)
			attending.Heard().AwaitTones(t, hostTone, nil)
			bob.Gateway = other
			first, moved = c.connect(bob, "201", ann)
			bob.Gateway = own
			expectTransfer(attending, first.FormatReferTo(), 200)
		} else {
			first, moved = c.connect(bob, "201", ann)
			c.checkAudio(first, moved)
			expectTransfer(first, referTo(m.Code), 200)
		}
		moved.Heard().AwaitTones(t, hostTone, nil)
		joined := host.AwaitTelephones(t, 1)[0]
		if joined.Name != "ann" {
			t.Errorf("the meeting sees %q", joined.Name)
		}
		heard := host.Heard(joined.ID)
		heard.AwaitTones(t, []int{ann.Tone}, nil)
		moved.SetDirection("sendonly")
		<-time.After(2 * time.Second) // the length of the chime
		moved.SetDirection("sendrecv")
		if heard.AwaitTones(t, []int{ann.Tone}, nil); heard.HasTone(holdTone, 0) {
			t.Error("the meeting hears the hold chime")
		}
		moved.Request(200, "BYE", "")
		c.awaitLegs(0)
	}
}

// C13: calls reach the phones of another gateway, and survive the loss of either gateway.
func TestPeopleAtTwoGateways(t *testing.T) {
	c := startCompany(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	first := c.AddGateway(t, formatSharedConfig("first", database))
	c.SIP = first.SIP
	carrier, annID := c.addCarrier(), c.addUser("ann", "201")
	bob := c.addPhone("bob", c.addUser("bob", "202"))
	c.ctl("sip calling set callByName=true", ".")
	putAccount(t, c.Appliance, store.Account{Username: "ann", Password: password, User: annID})
	second := c.AddGateway(t, formatSharedConfig("second", database))
	c.SIP = second.SIP
	ann := c.registerPhone("ann")
	first.AwaitOutput(t, "sip:"+second.SIP)
	second.AwaitOutput(t, "sip:"+first.SIP)
	carrier.Dial("201", "Sotto-Peer: AAAA").Await("SIP/2.0 403")
	ann.Gateway = first.SIP // so her two calls of a transfer are at different gateways
	c.exerciseTransfers(carrier, ann, bob)
	c.transferIntoDistantMeeting(ann, bob, second.SIP)

	c.SIP = first.SIP
	home := c.addPhone("home", annID)
	caller, remote, local := carrier.Dial("201"), ann.AwaitCall().Respond(180), home.AwaitCall().Respond(200)
	remote.Await("CANCEL sip", "completed elsewhere")
	colleague, callee := c.connect(bob, "ann", ann)
	c.checkAudio(colleague, callee)
	for _, leg := range c.awaitLegs(6) {
		if leg.InterGateway != (leg.Trunk+leg.Account == "") {
			t.Errorf("interGateway is wrong: %+v", leg)
		}
		if leg.InterGateway && leg.Media.SRTP == "" {
			t.Errorf("a leg between the gateways is not encrypted: %+v", leg)
		}
	}
	awaitCheckpoint()
	first.Kill()
	c.checkAudio(caller, local)
	c.checkAudio(colleague, callee)
	c.awaitLegs(4)

	first.Start(t)
	awaitCheckpoint()
	must.Succeed(t, second.Stop())
	c.checkAudio(caller, local)
	local.Request(200, "BYE", "")
	c.talkAndHangUp(colleague, callee)
	awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.Account == "bob" && r.Resumptions == 2 && r.Reason == "hung up" })
}

// C13, TR8: linphone and baresip call, hold and transfer each other from behind NAT, with different
// codecs and keying.
func TestSoftphonesCallEachOther(t *testing.T) {
	c, office := startCompany(t), siptest.StartOffice(t)
	office.StartGateway(t, c.Appliance)
	for i, name := range []string{"ann", "bob", "eve"} {
		account := newSecureAccount(name)
		account.Password, account.AllowMD5, account.User = password, name != "ann", c.addUser(name, fmt.Sprint(201+i))
		putAccount(t, c.Appliance, account)
	}
	const bobTone, eveTone = 1750, 2250
	startBaresip := func(user, codec, encryption string, tone int) *siptest.Phone {
		return siptest.StartPhone(t, siptest.PhoneConfig{
			Office: office, User: user, Password: password, Domain: siptest.GatewayName, Register: true, AutoAnswer: true,
			Transport: "tls", Certificate: c.Certificate, Codec: codec, Encryption: encryption, Tone: tone,
		})
	}
	bob, eve := startBaresip("bob", "PCMA", "dtls_srtp", bobTone), startBaresip("eve", "opus", "srtp-mand", eveTone)
	ann := siptest.StartLinphone(t, siptest.LinphoneConfig{
		Office: office, User: "ann", Password: password, Codec: "G722", Encryption: "srtp", Mandatory: true, Certificate: c.Certificate,
	})
	awaitRegistrations(t, c.Appliance, "ann", 1)

	bob.Call(t, fmt.Sprintf(secureURI, "201"))
	bob.Heard().AwaitTones(t, phoneTone, []int{bobTone})
	ann.Heard().AwaitTones(t, []int{bobTone}, phoneTone)
	bob.Press(t, "7")
	ann.AwaitOutput(t, "Receiving tone 7")
	ann.Command(t, "pause")
	awaitTone(t, bob.Heard(), holdTone)
	ann.Command(t, "call "+fmt.Sprintf(secureURI, "203"))
	eve.Heard().AwaitTones(t, phoneTone, []int{bobTone})
	ann.Command(t, "transfer 1 --to-call 2")
	eve.Heard().AwaitTones(t, []int{bobTone}, phoneTone)
	bob.Heard().AwaitTones(t, []int{eveTone}, phoneTone)
	c.awaitLegs(2)

	eve.Command(t, "hold", "")
	awaitTone(t, bob.Heard(), holdTone)
	eve.Command(t, "transfer", fmt.Sprintf(secureURI, "201"))
	eve.AwaitEvent(t, "CALL_CLOSED")
	c.awaitLegs(2)
	bob.Heard().AwaitTones(t, phoneTone, []int{eveTone})
	ann.Command(t, "terminate")
	bob.AwaitEvent(t, "CALL_CLOSED")
	c.awaitLegs(0)
}
