package kms_test

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func wants(t *testing.T, err error, status int) {
	t.Helper()
	if !errors.Is(err, wire.Refuse(status, "")) {
		t.Fatalf("%v, want status %d", err, status)
	}
}

// A resource has more users than fit into one text; who lets more in than an answer can hold is told before anything is done.
func TestManyUsers(t *testing.T) {
	l := newLab(t, kms.Config{})
	a := l.client(newUser(t, "u_alice"))
	names := make([]string, 1000)
	for i := range names {
		names[i] = fmt.Sprintf("u_%0150d", i)
		l.shelf.crowd = append(l.shelf.crowd, wire.Authorization{URI: wire.NewURI(domain, wire.Authorizations), AuthID: names[i], Role: wire.Participant})
	}
	abroad := newShelf()
	abroad.crowd, abroad.part = l.shelf.crowd, 250
	l.abroad = struct {
		*shelf
		kms.MemberHolder
	}{shelf: abroad}
	l.start(l.identities...)
	space, err := a.CreateResource(t.Context(), wire.NewResource{Count: 1})
	must.Succeed(t, err)
	again, err := a.Resource(t.Context(), space.URI)
	must.Succeed(t, err)
	theirs, err := a.Resource(t.Context(), wire.NewURI("example.net", wire.Resources))
	must.Succeed(t, err)
	if n := len(abroad.asked); n != 4 {
		t.Errorf("the KMS of example.net was asked %d times for 4 parts", n)
	}
	for _, r := range []wire.Resource{space, again, theirs} {
		found := map[string]bool{}
		for _, u := range r.Authorizations {
			found[u.AuthID] = true
		}
		if len(r.Authorizations) != len(names) || len(found) != len(names) {
			t.Errorf("%d authorizations of %d users, want %d", len(r.Authorizations), len(found), len(names))
		}
	}
	l.shelf.unread = wire.Refuse(wire.StatusUnavailable, "")
	made, err := a.CreateResource(t.Context(), wire.NewResource{Count: 1})
	if wants(t, err, wire.StatusUnavailable); l.shelf.members[made.URI] == nil {
		t.Errorf("a resource was made, and its maker knows it as %v", made.URI)
	}
	_, err = a.Authorize(t.Context(), space.URI, "", names...)
	wants(t, err, wire.StatusBadRequest)
	if n := len(l.shelf.members[space.URI]); n != 1 {
		t.Errorf("%d users were let in by what was refused", n-1)
	}
	in, err := a.Authorize(t.Context(), space.URI, "", names[:300]...)
	if must.Succeed(t, err); len(in) != 300 {
		t.Errorf("%d of 300", len(in))
	}
}

