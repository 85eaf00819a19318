package sipserver

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// monitor serves /livez, /readyz and /metrics. A gateway is ready while its ports are open, it is
// connected to the appliance and it is not overloaded.
type monitor struct {
	metrics      *obs.Metrics
	handler      *http.ServeMux
	link         atomic.Pointer[phonelink.Link] // nil while starting
	loss         supervisor.LossWatcher
	isOverloaded func() bool     // set before link
	fallback     *store.Fallback // likewise
}

func newMonitor(version string) *monitor {
	m := &monitor{metrics: obs.NewMetrics(version), handler: http.NewServeMux()}
	strictapi.ExposeMetrics(m.metrics, "sotto_sip")
	m.handler.Handle("GET /metrics", m.metrics.Handler())
	m.handler.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	return m
}

// withConnectorStatus returns the handler of the status socket. The metrics port lacks its extra
// route, because each request there makes an audit record.
func (m *monitor) withConnectorStatus() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", m.handler)
	mux.HandleFunc("GET "+connectorauth.StatusPath, func(w http.ResponseWriter, r *http.Request) {
		if link := m.link.Load(); link != nil {
			link.Account().ServeStatus(w, r)
		} else {
			http.Error(w, "starting", http.StatusServiceUnavailable)
		}
	})
	return mux
}

// withApproval adds the connector status to the admin API of a gateway whose status socket the
// appliance cannot reach.
func (p *process) withApproval(api http.Handler) http.Handler {
	status := p.monitor.withConnectorStatus()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.separate && r.URL.Path == connectorauth.StatusPath {
			status.ServeHTTP(w, r)
		} else {
			api.ServeHTTP(w, r)
		}
	})
}

func (m *monitor) checkReady() error { return m.loss.Guard(m.checkLink)() }

func (m *monitor) checkLink() error {
	switch link := m.link.Load(); {
	case link == nil:
		return errors.New("starting")
	case !link.Connected():
		return errors.New("not connected to the server")
	case m.isOverloaded():
		return errors.New("overloaded: new calls are refused for lack of CPU time")
	}
	if err := m.fallback.CheckSettings(); err != nil {
		return fmt.Errorf("only emergency calls are placed until the database is available: %w", err)
	}
	return nil
}

func (m *monitor) watchLink(link *phonelink.Link) {
	m.metrics.GaugeFunc("sotto_sip_server_connected", "1 if the gateway is connected to the server, otherwise 0.", func() float64 {
		if link.Connected() {
			return 1
		}
		return 0
	})
	m.metrics.CounterFunc("sotto_sip_events_dropped_total", "CDR and alert events that the gateway could not deliver to the server.",
		func() float64 { return float64(link.DroppedEvents()) })
	m.link.Store(link)
}

// metricsReserve is the memory for the connections to the metrics port.
const metricsReserve = 4 << 20

func (m *monitor) serveTCP(group *run.Group, address string, b *budget.Budget, log *slog.Logger) error {
	if address == "" {
		return nil
	}
	l, err := hostaddr.ListenTCP(address)
	if err != nil {
		return fmt.Errorf("sip.metrics_listen: %w", err)
	}
	group.Go("metrics", httpserver.Service(b.AddReserve(metricsReserve).Wrap(l), service.WithReadiness(m.checkReady, m.handler), log))
	return nil
}
