// Package turnserver runs the TURN server of package turn from the configuration: its listeners,
// credentials, engine and admin API. Call [Open], then [Server.Start]. Package meetingrelay connects it
// to meetings and to other nodes.
package turnserver

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/tcpmux"
	"github.com/sotto-edge/sotto/internal/telemetry/logqueue"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
	"github.com/sotto-edge/sotto/turn/records"
	"github.com/sotto-edge/sotto/turn/relay"
)

// Config configures [Open].
type Config struct {
	Settings config.Config
	Edition  edition.Edition
	Seed     token.Seed
	DataDir  string
	Public   *hostaddr.Public
	// Alone reports whether the process is only a relay, and so has no meetings.
	Alone bool
	// Sockets opens the TCP ports, or inherits them in an upgrade.
	Sockets *upgrade.Sockets
	// Budget has the connections that have no allocation yet.
	Budget *budget.Budget
	// Health gets the server's checks. The caller runs it.
	Health  *health.Monitor
	Log     *slog.Logger
	Metrics *obs.Metrics
}

// Attachment is what a starting server shares with the rest of the process. Only Certificate is required.
type Attachment struct {
	Certificate *tlscert.Source
	// HTTPS is the HTTPS port, and PublicHTTPSPort its number as clients see it.
	HTTPS           *tcpmux.Mux
	PublicHTTPSPort uint16
	Media           MediaPort
	// Allocated is called for each new allocation.
	Allocated func()
	// PlainPort and SecurePort replace port 0 in turn.listen and turn.tls_listen.
	PlainPort, SecurePort uint16
	// IsUpgrade says that a predecessor has closed its server, so that its calls end unless this one starts.
	IsUpgrade bool
}

// MediaPort is the UDP port of an SFU in the same process.
type MediaPort interface {
	turn.Media
	// Port returns its local number, and ListAddresses the addresses at which clients reach it.
	Port() uint16
	ListAddresses() []netip.AddrPort
	// RelayPort returns the socket that has the port's TURN traffic.
	RelayPort() relay.Shared
	// ReportClients tells a filter the remote addresses of the media sessions, from now on.
	ReportClients(ClientFilter)
	// SendThrough hands the packets for relayed clients to a server.
	SendThrough(*turn.Server)
}

// ClientFilter exempts addresses from the packet filter.
type ClientFilter interface {
	Admit(client netip.AddrPort)
	Forget(client netip.AddrPort)
}

// Server is a process's TURN server. Until [Server.Start] it has no allocations.
type Server struct {
	settings  config.Config
	edition   edition.Edition
	cfg       config.TURN
	seed      token.Seed
	dataDir   string
	alone     bool
	log       *slog.Logger
	flushLog  func()
	metrics   *obs.Metrics
	health    *health.Monitor
	authority *auth.Authority // of the default realm
	engine    engine
	public    *hostaddr.Public
	server    atomic.Pointer[turn.Server]     // nil: not started
	records   atomic.Pointer[records.Store]   // likewise
	profile   atomic.Pointer[standby.Profile] // see digestSettings
	network   network
	ports     clientPorts
	sockets   *upgrade.Sockets
	budget    *budget.Budget
	closing   sync.Once

	mu      sync.Mutex    // serializes Start, Reload and Close
	current config.Static // settings, with the keys of the last reload
	rules   turn.Rules    // what the server starts with; its Authorities follow every reload

	startsDraining atomic.Bool
}

// Open loads the credentials. It opens no port.
func Open(cfg Config) (*Server, error) {
	s := &Server{settings: cfg.Settings, edition: cfg.Edition, cfg: cfg.Settings.TURN, seed: cfg.Seed, dataDir: cfg.DataDir, alone: cfg.Alone, metrics: cfg.Metrics, health: cfg.Health, public: cfg.Public, sockets: cfg.Sockets, budget: cfg.Budget}
	s.log, s.flushLog = logqueue.Ensure(cfg.Log)
	rules, err := s.buildRules(s.cfg)
	s.current, s.rules, s.authority = cfg.Settings.Static, rules, rules.Auth
	s.profile.Store(digestSettings(s.cfg, s.seed))
	return s, err
}

