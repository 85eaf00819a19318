package operations

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/certfile"
	"github.com/sotto-edge/sotto/internal/control/kmsdomain"
	"github.com/sotto-edge/sotto/internal/control/servicelink"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/hostaddr"
	"github.com/sotto-edge/sotto/internal/oneline"
)

// Preflight adds to a report what `sotto serve` would refuse on this machine: unusable files, addresses and
// directories, and a domain that cannot change. It is safe while the appliance runs. domains has the
// check of each local service's domain, by the name of the service.
func Preflight(report *config.Report, dir string, domains map[string]func() error) {
	report.CheckFiles()
	p := preflight{report: report, cfg: report.Config, dir: dir}
	p.checkCredentials()
	p.checkListeners()
	for _, finding := range kmsdomain.ListFindings(p.cfg, "") {
		p.warn("kms.domain", "%s; %s", finding.Found, finding.Remedy)
	}
	if dir != "" {
		p.checkDirectories()
		for _, service := range slices.Sorted(maps.Keys(domains)) {
			p.check(domains[service], service+".domain", service+".database", "server.data_dir")
		}
	}
}

type preflight struct {
	report *config.Report
	cfg    config.Config
	dir    string
}

// check runs test and reports its error, unless one of the keys is already known to be invalid.
func (p preflight) check(test func() error, keys ...string) {
	if slices.ContainsFunc(p.report.Problems, func(known config.Problem) bool { return slices.Contains(keys, known.Key) }) {
		return
	}
	if err := test(); err != nil {
		p.report.Refuse(config.Problem{Key: keys[0], What: strings.TrimPrefix(oneline.Format(err), keys[0]+": ")})
	}
}

func (p preflight) warn(key, format string, args ...any) {
	p.report.Warn(config.Problem{Key: key, What: fmt.Sprintf(format, args...)})
}

func (p preflight) checkCredentials() {
	if files := p.cfg.TLS; files.CertFile != "" {
		p.check(func() error { _, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile); return err }, "tls.cert_file", "tls.key_file")
	}
	for _, token := range [][2]string{{"kms.relay_token_file", p.cfg.KMS.RelayTokenFile}, {"identity.relay_token_file", p.cfg.Identity.RelayTokenFile}} {
		p.check(func() error { _, err := servicelink.LoadAuthorizer(token[0], token[1], ""); return err }, token[0])
	}
	for _, roots := range []struct {
		key, file   string
		readAtStart bool
	}{
		{"kms.peer_roots_file", p.cfg.KMS.PeerRootsFile, true},
		{"kms.roots_file", p.cfg.KMS.RootsFile, false},
		{"identity.roots_file", p.cfg.Identity.RootsFile, p.cfg.Identity.RelayTokenFile != ""},
	} {
		switch _, err := certfile.LoadPool(roots.file); {
		case roots.file == "" || err == nil:
		case roots.readAtStart:
			p.check(func() error { return err }, roots.key)
		default: // the service may create it later
			p.warn(roots.key, "%v; clients cannot use the service until this file holds its certificate", err)
		}
	}
	for _, to := range p.cfg.Backup.To {
		if strings.Contains(to, "://") && p.cfg.Backup.CredentialsFile != "" {
			p.check(func() error {
				credentials, err := os.ReadFile(p.cfg.Backup.CredentialsFile)
				if err == nil {
					_, err = place.NewBucket(to, strings.TrimSpace(string(credentials)), nil)
				}
				return err
			}, "backup.credentials_file", "backup.to")
		}
	}
}

func (p preflight) checkDirectories() {
	p.check(func() error { return checkWritable(p.dir) }, "server.data_dir")
	if p.cfg.Recording.Enabled {
		p.check(func() error { return checkWritable(datadir.Recordings(p.dir, p.cfg.Recording.Directory)) }, "recording.directory", "server.data_dir")
	}
	for _, to := range p.cfg.Backup.To {
		if _, err := os.Stat(to); err != nil && filepath.IsAbs(to) {
			p.warn("backup.to", "%v; backups fail until this directory exists; under systemd, one outside /var/backups, /srv and /mnt then needs a restart", err)
		}
	}
}

// checkWritable returns an error unless dir is a writable directory or can be created.
func checkWritable(dir string) error {
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir):
		return checkWritable(filepath.Dir(dir))
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}
	if err := unix.Access(dir, unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("user %d cannot write to %s: %w", os.Getuid(), dir, err)
	}
	return nil
}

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
func FindPortCollisions(cfg config.Config, dir string) (problems []config.Problem) {
	all := preflight{cfg: cfg, dir: dir}.listListeners()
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
	_, running := supervisor.ReadInstance(p.dir)
	for _, collision := range FindPortCollisions(p.cfg, p.dir) {
		p.check(func() error { return errors.New(collision.What + "; change one of them") }, collision.Key)
	}
	for _, l := range p.listListeners() {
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
