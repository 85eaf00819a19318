package messaging

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/known"
)

// BotUsers is a page of the accounts that share a space with a bot.
type BotUsers struct {
	Users []spaces.BotUser `json:"users" nullable:"false"`
}

// registerBots adds the administrator's view of bots, and the tunnel of the API gateway.
func registerBots(m *Messaging, members spaces.Members) {
	admin.Register(m.policy.admin, adminaccess.MessagingRead, "list-bot-users", http.MethodGet, "/bots/{account}/users", "List the accounts that share a space with a bot",
		func(ctx context.Context, in *struct {
			Account string `path:"account" maxLength:"320" doc:"ID@DOMAIN"`
			After   string `query:"after" maxLength:"320" doc:"Last account on the previous page."`
			api.Paged
		},
		) (*admin.Body[BotUsers], error) {
			users, err := members.ListBotUsers(ctx, in.Account, in.After, in.Limit)
			return &admin.Body[BotUsers]{Body: BotUsers{users}}, err
		})
	core := &m.content.Core
	contentlink.FetchURL.Handle(core, func(context.Context, struct{}) (string, error) {
		if cfg := m.cfg.Settings; cfg.Messaging.GatewayListen != "" && cfg.Identity.RootsFile == "" && !datadir.IsSeparated(m.cfg.DataDir) {
			// The child is about to read it, and may not enter the directory of the identity service.
			if err := certfile.Copy(known.CertificateFile(datadir.Identity(m.cfg.DataDir)), datadir.IdentityCertificate(m.cfg.DataDir)); err != nil {
				return "", err
			}
		}
		return cmp.Or(m.cfg.Settings.Server.URL, "https://appliance.invalid"), nil
	})
	contentlink.HandleTunnel(core, contentlink.ClientTunnel, func(ctx context.Context, conn net.Conn) {
		// A tunnel has no client address, so it must not reach the routes that rely on one.
		mux := http.NewServeMux()
		for _, pattern := range []string{wire.BasePath + "/", "/api/v1/identity", "/identity/", "/kms/"} {
			mux.Handle(pattern, m.cfg.Public)
		}
		serveConnection(ctx, conn, mux, m.cfg.Log)
	})
}

// serveConnection serves HTTP/1.1 on one connection until that or the context ends.
func serveConnection(ctx context.Context, conn net.Conn, handler http.Handler, log *slog.Logger) {
	defer conn.Close()
	server := &http.Server{Handler: handler, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug), BaseContext: func(net.Listener) context.Context { return ctx }}
	listener := &singleListener{Conn: conn, closed: make(chan struct{})}
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	_ = server.Serve(listener) // the end of the connection
}

// singleListener is both a listener and its only connection, so that closing either ends both.
type singleListener struct {
	net.Conn
	accepted bool
	closed   chan struct{}
	once     sync.Once
}

// Accept implements net.Listener.
func (l *singleListener) Accept() (net.Conn, error) {
	if !l.accepted {
		l.accepted = true
		return l, nil
	}
	<-l.closed
	return nil, net.ErrClosed
}

// Addr implements net.Listener.
func (l *singleListener) Addr() net.Addr { return l.LocalAddr() }

// Close implements net.Listener and net.Conn.
func (l *singleListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Conn.Close()
}
