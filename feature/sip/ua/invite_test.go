package ua

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestIncomingCall(t *testing.T) {
	for _, transport := range allTransports {
		t.Run(string(transport), func(t *testing.T) {
			a := startCallee(t, Config{})
			p := connectPeer(t, a.Agent, transport)
			res := p.call("P-Asserted-Identity: <tel:+15550100;verstat=x>", "Diversion: <sip:555@pbx.test>;reason=away", "Privacy: id;critical", "User-Agent: Phone/1")
			contact := "<sip:" + a.Addr(transport).String() + ";transport=" + string(transport) + ">"
			wantHeader(t, res, "Contact", strings.Replace(contact, ";transport=udp", "", 1))
			if string(res.Body) != "callee answer" || res.Via.Params.Get("rport") != fmt.Sprint(addrPort(p.conn.LocalAddr()).Port()) {
				t.Errorf("response:\n%s", res.Marshal())
			}
			inv, call := await(t, a.invites), await(t, a.calls)
			got := []any{inv.Target.User, inv.From.Name, inv.Asserted.User, inv.Diversion.User, inv.Private, inv.Peer.Local.String(), inv.Peer.TLSVersion != "", call.UserAgent()}
			if diff := cmp.Diff([]any{"1234", "Alice", "+15550100", "555", true, "127.0.0.1", transport == TLS, "Phone/1"}, got); diff != "" {
				t.Error(diff)
			}
			if a.Stats().Dialogs != 1 {
				t.Errorf("Dialogs = %d", a.Stats().Dialogs)
			}
			p.request("OPTIONS", 200)
			p.request("BYE", 200, `Reason: SIP;cause=200, Q.850;cause=17;text="busy, sorry"`)
			wantEnd(t, call, End{Remote: true, Cause: 17, Text: "busy, sorry"})
			await(t, call.released)
			p.request("INFO", 481)
			if a.Stats().Dialogs != 0 {
				t.Errorf("Dialogs = %d after BYE", a.Stats().Dialogs)
			}
		})
	}
}

func TestRejection(t *testing.T) {
	a := startAgent(t, Config{Handler: func(inv *Invite) {
		switch inv.Header("Subject") {
		case "full":
			inv.Reject(Rejection{Status: 503, Cause: 34, Text: "no \"line\"\r\nX: y", RetryAfter: 30 * time.Second})
		case "answer":
			_, _ = inv.Answer(newTestMedia("callee"))
		}
	}})
	p := connectPeer(t, a, TCP)
	res := p.request("INVITE", 503, "Subject: full")
	wantHeader(t, res, "Reason", `Q.850;cause=34;text="no \"line\"X: y"`)
	wantHeader(t, res, "Retry-After", "30")
	p.request("INVITE", 488, "Subject: answer", "sdp: refuse")
	p.request("INVITE", 500)
	p.request("INVITE", 400, "Contact: *")
	p.request("REGISTER", 405)
	p.request("REFER", 603, "Refer-To: <sip:900@carrier.test>")
	p.request("BYE", 481)
	p.request("CANCEL", 481)
	m := p.newRequest("INVITE")
	m.Target = "sips:1234@gateway.test"
	p.write(m.Marshal())
	p.expect(416)
}

func TestCancelAndRetransmittedInvite(t *testing.T) {
	result := make(chan error, 4)
	a := startAgent(t, Config{Handler: func(inv *Invite) {
		_ = inv.Ring()
		<-inv.Context().Done()
		_, err := inv.Answer(newTestMedia("callee"))
		result <- err
	}})
	p := connectPeer(t, a, UDP)
	invite := p.send("INVITE", "sdp: offer")
	ringing := p.expect(180)
	p.write(invite.Marshal())
	p.expectRepeat(ringing)
	p.request("INVITE", 482, "CSeq: 1 INVITE", "sdp: offer") // another branch of a fork
	p.request("CANCEL", 200, "Via: "+invite.Get("Via"), "CSeq: 1 CANCEL")
	wantHeader(t, p.expect(487), "To", ringing.Get("To"))
	if err := await(t, result); !errors.Is(err, ErrCanceled) {
		t.Errorf("Answer: %v", err)
	}

	p.to = p.request("INVITE", 180, "sdp: offer").Get("To")
	p.request("BYE", 200) // in the early dialog
	p.expect(487)
}

func TestByeWaitsForACK(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, UDP)
	p.request("INVITE", 180, "sdp: offer")
	res := p.expect(200)
	call := await(t, a.calls)
	done := hangUpInBackground(t, call)
	wantEnd(t, call, End{Cause: 16})
	p.expectRepeat(res)
	p.to = res.Get("To")
	p.send("ACK")
	bye := p.expect("BYE")
	wantHeader(t, bye, "Reason", "Q.850;cause=16")
	p.reply(bye, 200)
	await(t, done)
}

func TestOfferlessInvite(t *testing.T) {
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, TCP)
	p.request("INVITE", 180)
	res := p.expect(200)
	if p.to = res.Get("To"); string(res.Body) != "callee offer" {
		t.Errorf("body %q", res.Body)
	}
	p.request("UPDATE", 491, "sdp: too early")
	p.send("ACK", "CSeq: 1 ACK", "sdp: phone answer")
	a.media.expect(t, "offer", "accept: phone answer")

	p.request("INVITE", 200)
	p.send("ACK") // without the answer
	p.reply(p.expect("BYE"), 200)
	wantEnd(t, await(t, a.calls), endBadAnswer)
}

