package ua

import (
	"crypto/md5"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Parameter names in any case, and MD5-sess as RFC 2617 §3.2.2 computes it.
func TestChallengeVariants(t *testing.T) {
	sum := func(parts ...string) string { return fmt.Sprintf("%x", md5.Sum([]byte(strings.Join(parts, ":")))) }
	for _, challenge := range []string{
		`Digest Realm="a.test", Nonce="n/1"`,
		"DIGEST\tREALM = a.test,,NONCE=n/1, Qop=\"auth-int, Auth\",",
		`Digest realm="a.test", nonce="n/1", algorithm=MD5-sess, qop="auth"`,
		`Digest realm="a.test", nonce="n/1", algorithm=MD5-sess`,
	} {
		d := startDialing(t, Credentials{"u", "p"})
		d.reply(d.expect("INVITE"), 401, `WWW-Authenticate: Digest realm="a.test", algorithm=AKAv1-MD5`, "WWW-Authenticate: "+challenge,
			`Proxy-Authenticate: Digest realm="b.test", nonce="2"`)
		d.expect("ACK")
		invite := d.expect("INVITE")
		got, _ := sipmsg.ParseDigest(invite.Get("Authorization"))
		key, nonce, session := sum("u", "a.test", "p"), "n/1", strings.Contains(challenge, "-sess")
		if session {
			key = sum(key, nonce, got.Get("cnonce"))
		}
		if strings.Contains(challenge, "auth") {
			nonce += ":00000001:" + got.Get("cnonce") + ":auth"
		}
		if got.Get("response") != sum(key, nonce, sum("INVITE", invite.Target)) || session != (got.Get("algorithm") == "MD5-sess") || invite.Get("Proxy-Authorization") == "" {
			t.Errorf("%s:\n%s", challenge, invite.Marshal())
		}
	}
}

func TestKeepalivesDoNotRepeatAWrongPassword(t *testing.T) {
	a := startAgent(t, Config{})
	p := connectPeer(t, a, UDP)
	go a.Monitor(t.Context(), PingOptions{URI: p.uri(), Auth: Credentials{"u", "p"}}, time.Millisecond, func(bool, error) {})
	for i, status := range []int{401, 200, 401, 403, 401, 401} {
		options := p.expect("OPTIONS")
		if (options.Get("Authorization") != "") != (status != 401) {
			t.Fatalf("request %d:\n%s", i, options.Marshal())
		}
		p.reply(options, status, `WWW-Authenticate: Digest realm="r", nonce="n"`)
	}
}

func TestReflectedChallengeIsNotAnswered(t *testing.T) {
	for _, c := range []struct {
		password           string
		ownNonce, answered bool
	}{{"inbound", true, false}, {"inbound", false, true}, {"outbound", true, true}} {
		a := startAgent(t, Config{Realm: "r", TrunkAccounts: func(string, Peer) (Account, bool) { return Account{Password: "inbound"}, true }})
		p, nonce := connectPeer(t, a, UDP), "n"
		if c.ownNonce {
			nonce = a.verifier.signNonce("0", "x", netip.MustParseAddr("192.0.2.1"))
		}
		go a.Monitor(t.Context(), PingOptions{URI: p.uri(), Auth: Credentials{"u", c.password}}, time.Millisecond, func(bool, error) {})
		p.reply(p.expect("OPTIONS"), 407, `Proxy-Authenticate: Digest realm="r", nonce="`+nonce+`"`)
		if next := p.expect("OPTIONS"); (next.Get("Proxy-Authorization") != "") != c.answered {
			t.Errorf("%+v:\n%s", c, next.Marshal())
		}
	}
}

func TestResponseAddress(t *testing.T) {
	source := netip.MustParseAddrPort("192.0.2.1:40000")
	for via, want := range map[string][3]uint16{
		"192.0.2.1:5070":       {40000, 5070, 5070},
		"192.0.2.1":            {40000, 5060, 5060},
		"192.0.2.1:5070;rport": {40000, 40000, 40000},
		"10.0.0.1:5070":        {40000, 5070, 40000},
		"":                     {40000, 40000, 40000},
	} {
		m, _ := sipmsg.Parse([]byte("OPTIONS sip:a SIP/2.0\r\nVia: SIP/2.0/UDP " + via + "\r\n\r\n"))
		for i, rule := range []ResponsePort{SourcePort, ViaPort, ViaPortIfDirect} {
			a := &Agent{guard: new(Guard), cfg: Config{
				Profile: func(netip.Addr) Profile { return Profile{ResponsePort: rule} }, IsAccount: func(string) bool { return false },
			}}
			if got := a.findResponseAddr(source, m); got != netip.AddrPortFrom(source.Addr(), want[i]) {
				t.Errorf("Via %s, rule %d: %s", via, rule, got)
			}
		}
	}
}

func TestCallOverIPv6(t *testing.T) {
	b := startCallee(t, Config{Listen: "[::1]:0"})
	wantHeader(t, connectPeer(t, b.Agent, UDP).call(), "Contact", "<sip:"+b.Addr(UDP).String()+">")
}

// The responses of RFC 3891 §3.
func TestReplaces(t *testing.T) {
	media, calls := newTestMedia("callee"), make(chan *Call, 1)
	a := startAgent(t, Config{Handler: func(inv *Invite) {
		if inv.Replaces != nil {
			_ = inv.Replace()
		} else if inv.Ring() == nil {
			calls <- must.GetOrPanic(inv.Answer(media))
		}
	}})
	first, second := connectPeer(t, a, TLS), connectPeer(t, a, TLS)
	replaces := "Replaces: " + first.callID + ";from-tag=a1;to-tag=" + first.call().To.Tag()
	call := await(t, calls)

	second.request("INVITE", 400, "Replaces: "+first.callID)
	second.request("INVITE", 400, replaces, replaces)
	second.request("INVITE", 481, replaces+"x")
	second.request("INVITE", 481, strings.Replace(replaces, "tag=a1", "tag=a2", 1))
	second.request("INVITE", 486, replaces+";early-only")
	connectPeer(t, a, TCP).request("INVITE", 403, replaces)
	first.request("INFO", 200)
	second.request("INVITE", 488, replaces, "sdp: refuse")
	first.request("INFO", 200)

	second.to = second.request("INVITE", 200, replaces, "Require: replaces").Get("To")
	second.send("ACK", "sdp: second answer")
	first.reply(first.expect("BYE"), 200)
	media.expect(t, "answer: phone offer", "offer", "accept: second answer")
	first.request("BYE", 481)
	if call.CallID() != second.callID || a.Stats().Dialogs != 1 || a.Stats().Refused != 8 {
		t.Errorf("Call-ID %s, %+v", call.CallID(), a.Stats())
	}
	hangUpInBackground(t, call)
	second.reply(second.expect("BYE"), 200)
}
