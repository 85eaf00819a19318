package door

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

// The first relay accepts the WebSocket and then hangs. The second works.
func TestServiceLeavesSilentRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		log := slog.New(slog.DiscardHandler)
		healthy := relay.New(relay.Config{Authorized: func(_, _ string) bool { return true }})
		defer healthy.Close()
		var dials atomic.Int64
		transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			var handler http.Handler = healthy
			if dials.Add(1) == 1 {
				handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if conn, err := websocket.Accept(w, r, nil); err == nil {
						<-ctx.Done()
						_ = conn.CloseNow()
					}
				})
			}
			client, server := net.Pipe()
			buffered, far := net.Pipe() // both sides may write at once
			go func() { _, _ = io.Copy(buffered, server); _ = buffered.Close() }()
			go func() { _, _ = io.Copy(server, buffered); _ = server.Close() }()
			go reversehttp.ServeHTTP1(ctx, reversehttp.Wrap(far), handler)
			return client, nil
		}}
		dial := Relay{URL: "ws://relay/kms/example.org/serve", Bearer: "token", Client: &http.Client{Transport: transport}, Log: log}
		go func() { _ = dial.Dialling(func(context.Context, link.Conn) {})(ctx) }()
		for _, wait := range []time.Duration{25 * time.Second, time.Hour} {
			if time.Sleep(wait); dials.Load() != 2 {
				t.Errorf("%d connections after %v, want 2", dials.Load(), wait)
			}
		}
		cancel()
	})
}
