package ua

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestReinviteAndUpdate(t *testing.T) {
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, TCP)
	p.call()
	call := await(t, a.calls)
	p.request("INVITE", 200, "sdp: hold")
	p.send("ACK")
	p.request("INVITE", 488, "sdp: refuse", "Contact: <sip:ignored@phone.test>")
	if got := call.State().RemoteTarget; got != p.uri() {
		t.Errorf("a refused re-INVITE changed the target to %s", got)
	}
	p.request("UPDATE", 200, "sdp: resume", "Contact: <sip:moved@phone.test>")
	if res := p.request("UPDATE", 200, "Contact: <sip:moved@phone.test>"); res.Body != nil {
		t.Errorf("an UPDATE without an offer got the body %q", res.Body)
	}
	a.media.expect(t, "answer: phone offer", "answer: hold", "answer: resume")
	p.request("INFO", 500, "CSeq: 2 INFO")
	p.request("BYE", 481, "From: <sip:alice@phone.test>;tag=other")

	// An untrusted peer's Contact is the Request-URI, but the request stays on its connection.
	done := hangUpInBackground(t, call)
	bye := p.expect("BYE")
	if bye.Target != "sip:moved@phone.test" || bye.To.Tag() != "a1" {
		t.Errorf("BYE:\n%s", bye.Marshal())
	}
	p.reply(bye, 200)
	await(t, done)
	if err := call.Reinvite(t.Context()); !errors.Is(err, ErrEnded) {
		t.Errorf("Reinvite after the end: %v", err)
	}
}

func TestGlare(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, TCP)
	p.call()
	call := await(t, a.calls)
	result := inBackground(func() error { return call.Reinvite(t.Context()) })
	first := p.expect("INVITE")
	p.request("INVITE", 491, "sdp: crossing")
	p.reply(first, 491)
	wantHeader(t, p.expect("ACK"), "Via", first.Get("Via"))
	second := p.expect("INVITE")
	answer := p.reply(second, 200, "sdp: phone answer")
	ack := p.expect("ACK")
	wantHeader(t, ack, "CSeq", formatCSeq(first.CSeq+1, "ACK"))
	wantStatus(t, await(t, result), 0)
	p.write(answer.Marshal())
	p.expectRepeat(ack)
	a.media.expect(t, "answer: phone offer", "offer", "offer", "accept: phone answer")
}

// Requirement TR8.
func TestWeakerTransportIsRefused(t *testing.T) {
	a := startCallee(t, Config{})
	secure := connectPeer(t, a.Agent, TLS)
	secure.call()
	call := await(t, a.calls)
	for _, transport := range []Transport{UDP, TCP} {
		p := connectPeer(t, a.Agent, transport)
		p.callID, p.to, p.cseq = secure.callID, secure.to, 100
		p.request("INVITE", 403, "sdp: plain")
		p.request("BYE", 403)
	}
	if got := a.Stats().Downgrades; got != 4 || call.Peer().Transport != TLS {
		t.Errorf("Downgrades = %d, transport %s", got, call.Peer().Transport)
	}
	secure.request("BYE", 200) // the refused requests did not advance CSeq
}

func TestRouteSet(t *testing.T) {
	for _, strict := range []bool{false, true} {
		a := startCallee(t, Config{Trusted: trustAll})
		p, proxy := connectPeer(t, a.Agent, UDP), connectPeer(t, a.Agent, UDP)
		first := proxy.uri() + ";lr"
		target, route := p.uri(), "<"+first+">, <sip:far.test;lr>"
		if strict {
			first = proxy.uri()
			target, route = first, "<sip:far.test;lr>, <"+p.uri()+">"
		}
		recorded := "<" + first + ">, <sip:far.test;lr>"
		wantHeader(t, p.call("Record-Route: "+recorded), "Record-Route", recorded)
		hangUpInBackground(t, await(t, a.calls))
		bye := proxy.expect("BYE")
		wantHeader(t, bye, "Route", route)
		if bye.Target != target {
			t.Errorf("Request-URI %s, want %s", bye.Target, target)
		}
	}
}

func TestUntrustedPeerCannotRedirectRequests(t *testing.T) {
	a := startCallee(t, Config{})
	p, other := connectPeer(t, a.Agent, UDP), connectPeer(t, a.Agent, UDP)
	p.call("Contact: <"+other.uri()+">", "Record-Route: <"+other.uri()+";lr>")
	hangUpInBackground(t, await(t, a.calls))
	p.expect("BYE")
	other.expectSilence()
}

func TestInfoDigits(t *testing.T) {
	a := startCallee(t, Config{})
	p := connectPeer(t, a.Agent, UDP)
	p.call()
	call := await(t, a.calls)
	const relay = "Content-Type: application/dtmf-relay"
	info := p.send("INFO", relay, "body: Signal=5\r\nDuration=160\r\n")
	res := p.expect(200)
	p.write(info.Marshal())
	p.expectRepeat(res)
	p.request("INFO", 200, relay, "body: signal = *")
	p.request("INFO", 200, relay, "body: Signal=11\r\n")
	p.request("INFO", 200, "Content-Type: application/dtmf", "body: a")
	p.request("INFO", 400, relay, "body: Signal=99")
	p.request("INFO", 415, "Content-Type: text/plain", "body: 1")
	p.request("INFO", 200)
	var got []byte
	for len(call.Digits()) > 0 {
		got = append(got, <-call.Digits())
	}
	if string(got) != "5*#A" {
		t.Errorf("digits %q", got)
	}
}