// Start opens the ports and relays, whatever turn.enabled says. A failure also becomes a fault, because a process
// goes on without TURN after an upgrade in place.
func (s *Server) Start(at Attachment) error {
	err := s.start(at)
	if err != nil {
		s.reportFailedStart(err)
	}
	return err
}

func (s *Server) start(at Attachment) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	cfg, cert, port, media, metrics := s.settings, at.Certificate, at.HTTPS, at.Media, s.metrics
	cfg.Static = s.current
	s.cfg.Listen, s.cfg.TLSListen = replacePort(s.cfg.Listen, at.PlainPort), replacePort(s.cfg.TLSListen, at.SecurePort)
	local, err := hostaddr.ListUsable()
	if err != nil {
		return err
	}
	relayAddrs, err := relayAddresses(s.cfg, s.public.List())
	if err == nil {
		if s.engine, err = openEngine(s.cfg, relayAddrs); err != nil && at.IsUpgrade {
			s.engine, err = openFallbackEngine(s.cfg, err)
		}
	}
	if err != nil {
		return err
	}
	if s.engine.Degraded != nil {
		s.log.Warn("TURN kernel offload is unavailable or incomplete", "engine", s.engine.offloader.Engine(), "err", s.edition.RenameCommands(oneline.Format(s.engine.Degraded)))
	}
	tc := s.newServerConfig()
	tc.Allocated = at.Allocated
	listeners := &listenerSet{cfg: s.cfg, log: s.log, cert: cert, sockets: s.sockets, engine: &s.engine, tcpBudget: s.budget, dtlsBudget: s.budget.AddReserve(dtlsReserve)}
	s.network = network{cfg: cfg, log: s.log, public: s.public, media: media, listeners: listeners, policies: []*policy.Peers{tc.Peers}}
	for _, realm := range s.rules.Realms {
		s.network.policies = append(s.network.policies, realm.Peers)
	}
	s.network.updatePolicies(local, hostaddr.ReadVirtual())

	d, err := listeners.openMain(local)
	if err != nil {
		return err
	}
	addrs := s.network.chooseAddresses(local)
	if err := listeners.openAdditional(&d, local, addrs.Discovery); err != nil {
		d.close()
		return err
	}
	tc.Relay4, tc.Relay6, tc.Public4, tc.Public6 = addrs.Relay4, addrs.Relay6, addrs.Public4, addrs.Public6
	tc.Guard = s.openFilter(cfg, d.listUDPAddresses(), media)
	if s.cfg.SharedPorts && media != nil && s.cfg.Serves("udp") {
		d.sockets = append(d.sockets, s.engine.share(media.RelayPort()))
	}
	if s.cfg.SharedPorts && port != nil {
		listeners.ports.https = at.PublicHTTPSPort
		d.listeners = append(d.listeners, listSharedListeners(s.cfg.TURNAccess, port)...)
	}
	tc.Media, tc.Records = media, s.openRecords() // only now, because a predecessor has the file as long as the ports
	server, err := turn.New(tc)
	if err != nil {
		d.close()
		return err
	}
	server.SetDraining(s.startsDraining.Load())
	s.network.apply(server, addrs, local)
	_, _ = server.Attach(d.sockets, d.listeners) // fails only after Close
	s.network.start(server)
	s.ports = listeners.ports
	s.server.Store(server)
	if media != nil {
		media.SendThrough(server)
	}
	obs.Expose(metrics, "sotto_turn", func() (turn.Stats, error) { return server.Stats(), nil })
	metrics.CounterFunc("sotto_turn_proxy_refused_total", "Connections from trusted proxies that had no valid PROXY protocol header.",
		func() float64 { return float64(listeners.proxyRefused.Load()) })
	s.engine.expose(metrics)
	s.addHealthChecks()
	s.log.Info("relaying", "urls", s.network.info.Load().ClientURLs, "engine", server.Engine(), "on", s.engine.Interfaces, "from4", tc.Relay4, "from6", tc.Relay6)
	return nil
}

