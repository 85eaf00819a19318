package dialin

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOutdatedGatewayIsRefused(t *testing.T) {
	var checked atomic.Int64
	hub := phonelink.NewHub(phonelink.HubConfig{
		Token: "token", Log: slog.New(slog.DiscardHandler),
		CheckGateway: func(ctx context.Context, gateway http.RoundTripper) error {
			defer checked.Add(1)
			return checkGatewayVersion(ctx, gateway)
		},
	})
	server := httptest.NewTLSServer(hub)
	var running sync.WaitGroup
	t.Cleanup(func() { running.Wait(); hub.Close(); server.Close() })
	for i, version := range []string{"1.2.0", "1.3.0"} {
		link := must.Get(phonelink.New(phonelink.Config{URL: server.URL, Token: "token", TLS: &tls.Config{InsecureSkipVerify: true}}))(t)
		link.SetDialIn(phonelink.DialIn{SIPHost: version})
		admin := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"gateways":[{"version":%q}]}`, version) })
		running.Go(func() { _ = link.Run(t.Context(), phonelink.Handlers{Admin: admin}) })
		must.WaitFor(t, "the check of "+version, func() bool { return checked.Load() > int64(i) })
	}
	must.WaitFor(t, "a gateway's address", func() bool { return hub.DialIn().SIPHost != "" })
	if host := hub.DialIn().SIPHost; host != "1.3.0" || hub.Stats().Gateways != 1 {
		t.Errorf("the first of %d gateways is %s", hub.Stats().Gateways, host)
	}
	must.WaitFor(t, "the refused gateway's next attempt", func() bool { return checked.Load() > 2 })
	phones := Phones{hub: hub, trunks: new(dependency.Set).NewGroup()}
	if found := phones.reportGatewayProblems(t.Context()); len(found) != 1 || found[0].Found != "a SIP gateway is older than version 1.3.0" {
		t.Errorf("got %+v", found)
	}
}
