package ua

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// dialing is a call from an agent to a scripted peer.
type dialing struct {
	*scriptedPeer
	media    *testMedia
	progress chan string
	cancel   context.CancelFunc
	result   <-chan error
	call     *Call // set before result delivers
}

func startDialing(t *testing.T, auth Credentials) *dialing {
	a := startAgent(t, Config{})
	d := &dialing{scriptedPeer: connectPeer(t, a, UDP), media: newTestMedia("caller"), progress: make(chan string, 16)}
	var ctx context.Context
	ctx, d.cancel = context.WithCancel(t.Context())
	d.result = inBackground(func() (err error) {
		d.call, err = a.Dial(ctx, DialOptions{
			URI: d.uri(), Auth: auth, Media: d.media.provide,
			Progress: func(status int, early bool) { d.progress <- fmt.Sprint(status, early) },
		})
		return err
	})
	return d
}

func TestDialWithDigest(t *testing.T) {
	for _, transport := range allTransports {
		invites, calls := make(chan *Invite, 4), make(chan *Call, 4)
		b := startAgent(t, Config{Handler: func(inv *Invite) {
			if _, ok := inv.Authenticate(anyAccount); ok {
				invites <- inv
				calls <- must.GetOrPanic(inv.Answer(newTestMedia("callee")))
			}
		}})
		a, media := startAgent(t, Config{}), newTestMedia("caller")
		opts := DialOptions{
			URI: uriOf(b, "+15550100", transport), Media: media.provide, Auth: Credentials{"trunk", "secret"},
			From: Identity{Name: "会議 \"1\"\r\n", User: "a b@c"}, Headers: []Header{{"X-Test", "1\r\nInjected: 1"}},
		}
		call, err := a.Dial(t.Context(), opts)
		wantStatus(t, err, 0)
		media.expect(t, "offer", "accept: callee answer")
		inv := await(t, invites)
		if inv.From.Name != `会議 "1"` || inv.From.User != "a b@c" || inv.Header("Injected") != "" || (len(inv.Peer.Chain) == 1) != (transport == TLS) {
			t.Errorf("%s: INVITE %+v", transport, inv)
		}
		await(t, calls).Hangup(t.Context(), 31, "removed")
		wantEnd(t, call, End{Remote: true, Cause: 31, Text: "removed"})

		opts.Auth.Password = "wrong"
		_, err = a.Dial(t.Context(), opts)
		wantStatus(t, err, 403)
		opts.Auth = Credentials{}
		_, err = a.Dial(t.Context(), opts)
		wantStatus(t, err, 401)
	}
}

func TestDialAnswersChallengesOnce(t *testing.T) {
	d := startDialing(t, Credentials{"trunk", "secret"})
	const challenge = `Proxy-Authenticate: Digest realm="carrier", nonce="n", qop="auth-int, auth"`
	d.reply(d.expect("INVITE"), 407, `Proxy-Authenticate: Digest realm="carrier", nonce="n", algorithm=AKAv1-MD5`, challenge)
	d.expect("ACK")
	second := d.expect("INVITE")
	if got := second.Get("Proxy-Authorization"); second.CSeq != 2 || !strings.Contains(got, "qop=auth,") {
		t.Errorf("second INVITE:\n%s", second.Marshal())
	}
	d.reply(second, 407, challenge)
	wantStatus(t, await(t, d.result), 407)
}

func TestDialWithEarlyMedia(t *testing.T) {
	d := startDialing(t, Credentials{})
	d.reply(d.expect("INVITE"), 422, "Min-SE: 3600")
	d.expect("ACK")
	invite := d.expect("INVITE")
	wantHeader(t, invite, "Session-Expires", "3600")
	d.reply(invite, 180)
	early := d.reply(invite, 183, "Require: 100rel", "RSeq: 7", "sdp: early answer", "Record-Route: <sip:far.test;lr>, <sip:near.test;lr>")
	prack := d.expect("PRACK")
	wantHeader(t, prack, "RAck", "7 2 INVITE")
	wantHeader(t, prack, "Route", "<sip:near.test;lr>, <sip:far.test;lr>")
	d.reply(prack, 200)
	d.write(early.Marshal()) // a retransmission gets no second PRACK
	d.callID, d.from, d.to = invite.CallID, early.Get("To"), invite.Get("From")
	d.request("UPDATE", 200, "sdp: early offer")
	d.reply(invite, 200)
	wantHeader(t, d.expect("ACK"), "CSeq", "2 ACK")
	wantStatus(t, await(t, d.result), 0)
	d.media.expect(t, "offer", "accept: early answer", "answer: early offer")
	if got := []string{<-d.progress, <-d.progress, fmt.Sprint(len(d.progress))}; !cmp.Equal(got, []string{"180 false", "183 true", "0"}) {
		t.Errorf("progress %q", got)
	}

	// A second fork answers too.
	d.reply(invite, 200, "To: <sip:other@phone.test>;tag=b2", "sdp: other answer")
	if ack, bye := d.expect("ACK"), d.expect("BYE"); ack.To.Tag() != "b2" || bye.To.Tag() != "b2" {
		t.Errorf("released the dialogs %q and %q", ack.To.Tag(), bye.To.Tag())
	}
	d.request("BYE", 200)
	wantEnd(t, d.call, End{Remote: true, Cause: 16})
}

