package auth

import (
	"crypto/ed25519"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// user is a signed-in user who sends requests to appliances.
type user struct {
	*testing.T
	key    ed25519.PrivateKey
	signer *token.Signer
	text   string
}

func newUser(t *testing.T) *user {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	public, err := token.NewProofKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	signer := token.NewSigner(token.NewSeed())
	text, err := signer.Sign(token.Claims{Audience: token.Cloud, Subject: "u_1", Domain: "example.org", Proof: public.Thumbprint(), Expires: time.Now().Add(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	return &user{t, key, signer, text}
}

// appliance returns the Accounts of an appliance with the given server.url.
func (d *user) appliance(url string) *Accounts {
	follower := issuer.Follow(issuer.Config{Keys: []ed25519.PublicKey{d.signer.Public()}})
	return New("example.org", url, follower, slog.New(slog.DiscardHandler))
}

// request sends a request with a proof for site and returns the status.
func (d *user) request(a *Accounts, site string) int {
	d.Helper()
	r := httptest.NewRequest(http.MethodPost, site+"/api/v1/meetings", nil)
	proof, err := dpop.Prove(d.key, dpop.Request{Method: r.Method, URL: r.URL.String(), Token: d.text, Nonce: a.visitors.Proofs.Nonce()}, time.Now())
	if err != nil {
		d.Fatal(err)
	}
	r.Header.Set("Authorization", dpop.Scheme+" "+d.text)
	r.Header.Set(dpop.Header, proof)
	w := httptest.NewRecorder()
	a.Middleware(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, r)
	return w.Code
}

// A proof made for another site is rejected, even if the Host header names that site (row TD7).
func TestProofForAnotherSite(t *testing.T) {
	d := newUser(t)
	for _, c := range []struct {
		named, site string
		want        int
	}{
		{"https://meet.example.org/", "https://meet.example.org", http.StatusOK},
		{"https://meet.example.org", "https://evil.example", http.StatusForbidden},
		{"", "https://192.0.2.1:8443", http.StatusOK}, // without server.url the Host header counts
	} {
		if got := d.request(d.appliance(c.named), c.site); got != c.want {
			t.Errorf("%q, asked as %s: %d, want %d", c.named, c.site, got, c.want)
		}
	}
}

// A rate-limited user gets 429, not a sign-out.
func TestAccountRateLimit(t *testing.T) {
	d := newUser(t)
	a := d.appliance("")
	a.visitors.Proofs = dpop.NewVerifier(dpop.Config{PerAccount: 1})
	for _, want := range []int{http.StatusOK, http.StatusTooManyRequests} {
		if got := d.request(a, "https://meet.example.org"); got != want {
			t.Errorf("%d, want %d", got, want)
		}
	}
}
