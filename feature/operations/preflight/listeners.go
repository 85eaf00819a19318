package preflight

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// listenAddress is a socket that the appliance or one of its services opens.
type listenAddress struct{ key, network, host, port string }

func (p preflight) listListeners() (all []listenAddress) {
	add := func(key, network string, addresses ...string) {
		for _, address := range addresses {
			if host, port, err := net.SplitHostPort(address); err == nil {
				all = append(all, listenAddress{key, network, strings.Replace(host, "localhost", "127.0.0.1", 1), port})
			}
		}
	}
	add("server.admin_listen", "tcp", p.cfg.Server.AdminListen)
	if p.isMember() {
		add("cluster.listen", "tcp", p.cfg.Cluster.Listen)
		add("cluster.listen", "udp", p.cfg.Cluster.Listen)
	}
	if p.cfg.Cluster.WitnessOnly {
		return all
	}
	add("server.listen", "tcp", p.cfg.Server.Listen)
	mediaKey := "media.port"
	if p.cfg.Media.BindAddress != "" {
		mediaKey = "media.bind_address"
	}
	add(mediaKey, "udp", net.JoinHostPort(p.cfg.Media.BindAddress, strconv.Itoa(p.cfg.Media.Port)))
	if t := p.cfg.TURN; t.Enabled {
		for _, transport := range [][2]string{{"tcp", "tls"}, {"udp", "dtls"}} {
			if network := transport[0]; t.Serves(network) {
				add("turn.listen", network, t.Listen)
				add("turn.additional_listen", network, t.AdditionalListen...)
			}
			if network := transport[0]; t.Serves(transport[1]) {
				add("turn.tls_listen", network, t.TLSListen)
				add("turn.additional_tls_listen", network, t.AdditionalTLSListen...)
			}
		}
	}
	add("server.http_listen", "tcp", p.cfg.Server.HTTPListen)
	add("identity.listen", "tcp", p.cfg.Identity.Listen)
	add("messaging.gateway_listen", "tcp", p.cfg.Messaging.GatewayListen)
	add("messaging.inbound_listen", "tcp", p.cfg.Messaging.InboundListen)
	add("messaging.inbound_smtp_listen", "tcp", p.cfg.Messaging.InboundSMTPListen)
	add("messaging.inbound_lmtp_listen", "tcp", p.cfg.Messaging.InboundLMTPListen)
	add("streaming.ingest_listen", "tcp", p.cfg.Streaming.IngestListen)
	add("streaming.ingest_listen", "udp", p.cfg.Streaming.IngestListen)
	if s := p.cfg.SIP; s.Enabled {
		add("sip.listen", "tcp", s.Listen)
		add("sip.listen", "udp", s.Listen)
		add("sip.tls_listen", "tcp", s.TLSListen)
		add("sip.metrics_listen", "tcp", s.MetricsListen)
	}
	return all
}

// FindPortCollisions returns a problem for each key whose port another key has. It opens no socket.
func FindPortCollisions(cfg config.Config, dir string) []config.Problem {
	return findCollisions(preflight{cfg: cfg, dir: dir}.listListeners())
}

// FindTakenPorts returns a problem for each key whose port another program uses. running is the configuration
// of the server that runs on dir, whose ports do not count, or nil.
func FindTakenPorts(cfg config.Config, running *config.Config, dir string) (problems []config.Problem) {
	var own []listenAddress
	if running != nil {
		own = preflight{cfg: *running, dir: dir}.listListeners()
	}
	for _, l := range (preflight{cfg: cfg, dir: dir}).listListeners() {
		if !slices.ContainsFunc(own, l.overlaps) && errors.Is(l.tryBind(l.port), unix.EADDRINUSE) {
			problems = append(problems, config.Problem{Key: l.key, What: fmt.Sprintf(
				"another program uses %s port %s; `ss -lnp --%s` names it; stop it, or choose another port", strings.ToUpper(l.network), l.port, l.network)})
		}
	}
	return problems
}

func findCollisions(all []listenAddress) (problems []config.Problem) {
	for i, l := range all {
		j := slices.IndexFunc(all[:i], func(other listenAddress) bool { return other.key != l.key && l.overlaps(other) })
		if j >= 0 && !slices.ContainsFunc(problems, func(p config.Problem) bool { return p.Key == l.key }) {
			problems = append(problems, config.Problem{Key: l.key, What: fmt.Sprintf("%s port %s is also that of %s", strings.ToUpper(l.network), l.port, all[j].key)})
		}
	}
	return problems
}

func (p preflight) isMember() bool { return p.dir != "" && pki.Exists(datadir.Cluster(p.dir)) }

func (l listenAddress) overlaps(other listenAddress) bool {
	isWildcard := func(host string) bool { addr, err := netip.ParseAddr(host); return err != nil || addr.IsUnspecified() }
	return l.network == other.network && l.port == other.port && l.port != "0" && (l.host == other.host || isWildcard(l.host) || isWildcard(other.host))
}

// tryBind opens a socket on the listener's host and closes it again.
func (l listenAddress) tryBind(port string) (err error) {
	var socket io.Closer
	if address := net.JoinHostPort(l.host, port); l.network == "tcp" {
		socket, err = net.Listen(l.network, address)
	} else {
		socket, err = net.ListenPacket(l.network, address)
	}
	if err != nil {
		return err
	}
	return socket.Close()
}

func (p preflight) checkListeners() {
	bound, _ := netip.ParseAddr(p.cfg.Media.BindAddress)
	p.check(func() error { return hostaddr.CheckNotBroadcast(bound) }, "media.bind_address")
	if bound.IsLoopback() {
		p.warn("media.bind_address", "only clients on this machine can reach %s", bound)
	}
	p.checkAddresses(p.listListeners())
}

func (p preflight) checkAddresses(listeners []listenAddress) {
	_, running := dirlock.ReadInstance(p.dir)
	for _, collision := range findCollisions(listeners) {
		p.check(func() error { return errors.New(collision.What + "; change one of them") }, collision.Key)
	}
	for _, l := range listeners {
		if strings.HasPrefix(l.key, "turn.") && p.cfg.TURN.ListensOnFloating(net.JoinHostPort(l.host, l.port)) {
			continue
		}
		p.check(func() error {
			if host, port, _ := net.SplitHostPort(p.cfg.Cluster.Listen); !p.isMember() && l.overlaps(listenAddress{"", l.network, host, port}) {
				p.warn(l.key, "%s port %s is also that of cluster.listen; change one of them before this node joins a cluster", strings.ToUpper(l.network), port)
			}
			if errors.Is(l.tryBind("0"), unix.EADDRNOTAVAIL) {
				return fmt.Errorf("%s is not an address of this machine; behind a NAT, listen on a local address and set media.public_addresses", l.host)
			}
			// Only a warning: the port may be held by the server that this configuration replaces, and a
			// service manager may grant the right to a low port.
			if !running {
				if err := l.tryBind(l.port); err != nil {
					p.warn(l.key, "%v", err)
				}
			}
			return nil
		}, l.key)
	}
}
