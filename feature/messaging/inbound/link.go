package inbound

import (
	"context"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
)

const dialTimeout = 15 * time.Second

var errDisconnected = errors.New("not connected to the appliance")

// applianceLink sends requests over the latest connection with the appliance.
type applianceLink struct {
	conn atomic.Pointer[http.ClientConn] // nil: not connected
}

func startLink(group *run.Group, cfg Config) (*applianceLink, error) {
	l := &applianceLink{}
	if cfg.ServerURL == "" {
		listener, err := door.Unix(filepath.Join(cfg.Dir, datadir.InboundLinkSocket))
		if err == nil {
			group.Go("link", func(ctx context.Context) error { return l.acceptAppliance(ctx, listener) })
		}
		return l, err
	}
	dialer := reversehttp.Dialer{
		URL: strings.TrimRight(cfg.ServerURL, "/") + inboundlink.Path, Token: cfg.Token, Client: &http.Client{Transport: cfg.Transport}, Timeout: dialTimeout,
		Unauthorized: errors.New("the token does not match the appliance's messaging.inbound_token_file"),
		OnError:      func(err error) { cfg.Log.Warn("cannot connect to the appliance", "err", err) },
	}
	group.Go("link", func(ctx context.Context) error {
		dialer.Run(ctx, func(conn *reversehttp.Conn) { l.useConnection(ctx, conn) })
		return nil
	})
	return l, nil
}

// RoundTrip implements http.RoundTripper.
func (l *applianceLink) RoundTrip(r *http.Request) (*http.Response, error) {
	if conn := l.conn.Load(); conn != nil {
		return conn.RoundTrip(r)
	}
	return nil, errDisconnected
}

func (l *applianceLink) acceptAppliance(ctx context.Context, listener net.Listener) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		serving.Go(func() { l.useConnection(ctx, reversehttp.Wrap(conn)) })
	}
}

// useConnection returns when the connection has ended.
func (l *applianceLink) useConnection(ctx context.Context, conn *reversehttp.Conn) {
	defer conn.Close()
	client, err := reversehttp.Open(ctx, conn)
	if err != nil {
		return // the connection is made again
	}
	l.conn.Store(client)
	defer l.conn.CompareAndSwap(client, nil)
	select {
	case <-conn.Closed():
	case <-ctx.Done():
	}
}
