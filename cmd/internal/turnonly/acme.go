package turnonly

import (
	"cmp"
	"net"
	"net/netip"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const acmeRemedy = `a relay that runs alone gets a certificate only with acme.mode = "on", which also opens port 80; "off" keeps the self-signed one`

// isACMESkipped reports whether the relay has a name and serves TLS, but keeps its self-signed certificate
// only because acme.mode is "auto".
func isACMESkipped(cfg config.Config) bool {
	return cfg.ACME.Mode == config.ACMEAuto && cfg.Server.URL != "" && cfg.TLS.CertFile == "" && (cfg.TURN.TLSListen != "" || cfg.TURN.DetectTLS)
}

// startACME obtains the certificate of TURN over TLS. A relay that runs alone opens port 80 for that only with
// acme.mode = "on".
func (p *turnProcess) startACME() error {
	cfg := p.opts.Config
	if isACMESkipped(cfg) {
		p.log.Warn("ACME is off", "remedy", acmeRemedy)
	}
	if cfg.ACME.Mode != config.ACMEOn {
		return nil
	}
	p.ingress.ACMEName = cfg.ACMEName()
	client := autocert.Config{Dir: datadir.ACME(p.opts.DataDir)}
	if host, port, _ := net.SplitHostPort(cfg.TURN.TLSListen); port != "" && cfg.TURN.Serves("tls") && (port == "443" || cfg.ACME.Directory != "") {
		addr, _ := netip.ParseAddr(host) // a name or no host: any address
		_, secure := p.relay.Ports()
		client.TLS = netip.AddrPortFrom(cmp.Or(addr, netip.IPv6Unspecified()), secure)
	}
	if err := p.ingress.OpenACME(cfg, client, p.cert, 443, new(upgrade.Sockets), p.group); err != nil {
		return err
	}
	p.group.Go("acme", p.ingress.ACME.Run)
	return nil
}
