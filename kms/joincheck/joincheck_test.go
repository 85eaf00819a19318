package joincheck

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/relay"
)

func TestRemoteKMSAsksAnyAppliance(t *testing.T) {
	start := func(handler http.Handler, token string) door.Relay {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return door.Relay{URL: strings.Replace(server.URL, "http", "ws", 1) + "/kms/example.org/serve", Bearer: token, Client: server.Client()}
	}
	refuseFirst, mux := Responder(func(_ context.Context, in Request) ([]string, error) { return in.Joiners[:1], nil }), http.NewServeMux()
	mux.Handle(Pattern, refuseFirst.ServeRemote(func(domain, token string) bool { return domain == "example.org" && token == "valid" }))
	current, refusing, routeless := start(mux, "valid"), start(mux, "other"), start(relay.New(relay.Config{}), "valid")
	for name, test := range map[string]struct {
		relays []door.Relay
		want   []string
		fails  bool
	}{
		"no appliance":  {fails: true},
		"invalid token": {relays: []door.Relay{refusing}, fails: true},
		"no route":      {relays: []door.Relay{routeless}, fails: true},
		"one of three":  {relays: []door.Relay{routeless, refusing, current}, want: []string{"a"}},
	} {
		var client Client
		for _, r := range test.relays {
			client.AttachRemote(t.Context(), r)
		}
		if got, err := client.ListRefused(t.Context(), Request{Joiners: []string{"a", "b"}}); !slices.Equal(got, test.want) || (err != nil) != test.fails {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
