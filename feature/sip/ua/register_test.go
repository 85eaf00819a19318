package ua

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func lookUpAlice(algorithm Algorithm) AccountLookup {
	return func(_ context.Context, username string) (Account, bool) {
		if username != "alice" {
			return Account{}, false
		}
		return Account{Password: "secret", Algorithm: algorithm}, true
	}
}

const toAlice = "To: <sip:alice@gateway.test>"

func TestRegisterAndCallBinding(t *testing.T) {
	for _, transport := range allTransports {
		registrar, phone := startAgent(t, Config{Accounts: lookUpAlice(SHA256)}), startCallee(t, Config{})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		reports := make(chan error, 4)
		done := inBackground(func() error {
			return phone.Register(ctx, RegisterOptions{
				Registrar: uriOf(registrar, "ignored", transport), Auth: Credentials{"alice", "secret"},
				Expires: time.Second, // 423 raises it
				Report:  func(_ Peer, err error) { reports <- err },
			})
		})
		wantStatus(t, await(t, reports), 0)
		bindings := registrar.Bindings("alice")
		if len(bindings) != 1 || bindings[0].Peer.Transport != transport {
			t.Fatalf("bindings %+v", bindings)
		}
		call, err := registrar.Dial(t.Context(), DialOptions{Binding: &bindings[0], Media: newTestMedia("caller").provide})
		wantStatus(t, err, 0)
		if inv := await(t, phone.invites); inv.Target.User != "alice" || inv.Peer.Addr != registrar.Addr(transport) {
			t.Errorf("%s: the INVITE for %q came from %s", transport, inv.Target.User, inv.Peer.Addr)
		}
		call.Hangup(t.Context(), 16, "")
		wantEnd(t, await(t, phone.calls), End{Remote: true, Cause: 16})
		cancel()
		wantStatus(t, await(t, done), 0)
		must.WaitFor(t, "the binding is removed", func() bool { return registrar.Stats().Bindings == 0 })
	}
}

func TestRegisterRefreshesAndRetries(t *testing.T) {
	t.Parallel()
	a := startAgent(t, Config{})
	p := connectPeer(t, a, UDP)
	reports := make(chan error, 4)
	inBackground(func() error {
		return a.Register(t.Context(), RegisterOptions{
			Registrar: "sip:carrier.test", Path: Path{Proxy: p.uri()}, User: "1000", Report: func(_ Peer, err error) { reports <- err },
		})
	})
	first := p.expect("REGISTER")
	wantHeader(t, first, "Route", "<"+p.uri()+";lr>")
	p.reply(first, 500)
	wantStatus(t, await(t, reports), 500)
	p.reply(p.expect("REGISTER"), 200, "Contact: <sip:1000@other.test>;expires=3000, "+first.Get("Contact")+";expires=1")
	wantStatus(t, await(t, reports), 0)
	if third := p.expect("REGISTER"); third.CallID != first.CallID || third.CSeq != 3 || third.Target != "sip:carrier.test" {
		t.Errorf("refresh:\n%s", third.Marshal())
	}
}

func TestRegistrar(t *testing.T) {
	a := startAgent(t, Config{Accounts: lookUpAlice(MD5), Trusted: trustAll})
	p := connectPeer(t, a, TCP)
	challenge, count := p.request("REGISTER", 401, toAlice), 0
	register := func(status int, lines ...string) []string {
		t.Helper()
		count++
		return p.request("REGISTER", status, append([]string{toAlice, authorize(t, challenge, "alice", "secret", count)}, lines...)...).List("Contact")
	}
	register(403, "To: <sip:bob@gateway.test>")
	register(423, "Expires: 10")
	register(400, "Contact: *")
	if got := register(200, "Expires: 99999"); len(got) != 1 || !strings.HasSuffix(got[0], ";expires=60") {
		t.Errorf("contacts %q", got)
	}
	register(500, "CSeq: 1 REGISTER", "Expires: 0")
	for i := range 2 {
		if got := register(200, fmt.Sprintf(`Contact: <sip:alice@roaming%d.test>;+sip.instance="<urn:uuid:1>"`, i)); len(got) != 2 {
			t.Errorf("contacts %q", got)
		}
	}
	for i := range maxBindingsPerUser + 1 {
		register(200, fmt.Sprintf("Contact: <sip:alice@phone%d.test>;expires=60", i))
	}
	if got := a.Bindings("alice"); len(got) != maxBindingsPerUser || got[0].Contact != "sip:alice@phone10.test" {
		t.Errorf("bindings %+v", got)
	}
	for name, remove := range map[string]func(){
		"wildcard":   func() { register(200, "Contact: *", "Expires: 0") },
		"expiry":     func() { a.registrar.maintainBindings(time.Now().Add(2 * time.Hour)) },
		"Unregister": func() { a.Registrar().Unregister("alice") },
	} {
		register(200)
		if remove(); len(a.Bindings("")) != 0 {
			t.Errorf("%s left bindings", name)
		}
	}
}

