package phonelink

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	registrationPath    = "/link/registration" // served by the gateway
	registrationTimeout = time.Second
)

// Registrar knows the registrations of phones. A phone is called through the gateway that has its
// latest registration, because only that one has its connection and its NAT binding.
type Registrar interface {
	// FindRegistration returns when the registration of a DialRequest.Number expires; zero if it has none.
	FindRegistration(ctx context.Context, target string) (time.Time, error)
}

// FindRegistration implements Registrar for all gateways. Its error is always nil.
func (h *Hub) FindRegistration(ctx context.Context, target string) (time.Time, error) {
	h.mu.Lock()
	gateways := slices.Clone(h.gateways)
	h.mu.Unlock()
	_, expiresAt := findRegistrar(ctx, gateways, target)
	return expiresAt, nil
}

// findRegistrar returns the gateway with the latest registration of a target, or nil.
func findRegistrar(ctx context.Context, gateways []*gateway, target string) (found *gateway, expiresAt time.Time) {
	expiries := make([]time.Time, len(gateways))
	var asking sync.WaitGroup
	for i, g := range gateways {
		client := rpc.Client{Send: g.client.RoundTrip, MaxResponseBytes: maxMessageBytes, Timeout: registrationTimeout}
		asking.Go(func() { _ = client.Call(ctx, http.MethodPost, "http://gateway"+registrationPath, target, &expiries[i]) }) // it may be lost
	}
	asking.Wait()
	for i, expiry := range expiries {
		if expiry.After(expiresAt) {
			found, expiresAt = gateways[i], expiry
		}
	}
	return found, expiresAt
}
