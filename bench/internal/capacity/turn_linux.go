package capacity

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/tunnel"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// findTURNServer returns the last server of a transport, which in a cluster is on the meeting's node.
// TURN over TLS is on the HTTPS port, and is not announced with a self-signed certificate.
func findTURNServer(transport string, offered []wire.ICEServer, target *installation.Installation) (tunnel.Server, error) {
	network := "tcp"
	if transport == transportTURN {
		network = "udp"
	}
	for _, s := range slices.Backward(offered) {
		server := tunnel.Server{Network: network, Username: s.Username, Password: s.Credential}
		if transport == transportTURNTLS && s.Username != "" {
			server.Address, server.TLS = target.FindHTTPSPort()
			return server, nil
		}
		for _, url := range s.URLs { // RFC 7065 §3.1
			if rest, ok := strings.CutPrefix(url, "turn:"); ok {
				if server.Address, ok = strings.CutSuffix(rest, "?transport="+network); ok {
					return server, nil
				}
			}
		}
	}
	return tunnel.Server{}, fmt.Errorf("the server offers no TURN over %s; check turn.enabled", strings.ToUpper(network))
}
