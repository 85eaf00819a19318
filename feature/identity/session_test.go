package identity_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestQueries(t *testing.T) { storetest.Check(t, identity.Domain) }

// From the first start to the second device (rows TD4, TD5, I4, I8, I12).
func TestLifeOfAnAccount(t *testing.T) {
	each(t, func(r *rig) {
		ctx := r.Context()
		d := r.device()
		b, err := d.Bootstrap(ctx, "alice@"+domain)
		if err != nil {
			r.Fatal(err)
		}
		want := wire.Bootstrap{
			Domain: domain, Name: domain, Methods: []string{"password"}, SignUp: "claim",
			KMS: &wire.KeyService{Domain: domain, Roots: [][]byte{[]byte("a certificate")}},
		}
		if diff := cmp.Diff(want, b); diff != "" {
			r.Errorf("bootstrap (-want +got):\n%s", diff)
		}
		_, err = d.Bootstrap(ctx, "alice@elsewhere.example")
		r.refused(err, 404, "not_found")
		_, err = d.SignUp(ctx, wire.SignUp{Email: "alice@" + domain, Name: "Alice", Password: secret, Code: "aaaaa-aaaaa-aaaaa-aaaaa"})
		r.refused(err, 410, wire.CodeSpent)

		alice := r.first()
		if claim, err := r.Claim(ctx); claim != "" || err != nil {
			r.Errorf("the claim code is still good: %q, %v", claim, err)
		}
		s, err := alice.Session(ctx)
		if err != nil {
			r.Fatal(err)
		}
		if s.User.Email != "alice@"+domain || !strings.HasPrefix(s.User.ID, "u_") || cmp.Diff([]string{"admin", "member", "security"}, s.User.Roles) != "" || s.ExpiresIn != 300 {
			r.Errorf("session %+v", s)
		}
		phone := r.device()
		if _, err := phone.SignIn(ctx, wire.SignIn{Email: " ALICE@" + domain, Password: secret, DeviceName: "phone"}); err != nil {
			r.Fatal(err)
		}
		var list wire.Devices
		r.do(phone, http.MethodGet, "/v1/devices", nil, &list)
		if len(list.Devices) != 2 {
			r.Fatalf("devices %+v", list)
		}
		for _, dev := range list.Devices {
			if dev.Current != (dev.Name == "phone") {
				r.Errorf("device %+v", dev)
			}
		}
		var me wire.Person
		r.do(phone, http.MethodPut, "/v1/me", wire.Rename{Name: "Alice L."}, &me)
		r.do(alice, http.MethodGet, "/v1/me", nil, &me)
		if me.Name != "Alice L." {
			r.Errorf("me %+v", me)
		}
		if err := phone.SignOut(ctx); err != nil {
			r.Fatal(err)
		}
		if err := phone.Do(ctx, http.MethodGet, "/v1/me", nil, nil); !errors.Is(err, client.ErrSignedOut) {
			r.Error(err)
		}
		r.do(alice, http.MethodGet, "/v1/devices", nil, &list)
		if len(list.Devices) != 1 || list.Devices[0].Name != "laptop" {
			r.Errorf("devices %+v", list)
		}
	})
}

