package api_test

import (
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// byScope takes the Authorization header for the scope of an OAuth client.
type byScope struct{ byName }

func (byScope) Authenticate(r *http.Request) (token.Claims, error) {
	return token.Claims{
		Audience: token.Application, Scope: r.Header.Get("Authorization"), Subject: "alice", Domain: "example.org", Expires: time.Now().Add(time.Hour),
	}, nil
}

// The response to a reaction is the message, and a writer can fetch its key.
func TestReactionNeedsBothScopes(t *testing.T) {
	service := spaces.New(spaces.Config{Database: storetest.Open(t, storetest.SQLite.Fresh(t), spaces.Domain)})
	s := api.New(api.Config{Service: service, Hub: hub.New(), Authenticator: byScope{}, WritesPerSecond: 1, Log: slog.New(slog.DiscardHandler)})
	t.Cleanup(s.Close)
	for scope, want := range map[string]string{
		"messages:write":               wire.CodeInsufficientScope,
		"messages:read":                wire.CodeInsufficientScope,
		"messages:read messages:write": wire.CodeNotFound,
	} {
		if w, problem := call(s, scope, "PUT", "/spaces/3f2b8c1e-5d4a-4b6f-9a7c-0e1d2c3b4a59/messages/1/reactions", `{"epoch":1}`); problem.Code != want {
			t.Errorf("%s: %s, want %s", scope, w.Body, want)
		}
	}
}
