package leaver

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// RefreshOwners looks up the owners of bots. If the identity service does not answer, FindOwner goes on
// using the results of earlier lookups, such as a Reconciler's sweep of all members.
func (d *Directory) RefreshOwners(ctx context.Context, bots []string) {
	if d.unresponsive.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	statuses, err := d.LookUp(ctx, bots)
	if err != nil {
		return
	}
	for _, bot := range bots {
		if !statuses[bot].IsBot() { // unknown, or of another installation
			d.owners.Store(bot, "")
		}
	}
}

func (d *Directory) rememberOwner(account string, status issuer.AccountStatus) {
	if status.Owner != "" {
		d.owners.Store(account, status.Owner+"@"+status.Organization)
	} else if status.IsBot() {
		d.owners.Store(account, "")
	}
}

// FindOwner returns the owner of a bot according to the last lookup, or "" if it has none. It returns
// ErrUnavailable if no lookup of the bot has succeeded.
func (d *Directory) FindOwner(bot string) (string, error) {
	if owner, found := d.owners.Load(bot); found {
		return owner.(string), nil
	}
	return "", fmt.Errorf("%w: the owner of %s is unknown", ErrUnavailable, bot)
}
