package contentlink

import (
	"context"
	"io"
	"net"
	"net/http"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

// HandleTunnel serves byte streams to a process that calls DialTunnel with the name. serve owns the
// connection, and returns when it is closed.
func HandleTunnel(router *Router, name string, serve func(context.Context, net.Conn)) {
	router.HandleFunc("POST /content/tunnel/"+name, func(w http.ResponseWriter, r *http.Request) { reversehttp.ServeTunnel(w, r, serve) })
}

// DialTunnel opens a byte stream to the appliance's handler of the name. The context bounds only
// the dialing.
func DialTunnel(ctx context.Context, core http.RoundTripper, name string) (net.Conn, error) {
	return reversehttp.DialTunnel(ctx, func(ctx context.Context, body io.Reader) (io.ReadCloser, error) {
		return newClient(core).Open(ctx, http.MethodPost, baseURL+"tunnel/"+name, body)
	})
}
