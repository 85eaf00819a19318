// Package keepalive detects the loss of the other end of a WebSocket between a relay and a service.
package keepalive

import (
	"context"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// interval is the time between two pings, and the timeout of one.
const interval = 10 * time.Second

// Start closes a connection within 20 s after its peer has lost power or hangs. The caller must keep
// reading from it. The returned function stops the pings and waits.
func Start(ctx context.Context, conn *websocket.Conn) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var pinging sync.WaitGroup
	pinging.Go(func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
			bounded, release := context.WithTimeout(ctx, interval)
			err := conn.Ping(bounded)
			if release(); err != nil {
				_ = conn.CloseNow() // its reader reports the loss
				return
			}
		}
	})
	return func() { cancel(); pinging.Wait() }
}
