// Package contentlink connects the appliance with content processes, which host the plaintext
// services (docs/administer/compliance.md).
//
// The appliance calls [NewHub]. A link is two HTTP/2 connections: on the core connection the process
// calls a [Procedure] of the appliance, follows the feed and reaches the KMS; on the request
// connection the appliance forwards the encrypted requests of clients.
//
// Guarantees:
//   - Only ciphertext and metadata cross a link.
//   - The feed delivers the latest state of every message at least once to each service, also after
//     a restart of either side.
package contentlink

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	baseURL      = "http://peer/content/"
	maxBodyBytes = 64 << 20 // a full page of the largest messages
	callTimeout  = time.Minute
)

// Procedure is a call with JSON input and output from one side of a link to the other. Its value is
// its name.
type Procedure[In, Out any] string

// Router serves procedures. Errors other than *wire.Problem are logged and hidden from the caller.
type Router struct {
	http.ServeMux
	Log *slog.Logger
}

// Handle registers the implementation. Call it before the first request.
func (p Procedure[In, Out]) Handle(router *Router, handle func(context.Context, In) (Out, error)) {
	server := rpc.Server{MaxRequestBytes: maxBodyBytes, WriteError: func(w http.ResponseWriter, r *http.Request, status int, err error) {
		problem, ok := errors.AsType[*wire.Problem](err)
		if status == http.StatusBadRequest {
			problem = wire.Errorf(wire.CodeBadRequest, "malformed or oversized input")
		} else if !ok {
			if r.Context().Err() == nil {
				router.Log.Warn("content procedure failed", "procedure", string(p), "err", err)
			}
			problem = wire.Errorf(wire.CodeUnavailable, "temporary failure; repeat the request")
		}
		w.WriteHeader(problem.Status)
		_ = json.NewEncoder(w).Encode(problem) // the caller may have disconnected
	}}
	router.Handle("POST /content/"+string(p), rpc.NewHandler(server, handle))
}

// Call calls the procedure at the other side. A refusal is a *wire.Problem.
func (p Procedure[In, Out]) Call(ctx context.Context, peer http.RoundTripper, in In) (out Out, err error) {
	err = newClient(peer).Call(ctx, http.MethodPost, baseURL+string(p), in, &out)
	return out, err
}

func newClient(peer http.RoundTripper) rpc.Client {
	return rpc.Client{Send: peer.RoundTrip, MaxResponseBytes: maxBodyBytes, Timeout: callTimeout, DecodeError: decodeProblem}
}

func decodeProblem(body []byte) error {
	var problem wire.Problem
	if json.Unmarshal(body, &problem) != nil || problem.Status < 400 || problem.Status > 599 {
		return nil
	}
	return &problem
}

// HasCode reports whether err is a *wire.Problem with the code.
func HasCode(err error, code string) bool {
	problem, ok := errors.AsType[*wire.Problem](err)
	return ok && problem.Code == code
}
