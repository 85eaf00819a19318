package streamlink

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

const requestTimeout = 10 * time.Second

// Config configures a Link.
type Config struct {
	Service Service
	URL     string // of the appliance, such as https://meet.example.org
	Token   string // the connector token
	// TLS and Dial are as in client.Config, and also apply to the meetings that Join enters. Without
	// Dial, a server that is not on site is reached through HTTPS_PROXY.
	TLS  *tls.Config
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	Log  *slog.Logger
}

// ConfigureSeparate returns the Config of a connector on another machine. caFile may be empty.
func ConfigureSeparate(s Service, serverURL, token, caFile string) (cfg Config, err error) {
	if serverURL == "" || token == "" {
		return cfg, fmt.Errorf("a separate %[1]s connector needs %[1]s.server_url, and %[1]s.server_token from `sotto ctl %[2]s token`", s.Name, s.Command)
	}
	cfg = Config{Service: s, URL: serverURL, Token: token, TLS: &tls.Config{MinVersion: tls.VersionTLS12}}
	if caFile != "" {
		if cfg.TLS.RootCAs, err = certfile.LoadPool(caFile); err != nil {
			return cfg, fmt.Errorf("%s.server_ca_file: %w", s.Name, err)
		}
	}
	return cfg, nil
}

// Link is a connector's connection to the appliance. It is safe for concurrent use.
type Link struct {
	// URL and HTTP reach the appliance's HTTPS port, without the token.
	URL  string
	HTTP *http.Client

	cfg       Config
	peer      *egress.Peer
	connected atomic.Bool
}

// New returns a Link. Join and Call work at once; the appliance's calls need Run.
func New(cfg Config) (*Link, error) {
	base, err := url.Parse(cfg.URL)
	if err != nil || base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("streamlink: %q is not an https URL", cfg.URL)
	}
	peer, transport := egress.NewPeer(*base, cfg.TLS), egress.NewDirectTransport(cfg.TLS)
	if transport.DialContext = cfg.Dial; cfg.Dial == nil {
		transport.DialContext = peer.Dial
	}
	return &Link{URL: "https://" + base.Host, HTTP: &http.Client{Transport: transport}, cfg: cfg, peer: peer}, nil
}

// Run serves the appliance's calls, and reconnects, until the context ends.
func (l *Link) Run(ctx context.Context, handler http.Handler) error {
	defer l.HTTP.CloseIdleConnections()
	reversehttp.Dialer{
		URL: l.URL + l.cfg.Service.Pattern() + linkPath, Token: l.cfg.Token, Client: l.HTTP, Timeout: requestTimeout,
		Unauthorized: fmt.Errorf("the appliance does not accept the connector token; print it with `sotto ctl %s token`", l.cfg.Service.Command),
		OnError:      func(err error) { l.cfg.Log.Warn("cannot connect to the appliance", slog.Any("error", err)) },
	}.Run(ctx, func(conn *reversehttp.Conn) {
		l.cfg.Log.Info("connected to the appliance", slog.String("url", l.URL))
		l.connected.Store(true)
		reversehttp.Serve(ctx, conn, handler)
		l.connected.Store(false)
		if ctx.Err() == nil {
			l.cfg.Log.Warn("link to the appliance lost")
		}
	})
	return nil
}

// Connected reports whether the appliance can reach this connector.
func (l *Link) Connected() bool { return l.connected.Load() }

// Call calls a handler of Hub.Handle.
func (l *Link) Call(ctx context.Context, path string, in, out any) error {
	return newClient(func(r *http.Request) (*http.Response, error) {
		r.Header.Set("Authorization", "Bearer "+l.cfg.Token)
		r.Header["Idempotency-Key"] = nil // lets net/http retry on a connection that had been closed
		return l.HTTP.Do(r)
	}).Call(ctx, http.MethodPost, l.URL+path, in, out)
}

// Join enters the ticket's meeting. It sets the address, the credentials and Plaintext of cfg.
func (l *Link) Join(ctx context.Context, t Ticket, cfg client.Config) (*client.Client, error) {
	cfg.URL, cfg.TLS, cfg.Dial, cfg.Room, cfg.Token = l.URL, l.cfg.TLS, l.cfg.Dial, t.Room, t.Token
	if cfg.Dial == nil {
		cfg.Dial = l.peer.SelectTunnel(ctx)
	}
	// A stream sends nothing, a caption is in plaintext only if its speech was, and an encoder has no user to ask.
	cfg.Plaintext = true
	return client.Join(ctx, cfg)
}
