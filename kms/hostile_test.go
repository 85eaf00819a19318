package kms_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// raw is a client's end without the package that behaves.
type raw struct {
	t       *testing.T
	conn    client.Conn
	session *channel.Session
}

func (l *lab) raw() *raw {
	l.t.Helper()
	conn, err := l.dial(context.Background())
	must.Succeed(l.t, err)
	l.t.Cleanup(func() { _ = conn.Close() })
	return &raw{t: l.t, conn: conn}
}

func (r *raw) exchange(frame []byte) []byte {
	r.t.Helper()
	must.Succeed(r.t, r.conn.Send(context.Background(), frame))
	return r.receive()
}

func (r *raw) receive() []byte {
	r.t.Helper()
	answer, err := r.conn.Receive(context.Background())
	must.Succeed(r.t, err)
	return answer
}

// ended waits for the end of the connection.
func (r *raw) ended() {
	r.t.Helper()
	if frame, err := r.conn.Receive(context.Background()); err == nil {
		r.t.Fatalf("the connection goes on with %x", frame)
	}
}

func (r *raw) open(l *lab) {
	r.t.Helper()
	p, err := channel.Trust{Domain: domain, Roots: l.roots}.Verify(r.exchange(channel.Identify()), time.Now())
	must.Succeed(r.t, err)
	o, frame, err := channel.Open(p, channel.P256)
	must.Succeed(r.t, err)
	r.session, err = o.Finish(r.exchange(frame))
	must.Succeed(r.t, err)
}

func (r *raw) seal(request *wire.Request) []byte {
	r.t.Helper()
	text, err := wire.AppendRequest(nil, request, domain)
	must.Succeed(r.t, err)
	frame, err := r.session.Seal(nil, text)
	must.Succeed(r.t, err)
	return frame
}

func (r *raw) text(frame []byte) string {
	r.t.Helper()
	text, err := r.session.Open(nil, frame)
	must.Succeed(r.t, err)
	return string(text)
}

func (r *raw) credential(l *lab, u *user) *wire.Client {
	r.t.Helper()
	key, err := token.NewProofKey(u.key.Public())
	must.Succeed(r.t, err)
	signature, err := token.Prove(u.key, channel.ClientMessage(r.session.Binding()))
	must.Succeed(r.t, err)
	return &wire.Client{ID: "raw", Bearer: wire.NewBearer(l.token(u)), Key: key, Signature: signature}
}

func (r *raw) wantReset(frame []byte, why channel.Reason) {
	r.t.Helper()
	if _, got, err := channel.ParseReset(frame); err != nil || got != why {
		r.t.Fatalf("%x: %v, %v; want a reset for %v", frame, got, err, why)
	}
}

