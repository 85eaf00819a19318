package leaver

import (
	"context"
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// botRegistry is an identity service with the bot b_1. Without an owner, it does not answer.
type botRegistry struct {
	*issuer.Statuses
	owner string
}

func (r *botRegistry) LookUp(context.Context, ...string) (map[string]issuer.AccountStatus, error) {
	if r.owner == "" {
		return nil, context.DeadlineExceeded
	}
	return map[string]issuer.AccountStatus{"b_1": {ID: "b_1", Organization: memberDomain, Owner: r.owner, State: issuer.AccountActive}}, nil
}

func TestOwnerFollowsTransfersAndOutlastsAnOutage(t *testing.T) {
	const bot, unknownBot = "b_1@" + memberDomain, "b_2@" + memberDomain
	identity := &botRegistry{}
	d := &Directory{Statuses: identity, IsHosted: func(string) bool { return true }}
	d.RefreshOwners(t.Context(), []string{bot})
	if _, err := d.FindOwner(bot); !errors.Is(err, ErrUnavailable) {
		t.Errorf("before the first answer: %v", err)
	}
	for _, step := range []struct{ answer, want string }{{"u_1", "u_1"}, {"u_2", "u_2"}, {"", "u_2"}} {
		identity.owner = step.answer
		d.RefreshOwners(t.Context(), []string{bot, unknownBot})
		if got, err := d.FindOwner(bot); err != nil || got != step.want+"@"+memberDomain {
			t.Errorf("after the answer %q: %q, %v", step.answer, got, err)
		}
		if got, err := d.FindOwner(unknownBot); err != nil || got != "" {
			t.Errorf("an unknown bot: %q, %v", got, err)
		}
	}
}

func TestSweepRemembersThatABotIsUnknown(t *testing.T) {
	const bot = "b_2@" + memberDomain
	d := &Directory{Statuses: &botRegistry{owner: "u_1"}, IsHosted: func(string) bool { return true }}
	if _, err := d.LookUp(t.Context(), []string{bot}); err != nil {
		t.Fatal(err)
	}
	if got, err := d.FindOwner(bot); err != nil || got != "" {
		t.Errorf("got %q, %v", got, err)
	}
}
