package identity_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// A client does not have to know that its token has ended: when its clock stands still it is refused, and goes on with another token
// and another proof, at the identity service and at an appliance. One that was signed out is told so.
func TestClientWithAWrongClock(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	c, err := client.New(client.Config{Domain: domain, Key: newKey(t), HTTP: way{r.Service}, Now: func() time.Time { return begin }})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Fatal(err)
	}
	r.clock.advance(core.TokenLifetime + time.Minute)
	if err := c.Do(t.Context(), http.MethodGet, "/v1/me", nil, nil); err != nil {
		t.Errorf("at the identity service: %v", err)
	}

	r.clock.advance(core.TokenLifetime + time.Minute)
	visitors := issuer.Visitors{Tokens: follow(t, r, nil), Proofs: dpop.NewVerifier(dpop.Config{Now: r.clock.Now})}
	asked := 0
	appliance := c.Appliance(way{http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		asked++
		if _, err := visitors.Recognise(q, q.URL.String(), nil, r.clock.Now()); err != nil {
			w.Header().Set(dpop.NonceHeader, visitors.Proofs.Nonce())
			w.WriteHeader(http.StatusUnauthorized)
		}
	})})
	ask := func() int {
		t.Helper()
		asked = 0
		q, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://meet.example.org/api/v1/meetings", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		response, err := appliance.RoundTrip(q)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode
	}
	if got := ask(); got != http.StatusOK || asked > 3 {
		t.Errorf("at an appliance: %d after %d requests", got, asked)
	}
	if err := c.Do(t.Context(), http.MethodDelete, "/v1/devices", nil, nil); err != nil {
		t.Fatal(err)
	}
	r.clock.advance(core.TokenLifetime + time.Minute)
	if got := ask(); got != http.StatusUnauthorized || asked > 3 {
		t.Errorf("signed out: %d after %d requests", got, asked)
	}
}

// A token for the key service that was refused is replaced, once for all who were refused with it.
func TestAnotherKMSToken(t *testing.T) {
	alice := start(t, newDatabase(t, storetest.SQLite)).first()
	refused, err := alice.KMSToken(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	fresh, err := alice.AnotherKMSToken(t.Context(), refused)
	if err != nil || fresh == refused {
		t.Fatalf("no other token: %v", err)
	}
	if again, err := alice.AnotherKMSToken(t.Context(), refused); err != nil || again != fresh {
		t.Errorf("replaced twice: %v", err)
	}
}