// The two tokens are for two sides, and say who, of where, on what and with which key (rows TD6, TD7).
func TestTwoTokens(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	s, err := alice.Session(r.Context())
	if err != nil {
		t.Fatal(err)
	}
	key, err := token.NewProofKey(alice.key.Public())
	if err != nil {
		t.Fatal(err)
	}
	f := follow(t, r, nil)
	for _, c := range []struct {
		text string
		own  token.Audience
		role string
	}{{s.KMSToken, token.KMS, ""}, {s.CloudToken, token.Cloud, "moderator sees-keys changes-keys role:admin role:security"}} {
		for _, a := range []token.Audience{token.KMS, token.Cloud, token.Join, token.Open} {
			claims, err := f.Verify(c.text, a, r.clock.Now())
			if a != c.own {
				if !errors.Is(err, token.ErrAudience) {
					t.Errorf("a token for %s as one for %s: %v", c.own, a, err)
				}
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			if claims.Subject != s.User.ID || claims.Domain != domain || claims.Device != s.Device.ID || claims.Proof != key.Thumbprint() || claims.Role != c.role || !claims.Expires.Equal(begin.Add(5*time.Minute)) {
				t.Errorf("%s: %+v", a, claims)
			}
			if a == token.KMS && claims.Name != "" {
				t.Errorf("the key service is told a name: %q", claims.Name)
			}
		}
	}
	if strings.Contains(s.CloudToken+s.KMSToken, "alice@") {
		t.Error("an address is in a token")
	}
}

// Whatever is wrong with a token or its proof: one answer to the stranger, and its own cause in the audit (row I8).
func TestRefusedTokens(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	s, err := alice.Session(r.Context())
	if err != nil {
		t.Fatal(err)
	}
	target := dpop.Request{Method: "GET", URL: "identity://" + domain + "/v1/me", Token: s.CloudToken}
	prove := func(d device, q dpop.Request) string {
		t.Helper()
		p, err := dpop.Prove(d.key, q, r.clock.Now())
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	with := func(change func(*dpop.Request)) string {
		q := target
		change(&q)
		return prove(alice, q)
	}
	bent := s.CloudToken[:40] + "A" + s.CloudToken[41:]
	if bent == s.CloudToken {
		bent = s.CloudToken[:40] + "B" + s.CloudToken[41:]
	}
	spent := prove(alice, target)
	foreign, err := token.NewSigner(token.NewSeed()).Sign(token.Claims{Audience: token.Cloud, Expires: begin.Add(time.Hour), Subject: s.User.ID, Domain: domain, Device: s.Device.ID})
	if err != nil {
		t.Fatal(err)
	}
	good := prove(alice, target)
	ask := func(authorization, proof string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		q := httptest.NewRequest("GET", "/v1/me", nil)
		if authorization != "" {
			q.Header.Set("Authorization", authorization)
		}
		if proof != "" {
			q.Header.Set("DPoP", proof)
		}
		r.ServeHTTP(w, q)
		return w
	}
	if w := ask("DPoP "+s.CloudToken, spent); w.Code != 200 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	body, causes := "", map[string]string{}
	refuse := func(name string, cause identity.Cause, authorization, proof string) {
		t.Helper()
		w := ask(authorization, proof)
		if body == "" {
			body = w.Body.String()
		}
		if w.Code != 401 || w.Body.String() != body || !strings.HasPrefix(w.Header().Get("WWW-Authenticate"), "DPoP ") {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
		row := r.last()
		if row.Reason != string(cause) || row.Outcome != "refused" || row.Event != "me" {
			t.Errorf("%s: audit %+v, want %q", name, row, cause)
		}
		if other, ok := causes[row.Reason]; ok && cause != identity.CauseToken {
			t.Errorf("%s has the cause of %s", name, other)
		}
		causes[row.Reason] = name
	}
	refuse("no token", identity.CauseToken, "", good)
	refuse("a bearer", identity.CauseToken, "Bearer "+s.CloudToken, good)
	refuse("a tampered token", identity.CauseToken, "DPoP "+bent, with(func(q *dpop.Request) { q.Token = bent }))
	refuse("another issuer", identity.CauseToken, "DPoP "+foreign, with(func(q *dpop.Request) { q.Token = foreign }))
	refuse("the KMS token", identity.CauseAudience, "DPoP "+s.KMSToken, with(func(q *dpop.Request) { q.Token = s.KMSToken }))
	refuse("no proof", identity.CauseProof, "DPoP "+s.CloudToken, "")
	refuse("another key", identity.CauseKey, "DPoP "+s.CloudToken, prove(r.device(), target))
	refuse("a replayed proof", identity.CauseReplayed, "DPoP "+s.CloudToken, spent)
	refuse("a proof for another method", identity.CauseTarget, "DPoP "+s.CloudToken, with(func(q *dpop.Request) { q.Method = "PUT" }))
	refuse("a proof for another token", identity.CauseHash, "DPoP "+s.CloudToken, with(func(q *dpop.Request) { q.Token = s.KMSToken }))
	refuse("a bent proof", identity.CauseSignature, "DPoP "+s.CloudToken, bend(good))
	r.clock.advance(5 * time.Minute)
	refuse("an expired token", identity.CauseExpired, "DPoP "+s.CloudToken, prove(alice, target))
	fresh, err := alice.Session(r.Context())
	if err != nil {
		t.Fatal(err)
	}
	r.do(alice, http.MethodDelete, "/v1/devices", nil, nil)
	refuse("a device that was signed out", identity.CauseSignedOut, "DPoP "+fresh.CloudToken, with(func(q *dpop.Request) { q.Token = fresh.CloudToken }))
}

// bend changes a character in the middle of the signature.
func bend(proof string) string {
	at := strings.LastIndexByte(proof, '.') + 20
	c := "A"
	if proof[at] == 'A' {
		c = "B"
	}
	return proof[:at] + c + proof[at+1:]
}

// A clock that is wrong costs one more question.
func TestWrongClock(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	slow, err := client.New(client.Config{Domain: domain, Key: newKey(t), HTTP: way{r.Service}, Now: func() time.Time { return r.clock.Now().Add(-48 * time.Hour) }})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := slow.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Error(err)
	}
	if err := slow.Do(t.Context(), http.MethodGet, "/v1/me", nil, nil); err != nil {
		t.Error(err)
	}
}

// An unknown address, a wrong password, a disabled and a locked account look alike and cost the same work (row I5).
func TestStrangersLearnNothing(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		_, s := r.join(alice, "bob")
		state := "disabled"
		r.do(alice, http.MethodPut, "/v1/users/"+s.User.ID, wire.UserChange{State: &state}, nil)
		if _, s := r.join(alice, "carol"); s.User.ID == "" {
			r.Fatal("no carol")
		}
		for range 12 {
			_, err := r.device().SignIn(r.Context(), wire.SignIn{Email: "carol@" + domain, Password: "wrong wrong wrong"})
			r.refused(err, 401, wire.CodeSignIn)
		}
		told := ""
		for _, c := range []struct {
			email, password string
			cause           identity.Cause
		}{
			{"nobody@" + domain, secret, identity.CauseUnknown},
			{"nobody@elsewhere.example", secret, identity.CauseUnknown},
			{"alice@" + domain, "wrong wrong wrong", identity.CausePassword},
			{"bob@" + domain, secret, identity.CauseDisabled},
			{"carol@" + domain, secret, identity.CauseLocked},
		} {
			hashes, rows, updates := r.Stats().Hashes, len(r.rows()), r.store.Stats().Updates
			_, err := r.device().SignIn(r.Context(), wire.SignIn{Email: c.email, Password: c.password})
			r.refused(err, 401, wire.CodeSignIn)
			if said := fmt.Sprintf("%+v", err); told == "" {
				told = said
			} else if said != told {
				r.Errorf("%s is told %q, others %q", c.email, said, told)
			}
			if n := r.Stats().Hashes - hashes; n != 1 {
				r.Errorf("%s: %d hashes", c.email, n)
			}
			if n, w := len(r.rows())-rows, r.store.Stats().Updates-updates; n != 1 || w != 1 {
				r.Errorf("%s: %d rows, %d writes", c.email, n, w)
			}
			if got := r.last().Reason; got != string(c.cause) {
				r.Errorf("%s: audit has %q, want %q", c.email, got, c.cause)
			}
		}
		// The device that carol has signed up on is not locked out with strangers, and they are let in again after a while.
		r.clock.advance(2 * time.Hour)
		if _, err := r.device().SignIn(r.Context(), wire.SignIn{Email: "carol@" + domain, Password: secret}); err != nil {
			r.Error(err)
		}
	})
}

