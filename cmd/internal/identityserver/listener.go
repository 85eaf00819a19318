package identityserver

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// validateListener checks the options of the HTTPS listener.
func (c Config) validateListener() error {
	if (c.ListenCert == "") != (c.ListenKey == "") {
		return errors.New("identity: --listen-cert and --listen-key must be given together")
	}
	if (c.URL == "") != (c.ApplianceURL == "") {
		return errors.New("identity: --url and --appliance-url must be given together")
	}
	if c.Listen == "" && (c.URL != "" || c.ListenCert != "") {
		return errors.New("identity: --url and --listen-cert require --listen")
	}
	for _, origin := range []string{c.URL, c.ApplianceURL} {
		if u, err := url.Parse(origin); origin != "" && (err != nil || u.Host == "" || origin != "https://"+u.Host) {
			return fmt.Errorf("identity: %q: want https://host or https://host:port, without a path or query", origin)
		}
	}
	return nil
}

// serveHTTPS opens the service's own listener, whose traffic does not pass through the appliance.
func (c Config) serveHTTPS(group *run.Group, handler http.Handler, log *slog.Logger) error {
	cfg := tlscert.Config{
		Files: tlscert.Files{Cert: cmp.Or(c.ListenCert, c.Endpoint.Cert), Key: cmp.Or(c.ListenKey, c.Endpoint.Key)},
		Dir:   filepath.Join(c.Data, "https"),
	}
	if u, err := url.Parse(c.URL); err == nil && u.Host != "" {
		cfg.Names = []string{u.Hostname()}
	}
	certificate, err := tlscert.New(cfg, log)
	if err != nil {
		return fmt.Errorf("identity: certificate of --listen: %w", err)
	}
	tcp, err := hostaddr.ListenTCP(c.Listen)
	if err != nil {
		return err
	}
	tlsConfig := certificate.TLSConfig()
	tlsConfig.NextProtos = []string{"h2", "http/1.1"}
	l := budget.New(budget.ServiceLimit, log).Wrap(httpserver.NewLimiter(c.MaxConnectionsPerSource, log).Wrap(tcp))
	l = tls.NewListener(httpserver.RefusePlainHTTP(l), tlsConfig)
	group.Go("https certificate", certificate.Watch)
	group.Go("https", httpserver.Service(l, handler, log))
	return nil
}