func TestDialCancel(t *testing.T) {
	for _, final := range []int{487, 200} {
		d := startDialing(t, Credentials{})
		invite := d.expect("INVITE")
		d.cancel()
		if err := await(t, d.result); !errors.Is(err, context.Canceled) {
			t.Fatalf("Dial: %v", err)
		}
		d.expectSilence() // CANCEL must wait for a provisional response
		d.reply(invite, 100)
		cancel := d.expect("CANCEL")
		wantHeader(t, cancel, "Via", invite.Get("Via"))
		d.reply(cancel, 200)
		d.reply(invite, final)
		d.expect("ACK")
		if final == 200 {
			d.expect("BYE")
		}
	}
}

func TestDialFailures(t *testing.T) {
	d := startDialing(t, Credentials{})
	d.reply(d.expect("INVITE"), 486, "Reason: Q.850;cause=17")
	if e, ok := errors.AsType[*StatusError](await(t, d.result)); !ok || e.Status != 486 || e.Cause != 17 || e.Phrase != "Busy Here" {
		t.Errorf("Dial: %+v", e)
	}

	d = startDialing(t, Credentials{})
	d.reply(d.expect("INVITE"), 200, "sdp: refuse")
	d.expect("ACK")
	d.expect("BYE")
	wantStatus(t, await(t, d.result), 488)

	a := startAgent(t, Config{})
	for uri, want := range map[string]int{"sip:1@missing.test": 503, "1234": 0, "sip:1@carrier.test;transport=sctp": 0, "sip:1\r\n@carrier.test": 0} {
		if _, err := a.Dial(t.Context(), DialOptions{URI: uri, Media: d.media.provide}); err == nil || statusOf(err) != want {
			t.Errorf("Dial(%q): %v", uri, err)
		}
	}
}

func srvRecords(addrs ...netip.AddrPort) (records []*net.SRV) {
	for _, addr := range addrs {
		records = append(records, &net.SRV{Target: "server.test.", Port: addr.Port()})
	}
	return records
}

func TestFailover(t *testing.T) {
	t.Parallel()
	resolver := testResolver{t, map[string][]*net.SRV{}}
	a, working := startAgent(t, Config{Resolver: resolver}), startCallee(t, Config{})
	silent := addrPort(connectPeer(t, a, UDP).conn.LocalAddr())
	overloaded := startAgent(t, Config{Handler: func(inv *Invite) { inv.Reject(Rejection{Status: 503}) }})
	resolver.srv["_sip._udp.carrier.test"] = srvRecords(silent, overloaded.Addr(UDP), working.Addr(UDP))
	closing := must.GetOrPanic(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { closing.Close() })
	go func() {
		if conn, err := closing.Accept(); err == nil {
			conn.Close()
		}
	}()
	resolver.srv["_sips._tcp.carrier.test"] = srvRecords(addrPort(closing.Addr()), working.Addr(TLS))
	for uri, transport := range map[string]Transport{"sip:1@carrier.test": UDP, "sips:1@carrier.test": TLS} {
		t.Run(string(transport), func(t *testing.T) {
			call, err := a.Dial(t.Context(), DialOptions{URI: uri, Media: newTestMedia("caller").provide})
			wantStatus(t, err, 0)
			if addrs := must.GetOrPanic(a.Resolve(t.Context(), uri)); call.Peer().Addr != working.Addr(transport) || addrs[0] != working.Addr(transport) {
				t.Errorf("answered by %s; next order %v", call.Peer().Addr, addrs)
			}
			wantStatus(t, call.Reinvite(t.Context()), 0)
		})
	}
}