// Strangers cannot lock somebody out of where he was signed in before.
func TestFamiliarDevice(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	for range 15 {
		_, err := r.device().SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: "wrong wrong wrong"})
		r.refused(err, 401, wire.CodeSignIn)
	}
	_, err := r.device().SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
	r.refused(err, 401, wire.CodeSignIn)
	if _, err := r.with(alice.key).SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Error(err)
	}
}

// However many strangers try passwords, who was signed in before does not wait for them.
func TestFloodOfStrangers(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	r.password = password.Config{Cost: password.Cost{Memory: 256, Time: 100, Threads: 1}, Beside: 1, Waiting: 1} // tens of milliseconds each
	r.open()
	busy := make(chan struct{}, 8)
	var flood sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	for range 4 {
		flood.Go(func() {
			for d := r.device(); ctx.Err() == nil; {
				var e *client.Error
				if _, err := d.SignIn(ctx, wire.SignIn{Email: "bob@" + domain, Password: "wrong wrong wrong"}); errors.As(err, &e) && e.Status == http.StatusServiceUnavailable {
					select {
					case busy <- struct{}{}:
					default:
					}
				}
			}
		})
	}
	for range 3 {
		<-busy // strangers are sent away
		if _, err := r.with(alice.key).SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
			t.Errorf("alice: %v", err)
		}
	}
	stop()
	flood.Wait()
}

