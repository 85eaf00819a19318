// Package inbound is the service that receives incoming webhooks and mail, encrypts them and passes
// them to the appliance (docs/develop/incoming-webhooks.md, docs/operate/incoming-mail.md). Call [Start].
//
// Guarantees:
//   - It asks the KMS for a key for each message, with that source's secret. It stores neither.
//   - Bodies and secrets reach neither the appliance nor a log.
//   - A request that is answered with 200, or mail with 250, is durable.
package inbound

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const connectionsPerSource = 128

// Config configures Start.
type Config struct {
	Dir          string // holds the account's key and the sockets
	Domain       string // of the KMS
	KMSRootsFile string
	// Listen is the address for webhooks. Each of the three may be empty.
	Listen, SMTPListen, LMTPListen string
	// Certificate may be zero. A child then presents the appliance's, and any other a self-signed one.
	Certificate tlscert.Files
	// ServerURL is the appliance to dial, with Token and Transport. If it is empty, the appliance dials
	// the socket in Dir.
	ServerURL, Token string
	Transport        http.RoundTripper
	Metrics          *obs.Metrics
	Log              *slog.Logger
}

// Start runs the service in the group. ready reports what keeps it from posting. The caller must have
// locked cfg.Dir.
func Start(group *run.Group, cfg Config) (ready func() error, _ error) {
	appliance, err := startLink(group, cfg)
	if err != nil {
		return nil, err
	}
	account, err := openAccount(cfg, appliance)
	if err != nil {
		return nil, err
	}
	tlsConfig, err := configureTLS(group, cfg, appliance)
	if err != nil {
		return nil, fmt.Errorf("inbound: %w", err)
	}
	group.Go("kms", account.run)
	b := budget.New(budget.ServiceLimit, cfg.Log)
	obs.Expose(cfg.Metrics, "sotto_inbound_unauthenticated", func() (budget.Stats, error) { return b.Stats(), nil })
	if err := startMail(group, cfg, b, poster{account, appliance}, tlsConfig); err != nil || cfg.Listen == "" {
		return account.checkReady, err
	}
	tcp, err := hostaddr.ListenTCP(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("inbound: %w", err)
	}
	cfg.Log.Info("listening", "address", tcp.Addr().String())
	listener := tls.NewListener(httpserver.RefusePlainHTTP(b.Wrap(httpserver.NewLimiter(connectionsPerSource, cfg.Log).Wrap(tcp))), tlsConfig)
	group.Go("https", httpserver.Service(listener, newHandler(poster{account, appliance}, cfg), cfg.Log))
	return account.checkReady, nil
}

func configureTLS(group *run.Group, cfg Config, appliance http.RoundTripper) (*tls.Config, error) {
	if cfg.Certificate == (tlscert.Files{}) && cfg.ServerURL == "" {
		config := new(tlscert.Source).TLSConfig() // for its versions and cipher suites
		config.GetConfigForClient = nil
		config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return inboundlink.FetchCertificate(hello.Context(), appliance)
		}
		return config, nil
	}
	source, err := tlscert.New(tlscert.Config{Files: cfg.Certificate, Dir: filepath.Join(cfg.Dir, datadir.InboundTLS)}, cfg.Log)
	if err != nil {
		return nil, err
	}
	group.Go("certificate", source.Watch)
	return source.TLSConfig(), nil
}
