package gateway

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
)

// contactRules applies the contact rules of messaging, which the appliance evaluates.
type contactRules struct {
	g *Gateway
	// exist is from the appliance's last answer. Without rules, calls do not depend on the appliance.
	exist atomic.Bool
}

// check refuses a call if a rule separates the called user from any of the others. An empty user
// stands for a party to which no rule applies.
func (r *contactRules) check(ctx context.Context, called string, others ...string) *dialFailure {
	for _, other := range slices.Compact(others) {
		if called == "" || other == "" || other == called {
			continue
		}
		verdict, err := r.g.cfg.Link.CheckContact(ctx, phoneline.Contact{User: called, Caller: other})
		if err == nil {
			r.exist.Store(verdict.HasRules)
		} else if r.exist.Load() {
			return failLocally(503, phonelink.Unavailable, "the contact rules cannot be checked")
		}
		if verdict.Separated {
			return failLocally(403, phonelink.NotAllowed, "a contact rule separates the two users").setCause(failedSeparated)
		}
	}
	return nil
}

// checkContact applies the rules to a call from a meeting to an account or an extension.
func (out *outgoing) checkContact(r dialRequest) *dialFailure {
	caller := r.user
	if name, ok := strings.CutPrefix(caller, "account:"); ok {
		account, _ := out.settings.FindAccount(name)
		caller = account.User
	} else if strings.Contains(caller, ":") { // a room or a trunk
		return nil
	}
	if account, ok := findAccount(out.settings, r.target); ok {
		return out.g.board.contacts.check(out.ctx, account.User, caller)
	}
	extension, _ := out.settings.FindExtension("", r.target)
	return out.g.board.contacts.check(out.ctx, extension.User, caller)
}