// A refresh token is good once, and the answer to it may be lost once; one that comes later signs the device out (row I9).
func TestRefresh(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		s, err := alice.Session(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		_, err = r.device().Resume(r.Context(), s)
		r.refused(err, 401, wire.CodeStrange)
		if got := r.last().Reason; got != string(identity.CauseKey) {
			r.Errorf("another key: audit has %q", got)
		}
		next, err := r.with(alice.key).Resume(r.Context(), s)
		if err != nil {
			r.Fatal(err)
		}
		again, err := r.with(alice.key).Resume(r.Context(), s) // as if the answer had been lost
		if err != nil || again.RefreshToken != next.RefreshToken || next.RefreshToken == s.RefreshToken {
			r.Fatalf("%+v, %+v, %v", next, again, err)
		}
		last, err := r.with(alice.key).Resume(r.Context(), next)
		if err != nil {
			r.Fatal(err)
		}
		_, err = r.with(alice.key).Resume(r.Context(), s)
		r.refused(err, 401, wire.CodeStrange)
		if got := r.last().Reason; got != string(identity.CauseSpent) {
			r.Errorf("a spent token: audit has %q", got)
		}
		_, err = r.with(alice.key).Resume(r.Context(), last)
		r.refused(err, 401, wire.CodeStrange)
		if got := r.last().Reason; got != string(identity.CauseSignedOut) {
			r.Errorf("after that: audit has %q", got)
		}
	})
}

func TestRefreshIsRepeatedAfterAnOutage(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		refreshLater := func(s wire.Session) wire.Session {
			r.execute(`UPDATE id_device SET rotated = rotated - 3600000000`)
			return must.Get(r.with(alice.key).Resume(r.Context(), s))(r)
		}
		held := must.Get(alice.Session(r.Context()))(r)
		refreshLater(held) // two responses are lost
		refreshLater(held)
		held = refreshLater(refreshLater(held))

		copied := refreshLater(held)
		refreshLater(held)
		_, err := r.with(alice.key).Resume(r.Context(), copied)
		r.refused(err, 401, wire.CodeStrange)
		if got := r.last().Reason; got != string(identity.CauseSpent) {
			r.Errorf("a replaced token: audit has %q", got)
		}
	})
}

