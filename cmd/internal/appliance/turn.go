package appliance

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/control/upgrade"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/tcpmux"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/internal/udp"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// credentialTTL is how long a participant's TURN credentials can create allocations. Existing
// allocations outlive it.
const credentialTTL = 12 * time.Hour

// turnServer is the appliance's TURN server and the source of the ICE servers given to clients.
type turnServer struct {
	cfg       config.TURN
	log       *slog.Logger
	authority *auth.Authority
	realms    []turn.Realm // in addition to the default realm
	engine    engine
	guarded   []netip.AddrPort // UDP ports that carry nothing but TURN
	allocated func()
	server    *turn.Server // nil: TURN is disabled
	urls      []string
	ports     turnPorts
	sockets   *upgrade.Sockets
	closing   sync.Once
	clustered bool
	nodeURLs  []string // by address, because in a cluster the host name may lead to any node
	peers     clusterPeers
}

// IssueTURNCredentials computes time-limited credentials from the seed in the data directory. The
// appliance does not have to be running.
func IssueTURNCredentials(cfg config.TURN, dir, user string, expires time.Time) (auth.Credentials, error) {
	seed, err := token.LoadSeed(datadir.Seed(dir))
	if err != nil {
		return auth.Credentials{}, err
	}
	r := turnServer{cfg: cfg}
	if err := r.loadCredentials(seed); err != nil {
		return auth.Credentials{}, err
	}
	return r.authority.Issue(user, expires)
}

// loadCredentials builds the authenticator of each realm. The secret derived from the seed comes
// first, because the first secret signs the participants' credentials.
func (r *turnServer) loadCredentials(seed token.Seed) error {
	key := seed.Derive("turn").Key()
	cfg := auth.Config{
		Realm: r.cfg.Realm, Secrets: []auth.Secret{auth.NewSecret(hex.EncodeToString(key[:]))},
		Tokens: token.NewSigner(seed.Derive("tokens")), Audiences: []token.Audience{token.Join},
	}
	addCredentials(&cfg, r.cfg.Users, r.cfg.Secrets)
	var err error
	if r.authority, err = auth.New(cfg); err != nil {
		return err
	}
	for _, x := range r.cfg.Realms {
		cfg := auth.Config{Realm: x.Name}
		addCredentials(&cfg, x.Users, x.Secrets)
		authority, err := auth.New(cfg)
		if err != nil {
			return fmt.Errorf("turn.realms: %s: %w", x.Name, err)
		}
		r.realms = append(r.realms, turn.Realm{
			Auth: authority, Peers: policy.NewPeers(parsePrefixes(x.AllowPeers), parsePrefixes(x.DenyPeers)), Serves: x.Serves,
			Limits: turn.Limits{
				Allocations: x.Allocations, UserAllocations: x.UserAllocations, UserBytes: float64(x.UserBytes), RealmBytes: float64(x.TotalBytes),
			},
		})
	}
	return nil
}

// addCredentials adds users and secrets from a validated configuration.
func addCredentials(cfg *auth.Config, users, secrets []string) {
	for _, s := range secrets {
		cfg.Secrets = append(cfg.Secrets, auth.NewSecret(s))
	}
	for _, u := range users {
		name, password, _ := strings.Cut(u, ":")
		cfg.Users = append(cfg.Users, auth.User{Name: name, Password: auth.NewSecret(password)})
	}
}

