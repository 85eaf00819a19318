package identitylink

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const scrapeTimeout = time.Second

// ExposeCounters reads the counters of this node's identity service at each scrape. While the service
// does not respond, the metrics keep their last values.
func (l *Link) ExposeCounters(metrics *obs.Metrics) {
	last := counters.NewSet()
	obs.Expose(metrics, "sotto_identity", func() (counters.IdentityCounters, error) {
		identity, fresh := rpc.Client{Send: l.Feed.Do, Timeout: scrapeTimeout, MaxResponseBytes: 16 << 10}, counters.NewIdentityCounters()
		if identity.Call(context.Background(), http.MethodGet, "http://identity"+counters.Path, nil, &fresh) == nil {
			last.Update(func(c *counters.IdentityCounters) { *c = fresh })
		}
		return last.Read(), nil
	})
}

// FetchDependencies is the dependency.Source of this node's identity service.
func (l *Link) FetchDependencies(ctx context.Context) ([]dependency.Status, error) {
	var list counters.Dependencies
	identity := rpc.Client{Send: l.Feed.Do, Timeout: 5 * time.Second, MaxResponseBytes: 4 << 20}
	err := identity.Call(ctx, http.MethodGet, "http://identity"+counters.DependenciesPath, nil, &list)
	return list.Dependencies, err
}