func TestRefreshTokenAheadOfRestoredDatabase(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	refresh := func(s wire.Session) wire.Session { return must.Get(r.with(alice.key).Resume(t.Context(), s))(t) }
	spent := refresh(refresh(must.Get(alice.Session(t.Context()))(t)))
	latest := refresh(spent)
	r.execute(`UPDATE id_device SET generation = 1`)

	_, err := r.device().Resume(t.Context(), latest)
	r.refused(err, 401, wire.CodeStrange)
	refresh(latest)
	_, err = r.with(alice.key).Resume(t.Context(), spent)
	r.refused(err, 401, wire.CodeStrange)
	if got := r.last().Reason; got != string(identity.CauseSpent) {
		t.Errorf("a spent token: audit has %q", got)
	}
}

// A session ends by age, and by not being used (row DV3).
func TestSessionEnds(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	p := map[string]any{"signUp": "invitation", "guests": true, "meetings": "everybody", "sessionSeconds": 86400, "idleSeconds": 3600}
	r.do(alice, http.MethodPut, "/v1/policies/"+domain, p, nil)
	_, err := alice.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
	if err != nil {
		t.Fatal(err)
	}
	for range 23 {
		r.clock.advance(time.Hour)
		if _, err := alice.Session(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	r.clock.advance(time.Hour)
	_, err = alice.Session(t.Context())
	r.refused(err, 401, wire.CodeStrange)
	if got := r.last().Reason; got != string(identity.CauseEnded) {
		t.Errorf("audit has %q", got)
	}
	if _, err := alice.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Fatal(err)
	}
	r.clock.advance(time.Hour + time.Second)
	_, err = alice.Session(t.Context())
	r.refused(err, 401, wire.CodeStrange)
	if got := r.last().Reason; got != string(identity.CauseIdle) {
		t.Errorf("audit has %q", got)
	}
}

// follow follows the service, and returns when it has been reached.
func follow(t *testing.T, r *rig, out func(user, device string)) *issuer.Follower {
	t.Helper()
	f := issuer.Follow(issuer.Config{URL: "http://identity", Client: &http.Client{Transport: way{r.Service}}, Now: r.clock.Now, SignedOut: out})
	if err := f.Reach(t.Context()); err != nil {
		t.Fatal(err)
	}
	return f
}

// Whoever follows hears of a device that was signed out, and of a policy, as soon as it happens (rows I10, DV2, DV9).
func TestNews(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, s := r.join(alice, "bob")
		heard := make(chan string, 10)
		f := follow(r.T, r, func(user, device string) { heard <- user + " " + device })
		done := make(chan error, 1)
		go func() { done <- f.Run(r.Context()) }()
		r.Cleanup(func() { <-done }) // the context has ended by then
		if f.SignedOut(s.Device.ID) || f.Ready() != nil {
			r.Error("signed out before it was")
		}
		r.do(alice, http.MethodDelete, "/v1/users/"+s.User.ID+"/devices", nil, nil)
		if got := <-heard; got != s.User.ID+" "+s.Device.ID || !f.SignedOut(s.Device.ID) {
			r.Errorf("heard %q", got)
		}
		r.refused(bob.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), 401, wire.CodeStrange)
	})
}