// TestRefusedTokens: what is wrong with a token is in the journal, each cause by its name; the stranger gets one answer, to the byte
// (K6, TD6, TD7).
func TestRefusedTokens(t *testing.T) {
	l := newLab(t, kms.Config{})
	other := newUser(t, "u_other")
	earlier := l.raw()
	earlier.open(l)
	cases := map[string]struct {
		user   func(*user)
		change func(r *raw, c *wire.Client)
		want   kms.Cause
	}{
		"tampered": {change: func(_ *raw, c *wire.Client) {
			text := []byte(c.Bearer.Expose())
			text[20] ^= 1
			c.Bearer = wire.NewBearer(string(text))
		}, want: kms.CauseToken},
		"not one":            {change: func(_ *raw, c *wire.Client) { c.Bearer = wire.NewBearer("so_owner") }, want: kms.CauseToken},
		"of nobody":          {user: func(u *user) { u.edit = func(c *token.Claims) { c.Subject = "" } }, want: kms.CauseToken},
		"expired":            {user: func(u *user) { u.life = -time.Second }, want: kms.CauseExpired},
		"for the cloud":      {user: func(u *user) { u.edit = func(c *token.Claims) { c.Audience = token.Cloud } }, want: kms.CauseAudience},
		"for a meeting":      {user: func(u *user) { u.edit = func(c *token.Claims) { c.Audience = token.Host } }, want: kms.CauseAudience},
		"of another domain":  {user: func(u *user) { u.edit = func(c *token.Claims) { c.Domain = "example.net" } }, want: kms.CauseDomain},
		"bound to no key":    {user: func(u *user) { u.edit = func(c *token.Claims) { c.Proof = "" } }, want: kms.CauseUnbound},
		"bound to another's": {change: func(_ *raw, c *wire.Client) { c.Bearer = wire.NewBearer(l.token(other)) }, want: kms.CauseKey},
		"stolen": {change: func(r *raw, c *wire.Client) { // with the right key named, but not held
			c.Signature, _ = token.Prove(other.key, channel.ClientMessage(r.session.Binding()))
		}, want: kms.CauseSignature},
		"replayed": {change: func(_ *raw, c *wire.Client) { // all of it, from a session that was opened earlier
			*c = *earlier.credential(l, other)
		}, want: kms.CauseSignature},
		"shut out":              {user: func(u *user) { u.name = "u_leaver" }, want: kms.CauseGate},
		"certificate of nobody": {change: func(r *raw, c *wire.Client) { *c = *r.peer(l, "example.com") }, want: kms.CausePeer},
		"own certificate": {change: func(r *raw, c *wire.Client) {
			*c = wire.Client{ID: domain, Chain: l.chain}
			c.Signature, _ = channel.SignPeer(l.certKey, r.session.Binding())
		}, want: kms.CausePeer},
		"certificate and no key": {change: func(r *raw, c *wire.Client) {
			*c = wire.Client{ID: "example.net", Chain: l.peerChain}
			c.Signature, _ = channel.SignPeer(other.key, r.session.Binding())
		}, want: kms.CausePeer},
	}
	l.gate.shut["u_leaver"] = true
	answers := map[string][]string{}
	seen := map[kms.Cause]bool{}
	for name, c := range cases {
		u := newUser(t, "u_alice")
		if c.user != nil {
			c.user(u)
		}
		r := l.raw()
		r.open(l)
		who := r.credential(l, u)
		if c.change != nil {
			c.change(r, who)
		}
		before := len(l.book.causes())
		text := r.text(r.exchange(r.seal(&wire.Request{ID: "r", Op: wire.OpOpenSession, Client: who})))
		answers[text] = append(answers[text], name)
		if got := l.book.causes()[before:]; !slices.Equal(got, []kms.Cause{c.want}) {
			t.Errorf("%s: journal has %q, want %q", name, got, c.want)
		}
		seen[c.want] = true
		r.ended()
	}
	if len(answers) != 1 || !strings.Contains(slices.Collect(keysOf(answers))[0], `"status":401`) {
		t.Errorf("strangers are told apart: %q", answers)
	}
	if len(l.book.opened) != 0 || len(l.shelf.asked) != 0 {
		t.Error("somebody came in")
	}
	if len(seen) != 9 {
		t.Errorf("%d causes were tried", len(seen))
	}
}