func TestMultipartOffer(t *testing.T) {
	a := startCallee(t, Config{})
	connectPeer(t, a.Agent, TCP).request("INVITE", 180, "Content-Type: multipart/mixed;boundary=b",
		"body: --b\r\nContent-Type: application/isup\r\n\r\n\x01\x00\r\n--b\r\nContent-Type: application/sdp\r\n\r\nv=0\r\n--b--\r\n")
	a.media.expect(t, "answer: v=0")
}

func TestReliableRinging(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, UDP)
	ringing := p.request("INVITE", 180, "Require: 100rel", "sdp: offer")
	wantHeader(t, ringing, "Require", "100rel")
	p.expectRepeat(ringing)
	p.to = ringing.Get("To")
	p.request("PRACK", 481, "RAck: "+ringing.Get("RSeq")+" 7 INVITE")
	if res := p.request("PRACK", 200, "RAck: "+ringing.Get("RSeq")+" 1 INVITE"); res.Method != "PRACK" {
		t.Errorf("the response to %s came first", res.Method)
	}
	p.expect(200)
}

func TestCloseRefusesPendingInvites(t *testing.T) {
	a := startAgent(t, Config{Handler: func(inv *Invite) {
		_ = inv.Ring()
		<-inv.Context().Done()
	}})
	p := connectPeer(t, a, TCP)
	p.request("INVITE", 180)
	a.Close()
	p.expect(503)
	p.expectClose()
}

func TestContactOfWildcardListener(t *testing.T) {
	hosts := []string{"127.0.0.1"}
	if l, err := net.Listen("tcp", "[::1]:0"); err == nil {
		l.Close()
		hosts = append(hosts, "[::1]")
	}
	a, b := startAgent(t, Config{Listen: ":0"}), startCallee(t, Config{Listen: ":0"})
	for _, host := range hosts {
		for _, params := range []string{"", ";transport=tcp"} {
			uri := fmt.Sprintf("sip:%s:%d%s", host, b.Addr(UDP).Port(), params)
			call, err := a.Dial(t.Context(), DialOptions{URI: uri, Media: newTestMedia("caller").provide})
			wantStatus(t, err, 0)
			if got := call.State().RemoteTarget; got != uri {
				t.Errorf("Contact %s, want %s", got, uri)
			}
			await(t, b.calls).Hangup(t.Context(), 16, "")
			wantEnd(t, call, End{Remote: true, Cause: 16})
		}
	}
}

func TestAdvertisedContact(t *testing.T) {
	a := startCallee(t, Config{Advertise: func(Peer) string { return "public.test" }})
	res := connectPeer(t, a.Agent, TLS).call("Contact: <sips:alice@phone.test>")
	wantHeader(t, res, "Contact", fmt.Sprintf("<sips:public.test:%d>", a.Addr(TLS).Port()))
}

func TestRemotePartyID(t *testing.T) {
	for params, want := range map[string]struct {
		user    string
		private bool
	}{
		"party=calling;privacy=off": {"555", false}, "privacy=full": {"555", true}, "party=called;privacy=full": {"", false},
	} {
		invites := make(chan *Invite, 1)
		a := startAgent(t, Config{Handler: func(inv *Invite) { invites <- inv }})
		connectPeer(t, a, UDP).send("INVITE", "Remote-Party-ID: <sip:555@pbx.test>;"+params)
		if inv := await(t, invites); inv.Asserted.User != want.user || inv.Private != want.private {
			t.Errorf("%s: identity %q, private %v", params, inv.Asserted.User, inv.Private)
		}
	}
}

// The carrier's Contact has a host that its certificate lacks.
func TestResumeVerifiesNameOfTrunk(t *testing.T) {
	for _, registered := range []bool{false, true} {
		calls := make(chan *Call, 1)
		gateway := startAgent(t, Config{Handler: func(inv *Invite) {
			if !registered {
				inv.TrunkHost = "carrier.test"
			}
			calls <- must.GetOrPanic(inv.Answer(newTestMedia("gateway")))
		}})
		carrier := startCallee(t, Config{Advertise: func(Peer) string { return "127.0.0.2" }})
		options := DialOptions{URI: uriOf(gateway, "1", TLS), Media: carrier.media.provide}
		if registered { // the call arrives on a connection that the gateway has opened
			_, err := gateway.Dial(t.Context(), DialOptions{URI: uriOf(carrier.Agent, "1", TLS), Media: newTestMedia("gateway").provide})
			wantStatus(t, err, 0)
			_, f := await(t, carrier.calls).dialog.snapshot()
			options.Binding = &Binding{Contact: options.URI, Peer: f.Peer, stream: f.stream}
		}
		_, err := carrier.Dial(t.Context(), options)
		wantStatus(t, err, 0)
		call := await(t, calls)
		await(t, call.Reached())
		gateway.Close()
		if _, err := startAgent(t, Config{}).Resume(t.Context(), call.State(), Credentials{}, newTestMedia("second").provide); err != nil {
			t.Errorf("registered %v: %v", registered, err)
		}
	}
}
