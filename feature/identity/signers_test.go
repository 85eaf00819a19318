package identity_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// The key that signs tokens changes while people are signed in (row TD5): the next one is published before it signs, tokens of the old one are
// good until they end, and after that the old one makes none, nor does the file that it came from. One that was stolen counts no more at once.
func TestSigningKeyChanges(t *testing.T) {
	each(t, func(r *rig) {
		ctx := r.Context()
		alice := r.first()
		change := func(body string, want int) (k wire.SigningKey) {
			r.Helper()
			w := r.operator(http.MethodPost, "/v1/signing-keys", body)
			if w.Code != want || want == http.StatusCreated && json.Unmarshal(w.Body.Bytes(), &k) != nil {
				r.Fatalf("%d %s", w.Code, w.Body)
			}
			return k
		}
		fresh := func() wire.Session { // a device that signs in, whose tokens have their whole time before them
			r.Helper()
			s, err := r.device().SignIn(ctx, wire.SignIn{Email: "alice@" + domain, Password: secret})
			if err != nil {
				r.Fatal(err)
			}
			return s
		}
		r.refused(alice.Do(ctx, http.MethodPost, "/v1/signing-keys", wire.SigningKeyChange{}, nil), 403, wire.CodeForbidden)

		next := change("{}", http.StatusCreated)
		change("{}", http.StatusConflict)
		r.clock.advance(next.Signs.Sub(r.clock.Now()) - time.Second)
		heard, old := follow(r.T, r, nil), fresh() // and it does not ask again before the key has changed
		r.clock.advance(2 * time.Second)
		young := fresh()
		for what, s := range map[string]wire.Session{"the old key": old, "the new key": young} {
			if _, err := heard.Verify(s.KMSToken, token.KMS, r.clock.Now()); err != nil {
				r.Errorf("a token of %s: %v", what, err)
			}
		}
		thief := token.NewSigner(r.seed.Derive("identity tokens"))
		forged, err := thief.Sign(token.Claims{Audience: token.KMS, Subject: old.User.ID, Domain: domain, Expires: r.clock.Now().Add(time.Hour)})
		if err != nil {
			r.Fatal(err)
		}
		r.clock.advance(core.TokenLifetime + time.Minute)
		if _, err := follow(r.T, r, nil).Verify(forged, token.KMS, r.clock.Now()); err == nil {
			r.Error("the old key counts for ever")
		}
		r.do(alice, http.MethodGet, "/v1/me", nil, nil) // her client has refreshed meanwhile

		s, err := alice.Session(ctx)
		if err != nil {
			r.Fatal(err)
		}
		change(`{"atOnce": true}`, http.StatusCreated)
		held := r.with(alice.key)
		held.Use(s)
		r.refused(held.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, wire.CodeStrange)
		if _, err := follow(r.T, r, nil).Verify(s.KMSToken, token.KMS, r.clock.Now()); err == nil {
			r.Error("a token of the stolen key counts")
		}
		r.do(alice, http.MethodGet, "/v1/me", nil, nil) // her client fetches others

		var list wire.SigningKeys
		w := r.operator(http.MethodGet, "/v1/signing-keys", "")
		if err := json.Unmarshal(w.Body.Bytes(), &list); err != nil || len(list.Keys) != 3 || list.Keys[0].Number != 2 || !list.Keys[0].Ends.IsZero() || list.Keys[2].Ends.IsZero() {
			r.Errorf("%s", w.Body)
		}
		changes := 0
		for _, row := range r.rows() {
			if row.Event == "signer.change" && row.Actor == "operator" {
				changes++
			}
		}
		if changes != 2 {
			r.Errorf("%d changes in the audit", changes)
		}
	})
}

// A key that was stolen ends at once, also when its successor has been announced a moment ago (row TD5).
func TestStolenKeyDuringAChange(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	s, err := alice.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, body := range []string{"{}", `{"atOnce": true}`} {
		if _, err := follow(t, r, nil).Verify(s.KMSToken, token.KMS, r.clock.Now()); err != nil {
			t.Fatalf("before %s: %v", body, err)
		}
		if w := r.operator(http.MethodPost, "/v1/signing-keys", body); w.Code != http.StatusCreated {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
	}
	if _, err := follow(t, r, nil).Verify(s.KMSToken, token.KMS, r.clock.Now()); err == nil {
		t.Error("a token of the stolen key counts")
	}
	held := r.with(alice.key)
	held.Use(s)
	r.refused(held.Do(t.Context(), http.MethodGet, "/v1/me", nil, nil), 401, wire.CodeStrange)
	var list wire.SigningKeys
	if err := json.Unmarshal(r.operator(http.MethodGet, "/v1/signing-keys", "").Body.Bytes(), &list); err != nil || len(list.Keys) != 3 {
		t.Fatalf("%+v, %v", list, err)
	}
	for _, k := range list.Keys[1:] {
		if !k.Ends.Equal(r.clock.Now()) {
			t.Errorf("key %d ends at %v", k.Number, k.Ends)
		}
	}
}

// tape keeps the last request, as somebody on the way might.
type tape struct {
	way  http.Handler
	last *http.Request
	body []byte
}

func (p *tape) RoundTrip(q *http.Request) (*http.Response, error) {
	var err error
	if p.body, err = io.ReadAll(q.Body); err != nil {
		return nil, err
	}
	p.last = q
	return way{p}.RoundTrip(q)
}

func (p *tape) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	q.Body = io.NopCloser(bytes.NewReader(p.body))
	p.way.ServeHTTP(w, q)
}

// again sends it to a node.
func (p *tape) again(to http.Handler) (int, string) {
	w := httptest.NewRecorder()
	q := httptest.NewRequest(p.last.Method, p.last.URL.String(), bytes.NewReader(p.body))
	q.Header = p.last.Header.Clone()
	to.ServeHTTP(w, q)
	return w.Code, w.Body.String()
}

// All nodes that share a database refuse a request that one of them has accepted (row TD7).
func TestReplayElsewhere(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	r.shared = true
	r.open()
	here := r.Service
	r.open()
	there := r.Service
	p := &tape{way: here}
	d, err := client.New(client.Config{Domain: domain, Key: newKey(t), HTTP: p, Now: r.clock.Now})
	if err != nil {
		t.Fatal(err)
	}
	refused := func(what string) {
		t.Helper()
		if status, body := p.again(there); status != 401 || r.last().Reason != string(identity.CauseReplayed) {
			t.Errorf("%s at another node: %d %s", what, status, body)
		}
		if status, body := p.again(here); status != 401 || strings.Contains(body, wire.CodeNonce) || r.last().Reason != string(identity.CauseReplayed) {
			t.Errorf("%s at the same one: %d %s", what, status, body)
		}
	}
	if _, err := d.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Fatal(err)
	}
	refused("a sign-in")
	if err := d.Do(t.Context(), http.MethodGet, "/v1/me", nil, nil); err != nil {
		t.Fatal(err)
	}
	refused("a request")
	p.way = there
	if err := d.Do(t.Context(), http.MethodGet, "/v1/me", nil, nil); err != nil {
		t.Errorf("the device itself at another node: %v", err)
	}
}
