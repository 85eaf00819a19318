// Package joincheck lets a KMS ask the appliance which joiners of a directory group its contact rules
// refuse (docs/reference/security.md#followed-groups).
//
// The KMS has a [Client], and the appliance a [Responder]. An answer can only keep joiners waiting: it
// neither adds nor removes a member.
package joincheck

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

const (
	// Pattern is the route of Responder.ServeRemote.
	Pattern = "POST /kms/{domain}/serve/joiners"
	// localHost selects the link on the accounts socket. The admin API's proxy sets another host.
	localHost = "joincheck"

	maxBodyBytes = 16 << 20
	timeout      = 5 * time.Second
)

// Request names the accounts that a KMS is about to add to a space.
type Request struct {
	Space   string   `json:"space"`
	Members []string `json:"members"` // at the KMS, which is ahead of the appliance
	Joiners []string `json:"joiners"`
}

type response struct {
	Refused []string `json:"refused"`
}

// Responder returns the joiners that may not join. Nil refuses none.
type Responder func(context.Context, Request) (refused []string, _ error)

func (r Responder) newHandler() http.Handler {
	return rpc.NewHandler(rpc.Server{MaxRequestBytes: maxBodyBytes}, func(ctx context.Context, in Request) (out response, err error) {
		if r != nil {
			out.Refused, err = r(ctx, in)
		}
		return out, err
	})
}

// ServeRemote returns the handler for a KMS with a valid relay token.
func (r Responder) ServeRemote(isAuthorized func(domain, token string) bool) http.Handler {
	handler := r.newHandler()
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !isAuthorized(req.PathValue("domain"), strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")) {
			http.Error(w, "the relay token is not valid", http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, req)
	})
}

// ServeLocal returns a task that answers the KMS behind an accounts socket.
func (r Responder) ServeLocal(socket string, log *slog.Logger) func(context.Context) error {
	return func(ctx context.Context) error {
		client := &http.Client{Transport: unixsock.Transport(socket)}
		defer client.CloseIdleConnections()
		reversehttp.Dialer{
			URL: "http://" + localHost + "/", Client: client, Timeout: timeout, Unauthorized: errors.New("the KMS needs an upgrade"),
			OnError: func(err error) { log.Debug("cannot offer join checks to the KMS", "err", err) }, // the readiness probe reports an outage
		}.Run(ctx, func(conn *reversehttp.Conn) { reversehttp.Serve(ctx, conn, r.newHandler()) })
		return nil
	}
}
