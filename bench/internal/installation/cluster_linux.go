package installation

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/test/lab"
)

const protectionTimeout = time.Minute

// OpenCluster starts a private cluster of three nodes. The first one owns all meetings, and is the only
// one whose usage is read.
func OpenCluster(ctx context.Context, o Options, private child.Options) (*Installation, error) {
	return startPinned(o.Cores, func(in *Installation) (err error) {
		in.cluster, err = lab.Launch(ctx, lab.Config{Cluster: true, Nodes: 3, Binary: private.Binary, Env: private.Env, TOML: fmt.Sprintf(`
log.level = "warn"
server.max_connections_per_source = 0
cluster.placement = "entry"
media = {max_participants = %d, public_addresses = [%q], kernel_fan_out = false}
`, max(100, private.People), cmp.Or(private.Public, "127.0.0.1"))})
		if err != nil {
			return fmt.Errorf("start the cluster: %w", err)
		}
		owner := in.cluster.Nodes[0]
		in.url, in.tls = owner.URL, in.cluster.TLS
		in.nodes = []metricsReader{func(ctx context.Context) (map[string]float64, error) { return owner.Metrics(ctx) }}
		in.bearer, err = in.cluster.OwnerToken()
		return err
	})
}

// WaitUntilProtected waits until a standby of the private cluster can take over every meeting.
func (in *Installation) WaitUntilProtected(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, protectionTimeout)
	defer cancel()
	owner := in.cluster.Nodes[0]
	metrics, err := owner.Metrics(ctx)
	if err != nil {
		return err
	}
	return owner.WaitUntilProtected(ctx, int(metrics["sotto_cluster_owned_meetings"]))
}

// KillOwner kills the first node of the private cluster.
func (in *Installation) KillOwner() error { return in.cluster.Nodes[0].Kill() }
