package supervisor

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	metricsTimeout  = 2 * time.Second
	maxMetricsBytes = 1 << 20
)

func exposeChild(metrics *obs.Metrics, child *run.Child) {
	label := obs.Label{Name: "service", Value: child.State().Name}
	metrics.GaugeFunc("sotto_service_ready", "1 if the child service is ready, otherwise 0.", func() float64 {
		if child.State().Why != nil {
			return 0
		}
		return 1
	}, label)
	metrics.CounterFunc("sotto_service_starts_total", "Process starts of the child service.", func() float64 { return float64(child.State().Starts) }, label)
}

// IncludeMetrics returns a handler that appends the metrics of each service with a MetricsPrefix to
// the appliance's own, in the text format.
func (s *Set) IncludeMetrics(own http.Handler) http.Handler {
	for _, m := range s.members {
		if m.MetricsPrefix != "" {
			own = appendMetrics(own, m.ReadySocket, m.MetricsPrefix)
		}
	}
	return own
}

func appendMetrics(own http.Handler, socket, prefix string) http.Handler {
	client := http.Client{Transport: unixsock.Transport(socket), Timeout: metricsTimeout}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = r.Clone(r.Context())
		r.Header.Del("Accept")
		r.Header.Del("Accept-Encoding")
		own.ServeHTTP(w, r)
		response, err := client.Get("http://service/metrics")
		if err != nil {
			return // sotto_service_ready shows it
		}
		defer response.Body.Close()
		text, err := io.ReadAll(io.LimitReader(response.Body, maxMetricsBytes))
		if err != nil {
			return
		}
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(strings.TrimPrefix(strings.TrimPrefix(line, "# HELP "), "# TYPE "), prefix) {
				fmt.Fprint(w, line)
			}
		}
	})
}
