package phonelink

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	ringPath      = Pattern + "ring"
	contactPath   = Pattern + "contact"
	reachablePath = Pattern + "reachable"
	// linePath is served by the gateway, below adminPrefix because every node of a cluster reaches that.
	linePath = "/line"

	// setupTimeout bounds the requests for which a caller waits.
	setupTimeout = 4 * time.Second
)

// ErrCallOver refuses a web client that places or answers a call too late.
var ErrCallOver error = &Refusal{Reason: NoAnswer, Detail: phoneline.ErrNoCall.Error(), Cause: "over"}

// ReportRing calls phoneline.Clients.ReportRing. An appliance without web clients misses the call.
func (l *Link) ReportRing(ctx context.Context, r phoneline.Ring) (state string, err error) {
	if err = l.post(ctx, ringPath, r, &state); isNotFound(err) {
		return phoneline.Missed, nil
	}
	return state, err
}

// CheckContact calls phoneline.Clients.CheckContact. An appliance without messaging has no rules.
func (l *Link) CheckContact(ctx context.Context, c phoneline.Contact) (verdict phoneline.Verdict, err error) {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if err = l.post(ctx, contactPath, c, &verdict); isNotFound(err) {
		return verdict, nil
	}
	return verdict, err
}

// IsReachable calls phoneline.Clients.IsReachable.
func (l *Link) IsReachable(ctx context.Context, user string) (reachable bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	err = l.post(ctx, reachablePath, user, &reachable)
	return reachable, err
}

// ServeRings answers Link.ReportRing, Link.CheckContact and Link.IsReachable.
func (h *Hub) ServeRings(clients phoneline.Clients) {
	h.mux.Handle("POST "+ringPath, rpc.NewHandler(newServer(), clients.ReportRing))
	h.mux.Handle("POST "+contactPath, rpc.NewHandler(newServer(), clients.CheckContact))
	h.mux.Handle("POST "+reachablePath, rpc.NewHandler(newServer(), clients.IsReachable))
}

// FindLine asks one of Hub.Gateways for a user's line.
func FindLine(ctx context.Context, gateway http.RoundTripper, user string) (line phoneline.Line, err error) {
	client := rpc.Client{Send: gateway.RoundTrip, MaxResponseBytes: maxMessageBytes, Timeout: requestTimeout / 2}
	if err = client.Call(ctx, http.MethodPost, "http://gateway"+linePath, user, &line); isNotFound(err) {
		return line, nil
	}
	return line, err
}

func isNotFound(err error) bool {
	response, ok := errors.AsType[*rpc.StatusError](err)
	return ok && response.Status == http.StatusNotFound
}
