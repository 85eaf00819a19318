package dialin

import (
	"context"
	"maps"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// userLookupTimeout is shorter than the gateway's timeout, so that a slow identity service does not
// hold back what the status list says.
const userLookupTimeout = 5 * time.Second

// checkUsers answers phonelink.Link.CheckUsers. The status list suffices to suspend a user. Only the
// identity service confirms that one is active or gone, because this node's list may be outdated.
func (p *Phones) checkUsers(ctx context.Context, known phonelink.UserStates) (phonelink.UserStates, error) {
	changed := phonelink.UserStates{}
	var unconfirmed []string
	for user, state := range known {
		switch listed := p.cfg.Users.Account(user); {
		case string(listed.State) == state:
		case listed.IsActive() || state == "":
			unconfirmed = append(unconfirmed, user)
		case listed.State == issuer.AccountGone:
			changed[user], unconfirmed = string(issuer.AccountDeleted), append(unconfirmed, user)
		default:
			changed[user] = string(listed.State)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, userLookupTimeout)
	defer cancel()
	statuses, _ := p.cfg.Users.LookUp(ctx, unconfirmed...) // after a failure, the gateway asks again
	for user, status := range statuses {
		if status.IsBot() {
			status.State = issuer.AccountUnknown
		}
		changed[user] = string(status.State)
	}
	maps.DeleteFunc(changed, func(user, state string) bool { return state == known[user] })
	return changed, nil
}