// TestKeysByToken: a key is released to who is authorised, by the token that opened his channel, and to nobody else (K6, K11). Each
// operation of the protocol reaches whom it is for, in both suites and with both kinds of client keys.
func TestKeysByToken(t *testing.T) {
	l := newLab(t, kms.Config{})
	ctx := t.Context()
	alice, bob, mallory := newUser(t, "u_alice"), newUser(t, "u_bob"), newUser(t, "u_mallory")
	bob.key = p256(t)
	a, m := l.client(alice), l.client(mallory)
	b := l.client(bob, func(c *client.Config) { c.Suite = channel.P256 })

	must.Succeed(t, a.Ping(ctx))
	space, err := a.CreateResource(ctx, wire.NewResource{AuthIDs: []string{"u_bob"}, Count: 1})
	must.Succeed(t, err)
	ofAlice, err := a.Key(ctx, space.Current)
	must.Succeed(t, err)
	ofBob, err := b.Key(ctx, space.Current)
	must.Succeed(t, err)
	if ofAlice.Material.Expose() == nil || !ofAlice.Material.Equal(ofBob.Material) {
		t.Error("members have different keys")
	}
	_, err = m.Key(ctx, space.Current)
	wants(t, err, wire.StatusForbidden)

	unbound, err := a.CreateKeys(ctx, 2, wire.URI{})
	must.Succeed(t, err)
	if len(unbound) != 2 || unbound[0].Material.Equal(unbound[1].Material) || unbound[0].Resource != (wire.URI{}) {
		t.Errorf("keys %v", unbound)
	}
	_, err = b.Key(ctx, unbound[0].URI)
	wants(t, err, wire.StatusForbidden)
	bound, err := a.BindKey(ctx, unbound[0].URI, space.URI)
	must.Succeed(t, err)
	if bound.Resource != space.URI {
		t.Errorf("bound to %v", bound.Resource)
	}
	_, err = a.BindKey(ctx, unbound[0].URI, space.URI)
	wants(t, err, wire.StatusConflict)
	keys, err := b.ResourceKeys(ctx, space.URI, time.Unix(1, 0), time.Time{}, 0)
	must.Succeed(t, err)
	if len(keys) != 2 {
		t.Errorf("%d keys of the resource", len(keys))
	}
	in, err := a.Authorize(ctx, space.URI, "", "u_mallory")
	must.Succeed(t, err)
	if len(in) != 1 || in[0].Role != wire.Participant {
		t.Errorf("authorizations %v", in)
	}
	_, err = m.Key(ctx, space.Current)
	must.Succeed(t, err)
	current, err := a.Deauthorize(ctx, in[0].URI)
	must.Succeed(t, err)
	if current.Kind != wire.Keys {
		t.Errorf("current key after a removal: %v", current)
	}
	if r, err := a.Resource(ctx, space.URI); err != nil || r.URI != space.URI {
		t.Errorf("resource %v, %v", r, err)
	}

	for _, who := range l.shelf.asked {
		if who.Domain != domain || who.Client != who.User+"'s phone" || who.Token != "t_"+who.User || who.Request == "" || len(who.Session) != 32 {
			t.Errorf("asked by %+v", who)
		}
		if want := map[bool]string{true: "P-256", false: "MLKEM768X25519"}[who.User == "u_bob"]; who.Suite != want {
			t.Errorf("%s came by suite %s", who.User, who.Suite)
		}
	}
	if l.connected != 3 || len(l.book.opened) != 3 {
		t.Errorf("%d connections and %d sessions for three clients", l.connected, len(l.book.opened))
	}
}

// tap hands the frames of a client's end to a test.
type tap struct {
	link.Conn
	sent func(frame []byte)
	got  func(frame []byte) []byte
	end  func()
}

func (c tap) Send(ctx context.Context, frame []byte) error {
	if c.sent != nil {
		c.sent(slices.Clone(frame))
	}
	return c.Conn.Send(ctx, frame)
}

func (c tap) Receive(ctx context.Context) ([]byte, error) {
	frame, err := c.Conn.Receive(ctx)
	if err == nil && c.got != nil {
		frame = c.got(frame)
	}
	if err != nil && c.end != nil {
		c.end()
	}
	return frame, err
}

// TestClientStops: a client says nothing to a KMS that is certified for another domain, or by somebody else; the token least of all
// (K4).
func TestClientStops(t *testing.T) {
	l := newLab(t, kms.Config{})
	var said [][]byte
	l.wrap = func(c link.Conn) link.Conn { return tap{Conn: c, sent: func(f []byte) { said = append(said, f) }} }
	alice := newUser(t, "u_alice")
	elsewhere := l.client(alice, func(c *client.Config) { c.Domain = "example.net" })
	if err := elsewhere.Ping(t.Context()); !errors.Is(err, channel.ErrDomain) {
		t.Errorf("another domain: %v", err)
	}
	stranger := l.client(alice, func(c *client.Config) { c.Roots = pool(t, l.peerChain) })
	if err := stranger.Ping(t.Context()); !errors.Is(err, channel.ErrUntrusted) {
		t.Errorf("another root: %v", err)
	}
	if len(said) != 2 || !bytes.Equal(said[0], channel.Identify()) || !bytes.Equal(said[1], channel.Identify()) || alice.took != 0 {
		t.Errorf("said %x, %d tokens", said, alice.took)
	}
}

