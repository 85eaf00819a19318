package auth

import (
	"cmp"
	"context"
	"time"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// policyWait is how long a request waits for the first answer of an identity service that is starting.
	policyWait = 8 * time.Second
	// enforcementInterval is how often meetings are checked again while an organization has a minimum.
	// That covers a meeting that has moved here, and a failed attempt.
	enforcementInterval = 2 * time.Second
)

// RoomMinimum returns the weakest encryption policy of an organization's rooms; an empty domain is
// the appliance's own organization. While the identity service is unreachable, its last policies
// apply. If this node has never received any, RoomMinimum fails.
func (a *Accounts) RoomMinimum(ctx context.Context, domain string) (signaling.EncryptionPolicy, error) {
	if policies, changed := a.issuer.WatchPolicies(); policies == nil {
		ctx, cancel := context.WithTimeout(ctx, policyWait)
		defer cancel()
		select {
		case <-changed:
		case <-ctx.Done():
			return signaling.EncryptionPolicy{}, &wire.Error{
				Code: wire.Unavailable, Message: "the organization's encryption policy is unknown, because this server has not reached its identity service yet",
				Hint: "try again later; if the error persists, contact the server's operator", RetryAfterMs: 5000,
			}
		}
	}
	return a.MinimumEncryption(ctx, cmp.Or(domain, a.domain)), nil
}

// EnforceMinimums applies the organizations' minimums to running meetings, until the context ends.
func (a *Accounts) EnforceMinimums(ctx context.Context, meetings *signaling.Service) error {
	for ctx.Err() == nil {
		policies, changed := a.issuer.WatchPolicies()
		var again <-chan time.Time
		for _, p := range policies {
			if p.MinimumEncryption != "" && p.MinimumEncryption != string(wire.EncryptionOff) {
				signaling.EnforceMinimums(ctx, meetings)
				again = time.After(enforcementInterval)
				break
			}
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
	return nil
}