func TestDigestVerification(t *testing.T) {
	a := startAgent(t, Config{Accounts: lookUpAlice(SHA256), DefaultAlgorithm: func() Algorithm { return MD5 }})
	p := connectPeer(t, a, TCP)
	wantChallenge := func(line string, parts ...string) {
		t.Helper()
		got := p.request("REGISTER", 401, toAlice, line).Get("WWW-Authenticate")
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("challenge %q lacks %q", got, part)
			}
		}
	}
	challenge := p.request("REGISTER", 401, toAlice)
	valid := authorize(t, challenge, "alice", "secret", 1)
	p.request("REGISTER", 200, toAlice, valid)
	wantChallenge(valid, "stale=true") // a replay
	wantChallenge(strings.Replace(valid, `nonce="`, `nonce="1`, 1), "stale=true")

	wrong := p.request("REGISTER", 403, toAlice, authorize(t, challenge, "alice", "wrong", 2))
	unknown := p.request("REGISTER", 403, toAlice, authorize(t, challenge, "mallory", "", 3))
	wantHeader(t, unknown, "Warning", wrong.Get("Warning"))
	if got := a.Stats().AuthFailures; got != 2 {
		t.Errorf("AuthFailures = %d", got)
	}

	// MD5 is offered to an unknown From user, but does not authenticate a SHA-256 account.
	weak := p.request("REGISTER", 401, toAlice, "From: <sip:+15550100@phone.test>;tag=1")
	wantChallenge(authorize(t, weak, "alice", "secret", 1), "algorithm=SHA-256", "stale=true")

	source := addrPort(p.conn.LocalAddr()).Addr()
	now := strconv.FormatInt(time.Now().Unix(), 36)
	v := &a.verifier
	if !v.isValidNonce(v.signNonce(now, "r", source), source) || v.isValidNonce(v.signNonce(now, "r", source), source.Next()) ||
		v.isValidNonce(v.signNonce("1", "r", source), source) {
		t.Error("a nonce must be valid only for its source and its lifetime")
	}
}

func TestShortBindingsGrowWithThePhonesOfASource(t *testing.T) {
	a := startAgent(t, Config{Accounts: lookUpAlice(MD5), ShortBindings: true})
	p := connectPeer(t, a, TCP)
	challenge := p.request("REGISTER", 401, toAlice)
	for i, want := range []string{";expires=60", ";expires=500"} {
		if got := p.request("REGISTER", 200, toAlice, authorize(t, challenge, "alice", "secret", i+1), "Expires: 3600").Get("Contact"); !strings.HasSuffix(got, want) {
			t.Errorf("Contact %q, want %s", got, want)
		}
		for range 1000 {
			a.guard.retainSource(addrPort(p.conn.LocalAddr()).Addr())
		}
	}
}

func TestAdoptedBindingOutlastsTimerF(t *testing.T) {
	a := startAgent(t, Config{Accounts: lookUpAlice(MD5), ShortBindings: true})
	expired := time.Now().Add(-33 * time.Second)
	for _, contact := range []string{"sip:alice@returns.test", "sip:alice@gone.test"} {
		a.Registrar().Adopt(Binding{User: "alice", Contact: contact, Peer: Peer{Transport: TCP}, Expires: expired})
	}
	a.registrar.maintainBindings(time.Now())
	// The expiry is unchanged, because it ranks the gateways and is saved for the next takeover.
	if got := a.Bindings("alice"); len(got) != 2 || !got[0].Expires.Equal(expired) {
		t.Fatalf("after Timer F: %+v", got)
	}
	p := connectPeer(t, a, TCP)
	p.request("REGISTER", 200, toAlice, authorize(t, p.request("REGISTER", 401, toAlice), "alice", "secret", 1), "Contact: <sip:alice@returns.test>")
	if got := a.Bindings("alice"); len(got) != 2 || !got[0].ValidUntil().Equal(got[0].Expires) {
		t.Errorf("after the refresh: %+v", got)
	}
	a.registrar.maintainBindings(expired.Add(adoptionGrace + time.Second))
	if got := a.Bindings("alice"); len(got) != 1 || got[0].Contact != "sip:alice@returns.test" {
		t.Errorf("after the grace period: %+v", got)
	}
}
