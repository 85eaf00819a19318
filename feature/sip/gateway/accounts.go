package gateway

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

const accountSRTPRemedy = "the account requires SRTP: turn on media encryption in the phone, or set srtp=preferred"

var errAccountFull = errors.New("the account is at its call limit")

func (g *Gateway) lookUpAccount(_ context.Context, username string) (ua.Account, bool) {
	account, ok := g.cfg.Store.Snapshot().FindAccount(username)
	if account.User != "" { // the user may have left while the gateway was down
		<-g.users.checked
		account, ok = g.cfg.Store.Snapshot().FindAccount(username)
	}
	found := digestAccount(account.Password, account.AllowMD5)
	found.RequireTLS, found.Disabled = account.RequiresTLS(), !account.IsEnabled()
	return found, ok
}

func (g *Gateway) isAccount(username string) bool {
	_, exists := g.cfg.Store.Snapshot().FindAccount(username)
	return exists
}

// applyAccountChanges removes the registrations that the accounts no longer allow. An account that
// is new or enabled again, or has a new password, starts without failures.
func (g *Gateway) applyAccountChanges(before, after *store.Snapshot) {
	for _, old := range before.Accounts {
		if current, ok := after.Account(old.Username); !ok || current.Password != old.Password {
			g.agent.Registrar().Unregister(old.Username)
		} else if current.RequiresTLS() {
			g.agent.Registrar().UnregisterWithoutTLS(old.Username)
		}
	}
	g.agent.Guard().ForgetFailures(func(_ netip.Prefix, user string) bool {
		old, _ := before.Account(user)
		current, ok := after.Account(user)
		return ok && current.Password != old.Password
	})
}

// followAccount ends a call when the account of a user is suspended, disabled or deleted. Other
// accounts keep their calls, unless they were deleted while the call had no gateway. Emergency calls continue.
func (p party) followAccount(c *call) {
	if p.account == "" {
		return
	}
	c.tasks.Go(func() {
		settings := c.g.cfg.Store.Snapshot()
		account, exists := settings.FindAccount(p.account)
		for mayEnd := !exists; ; account, exists = settings.FindAccount(p.account) {
			if exists {
				mayEnd = account.User != ""
			}
			if mayEnd && (!exists || !account.IsEnabled()) && !c.describe().Emergency {
				c.end(&ending{by: byGateway, reason: "the account has ended", cause: causeRejected})
			}
			select {
			case <-settings.Replaced:
				settings = c.g.cfg.Store.Snapshot()
			case <-c.ctx.Done():
				return
			}
		}
	})
}

// exceedsCallLimit reports whether an account has too many calls, including one that was just admitted.
func exceedsCallLimit(account store.Account, calls *callTable) bool {
	if account.MaxCalls == 0 {
		return false
	}
	counted := map[string]bool{} // the contacts that one call rings count once
	for _, c := range calls.list() {
		c.mu.Lock()
		if c.record.Account == account.Username && c.ctx.Err() == nil {
			counted[cmp.Or(c.record.LinkedID, c.id)] = true
		}
		c.mu.Unlock()
	}
	return len(counted) > account.MaxCalls
}

// selectToken returns the ticket with the token that tells the meeting whether the party has authenticated.
func (p party) selectToken(t phonelink.Ticket) phonelink.Ticket {
	if p.account != "" {
		t.Token = cmp.Or(t.AccountToken, t.Token)
	}
	return t
}

// dialAccount tries an account's contacts, the most recently registered one first.
func (out *outgoing) dialAccount(account store.Account) (*ua.Call, *dialFailure) {
	out.updateRecord(func(r *store.CDR) { r.From, r.To = keypadUser, account.Username })
	from := ua.Identity{Name: "Sotto", User: keypadUser, Host: out.g.cfg.Network.Domain} // calling back reaches the code prompt
	return out.dialContacts(account, from, out.g.agent.Bindings(account.Username)...)
}

func (out *outgoing) dialContacts(account store.Account, from ua.Identity, bindings ...ua.Binding) (dialog *ua.Call, failure *dialFailure) {
	out.party.account, out.party.name = account.Username, cmp.Or(account.DisplayName, account.Username)
	out.party.user, out.party.language = account.User, cmp.Or(account.Language, out.party.language)
	out.updateRecord(func(r *store.CDR) { r.Account, r.PartyUser = account.Username, account.User })
	if exceedsCallLimit(account, out.g.calls) {
		return nil, failLocally(486, phonelink.Busy, errAccountFull.Error())
	}
	out.party.followAccount(out.call)
	failure = failLocally(480, phonelink.NoAnswer, "the account is not registered").setCause(failedUnregistered)
	for _, binding := range bindings {
		if account.RequiresTLS() && binding.Peer.Transport != ua.TLS {
			continue
		}
		for _, policy := range listOfferPolicies(account, binding.Peer) {
			out.party.srtp = policy
			dialog, failure = out.sendInvite(ua.DialOptions{Binding: &binding, From: from})
			if !isOfferRefused(failure) {
				break
			}
		}
		if !out.mayRetry(failure) {
			break
		}
	}
	if isOfferRefused(failure) && account.SRTP == store.SRTPRequired {
		failure.reason += "; " + accountSRTPRemedy
	}
	return dialog, failure
}

func isOfferRefused(failure *dialFailure) bool {
	return failure != nil && (failure.status == 415 || failure.status == 488 || failure.status == 606)
}

func hasAccounts(settings *store.Snapshot) bool {
	return slices.ContainsFunc(settings.Accounts, store.Account.IsEnabled)
}