// A frame from the KMS that comes twice or was changed ends the client's session; the call goes on in a new one.
func TestClientGoesOn(t *testing.T) {
	l := newLab(t, kms.Config{})
	var mu sync.Mutex
	bend, connections := false, 0
	l.wrap = func(c link.Conn) link.Conn {
		connections++
		return tap{Conn: c, got: func(f []byte) []byte {
			mu.Lock()
			defer mu.Unlock()
			if bend && channel.KindOf(f) == channel.KindData {
				bend = false
				f[len(f)-1] ^= 1
			}
			return f
		}}
	}
	a := l.client(newUser(t, "u_alice"))
	must.Succeed(t, a.Ping(t.Context()))
	mu.Lock()
	bend = true
	mu.Unlock()
	keys, err := a.CreateKeys(t.Context(), 1, wire.URI{})
	must.Succeed(t, err)
	if connections != 2 || len(l.shelf.keys) != 1 || !l.shelf.keys[keys[0].URI].Material.Equal(keys[0].Material) {
		t.Errorf("%d connections, %d keys made: a write whose answer was lost is not done twice", connections, len(l.shelf.keys))
	}
}

// The server is started anew: sessions are gone, and the client opens another by itself, also under a new identity.
func TestServerRestarts(t *testing.T) {
	l := newLab(t, kms.Config{})
	var ends []link.Conn
	l.wrap = func(c link.Conn) link.Conn { ends = append(ends, c); return c }
	a := l.client(newUser(t, "u_alice"))
	must.Succeed(t, a.Ping(t.Context()))
	l.start(l.identities...)
	must.Succeed(t, ends[0].Close())
	must.Succeed(t, a.Ping(t.Context()))
	l.start(l.identity(token.NewSeed()))
	must.Succeed(t, ends[1].Close())
	must.Succeed(t, a.Ping(t.Context()))
	if n := l.server.Counts().Opened; n != 1 {
		t.Errorf("%d sessions", n)
	}
	// While clients know the older one, both are held.
	fresh := l.identity(token.NewSeed())
	must.Succeed(t, l.server.SetIdentities(fresh, l.identities[0]))
	must.Succeed(t, ends[len(ends)-1].Close())
	before := len(ends)
	must.Succeed(t, a.Ping(t.Context()))
	if len(ends) != before+1 {
		t.Errorf("%d connections for a client that knows the older identity", len(ends)-before)
	}
	if err := l.server.SetIdentities(); err == nil {
		t.Error("a server without an identity")
	}
}

// TestLeaver: who is shut out loses his session at once, and every request asks the gate (I10 has the same for accounts).
func TestLeaver(t *testing.T) {
	l := newLab(t, kms.Config{})
	a, b := l.client(newUser(t, "u_alice")), l.client(newUser(t, "u_bob"))
	must.Succeed(t, a.Ping(t.Context()))
	ended := make(chan struct{}, 9)
	l.wrap = func(c link.Conn) link.Conn { return tap{Conn: c, end: func() { ended <- struct{}{} }} }
	must.Succeed(t, b.Ping(t.Context()))
	l.gate.mu.Lock()
	l.gate.shut["u_bob"] = true
	l.gate.mu.Unlock()
	wants(t, b.Ping(t.Context()), wire.StatusUnauthorized)
	l.server.Forget("u_bob", "")
	<-ended
	wants(t, b.Ping(t.Context()), wire.StatusUnauthorized)
	must.Succeed(t, a.Ping(t.Context()))
	if l.connected != 3 {
		t.Errorf("%d connections", l.connected)
	}
}

// TestWithdrawnKey: a session that was opened by a token of a key which counts no more gets no further answer, however long the token is good for
// (TD5, TD7). Those whose signer is still believed notice nothing, nor does a service, which nobody has signed for.
func TestWithdrawnKey(t *testing.T) {
	l := newLab(t, kms.Config{})
	thief, honest := token.NewSigner(token.NewSeed()), l.issuer
	tokens := &changing{}
	tokens.Store(token.NewVerifier(honest.Public(), thief.Public()))
	l.tokens = tokens
	l.start(l.identities...)
	open := func(by *token.Signer, service string) *raw {
		l.issuer = by
		who := newUser(t, "u_alice")
		who.edit = func(c *token.Claims) { c.Service = service }
		r := l.raw()
		r.open(l)
		if got := r.text(r.exchange(r.seal(&wire.Request{ID: "o", Op: wire.OpOpenSession, Client: r.credential(l, who)}))); !strings.Contains(got, `"status":201`) {
			t.Fatal(got)
		}
		return r
	}
	good, bad, service := open(honest, ""), open(thief, ""), open(thief, "index")
	ping := &wire.Request{ID: "p", Op: wire.OpPing}
	tokens.Store(token.NewVerifier(honest.Public()))
	l.server.Rejudge()
	bad.wantReset(bad.exchange(bad.seal(ping)), channel.ReasonExpired)
	bad.ended()
	for _, r := range []*raw{good, good, service} {
		if got := r.text(r.exchange(r.seal(ping))); !strings.Contains(got, `"status":200`) {
			t.Errorf("another session: %s", got)
		}
	}
	if got := l.book.causes(); !slices.Equal(got, []kms.Cause{kms.CauseToken}) {
		t.Errorf("journal has %q", got)
	}
}

