package units

import (
	"context"
	"log/slog"
	"path/filepath"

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
