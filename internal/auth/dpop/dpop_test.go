package dpop

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

var begin = time.Date(2026, 12, 18, 9, 0, 0, 0, time.UTC)

func keys(t testing.TB) []crypto.Signer {
	t.Helper()
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return []crypto.Signer{ed, ec}
}

// The proof of RFC 9449 §4.1.
const example = "eyJ0eXAiOiJkcG9wK2p3dCIsImFsZyI6IkVTMjU2IiwiandrIjp7Imt0eSI6Ik" +
	"VDIiwieCI6Imw4dEZyaHgtMzR0VjNoUklDUkRZOXpDa0RscEJoRjQyVVFVZldWQVdCR" +
	"nMiLCJ5IjoiOVZFNGpmX09rX282NHpiVFRsY3VOSmFqSG10NnY5VERWclUwQ2R2R1JE" +
	"QSIsImNydiI6IlAtMjU2In19.eyJqdGkiOiItQndDM0VTYzZhY2MybFRjIiwiaHRtIj" +
	"oiUE9TVCIsImh0dSI6Imh0dHBzOi8vc2VydmVyLmV4YW1wbGUuY29tL3Rva2VuIiwia" +
	"WF0IjoxNTYyMjYyNjE2fQ.2-GxA6T8lP4vfrg8v-FdWP0A0zdrj8igiMLvqRMUvwnQg" +
	"4PtFLbdLXiOSsX0x7NVY-FNyJK70nfbV37xRZT3Lg"

func TestVector(t *testing.T) {
	now := time.Unix(1562262616, 0)
	v := NewVerifier(Config{Now: func() time.Time { return now }})
	r := Request{Method: "POST", URL: "https://server.example.com/token"}
	key, err := v.Verify(example, r)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := key.Thumbprint(), "0ZcOCORZNYy-DWpqq30jZyJGHTN0d2HglBV3uiguA4I"; got != want { // RFC 9449 §6.1
		t.Errorf("thumbprint %s, want %s", got, want)
	}
	if _, err := v.Verify(example, r); !errors.Is(err, ErrReplayed) {
		t.Errorf("a second time: %v", err)
	}
}

func TestProve(t *testing.T) {
	for _, signer := range keys(t) {
		now := begin
		v := NewVerifier(Config{Now: func() time.Time { return now }})
		want := Request{Method: "GET", URL: "https://Meet.example.org/api/v1/meetings", Token: "st1.x.y"}
		prove := func(change func(*Request), at time.Duration) string {
			r := Request{Method: "GET", URL: "https://meet.example.org:443/api/v1/meetings?x=1#y", Token: "st1.x.y"}
			change(&r)
			p, err := Prove(signer, r, now.Add(at))
			if err != nil {
				t.Fatal(err)
			}
			return p
		}
		same := func(*Request) {}
		good := prove(same, 0)
		key, err := v.Verify(good, want)
		if err != nil {
			t.Fatal(err)
		}
		if own, err := token.NewProofKey(signer.Public()); err != nil || own != key {
			t.Errorf("another key came back: %v", err)
		}
		said, mark, _ := strings.Cut(good[strings.IndexByte(good, '.')+1:], ".")
		head := good[:strings.IndexByte(good, '.')]
		now = now.Add(30 * time.Second)
		nonce := v.Nonce()
		for name, c := range map[string]struct {
			proof string
			want  error
		}{
			"again":                  {good, ErrReplayed},
			"another method":         {prove(func(r *Request) { r.Method = "POST" }, 0), ErrTarget},
			"another host":           {prove(func(r *Request) { r.URL = "https://evil.example/api/v1/meetings" }, 0), ErrTarget},
			"another scheme":         {prove(func(r *Request) { r.URL = "http://meet.example.org/api/v1/meetings" }, 0), ErrTarget},
			"another token":          {prove(func(r *Request) { r.Token = "st1.x.z" }, 0), ErrToken},
			"no token":               {prove(func(r *Request) { r.Token = "" }, 0), ErrToken},
			"a minute old":           {prove(same, -time.Minute), ErrNonce},
			"of tomorrow":            {prove(same, 24*time.Hour), ErrNonce},
			"old, with a nonce":      {prove(func(r *Request) { r.Nonce = nonce }, -time.Hour), nil},
			"with a nonce of others": {prove(func(r *Request) { r.Nonce = NewVerifier(Config{}).Nonce() }, 0), ErrNonce},
			"from before the start":  {prove(same, -31*time.Second), ErrNonce},
			"not signed":             {head + "." + said + ".", ErrSignature},
			"other claims":           {head + ".e30." + mark, ErrSignature},
			"nothing":                {"", ErrMalformed},
			"two dots":               {"..", ErrMalformed},
			"too long":               {good + strings.Repeat("A", MaxLen), ErrMalformed},
		} {
			if _, err := v.Verify(c.proof, want); !errors.Is(err, c.want) {
				t.Errorf("%T, %s: %v, want %v", signer, name, err, c.want)
			}
		}
		if _, err := v.Verify(prove(same, 0), Request{Method: "GET", URL: want.URL + "/x", Token: want.Token}); !errors.Is(err, ErrTarget) {
			t.Errorf("another path: %v", err)
		}
		body := want
		body.Body = []byte("{}")
		if _, err := v.Verify(prove(func(r *Request) { r.Body = []byte("{ }") }, 0), body); !errors.Is(err, ErrBody) {
			t.Errorf("another body: %v", err)
		}
		if _, err := v.Verify(prove(func(r *Request) { r.Body = []byte("{}") }, 0), body); err != nil {
			t.Error(err)
		}
		now = now.Add(5 * time.Minute)
		if _, err := v.Verify(prove(func(r *Request) { r.Nonce = nonce }, 0), want); !errors.Is(err, ErrNonce) {
			t.Errorf("an old nonce: %v", err)
		}
	}
}