// Who opens a session with a token whose signer counts no more is refused, has another one, and notices nothing; he who has none hears it.
func TestAnotherToken(t *testing.T) {
	l := newLab(t, kms.Config{})
	alice := newUser(t, "u_alice")
	honest := l.issuer
	l.issuer = token.NewSigner(token.NewSeed())
	stale := l.token(alice)
	l.issuer = honest
	kept := func(c *client.Config) { c.Token = func(context.Context) (string, error) { return stale, nil } }
	wants(t, l.client(alice, kept).Ping(t.Context()), wire.StatusUnauthorized)
	var asked []string
	fresh := ""
	a := l.client(alice, kept, func(c *client.Config) {
		c.Another = func(_ context.Context, refused string) (string, error) {
			asked = append(asked, refused)
			return fresh, nil
		}
	})
	fresh = stale
	wants(t, a.Ping(t.Context()), wire.StatusUnauthorized)
	fresh = l.token(alice)
	must.Succeed(t, a.Ping(t.Context()))
	if !slices.Equal(asked, []string{stale, stale}) {
		t.Errorf("asked for another token %d times", len(asked))
	}
}

// changing verifies by whom a test says.
type changing struct{ atomic.Pointer[token.Verifier] }

func (c *changing) Verify(text string, audience token.Audience, now time.Time) (token.Claims, error) {
	return c.Load().Verify(text, audience, now)
}

// A session that cannot be written down is not opened; a keyring that fails is not explained to the client.
func TestFailures(t *testing.T) {
	l := newLab(t, kms.Config{})
	l.book.full = errors.New("disk full")
	a := l.client(newUser(t, "u_alice"))
	wants(t, a.Ping(t.Context()), wire.StatusUnavailable)
	l.book.full = nil
	l.shelf.broken = errors.New("secret detail")
	_, err := a.Key(t.Context(), wire.NewURI(domain, wire.Keys))
	wants(t, err, wire.StatusInternal)
	if strings.Contains(err.Error(), "detail") {
		t.Errorf("the client is told %v", err)
	}
	if _, err := a.CreateKeys(t.Context(), wire.MaxKeys+1, wire.URI{}); err == nil {
		t.Error("asked for more keys than are given")
	}
	must.Succeed(t, a.Close())
	must.Succeed(t, a.Close())
	if err := a.Ping(t.Context()); !errors.Is(err, client.ErrClosed) {
		t.Errorf("after the end: %v", err)
	}
}

// Requests of one session run beside each other, so many and no more.
func TestPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, kms.Config{Pending: 3})
		a := l.client(newUser(t, "u_alice"))
		must.Succeed(t, a.Ping(t.Context()))
		l.shelf.hold = make(chan struct{})
		var calls sync.WaitGroup
		for range 5 {
			calls.Go(func() {
				if _, err := a.CreateKeys(t.Context(), 1, wire.URI{}); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		l.shelf.mu.Lock()
		if n := len(l.shelf.asked); n != 3 {
			t.Errorf("%d requests run beside each other", n)
		}
		l.shelf.mu.Unlock()
		close(l.shelf.hold)
		calls.Wait()
		if len(l.shelf.keys) != 5 {
			t.Errorf("%d keys", len(l.shelf.keys))
		}
		// What the keyring handed over is overwritten when it has been sent.
		synctest.Wait()
		for _, k := range l.shelf.given {
			if !bytes.Equal(k.Material.Expose(), make([]byte, wire.KeyLen)) {
				t.Error("a key is left in the server")
			}
		}
		if len(l.shelf.given) != 5 {
			t.Errorf("%d keys were handed over", len(l.shelf.given))
		}
		must.Succeed(t, a.Close())
		l.serving.Wait()
	})
}

