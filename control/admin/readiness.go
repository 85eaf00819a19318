package admin

import (
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/health"
)

// serveReadiness answers GET /readyz. A fault that leaves meetings running does not change the
// status, because a load balancer would cut off their participants; ?strict asks for a 503 anyway,
// and for the advice.
func serveReadiness(w http.ResponseWriter, r *http.Request, cfg Config) {
	if serveAddressProbe(w, r, cfg.RelayCluster) {
		return
	}
	var faults []string
	var unready bool
	if cfg.Faults != nil {
		faults, unready = cfg.Faults()
	}
	var drain []string
	if cfg.LocalRelay != nil && cfg.LocalRelay.IsDraining() {
		drain = []string{health.RelayDraining}
	}
	if err := cfg.Ready(); err != nil {
		text(w, http.StatusServiceUnavailable, strings.Join(slices.Concat([]string{err.Error()}, drain, faults), "\n"))
		return
	}
	status, verdict := http.StatusOK, "ok"
	if len(faults) > 0 {
		verdict = "degraded"
	}
	if unready {
		verdict = "not ready"
	}
	strict := r.URL.Query().Has("strict")
	var advice []string
	if strict && cfg.Sources.ListAdvice != nil {
		advice = cfg.Sources.ListAdvice()
	}
	if unready || len(faults) > 0 && strict {
		status = http.StatusServiceUnavailable
	}
	text(w, status, strings.Join(slices.Concat([]string{verdict}, cfg.Services(), drain, faults, advice), "\n"))
}
