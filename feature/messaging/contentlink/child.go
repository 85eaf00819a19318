package contentlink

import (
	"context"
	"net"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// ListSockets returns the sockets in the directory of a child content process, by the path of their
// connection.
func ListSockets(dir string) map[string]string {
	return map[string]string{
		CorePath:     filepath.Join(dir, datadir.ContentCoreSocket),
		RequestsPath: filepath.Join(dir, datadir.ContentRequestsSocket),
	}
}

// DialChild returns a task that keeps the hub connected to the content process in a directory.
func (h *Hub) DialChild(dir string) func(context.Context) error {
	return func(ctx context.Context) error {
		group := run.NewGroup(ctx)
		for path, socket := range ListSockets(dir) {
			group.Go(path, func(ctx context.Context) error {
				return servicelink.KeepDialing(ctx, socket, func(ctx context.Context, conn net.Conn) error {
					h.Attach(ctx, path, redundancy.Local, reversehttp.Wrap(conn))
					return nil
				})
			})
		}
		return group.Wait()
	}
}