// Where others can read and change what passes, no secret does, and a body counts only as its sender has proved it (row TD7).
func TestOpenWay(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	through := func(c way) device {
		d, err := client.New(client.Config{Domain: domain, Key: alice.key, HTTP: c, Now: r.clock.Now, Open: true})
		if err != nil {
			t.Fatal(err)
		}
		s, err := alice.Session(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		d.Use(s)
		return device{d, alice.key}
	}
	d := through(way{r.Open()})
	_, err := d.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
	r.refused(err, 403, wire.CodeForbidden)
	r.refused(d.Do(t.Context(), "POST", "/v1/invitations", wire.Invite{Email: "x@" + domain}, nil), 403, wire.CodeForbidden)
	if got := r.last().Reason; got != string(identity.CauseOpenWay) {
		t.Errorf("audit has %q", got)
	}
	r.do(d, http.MethodPut, "/v1/me", wire.Rename{Name: "Alicia"}, nil)
	mallory := through(way{http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		q.Body = io.NopCloser(strings.NewReader(`{"name":"Mallory"}`))
		r.Open().ServeHTTP(w, q)
	})})
	r.refused(mallory.Do(t.Context(), http.MethodPut, "/v1/me", wire.Rename{Name: "Alice"}, nil), 401, wire.CodeStrange)
	if got := r.last().Reason; got != string(identity.CauseBody) {
		t.Errorf("audit has %q", got)
	}
}

// The code for the first account of an organisation makes whoever has it its administrator: it is in no answer that others can read (row TD7).
func TestClaimOnOpenWay(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	if w := r.operator("POST", "/v1/organisations", `{"domain":"other.example","name":"Other"}`); w.Code != http.StatusCreated {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	var i wire.Invitation
	w := r.operator("POST", "/v1/invitations", `{"email":"olga@example.org","roles":["operator"]}`)
	if err := json.Unmarshal(w.Body.Bytes(), &i); err != nil {
		t.Fatal(err)
	}
	olga := r.device()
	s, err := olga.SignUp(t.Context(), wire.SignUp{Email: "olga@" + domain, Name: "Olga", Password: secret, Code: i.Code})
	if err != nil {
		t.Fatal(err)
	}
	open, err := client.New(client.Config{Domain: domain, Key: olga.key, HTTP: way{r.Open()}, Now: r.clock.Now, Open: true})
	if err != nil {
		t.Fatal(err)
	}
	open.Use(s)
	for _, c := range []struct {
		by   device
		want bool
	}{{olga, true}, {device{open, olga.key}, false}} {
		var one wire.Organisation
		var all struct{ Organisations []wire.Organisation }
		r.do(c.by, http.MethodGet, "/v1/organisations/other.example", nil, &one)
		r.do(c.by, http.MethodGet, "/v1/organisations", nil, &all)
		if len(all.Organisations) != 2 || (one.Claim != "") != c.want || (all.Organisations[1].Claim != "") != c.want {
			t.Errorf("claim codes, wanted %v: %+v, %+v", c.want, one, all)
		}
	}
}

// A role that was given or taken away is so for tokens from before, too, as soon as the news is there (row TD7).
func TestNewsOfRoles(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, s := r.join(alice, "bob", "moderator")
		f := follow(r.T, r, nil)
		role := func(s wire.Session) string {
			claims, err := f.Verify(s.CloudToken, token.Cloud, r.clock.Now())
			if err != nil {
				r.Fatal(err)
			}
			return claims.Role
		}
		if got := role(s); got != issuer.Moderator {
			r.Fatalf("at first %q", got)
		}
		for _, step := range []struct {
			roles []string
			want  string
		}{{[]string{"member"}, ""}, {[]string{"member", "moderator"}, issuer.Moderator}, {[]string{"member"}, ""}} {
			r.do(alice, http.MethodPut, "/v1/users/"+s.User.ID, wire.UserChange{Roles: &step.roles}, nil)
			if err := f.Reach(r.Context()); err != nil {
				r.Fatal(err)
			}
			if got := role(s); got != step.want {
				r.Errorf("with %v: %q", step.roles, got)
			}
		}
		r.clock.advance(core.TokenLifetime)
		r.do(alice, http.MethodPut, "/v1/users/"+s.User.ID, wire.UserChange{Roles: &[]string{"moderator"}}, nil)
		fresh, err := bob.Session(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		if got := role(fresh); got != issuer.Moderator {
			r.Errorf("a token of afterwards: %q", got)
		}
	})
}
