package unixsock

import (
	"context"
	"net"
	"net/http"
)

// Transport returns an HTTP transport that sends every request to the Unix socket at path,
// regardless of the host in its URL.
func Transport(path string) *http.Transport {
	return &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return Dial(ctx, path)
	}}
}
