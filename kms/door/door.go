// Package door implements the listeners of a KMS: a local Unix socket, and an outbound connection
// to a relay, which needs no inbound port.
//
// Guarantees:
//   - A failed relay connection is redialled for as long as the KMS runs.
//   - Only its owner can connect to the socket.
//   - Serving returns only after all its connections have ended.
package door

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/kms/internal/keepalive"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

// Serve answers on one connection until it ends.
type Serve func(ctx context.Context, conn link.Conn)

// Unix listens on a socket, in place of one that was left behind by a process that is gone.
func Unix(path string) (net.Listener, error) { return unixsock.Listen(path) }

// Dial returns how a relay reaches a KMS behind a Unix socket.
func Dial(path string) relay.Dial {
	return func(ctx context.Context) (link.Conn, error) {
		c, err := unixsock.Dial(ctx, path)
		if err != nil {
			return nil, fmt.Errorf("listener: %w", err)
		}
		return link.Stream(c), nil
	}
}

// Listening serves a listener until the context ends, and closes it.
func Listening(l net.Listener, serve Serve) func(context.Context) error {
	return func(ctx context.Context) error {
		var open sync.WaitGroup
		defer open.Wait()
		defer context.AfterFunc(ctx, func() { _ = l.Close() })()
		for {
			c, err := l.Accept()
			if err != nil {
				_ = l.Close()
				if ctx.Err() != nil {
					return nil
				}
				return fmt.Errorf("listener: accept: %w", err)
			}
			open.Go(func() { serve(ctx, link.Stream(c)) })
		}
	}
}

// Relay is where a KMS dials.
type Relay struct {
	Service string       // kms or identity [kms]
	URL     string       // wss://HOST/kms/DOMAIN/serve
	Bearer  string       // what the relay knows the KMS by; it opens nothing
	Client  *http.Client // [http.DefaultClient]
	Log     *slog.Logger // [discards]
}

// Dialling keeps a line to the relay and serves what comes over it, until the context ends.
func (r Relay) Dialling(serve Serve) func(context.Context) error {
	if r.Log == nil {
		r.Log = slog.New(slog.DiscardHandler)
	}
	return func(ctx context.Context) error {
		again := run.Backoff{Shortest: 200 * time.Millisecond, Longest: 15 * time.Second, Steady: time.Minute}
		for {
			begin := time.Now()
			err := r.line(ctx, serve)
			if ctx.Err() != nil {
				return nil
			}
			r.Log.Warn("relay connection failed, reconnecting", slog.String("relay", r.URL), slog.Any("err", err))
			if !again.Wait(ctx, time.Since(begin)) {
				return nil
			}
		}
	}
}

// line is one connection to the relay.
func (r Relay) line(ctx context.Context, serve Serve) error {
	dialling, cancel := context.WithTimeout(ctx, 10*time.Second)
	conn, response, err := websocket.Dial(dialling, r.URL, &websocket.DialOptions{
		HTTPClient: r.Client, HTTPHeader: version.Report(http.Header{"Authorization": {"Bearer " + r.Bearer}}),
		Subprotocols: []string{relay.Subprotocol(cmp.Or(r.Service, "kms"))},
	})
	cancel()
	if err = version.CheckHandshake(response, err); err != nil {
		if conn != nil {
			_ = conn.CloseNow()
		}
		return fmt.Errorf("listener: relay: %w", err)
	}
	m := link.NewMux(link.Socket(conn), true)
	r.Log.Info("connected to relay", slog.String("relay", r.URL))
	var open sync.WaitGroup
	defer open.Wait()
	ctx, cancel = context.WithCancel(ctx)
	defer cancel()
	open.Go(func() {
		for {
			c, err := m.Accept(ctx)
			if err != nil {
				return
			}
			open.Go(func() { serve(ctx, c) })
		}
	})
	defer keepalive.Start(ctx, conn)()
	return m.Run(ctx)
}