// open starts the server.
func (r *turnServer) open(cfg config.Config, cert *tlscert.Source, port *tcpmux.Mux, node *sfu.Node, metrics *obs.Metrics) (err error) {
	local, err := localPrefixes()
	if err != nil {
		return err
	}
	tc := turn.Config{
		Auth: r.authority, Peers: policy.NewPeers(parsePrefixes(r.cfg.AllowPeers), parsePrefixes(r.cfg.DenyPeers)),
		FirstPort: uint16(r.cfg.FirstPort), LastPort: uint16(r.cfg.LastPort), Log: r.log.With("for", "turn"), Allocated: r.allocated,
		Limits: turn.Limits{
			Allocations: r.cfg.Allocations, UserAllocations: r.cfg.UserAllocations,
			UserBytes: float64(r.cfg.UserBytes), RealmBytes: float64(r.cfg.TotalBytes),
		},
	}
	var media []netip.AddrPort
	for _, c := range node.Candidates() {
		if !c.TCP {
			media = append(media, c.Addr)
		}
	}
	tc.Sources = policy.NewSources(parsePrefixes(r.cfg.AllowSources), parsePrefixes(r.cfg.DenySources))
	tc.Peers.Know(local, media)
	tc.Realms = r.realms
	for _, text := range r.cfg.Alternates {
		if a, err := netip.ParseAddrPort(text); err == nil {
			tc.Alternates = append(tc.Alternates, netip.AddrPortFrom(a.Addr().Unmap(), a.Port()))
		}
	}
	for _, x := range r.realms {
		x.Peers.Know(local, media)
	}
	pickAddresses(&tc.Relay4, &tc.Relay6, parseAddrs(r.cfg.RelayAddresses), local)
	pickAddresses(&tc.Public4, &tc.Public6, parseAddrs(cfg.Media.PublicAddresses), nil)
	relayAddrs, err := relayAddresses(r.cfg)
	if err == nil {
		r.engine, err = openEngine(r.cfg, relayAddrs)
	}
	if err != nil {
		return err
	}
	tc.Offloader, tc.ListenPeers = r.engine.offloader, r.engine.listenPeers()
	if r.engine.Degraded != nil {
		r.log.Warn("TURN kernel offload is unavailable or incomplete", "engine", r.engine.offloader.Engine(), "err", oneLine(r.engine.Degraded))
	}
	d, err := r.listen(local, cert)
	if err != nil {
		return fmt.Errorf("turn.listen: %w", err)
	}
	tc.Sockets, tc.Listeners = d.sockets, d.listeners
	for _, s := range d.sockets {
		r.guarded = append(r.guarded, s.LocalAddr())
	}
	tc.Guard = r.openFilter(cfg, node)
	plain, secure := tc.Sockets[0].LocalAddr().Port(), uint16(0)
	if last := tc.Listeners[len(tc.Listeners)-1]; last.Transport != turn.TCP {
		secure = last.Addr().(*net.UDPAddr).AddrPort().Port()
	}
	r.ports = turnPorts{plain: plain, secure: secure, https: publicHTTPSPort(cfg, port)}
	r.urls = turnURLs(cfg, tc, r.ports)
	r.nodeURLs = turnURLs(config.Config{}, tc, turnPorts{plain: plain})
	if r.cfg.SharedPorts {
		tc.Sockets = append(tc.Sockets, r.engine.share(node.RelayPort()))
		tc.Listeners = append(tc.Listeners,
			turn.Listener{Listener: port.TURN, Transport: turn.TCP}, turn.Listener{Listener: port.TURNTLS, Transport: turn.TLS})
	}
	tc.Media = mediaPort{node}
	if r.clustered {
		r.peers = newClusterPeers(&tc, local, media)
	}
	if r.server, err = turn.New(tc); err != nil {
		return err
	}
	node.Carry(udp.Inside, turnCarrier{r.server, node.LocalAddr().Port()})
	obs.Expose(metrics, "sotto_turn", func() (turn.Stats, error) { return r.server.Stats(), nil })
	r.engine.expose(metrics)
	r.log.Info("relaying", "urls", r.urls, "engine", r.server.Engine(), "on", r.engine.Interfaces, "from4", tc.Relay4, "from6", tc.Relay6)
	return nil
}