// A session ends with its token, unless a fresh one comes in time: the client sees to that.
func TestRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, kms.Config{})
		alice := newUser(t, "u_alice")
		a := l.client(alice)
		for range 80 {
			must.Succeed(t, a.Ping(t.Context()))
			time.Sleep(90 * time.Second)
		}
		before := l.connected
		if before < 2 || before > 3 || alice.took < 12 || alice.took > 30 { // a session lasts an hour

			t.Errorf("%d connections and %d tokens in two hours", l.connected, alice.took)
		}
		time.Sleep(11 * time.Minute) // nobody renews: the session ends
		synctest.Wait()
		if n := l.server.Counts(); n.Connections != 0 {
			t.Errorf("after the token: %+v", n)
		}
		must.Succeed(t, a.Ping(t.Context()))
		if l.connected != before+1 {
			t.Errorf("%d connections", l.connected)
		}

		// Another user's token does not prolong a session, and his own does not help after that either.
		bob := newUser(t, "u_bob")
		r := l.raw()
		r.open(l)
		r.text(r.exchange(r.seal(&wire.Request{ID: "o", Op: wire.OpOpenSession, Client: r.credential(l, alice)})))
		for name, u := range map[string]*user{"another user": bob, "another key": newUser(t, "u_alice")} {
			got := r.text(r.exchange(r.seal(&wire.Request{ID: "n", Op: wire.OpRenewSession, Client: &wire.Client{ID: "raw", Bearer: wire.NewBearer(l.token(u))}})))
			if !strings.Contains(got, `"status":401`) {
				t.Errorf("%s: %s", name, got)
			}
		}
		if got := l.book.causes(); !slices.Equal(got, []kms.Cause{kms.CauseOther, kms.CauseOther}) {
			t.Errorf("journal has %q", got)
		}
		if got := r.text(r.exchange(r.seal(&wire.Request{ID: "c", Op: wire.OpCloseSession}))); !strings.Contains(got, `"status":204`) {
			t.Errorf("close: %s", got)
		}
		r.ended()
		must.Succeed(t, a.Close())
		l.serving.Wait()
	})
}

// Who connects and does nothing is let go, and there are only so many connections.
func TestIdleStrangers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, kms.Config{Connections: 2, Handshake: 10 * time.Second})
		one, two, three := l.raw(), l.raw(), l.raw()
		synctest.Wait()
		var busy int
		for _, r := range []*raw{one, two, three} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if frame, err := r.conn.Receive(ctx); err == nil {
				r.wantReset(frame, channel.ReasonBusy)
				busy++
			}
			cancel()
		}
		if busy != 1 {
			t.Errorf("%d of three found no place", busy)
		}
		four := l.raw()
		_ = four.conn.Close()
		time.Sleep(21 * time.Second) // the time to open a session, and to read why it ended
		synctest.Wait()
		if n := l.server.Counts().Connections; n != 0 {
			t.Errorf("%d connections are still there", n)
		}
		l.serving.Wait()
	})
}