func keysOf(m map[string][]string) func(func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

func (r *raw) peer(l *lab, domain string) *wire.Client {
	r.t.Helper()
	signature, err := channel.SignPeer(l.peerKey, r.session.Binding())
	must.Succeed(r.t, err)
	return &wire.Client{ID: domain, Chain: l.peerChain, Signature: signature}
}

// Nothing is answered before the session is opened, well-formed or not.
func TestNothingBefore(t *testing.T) {
	l := newLab(t, kms.Config{})
	for name, text := range map[string]string{
		"ping":   `{"requestId":"r","method":"update","uri":"/ping"}`,
		"keys":   `{"requestId":"r","method":"create","uri":"/keys","count":1}`,
		"renew":  `{"requestId":"r","method":"update","uri":"/session","client":{"clientId":"c","credential":{"bearer":"t"}}}`,
		"broken": `{"requestId":"r"`,
	} {
		r := l.raw()
		r.open(l)
		frame, err := r.session.Seal(nil, []byte(text))
		must.Succeed(t, err)
		if got := r.text(r.exchange(frame)); !strings.Contains(got, `"status":401`) || !strings.Contains(got, `"requestId":"r"`) {
			t.Errorf("%s: %s", name, got)
		}
		r.ended()
	}
	if got := l.book.causes(); len(got) != 4 || got[0] != kms.CauseEarly {
		t.Errorf("journal has %q", got)
	}
}

// TestRelayInterferes: frames that a relay replays, reorders, changes or makes up end the session with a reset, and are not answered.
func TestRelayInterferes(t *testing.T) {
	l := newLab(t, kms.Config{})
	ping := &wire.Request{ID: "r", Op: wire.OpPing}
	for name, f := range map[string]func(r *raw) ([]byte, channel.Reason){
		"replayed": func(r *raw) ([]byte, channel.Reason) {
			frame := r.seal(ping)
			r.text(r.exchange(frame))
			return frame, channel.ReasonRefused
		},
		"reordered": func(r *raw) ([]byte, channel.Reason) {
			r.seal(ping)
			return r.seal(ping), channel.ReasonRefused
		},
		"changed": func(r *raw) ([]byte, channel.Reason) {
			frame := r.seal(ping)
			frame[len(frame)-1] ^= 1
			return frame, channel.ReasonRefused
		},
		"reflected": func(r *raw) ([]byte, channel.Reason) {
			answer := r.exchange(r.seal(ping))
			return answer, channel.ReasonRefused
		},
		"cut":         func(r *raw) ([]byte, channel.Reason) { return r.seal(ping)[:30], channel.ReasonRefused },
		"of no kind":  func(*raw) ([]byte, channel.Reason) { return []byte{9}, channel.ReasonRefused },
		"empty":       func(*raw) ([]byte, channel.Reason) { return []byte{}, channel.ReasonRefused },
		"of a server": func(*raw) ([]byte, channel.Reason) { return channel.Reset(channel.ID{}, 1), channel.ReasonRefused },
	} {
		r := l.raw()
		r.open(l)
		if got := r.text(r.exchange(r.seal(&wire.Request{ID: "o", Op: wire.OpOpenSession, Client: r.credential(l, newUser(t, "u_alice"))}))); !strings.Contains(got, `"status":201`) {
			t.Fatalf("%s: %s", name, got)
		}
		before := len(l.shelf.asked)
		frame, want := f(r)
		r.wantReset(r.exchange(frame), want)
		r.ended()
		if len(l.shelf.asked) != before {
			t.Errorf("%s: it was answered", name)
		}
	}

	r, other := l.raw(), l.raw()
	r.open(l)
	other.open(l)
	r.wantReset(r.exchange(other.seal(ping)), channel.ReasonUnknown) // moved to another connection
	second := l.raw()
	second.wantReset(second.exchange(r.seal(ping)), channel.ReasonUnknown)
	_, open, err := channel.Open(mustVerify(t, l), channel.P256)
	must.Succeed(t, err)
	r.wantReset(r.exchange(open), channel.ReasonRefused) // two handshakes and nobody authenticated
	r.ended()
	if c := l.server.Counts(); c.Opened != 8 || c.Resets != 11 || c.Handshakes != 10 || c.Refused != 0 {
		t.Errorf("counts %+v", c)
	}
}

// TestReplayedSession: what a client has said, all of it, opens no session at another node of the same KMS, which has the same static keys: a
// credential is for the session that it was sent in (K6).
func TestReplayedSession(t *testing.T) {
	l := newLab(t, kms.Config{})
	var said [][]byte
	l.wrap = func(c link.Conn) link.Conn { return tap{Conn: c, sent: func(f []byte) { said = append(said, f) }} }
	r := l.raw()
	r.open(l)
	if got := r.text(r.exchange(r.seal(&wire.Request{ID: "o", Op: wire.OpOpenSession, Client: r.credential(l, newUser(t, "u_alice"))}))); !strings.Contains(got, `"status":201`) {
		t.Fatal(got)
	}
	l.wrap = nil
	l.start(l.identities...)
	thief := l.raw()
	thief.exchange(said[0])
	accepted := thief.exchange(said[1]) // anybody may begin
	thief.wantReset(thief.exchange(said[2]), channel.ReasonUnknown)
	renamed := slices.Clone(said[2])
	copy(renamed[1:], accepted[1:1+len(channel.ID{})])
	thief.wantReset(thief.exchange(renamed), channel.ReasonRefused)
	thief.ended()
	if c := l.server.Counts(); c.Opened != 0 || c.Handshakes != 1 {
		t.Errorf("counts %+v", c)
	}
}

func mustVerify(t *testing.T, l *lab) *channel.Peer {
	t.Helper()
	p, err := channel.Trust{Domain: domain, Roots: l.roots}.Verify(l.identities[0].Frame(), time.Now())
	must.Succeed(t, err)
	return p
}
