package units

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// The fence is not in the announcement, because a running service learns it without a restart.
func locateFence(data string) string {
	return filepath.Join(datadir.Published(data, "core"), "database-fence")
}

func publishFence(data string, fence pgconfig.Fence) error {
	return putPublic(locateFence(data), []byte(fence.String()))
}

// readFence returns the zero value until the appliance has connected to its database.
func readFence(data string) pgconfig.Fence {
	text, _ := atomicfile.Read(locateFence(data), 1<<10) // the spec has the fence of the node's start
	fence, _ := pgconfig.ParseFence(string(text))
	return fence
}

// addCurrentFence returns a spec's environment with the published fence, unless the spec has a later one. That
// is so after a promotion, until the appliance has started again.
func addCurrentFence(spec Spec) []string {
	published := readFence(spec.DataDir)
	for _, variable := range spec.Env {
		text, isFence := strings.CutPrefix(variable, pgconfig.FenceVariable+"=")
		if own, _ := pgconfig.ParseFence(text); isFence && own.Supersedes(published) {
			return spec.Env
		}
	}
	return slices.Concat(spec.Env, published.FormatEnv())
}

// FollowFence publishes each database fence that the appliance accepts, until the context ends. A service that
// restarts then refuses a former primary, even if the node has learned of the promotion after its own start.
func FollowFence(ctx context.Context, data string, log *slog.Logger) {
	for ctx.Err() == nil {
		changed := pgconfig.WatchAcceptedFence()
		if err := publishFence(data, pgconfig.GetAcceptedFence()); err != nil {
			log.Error("cannot publish the database fence to the services", "err", err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}