// A proof stays refused for as long as it is fresh, and what is remembered is bounded.
func TestReplayWindow(t *testing.T) {
	now := begin
	v := NewVerifier(Config{Now: func() time.Time { return now }, Remembered: 3})
	signer := keys(t)[0]
	r := Request{Method: "GET", URL: "https://a.example/"}
	nonce := v.Nonce()
	early, err := Prove(signer, Request{Method: r.Method, URL: r.URL, Nonce: nonce}, now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.Verify(early, r); err != nil {
		t.Fatal(err)
	}
	for range 9 {
		now = now.Add(30 * time.Second)
		if _, err := v.Verify(early, r); !errors.Is(err, ErrReplayed) {
			t.Fatalf("at %v: %v", now.Sub(begin), err)
		}
	}
	for n := range 4 {
		p, err := Prove(signer, r, now)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := v.Verify(p, r); (err != nil) != (n >= 2) || err != nil && !errors.Is(err, ErrBusy) {
			t.Errorf("proof %d: %v", n, err)
		}
	}
	now = now.Add(time.Hour)
	p, err := Prove(signer, r, now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.Verify(p, r); err != nil {
		t.Errorf("an hour later: %v", err)
	}
}

// Whoever has an account fills his own share of the memory, by however many devices and keys: the proofs of others are taken.
func TestOneAccountFillsItsShare(t *testing.T) {
	now := begin
	v := NewVerifier(Config{Now: func() time.Time { return now }, Remembered: 6, PerAccount: 2})
	r := Request{Method: "GET", URL: "https://a.example/"}
	show := func(account string, named, signer crypto.Signer) error {
		t.Helper()
		p, err := Prove(signer, r, now)
		if err != nil {
			t.Fatal(err)
		}
		k, err := token.NewProofKey(named.Public())
		if err != nil {
			t.Fatal(err)
		}
		return v.VerifyFor(token.Claims{Subject: account, Proof: k.Thumbprint()}, p, r)
	}
	one, other := keys(t)[0], keys(t)[1]
	for n := range 10 {
		if err := show("u_mallory", one, other); !errors.Is(err, ErrKey) {
			t.Fatalf("a proof by another key: %v", err)
		}
		device := []crypto.Signer{one, other}[n%2]
		if err := show("u_mallory", device, device); (err != nil) != (n >= 2) || err != nil && !errors.Is(err, ErrBusy) {
			t.Fatalf("proof %d of one account: %v", n, err)
		}
	}
	if err := show("u_alice", other, other); err != nil {
		t.Errorf("somebody else: %v", err)
	}
	now = now.Add(time.Hour)
	if err := show("u_mallory", one, one); err != nil {
		t.Errorf("an hour later: %v", err)
	}
}

// Strangers who fill a memory are in nobody's way, in theirs neither.
func TestApart(t *testing.T) {
	now := begin
	v := NewVerifier(Config{Now: func() time.Time { return now }, Remembered: 4})
	apart := v.Apart()
	r := Request{Method: "GET", URL: "https://a.example/", Nonce: v.Nonce()}
	var latest string
	for n := range 20 {
		p, err := Prove(keys(t)[0], r, now)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := apart.Verify(p, r); err != nil {
			t.Fatalf("stranger %d: %v", n, err)
		}
		latest = p
	}
	if _, err := apart.Verify(latest, r); !errors.Is(err, ErrReplayed) {
		t.Errorf("the latest one again: %v", err)
	}
	if _, err := v.Verify(latest, r); err != nil { // it has not seen it, and has room
		t.Error(err)
	}
}

// One of several verifiers of the same requests takes what was made for it, and nothing that another may have seen.
func TestNonceOnly(t *testing.T) {
	now := begin
	cfg := Config{Now: func() time.Time { return now }, NonceOnly: true}
	here, there := NewVerifier(cfg), NewVerifier(cfg)
	for nonce, want := range map[string]error{"": ErrNonce, there.Nonce(): ErrNonce, here.Nonce(): nil} {
		r := Request{Method: "GET", URL: "https://a.example/", Nonce: nonce}
		p, err := Prove(keys(t)[0], r, now)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := here.Verify(p, r); !errors.Is(err, want) {
			t.Errorf("nonce %q: %v, want %v", nonce, err, want)
		}
	}
}

// Who shows a private key, or wants an extension understood, is refused.
func TestHeader(t *testing.T) {
	signer := keys(t)[0]
	key, err := token.NewProofKey(signer.Public())
	if err != nil {
		t.Fatal(err)
	}
	public, err := json.Marshal(key)
	if err != nil {
		t.Fatal(err)
	}
	v := NewVerifier(Config{Now: func() time.Time { return begin }})
	for n, c := range []struct {
		header string
		want   error
	}{
		{`{"typ":"dpop+jwt","alg":"EdDSA","jwk":` + string(public) + `}`, nil},
		{`{"typ":"dpop+jwt","alg":"Ed25519","jwk":` + string(public) + `}`, nil},
		{`{"typ":"dpop+jwt","alg":"none","jwk":` + string(public) + `}`, ErrMalformed},
		{`{"typ":"dpop+jwt","alg":"ES256","jwk":` + string(public) + `}`, ErrMalformed},
		{`{"typ":"JWT","alg":"EdDSA","jwk":` + string(public) + `}`, ErrMalformed},
		{`{"typ":"dpop+jwt","alg":"EdDSA"}`, ErrMalformed},
		{`{"typ":"dpop+jwt","alg":"EdDSA","crit":["b64"],"jwk":` + string(public) + `}`, ErrMalformed},
		{`{"typ":"dpop+jwt","alg":"EdDSA","jwk":` + strings.Replace(string(public), `{`, `{"d":"AA",`, 1) + `}`, ErrMalformed},
	} {
		claims := `{"jti":"number ` + string(rune('a'+n)) + `","htm":"GET","htu":"https://a.example/","iat":` + "1797584400" + `}`
		signed := encoding.EncodeToString([]byte(c.header)) + "." + encoding.EncodeToString([]byte(claims))
		mark, err := token.Prove(signer, []byte(signed))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := v.Verify(signed+"."+encoding.EncodeToString(mark), Request{Method: "GET", URL: "https://a.example"}); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.header, err, c.want)
		}
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(example, "https://server.example.com/token")
	f.Add("e30.e30.AA", "%zz")
	now := time.Unix(1562262616, 0)
	f.Fuzz(func(t *testing.T, proof, url string) {
		v := NewVerifier(Config{Now: func() time.Time { return now }})
		if _, err := v.Verify(proof, Request{Method: "POST", URL: url}); err == nil && proof != example {
			t.Errorf("taken: %q", proof)
		}
	})
}
