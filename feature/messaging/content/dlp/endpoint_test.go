package dlp

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/webhook"
)

// Only an explicit verdict ends a check, and nothing that a provider quotes reaches the appliance.
func TestResponses(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   verdict // zero: the check is repeated
	}{
		{200, `{"action": "allow", "score": 1}`, verdict{wire.ActionAllow, ""}},
		{200, `{"action": "delete", "rule": "pci.card"}`, verdict{wire.ActionDelete, "pci.card"}},
		{200, `{"action": "flag", "rule": "found: secret"}`, verdict{wire.ActionFlag, ruleMalformed}},
		{413, "secret", verdict{wire.ActionFlag, ruleRejected}},
		{200, `{"action": "secret"}`, verdict{}},
		{200, `{}`, verdict{}},
		{200, "<html>secret", verdict{}},
		{307, `{"action": "allow"}`, verdict{}},
		{401, `{"action": "allow"}`, verdict{}},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" {
				t.Error("a redirect was followed")
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))
		e, err := newEndpoint(Provider{URL: server.URL + "/", Secret: webhook.NewSecret([32]byte{1})})
		if err != nil {
			t.Fatal(err)
		}
		got, err := e.requestVerdict(t.Context(), check{Text: "secret"})
		if got != c.want || (err != nil) != (c.want == verdict{}) || err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("%d %s: got %+v, %v", c.status, c.body, got, err)
		}
		server.Close()
	}
}