func TestSessionTimerNegotiation(t *testing.T) {
	a := startCallee(t, Config{})
	res := connectPeer(t, a.Agent, TCP).request("INVITE", 422, "Supported: timer", "Session-Expires: 30")
	wantHeader(t, res, "Min-SE", "90")
	for _, tt := range []struct {
		lines            []string
		expires, require string
	}{
		{nil, "1800;refresher=uas", ""},
		{[]string{"k: timer", "x: 600"}, "600;refresher=uac", "timer"},
		{[]string{"Supported: timer", "Session-Expires: 7200;refresher=uas", "Min-SE: 3600"}, "3600;refresher=uas", "timer"},
		{[]string{"Session-Expires: 600"}, "600;refresher=uas", ""}, // inserted by a proxy
	} {
		res := connectPeer(t, a.Agent, TCP).call(tt.lines...)
		wantHeader(t, res, "Session-Expires", tt.expires)
		wantHeader(t, res, "Require", tt.require)
	}
}

// Requirement C13.
func TestSessionRefresh(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{SessionExpires: time.Second, MinSessionExpires: time.Second})
	p := connectPeer(t, a.Agent, TCP)
	p.call("Allow: INVITE, UPDATE")
	update := p.expect("UPDATE")
	wantHeader(t, update, "Session-Expires", "1;refresher=uac")
	p.reply(update, 200)
	p.reply(p.expect("UPDATE"), 405)
	p.reply(p.expect("INVITE"), 200, "sdp: same", "Allow: INVITE")
	p.expect("ACK")
	p.reply(p.expect("INVITE"), 481)
	wantEnd(t, await(t, a.calls), End{Cause: 41, Text: "the peer has lost the dialog"})
}

func TestSessionExpiry(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{MinSessionExpires: time.Second})
	p := connectPeer(t, a.Agent, TCP)
	p.call("Supported: timer", "Session-Expires: 600")
	p.request("UPDATE", 200, "Supported: timer", "Session-Expires: 1;refresher=uac")
	wantHeader(t, p.expect("BYE"), "Reason", `Q.850;cause=102;text="session expired"`)
	wantEnd(t, await(t, a.calls), End{Cause: 102, Text: "session expired"})
}

func TestTransfer(t *testing.T) {
	a, b := startAgent(t, Config{}), startCallee(t, Config{})
	caller, err := a.Dial(t.Context(), DialOptions{URI: uriOf(b.Agent, "1", TCP), Media: newTestMedia("caller").provide})
	wantStatus(t, err, 0)
	const target = "sip:+15550100@carrier.test"
	referrals := await(t, b.calls).Referrals()
	wantStatus(t, caller.Transfer(t.Context(), target+"?Replaces=abc"), 400)
	if err := caller.Transfer(t.Context(), "sip:a@b.test>\r\nX: y"); err == nil || statusOf(err) != 0 {
		t.Errorf("Transfer to an invalid URI: %v", err)
	}
	for status, want := range map[int]int{200: 0, 486: 486, 0: 603} {
		result := inBackground(func() error { return caller.Transfer(t.Context(), target) })
		r := await(t, referrals)
		if r.Target.User != "+15550100" || r.Target.URI != target {
			t.Errorf("target %+v", r.Target)
		}
		if status == 0 {
			r.Decline()
		} else {
			r.Accept()
			r.Finish(status)
		}
		wantStatus(t, await(t, result), want)
	}
}

func TestResume(t *testing.T) {
	for _, transport := range allTransports {
		for _, outgoing := range []bool{false, true} {
			first, phone := startCallee(t, Config{}), startCallee(t, Config{})
			from, to := phone, first
			if outgoing {
				from, to = first, phone
			}
			phoneCall, err := from.Dial(t.Context(), DialOptions{URI: uriOf(to.Agent, "1", transport), Media: from.media.provide})
			wantStatus(t, err, 0)
			call := await(t, to.calls)
			if outgoing {
				call, phoneCall = phoneCall, call
			}
			saved := must.GetOrPanic(json.Marshal(call.State()))
			wantStatus(t, call.Reinvite(t.Context()), 0) // the saved CSeq is stale
			first.Close()
			await(t, call.Done())

			var state DialogState
			wantStatus(t, json.Unmarshal(saved, &state), 0)
			second, media := startAgent(t, Config{}), newTestMedia("second")
			resumed, err := second.Resume(t.Context(), state, Credentials{}, media.provide)
			if err != nil {
				t.Fatalf("%s, outgoing %v: %v", transport, outgoing, err)
			}
			media.expect(t, "offer", "accept: callee answer")
			phoneCall.Hangup(t.Context(), 16, "")
			wantEnd(t, resumed, End{Remote: true, Cause: 16})

			_, err = second.Resume(t.Context(), state, Credentials{}, media.provide)
			wantStatus(t, err, 481)
		}
	}
	if _, err := startAgent(t, Config{}).Resume(t.Context(), DialogState{}, Credentials{}, nil); err == nil {
		t.Error("Resume accepted an empty state")
	}
}