// replacePort gives an address with port 0 another port.
func replacePort(address string, port uint16) string {
	if host, configured, err := net.SplitHostPort(address); err == nil && configured == "0" {
		return net.JoinHostPort(host, strconv.Itoa(int(port)))
	}
	return address
}

// Ports returns the ports of turn.listen and turn.tls_listen, which are 0 until Start.
func (s *Server) Ports() (plain, secure uint16) { return s.ports.plain, s.ports.secure }

// GetRunning returns the server that Start has created, or nil.
func (s *Server) GetRunning() *turn.Server { return s.server.Load() }

// Describe returns the server's current addresses, or nil until Start.
func (s *Server) Describe() *Info { return s.network.info.Load() }

// Stats returns the server's counters, which are 0 until Start.
func (s *Server) Stats() turn.Stats {
	if server := s.server.Load(); server != nil {
		return server.Stats()
	}
	return turn.Stats{}
}

// Close closes the ports, saves the allocations over UDP and detaches the eBPF programs. It may be called more than once.
func (s *Server) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	s.closing.Do(func() {
		s.network.stop()
		if server := s.server.Load(); server != nil {
			errs = append(errs, server.Close())
		}
		if store := s.records.Load(); store != nil {
			store.Close()
		}
		if s.engine.offloader != nil {
			errs = append(errs, s.engine.offloader.Close())
		}
		if s.engine.filter != nil {
			errs = append(errs, s.engine.filter.Close())
		}
		s.flushLog()
	})
	return errors.Join(errs...)
}

// newServerConfig returns the server's configuration, except for its addresses and sockets.
func (s *Server) newServerConfig() turn.Config {
	return turn.Config{
		Rules: s.rules, FirstPort: uint16(s.cfg.FirstPort), LastPort: uint16(s.cfg.LastPort), DefaultFamily: chooseDefaultFamily(s.cfg.DefaultAddressFamily),
		Offloader: s.engine.offloader, ListenPeers: s.engine.listenPeers(), Log: s.log.With("for", "turn"),
		DisableTCPRelay: s.cfg.DisableTCPRelay, ClassicSTUN: s.cfg.ClassicSTUN,
	}
}

// openFilter starts the eBPF packet filter if the kernel relays. Without it the server enforces the
// same limits, at a higher cost.
func (s *Server) openFilter(cfg config.Config, ports []netip.AddrPort, media MediaPort) turn.Guard {
	if !s.cfg.SharedPorts || !s.cfg.Serves("udp") {
		media = nil
	}
	if err := s.engine.openFilter(cfg, ports, media, s.log); err != nil {
		s.log.Warn("TURN packet filter unavailable", "err", err)
	}
	if s.engine.filter == nil {
		return nil // not an interface that holds a nil pointer
	}
	return s.engine.filter
}

// clientPorts are the ports at which clients reach the TURN server. secure is 0 without TLS, and
// https is 0 unless TURN shares that port.
type clientPorts struct{ plain, secure, https uint16 }

// formatURLs returns the URLs given to clients. Browsers reject self-signed certificates for TURN, so
// turns: URLs are advertised only with a configured certificate or one that ACME has issued.
func formatURLs(cfg config.Config, addr netip.Addr, p clientPorts, issued bool) []string {
	host := addr.String()
	if u, err := url.Parse(cfg.Server.URL); err == nil && u.Hostname() != "" {
		host = u.Hostname()
	}
	hostPort := func(port uint16) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }
	out := []string{"turn:" + hostPort(p.plain) + "?transport=udp", "turn:" + hostPort(p.plain) + "?transport=tcp"}
	if cfg.TLS.CertFile == "" && !issued {
		return out
	}
	if p.secure != 0 {
		out = append(out, "turns:"+hostPort(p.secure)+"?transport=tcp")
	}
	if p.https != 0 { // reachable by every client that can load the web client
		out = append(out, "turns:"+hostPort(p.https)+"?transport=tcp")
	}
	return out
}
