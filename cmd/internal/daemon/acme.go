package daemon

import (
	"cmp"
	"fmt"
	"net"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const enableACMEHint = `set acme.mode = "on" if the CA can reach this server on port 443 or 80, or "off" to keep the self-signed certificate`

// DecideACME applies acme.mode. It must precede the creation of the self-signed certificate.
func (in *Ingress) DecideACME(cfg config.Config, dir string) error {
	decision := autocert.Decide(cfg, datadir.TLS(dir))
	if in.ACMEName = decision.Name; decision.Reason != "" {
		in.log.Info("ACME is off", "reason", decision.Reason, "remedy", enableACMEHint)
	}
	return autocert.MarkProvisional(cfg, datadir.TLS(dir))
}

// OpenACME creates the ACME client, if it is on, and serves plain HTTP in the group.
func (in *Ingress) OpenACME(cfg config.Config, client autocert.Config, cert *tlscert.Source, httpsPort uint16, sockets *upgrade.Sockets, group *run.Group) error {
	l, err := in.listenHTTP(cfg.Server, sockets)
	if err != nil {
		return err
	}
	handler := httpserver.Redirect(cfg.Server.URL, httpsPort)
	if in.ACMEName != "" {
		if client.Name, client.ACME = in.ACMEName, cfg.ACME; l != nil {
			client.HTTP = l.Addr().(*net.TCPAddr).AddrPort()
		}
		if in.ACME, err = autocert.New(client, cert, in.log); err == nil {
			handler = in.ACME.Handler(handler)
		}
	}
	if l != nil { // also after an error, so that the group closes the listener
		group.Go("http", httpserver.Plain(in.Budget.Wrap(in.Limiter.Wrap(l)), handler, in.Timeouts, in.log))
	}
	return err
}

// listenHTTP returns nil if plain HTTP is off. Only a configured address is required to be available.
func (in *Ingress) listenHTTP(cfg config.Server, sockets *upgrade.Sockets) (net.Listener, error) {
	if cfg.HTTPListen == config.HTTPListenOff || cfg.HTTPListen == "" && in.ACMEName == "" {
		return nil, nil
	}
	host, _, _ := net.SplitHostPort(cfg.Listen)
	address := cmp.Or(cfg.HTTPListen, net.JoinHostPort(host, "80"))
	l, err := sockets.Listen("http "+address, address)
	switch {
	case err == nil:
		return l, nil
	case cfg.HTTPListen != "":
		return nil, fmt.Errorf("server.http_listen: %w", err)
	}
	in.log.Warn("port 80 is unavailable, so there are no HTTP redirects and no HTTP-01 challenges", "err", ExplainLowPort(err),
		"remedy", `free the port, or set server.http_listen to another address or to "off"`)
	return nil, nil
}

// RetryIssuance ends the pause after a failed ACME attempt.
func (in *Ingress) RetryIssuance() {
	if in.ACME != nil {
		in.ACME.Retry()
	}
}

// DescribeCertificate returns the banner's note on the certificate, or an empty string.
func (in *Ingress) DescribeCertificate(cert *tlscert.Source) string {
	switch status := cert.Status(); {
	case status.Origin != tlscert.OriginSelfSigned:
		return ""
	case status.ACME:
		return "\n  Requesting a certificate for " + in.ACMEName + ". Until it arrives, browsers show a warning.\n"
	}
	return "\n  The certificate is self-signed, so browsers show a warning on the first visit.\n"
}
