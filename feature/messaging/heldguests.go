package messaging

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	heldGuestsInterval = time.Hour
	heldGuestsTimeout  = 10 * time.Second
)

// heldGuests has the identity service store the names of the guests that legal holds cover, while their
// installations can still be asked. The appliance does not learn the names.
type heldGuests struct {
	holds    retention.Holds
	peerURLs map[string]string // by domain
	identity rpc.Client
	log      *slog.Logger
	failed   run.Bell
}

func newHeldGuests(cfg Config) *heldGuests {
	return &heldGuests{
		holds: retention.Holds{Database: cfg.Database}, peerURLs: listPeers(cfg.Settings), log: cfg.Log,
		identity: rpc.Client{Send: cfg.IdentityClient.Do, Timeout: heldGuestsTimeout, MaxResponseBytes: 4 << 10},
	}
}

// run repeats a failed announcement, and covers the guests whose names were not stored when they joined.
func (g *heldGuests) run(ctx context.Context) error {
	backoff := run.Backoff{Shortest: time.Second, Longest: 5 * time.Minute}
	for {
		failed, delay := g.failed.Wait(), heldGuestsInterval
		if err := g.announce(ctx); err != nil {
			g.log.Debug("storing the names of held guests failed", "err", err)
			delay = backoff.Next(0)
		} else {
			backoff.Reset()
		}
		select {
		case <-failed:
		case <-time.After(delay):
		case <-ctx.Done():
			return nil
		}
	}
}

// coverNewHold does not fail, because an unreachable peer must not prevent a hold.
func (g *heldGuests) coverNewHold(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, heldGuestsTimeout)
	defer cancel()
	if len(g.peerURLs) > 0 && g.announce(ctx) != nil {
		g.failed.Ring()
	}
}

func (g *heldGuests) announce(ctx context.Context) error {
	accounts, err := g.holds.ListCoveredAccounts(ctx)
	if err != nil {
		return err
	}
	return g.keepNames(ctx, accounts)
}

// keepNames skips the accounts that are not of a peer.
func (g *heldGuests) keepNames(ctx context.Context, accounts []string) (err error) {
	accounts = slices.DeleteFunc(slices.Clone(accounts), func(account string) bool { return g.peerURLs[wire.DomainOf(account)] == "" })
	for chunk := range slices.Chunk(accounts, issuer.MaxHeldGuests) {
		err = errors.Join(err, g.identity.Call(ctx, http.MethodPost, "http://identity"+issuer.HeldGuestsPath, issuer.HeldGuests{Accounts: chunk}, nil))
	}
	return err
}