// openFilter starts the eBPF packet filter if the kernel relays. Without it the server enforces the
// same limits, at a higher cost.
func (r *turnServer) openFilter(cfg config.Config, node *sfu.Node) turn.Guard {
	if !r.cfg.SharedPorts {
		node = nil
	}
	if err := r.engine.openFilter(cfg, r.guarded, node, r.log); err != nil {
		r.log.Warn("TURN packet filter unavailable", "err", err)
	}
	if r.engine.filter == nil {
		return nil // not an interface that holds a nil pointer
	}
	return r.engine.filter
}

// mediaPort delivers relayed packets to the SFU within the process.
type mediaPort struct{ node *sfu.Node }

// Deliver implements turn.Media.
func (m mediaPort) Deliver(from, to netip.AddrPort, b []byte) bool {
	return m.node.Deliver(udp.Path{Remote: from, Local: to.Addr(), Way: udp.Inside}, b)
}

// turnCarrier delivers the SFU's packets to the TURN server within the process.
type turnCarrier struct {
	server *turn.Server
	port   uint16
}

// Send implements sfu.Carrier.
func (r turnCarrier) Send(p udp.Path, b []byte) {
	r.server.FromMedia(p.Remote, netip.AddrPortFrom(p.Local, r.port), b)
}

// turnPorts are the ports at which clients reach the TURN server. secure is 0 without TLS.
type turnPorts struct{ plain, secure, https uint16 }

// turnURLs returns the URLs given to clients. Browsers reject self-signed certificates for TURN, so
// turns: URLs are advertised only if the operator has configured a certificate.
func turnURLs(cfg config.Config, tc turn.Config, p turnPorts) []string {
	host := ""
	if u, err := url.Parse(cfg.Server.URL); err == nil {
		host = u.Hostname()
	}
	candidates := []netip.Addr{tc.Public4, tc.Public6}
	if len(tc.Sockets) == 1 { // the only listening address
		candidates = append(candidates, tc.Sockets[0].LocalAddr().Addr())
	}
	for _, a := range append(candidates, tc.Relay4, tc.Relay6) {
		if host == "" && a.IsValid() {
			host = a.String()
		}
	}
	hostPort := func(port uint16) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }
	out := []string{"turn:" + hostPort(p.plain) + "?transport=udp", "turn:" + hostPort(p.plain) + "?transport=tcp"}
	if cfg.TLS.CertFile == "" {
		return out
	}
	if p.secure != 0 {
		out = append(out, "turns:"+hostPort(p.secure)+"?transport=tcp")
	}
	if cfg.TURN.SharedPorts { // reachable by every client that can load the web client
		out = append(out, "turns:"+hostPort(p.https)+"?transport=tcp")
	}
	return out
}

// publicHTTPSPort returns the HTTPS port as clients see it, which behind a proxy is not the
// listening port.
func publicHTTPSPort(cfg config.Config, p *tcpmux.Mux) uint16 {
	if u, err := url.Parse(cfg.Server.URL); err == nil && u.Host != "" {
		if port, err := strconv.ParseUint(u.Port(), 10, 16); err == nil {
			return uint16(port)
		}
		return 443
	}
	return p.Addr().(*net.TCPAddr).AddrPort().Port()
}

// For implements signaling.ICEServers.
func (r *turnServer) For(_ context.Context, p signaling.Principal) ([]wire.ICEServer, error) {
	if r.server == nil {
		return nil, nil
	}
	c, err := r.authority.Issue(p.Person(), time.Now().Add(credentialTTL))
	if err != nil {
		return nil, err
	}
	return []wire.ICEServer{{URLs: r.urls, Username: c.Username, Credential: c.Password}}, nil
}

// close may be called more than once.
func (r *turnServer) close() (err error) {
	r.closing.Do(func() { err = r.closeParts() })
	return err
}

func (r *turnServer) closeParts() error {
	var errs []error
	if r.server != nil {
		errs = append(errs, r.server.Close())
	}
	if r.engine.offloader != nil {
		errs = append(errs, r.engine.offloader.Close())
	}
	if r.engine.filter != nil {
		errs = append(errs, r.engine.filter.Close())
	}
	return errors.Join(errs...)
}
