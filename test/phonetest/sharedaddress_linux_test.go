package phonetest

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// C13: a phone at the address of a PBX calls as its account, and the PBX still needs no password.
func TestPhoneAtTrunkAddress(t *testing.T) {
	c := &company{Appliance: siptest.StartAppliance(t, ""), t: t}
	carrier, pbx := c.addCarrier(), c.newStation("127.0.0.1", "2001")
	putTrunk(t, c.Appliance, store.Trunk{Name: "pbx", Address: pbx.Address, Networks: phoneNetworks, KeepaliveSeconds: -1})
	c.ctl("sip calling set phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	desk := c.addPhone("301", "")
	for _, number := range []string{"911", outsideNumber} {
		caller, callee := c.connect(desk, number, carrier)
		checkInvite(t, callee, "INVITE sip:"+number+"@")
		c.talkAndHangUp(caller, callee)
	}
	awaitCDR(t, c.Appliance, "", func(r store.CDR) bool { return r.Emergency && r.Account == "301" })

	for _, from := range []string{"2001", "301", "anonymous"} {
		pbx.User = from
		call := pbx.Dial("8000")
		call.Await("SIP/2.0 200")
		if live := awaitLiveCall(t, c.Appliance, "keypad"); live.Trunk != "pbx" {
			t.Errorf("the PBX's call from %s: %+v", from, live)
		}
		call.Request(200, "BYE", "")
		c.awaitLegs(0)
	}

	// An emergency call needs no registration.
	putAccount(t, c.Appliance, store.Account{Username: "lobby", Password: password})
	lobby := c.newStation("127.0.0.1", "lobby")
	lobby.Password = password
	for _, target := range []string{"9911", "urn:service:sos"} {
		caller, callee := c.connect(lobby, target, carrier)
		checkInvite(t, callee, "INVITE sip:911@")
		c.talkAndHangUp(caller, callee)
	}
	pbx.Dial("911").Await("SIP/2.0 401") // as anonymous

	pbx.User = "2001"
	pbx.Dial("911").Await("SIP/2.0 403", "only an account")
	putRoute(t, c.Appliance, store.Route{Name: "any", Direction: store.Inbound, Number: "*"})
	pbx.Dial("9112").Await("SIP/2.0 403", "only an account")
	putRoute(t, c.Appliance, store.Route{Name: "bridge", Direction: store.Inbound, Number: "9112", Trunks: []string{"pbx"}})
	pbx.Dial("9112").Await("SIP/2.0 200")
}

// The trunk requires TLS, which must not apply to the phones at its address.
func TestPhoneAtTrunkAddressOnEachTransport(t *testing.T) {
	suite.Require(t, suite.SIP)
	for host, network := range map[string]string{"127.0.0.1": "127.0.0.0/24", "[::1]": "::1/128"} {
		t.Run(host, func(t *testing.T) {
			a := siptest.StartApplianceOn(t, host, "")
			putTrunk(t, a, store.Trunk{Name: "pbx", Transport: "tls", Networks: []netip.Prefix{netip.MustParsePrefix(network)}})
			putAccount(t, a, store.Account{Username: "desk", Password: password})
			for _, transport := range []string{"udp", "tcp", "tls"} {
				phone := a.NewAccountScript(t, "desk", "desk", transport)
				phone.Register(t, 200, password)
				phone.CallWithPassword(t, 404, password) // a trunk without routes would get the code prompt
				phone.From = "anonymous"
				phone.Expect(t, 401, "INVITE", phone.SDP("sendrecv"))
			}
			pbx := a.NewAccountScript(t, "desk", "911", "tls")
			pbx.Expect(t, 401, "INVITE", pbx.SDP("sendrecv"))
			pbx.From = "2001"
			pbx.Expect(t, 403, "INVITE", pbx.SDP("sendrecv"))
		})
	}
}

// natPhone has a private address in Via, no rport, and a port in Contact that the NAT has not mapped.
type natPhone struct {
	*softswitch
	contact, callID string
	sequence        int
}

// exchange sends a request as the account desk, and returns the response with the status.
func (p *natPhone) exchange(status int, method, user, sdp string, headers ...string) *sipmsg.Message {
	p.t.Helper()
	p.sequence++
	m := &sipmsg.Message{Method: method, Target: "sip:" + user + "@" + p.gateway.String()}
	for _, line := range append(headers, "Via: SIP/2.0/UDP 192.168.1.31:5060;branch=z9hG4bK"+rand.Text(), "From: <sip:desk@phone.test>;tag=1",
		"To: <"+m.Target+">", "Call-ID: "+p.callID, fmt.Sprint("CSeq: ", p.sequence, " ", method), "Contact: "+p.contact) {
		name, value, _ := strings.Cut(line, ": ")
		m.Add(name, value)
	}
	if sdp != "" {
		m.SetBody("application/sdp", []byte(sdp))
	}
	must.Get(p.out.WriteToUDPAddrPort(m.Marshal(), p.gateway))(p.t)
	return p.await(p.out, fmt.Sprint("SIP/2.0 ", status), fmt.Sprint("CSeq: ", p.sequence, " ", method))
}

func (p *natPhone) exchangeAuthorized(method, user, sdp string) *sipmsg.Message {
	p.t.Helper()
	p.callID = rand.Text()
	challenge := must.Get(digest.ParseChallenge(p.exchange(401, method, user, sdp).Get("WWW-Authenticate")))(p.t)
	credentials := must.Get(digest.Digest(challenge, digest.Options{Method: method, URI: "sip:" + user, Username: "desk", Password: password}))(p.t)
	return p.exchange(200, method, user, sdp, "Authorization: "+credentials.String())
}

// Behind the NAT of a PBX, a phone gets responses and requests at its source port, and may transfer.
func TestPhoneBehindNATOfTrunk(t *testing.T) {
	c := &company{Appliance: startAppliance(t, ""), t: t}
	putTrunk(t, c.Appliance, store.Trunk{Name: "pbx", Networks: phoneNetworks})
	putAccount(t, c.Appliance, store.Account{Username: "desk", Password: password})
	c.ctl("sip calling set callByName=true", "callByName +true")
	phone := &natPhone{softswitch: newSoftswitch(t, "127.0.0.1", c.SIP)}
	phone.contact = "<sip:desk@" + phone.in.LocalAddr().String() + ">"
	phone.exchangeAuthorized("REGISTER", "desk", "")

	c.addPhone("lobby", "").Dial("desk")
	invite := phone.await(phone.out, "INVITE sip:desk@")
	checkContains(t, invite.Get("Allow"), "REFER")
	phone.reply(invite, 486, "")
	c.awaitLegs(0)

	phone.softswitch = newSoftswitch(t, "127.0.0.1", c.SIP) // the NAT has chosen another port
	answer := phone.exchangeAuthorized("INVITE", "meeting", siptest.NewLine(t).SDP(true))
	checkContains(t, answer.Get("Allow"), "REFER")
	ack := &sipmsg.Message{Method: "ACK", Target: "sip:" + c.SIP}
	phone.write(ack, "", []string{
		"Via: SIP/2.0/UDP 192.168.1.31:5060;branch=z9hG4bKack", "From: " + answer.Get("From"), "To: " + answer.Get("To"),
		"Call-ID: " + phone.callID, fmt.Sprint("CSeq: ", phone.sequence, " ACK"),
	})
	c.ctl("sip calls end "+awaitLiveCall(t, c.Appliance, "keypad").ID, "(?s).+")
	phone.await(phone.out, "BYE sip:desk@")
}
