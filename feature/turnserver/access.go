package turnserver

import (
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/format/portrange"
	"github.com/sotto-edge/sotto/internal/net/tcpmux"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/policy"
)

func newPeerPolicy(cfg config.TURNAccess, allow, deny []string) *policy.Peers {
	newPeers := policy.NewPeers
	if cfg.AllowOverridesDeny {
		newPeers = policy.NewOverridingPeers
	}
	peers := newPeers(parsePrefixes(allow), parsePrefixes(deny))
	for _, text := range allow {
		if ports, err := portrange.Parse(text); err == nil {
			peers.AllowPorts(ports.Addr, ports.First, ports.Last)
		} else if text == config.PeerAllocations {
			peers.AllowAllocations()
		}
	}
	return peers
}

// dropDisabledURLs removes the URLs of transports that are disabled.
func dropDisabledURLs(cfg config.TURNAccess, urls []string) []string {
	return slices.DeleteFunc(urls, func(u string) bool {
		_, transport, _ := strings.Cut(u, "?transport=")
		if strings.HasPrefix(u, "turns:") {
			transport = string(turn.TLS)
		}
		return !cfg.Serves(transport)
	})
}

// listSharedListeners returns the TURN listeners of the HTTPS port, and closes the disabled ones so
// that the port refuses their connections.
func listSharedListeners(cfg config.TURNAccess, port *tcpmux.Mux) (out []turn.Listener) {
	for _, l := range []turn.Listener{{Listener: port.TURN, Transport: turn.TCP}, {Listener: port.TURNTLS, Transport: turn.TLS}} {
		if cfg.Serves(string(l.Transport)) {
			out = append(out, l)
		} else {
			_ = l.Close()
		}
	}
	return out
}

// detectTLS splits a port into a listener for TURN over TCP and one for TURN over TLS. Closing the
// first closes the port.
func detectTLS(l net.Listener, cert *tlscert.Source) []turn.Listener {
	mux := tcpmux.New(l, tcpmux.Config{TLS: cert.TLSConfig(), TURN: true})
	plain := &detectingPort{Listener: mux.TURN, mux: mux}
	plain.refusing.Go(func() {
		for {
			c, err := mux.Web.Accept()
			if err != nil {
				return
			}
			_ = c.Close()
		}
	})
	return []turn.Listener{{Listener: plain, Transport: turn.TCP}, {Listener: mux.TURNTLS, Transport: turn.TLS}}
}

// detectingPort is the plain listener of detectTLS, which owns the port.
type detectingPort struct {
	net.Listener
	mux      *tcpmux.Mux
	refusing sync.WaitGroup // closes connections that are not TURN
}

// Close implements net.Listener.
func (p *detectingPort) Close() error {
	defer p.refusing.Wait()
	return p.mux.Close()
}
