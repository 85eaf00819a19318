//go:build linux

package siptest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
)

// Gateway is a running `sotto sip`.
type Gateway struct {
	*lab.Process
	// SIP is the host:port for UDP and TCP, and SIPTLS the one for TLS.
	SIP, SIPTLS string
	Dir         string

	configFile string
	office     *Office // whose DNS server it uses
}

// startGateway starts a gateway and waits until it takes calls.
func startGateway(t testing.TB, server Server, certificate Certificate, extra string) *Gateway {
	t.Helper()
	port := FreePort(t)
	g := &Gateway{SIP: fmt.Sprintf("127.0.0.1:%d", port), SIPTLS: fmt.Sprintf("127.0.0.1:%d", port+1)}
	g.configure(t, server, certificate, extra)
	g.Start(t)
	return g
}

func (g *Gateway) configure(t testing.TB, server Server, certificate Certificate, extra string) {
	t.Helper()
	g.Dir = lab.TempDir(t)
	config := fmt.Sprintf(gatewayConfig, g.SIP, g.SIPTLS, certificate.CertFile, certificate.KeyFile) +
		fmt.Sprintf("server_url = %q\nserver_token = %q\nserver_ca_file = %q\n", server.URL, strings.TrimSpace(server.GatewayToken), server.CAFile) + extra
	g.configFile = lab.WriteFile(t, "sotto.toml", config)
}

// Start starts the gateway again after it has exited.
func (g *Gateway) Start(t testing.TB) {
	t.Helper()
	g.Process = lab.StartProcess(t, nil, g.office.useResolver(lab.Command(t, "sip", "-data", g.Dir, "-config", g.configFile)))
	g.AwaitOutput(t, gatewayReady)
}