// TestPeer: another KMS fetches for the users of its own domain, and does nothing else.
func TestPeer(t *testing.T) {
	l := newLab(t, kms.Config{})
	a := l.client(newUser(t, "u_alice"))
	space, err := a.CreateResource(t.Context(), wire.NewResource{AuthIDs: []string{"u_bob"}, Count: 1})
	must.Succeed(t, err)
	peer := l.client(newUser(t, "example.net"), func(c *client.Config) {
		c.Client, c.Token, c.Key = "example.net", nil, nil
		c.Certificate = func() ([][]byte, crypto.Signer, error) { return l.peerChain, l.peerKey, nil }
	})
	k, err := peer.KeyFor(t.Context(), "u_bob", space.Current)
	must.Succeed(t, err)
	if who := l.shelf.asked[len(l.shelf.asked)-1]; who.User != "u_bob" || who.Domain != "example.net" || who.Peer != "example.net" || k.Material.Expose() == nil {
		t.Errorf("asked by %+v", who)
	}
	l.shelf.crowd, l.shelf.part = []wire.Authorization{
		{URI: wire.NewURI(domain, wire.Authorizations), AuthID: "u_alice"},
		{URI: wire.NewURI(domain, wire.Authorizations), AuthID: "u_bob"},
		{URI: wire.NewURI(domain, wire.Authorizations), AuthID: "u_carol"},
	}, 1
	part, err := peer.ResourceFor(t.Context(), "u_bob", space.URI, l.shelf.crowd[0].URI)
	must.Succeed(t, err)
	if len(part.Authorizations) != 1 || part.Authorizations[0].AuthID != "u_bob" || !part.More {
		t.Errorf("behind the first user: %+v", part)
	}
	_, err = peer.KeyFor(t.Context(), "u_mallory", space.Current)
	wants(t, err, wire.StatusForbidden)
	_, err = peer.Key(t.Context(), space.Current)
	wants(t, err, wire.StatusBadRequest)
	_, err = peer.CreateKeys(t.Context(), 1, wire.URI{})
	wants(t, err, wire.StatusForbidden)
	_, err = a.KeyFor(t.Context(), "u_bob", space.Current)
	wants(t, err, wire.StatusForbidden)
	must.Succeed(t, peer.Ping(t.Context()))
}

func TestNewRefuses(t *testing.T) {
	l := newLab(t, kms.Config{})
	good := kms.Parts{Keys: l.shelf, Resources: l.shelf, Tokens: l.issuer.Verifier()}
	for name, c := range map[string]struct {
		host  string
		parts kms.Parts
		with  []*channel.Identity
	}{
		"no host":      {"", good, l.identities},
		"a URL":        {"https://example.org", good, l.identities},
		"no keys":      {domain, kms.Parts{Resources: l.shelf, Tokens: good.Tokens}, l.identities},
		"no tokens":    {domain, kms.Parts{Keys: l.shelf, Resources: l.shelf}, l.identities},
		"no identity":  {domain, good, nil},
		"no resources": {domain, kms.Parts{Keys: l.shelf, Tokens: good.Tokens}, l.identities},
	} {
		if _, err := kms.New(kms.Config{Host: c.host}, c.parts, c.with...); err == nil {
			t.Errorf("%s: it is made", name)
		}
	}
	if _, err := kms.New(kms.Config{Host: domain}, good, l.identities...); err != nil {
		t.Error(err)
	}
	if _, err := client.New(client.Config{Domain: domain}); err == nil {
		t.Error("a client that cannot dial is made")
	}
	if diff := cmp.Diff(kms.Counts{}, l.server.Counts()); diff != "" {
		t.Errorf("counts of a new server:\n%s", diff)
	}
}

// FuzzServe lets a stranger say anything: the server answers or hangs up, and nobody is let in.
func FuzzServe(f *testing.F) {
	f.Add([]byte{1}, []byte{3, 1, 0, 2})
	f.Add([]byte{5}, channel.Reset(channel.ID{1}, 1))
	f.Add([]byte{}, []byte{4})
	f.Fuzz(func(t *testing.T, one, two []byte) {
		l := newLab(t, kms.Config{})
		near, far := net.Pipe()
		c := link.Stream(near)
		go func() { // reads until the end
			for {
				if _, err := c.Receive(context.Background()); err != nil {
					return
				}
			}
		}()
		go func() {
			for _, frame := range [][]byte{one, two} {
				if c.Send(context.Background(), frame) != nil {
					break
				}
			}
			_ = c.Close()
		}()
		l.server.Serve(t.Context(), link.Stream(far))
		if n := l.server.Counts(); n.Opened != 0 || n.Connections != 0 {
			t.Errorf("counts %+v", n)
		}
	})
}

type unreadableKeys struct{}

func (unreadableKeys) Verify(string, token.Audience, time.Time) (token.Claims, error) {
	return token.Claims{}, token.ErrKeysUnavailable
}

func TestUnreadableKeysAreNoRefusal(t *testing.T) {
	l := newLab(t, kms.Config{})
	l.tokens = unreadableKeys{}
	l.start(l.identities...)
	wants(t, l.client(newUser(t, "u_alice")).Ping(t.Context()), wire.StatusUnavailable)
}