func TestResolve(t *testing.T) {
	a := startAgent(t, Config{Resolver: testResolver{t, map[string][]*net.SRV{"_sip._tcp.carrier.test": {{Target: "a.test.", Port: 7000}}}}})
	for uri, want := range map[string]string{
		"sip:carrier.test": "127.0.0.1:7000", "sip:carrier.test:6000": "127.0.0.1:6000", "sip:carrier.test;transport=udp": "127.0.0.1:5060",
		"sip:carrier.test;transport=TLS": "127.0.0.1:5061", "sips:[::1]": "[::1]:5061",
	} {
		if got, err := a.Resolve(t.Context(), uri); err != nil || len(got) != 1 || got[0].String() != want {
			t.Errorf("Resolve(%q) = %v, %v; want %s", uri, got, err, want)
		}
	}
}

// Requirement TR8.
func TestServerCertificateIsVerified(t *testing.T) {
	b := startAgent(t, Config{AnswerOptions: answerAll})
	for host, roots := range map[string]*x509.CertPool{"other.test": nil, "carrier.test": x509.NewCertPool()} {
		a := startAgent(t, Config{RootsFor: func(string) *x509.CertPool { return roots }})
		_, err := a.Ping(t.Context(), PingOptions{URI: fmt.Sprintf("sips:%s:%d", host, b.Addr(TLS).Port())})
		if _, ok := errors.AsType[*tls.CertificateVerificationError](err); !ok {
			t.Errorf("%s: %v", host, err)
		}
	}
	conn, err := tls.Dial("tcp", b.Addr(TLS).String(), &tls.Config{RootCAs: testRoots(), MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11})
	if err == nil {
		conn.Close()
		t.Error("the agent accepted TLS 1.1")
	}
	must.WaitFor(t, "the handshakes are counted", func() bool { return b.Stats().HandshakeFailures == 3 })
}

func TestMonitor(t *testing.T) {
	a := startAgent(t, Config{})
	p := connectPeer(t, a, UDP)
	reports := make(chan bool, 16)
	go a.Monitor(t.Context(), PingOptions{URI: p.uri()}, time.Millisecond, func(up bool, _ error) { reports <- up })
	var got []string
	options := p.expect("OPTIONS")
	for i, status := range []int{404, 503, 503, 200, 503, 503, 503, 503, 200} {
		p.reply(options, status)
		if options = p.expect("OPTIONS"); len(reports) > 0 {
			got = append(got, fmt.Sprint(i, <-reports))
		}
	}
	if diff := cmp.Diff([]string{"0 true", "6 false", "8 true"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestChangedAnswerCausesNewOffer(t *testing.T) {
	for final, changed := range map[string]uint64{"o=2\r\na=sendonly": 0, "o=2\r\na=sendrecv": 1} {
		const to = "To: <sip:carrier.test>;tag=a"
		d := startDialing(t, Credentials{})
		invite := d.expect("INVITE")
		d.reply(invite, 183, to, "Require: 100rel", "RSeq: 1", "sdp: o=1\r\na=sendonly")
		d.reply(d.expect("PRACK"), 200)
		d.reply(invite, 200, to, "sdp: "+final)
		d.expect("ACK")
		wantStatus(t, await(t, d.result), 0)
		if changed > 0 { // the call survives a refusal
			d.reply(d.expect("INVITE"), 488)
			d.expect("ACK")
		}
		hungUp := hangUpInBackground(t, d.call)
		d.reply(d.expect("BYE"), 200)
		wantStatus(t, await(t, hungUp), 0)
		if got := d.call.agent.Stats().ChangedAnswers; got != changed {
			t.Errorf("%q: counted %d changed answers", final, got)
		}
	}
}

func TestRingingResumesAfterEarlyMediaEnds(t *testing.T) {
	const first, second = "To: <sip:carrier.test>;tag=a", "To: <sip:carrier.test>;tag=b"
	d := startDialing(t, Credentials{})
	invite := d.expect("INVITE")
	d.reply(invite, 183, first, "sdp: answer")
	await(t, d.progress)
	d.reply(invite, 180, second)
	await(t, d.progress)
	d.reply(invite, 199, first)
	if got := await(t, d.progress); got != "180 false" {
		t.Errorf("got the progress %s", got)
	}
}
