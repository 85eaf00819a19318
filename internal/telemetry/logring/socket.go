package logring

import (
	"context"
	"net/http"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// LocateSocket returns the socket on which a service's systemd unit serves its ring to the appliance.
func LocateSocket(dataDir, service string) string {
	return filepath.Join(datadir.Published(dataDir, service), "log.sock")
}

// NewHandler returns the handler of that socket.
func (r *Ring) NewHandler() http.Handler {
	return rpc.NewHandler(rpc.Server{MaxRequestBytes: 4 << 10}, func(_ context.Context, q Query) ([]LogRecord, error) {
		return r.Search(q), nil
	})
}

// Fetch searches the ring behind a socket.
func Fetch(ctx context.Context, socket string, q Query) (records []LogRecord, err error) {
	transport := unixsock.Transport(socket)
	defer transport.CloseIdleConnections()
	client := rpc.Client{Send: transport.RoundTrip, MaxResponseBytes: 4 << 20, Timeout: time.Second}
	err = client.Call(ctx, http.MethodPost, "http://service/", q, &records)
	return records, err
}
