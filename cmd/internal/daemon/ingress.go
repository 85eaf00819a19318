package daemon

import (
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"

	"go.opentelemetry.io/otel/trace"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/net/proxyproto"
	"github.com/sotto-edge/sotto/internal/system/memquota"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

// The memory for clients that have shown no credential.
const (
	// ApplianceBudget lets an office of 2000 arrive within half a minute. The garbage collector's
	// headroom can double it.
	ApplianceBudget = 96 << 20
	RelayBudget     = 48 << 20
	adminReserve    = 8 << 20
)

// NewBudget returns the memory budget of a process's listeners, and registers the metrics of memory.
func NewBudget(limit int, log *slog.Logger, metrics *obs.Metrics) *budget.Budget {
	b := budget.New(limit, log)
	obs.Expose(metrics, "sotto_unauthenticated", func() (budget.Stats, error) { return b.Stats(), nil })
	obs.Expose(metrics, "sotto_backlog", func() (budget.BacklogStats, error) { return budget.GetBacklogStats(), nil })
	metrics.GaugeFunc("sotto_memory_limit_bytes", "Memory of the machine, or the limit of the server's cgroup if that is less.",
		func() float64 { return float64(memquota.ReadLimit()) })
	return b
}

// Ingress holds what the HTTP listeners of a process share: limits, trusted proxies, the admin
// allow-list and ACME.
type Ingress struct {
	log      *slog.Logger
	Budget   *budget.Budget
	Limiter  *httpserver.Limiter
	Timeouts *httpserver.Timeouts
	proxies  *httpserver.Proxies
	allow    *httpserver.AllowList
	Tracer   trace.Tracer // nil: tracing is off

	proxyRefused atomic.Uint64

	ACMEName string            // empty: ACME is off
	ACME     *autocert.Manager // nil: ACME is off
}

type ingressStats struct {
	Unattributed uint64 `metric:"unattributed_requests_total" help:"Requests from server.trusted_proxies without a valid client address in X-Forwarded-For."`
	ProxyRefused uint64 `metric:"proxy_refused_total" help:"Connections from server.tcp_proxies that had no valid PROXY protocol header."`
	AdminRefused uint64 `metric:"admin_refused_total" help:"Connections and forwarded requests to the admin listener from outside server.admin_allow."`
}

// NewIngress returns the ingress of a process, with ACME off.
func NewIngress(cfg config.Server, b *budget.Budget, log *slog.Logger, metrics *obs.Metrics) *Ingress {
	in := &Ingress{
		log: log, Budget: b, Limiter: httpserver.NewLimiter(cfg.MaxConnectionsPerSource, log), Timeouts: new(httpserver.Timeouts),
		allow: httpserver.NewAllowList(cfg.AdminNetworks(), log),
	}
	in.proxies = &httpserver.Proxies{Trusted: cfg.TrustedProxyNetworks(), Limiter: in.Limiter}
	in.Limiter.Exempt = in.proxies.Trusted
	httpserver.Expose(metrics, in.Limiter, in.Timeouts)
	obs.Expose(metrics, "sotto_http", func() (ingressStats, error) {
		return ingressStats{Unattributed: in.proxies.Unattributed(), ProxyRefused: in.proxyRefused.Load(), AdminRefused: in.allow.Refused()}, nil
	})
	return in
}

// NewAdminServer serves the admin interface to the addresses of server.admin_allow.
func (in *Ingress) NewAdminServer(l net.Listener, cert *tlscert.Source, h http.Handler) *httpserver.Server {
	l = in.proxies.Wrap(in.Budget.AddReserve(adminReserve).Wrap(in.Limiter.Wrap(in.allow.Wrap(l))))
	return httpserver.OnListener(l, cert, in.proxies.Handler(in.allow.Handler(tracing.Handler(in.Tracer, tracing.AcceptParent, h))), in.Timeouts, in.log)
}

// WrapPublicListener reads the PROXY protocol headers of server.tcp_proxies, and limits the
// connections and the memory of each client.
func (in *Ingress) WrapPublicListener(cfg config.Server, l net.Listener) net.Listener {
	l = proxyproto.NewListener(l, cfg.TCPProxyNetworks(), func(proxy net.Addr, err error) {
		if in.proxyRefused.Add(1) == 1 {
			in.log.Warn("refused a connection from server.tcp_proxies; further ones are only counted", "proxy", proxy, "err", err)
		}
	})
	return in.proxies.Wrap(in.Budget.Wrap(in.Limiter.Wrap(l)))
}

// NewPublicHandler adds trusted proxies, tracing and HSTS to the handler of the HTTPS port.
func (in *Ingress) NewPublicHandler(cfg config.Server, cert *tlscert.Source, h http.Handler) http.Handler {
	h = in.proxies.Handler(tracing.Handler(in.Tracer, tracing.IgnoreParent, h))
	if !cfg.HSTS {
		return h
	}
	return (&httpserver.HSTS{URL: cfg.URL, Certificate: cert.TLSConfig().GetCertificate, Proxies: in.proxies.Trusted}).Handler(h)
}
