package credentials

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/grants"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

type (
	transferRequest struct {
		To            string `json:"to" pattern:"^[a-z0-9_]{1,64}$" doc:"ID of an active user of the same organization."`
		RevokeSecrets bool   `json:"revokeSecrets,omitempty" doc:"Also revoke the secrets that are still valid. Those that have ended, and those of a bot that changes its owner, are always revoked."`
	}
	transferResult struct {
		Transferred int `json:"transferred"`
		Skipped     int `json:"skipped,omitempty" doc:"Credentials that need a role which the recipient or the caller lacks."`
	}
	userTransferIn struct {
		User string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
		Body transferRequest
	}
)

// transfer is the transaction of one request. Only administrators transfer: a bot has the groups of
// its owner, so a user who gave one away would keep a key with another user's permissions.
type transfer struct {
	*Service
	tx            *store.Tx
	caller        *core.Caller
	to            core.Account
	revokeSecrets bool
	result        transferResult
}

func (s *Service) registerTransfers(api huma.API) {
	describe := func(id, path, summary string) huma.Operation {
		return route.Describe(id, http.MethodPost, path, summary, route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}, 200, 404, 409)
	}
	huma.Register(api, describe("transfer-grant", "/v1/grants/{id}/transfer", "Give a credential another issuer"),
		func(ctx context.Context, in *route.IDPathWith[transferRequest]) (*route.Body[transferResult], error) {
			return s.runTransfer(ctx, core.CallerOf(ctx), in.ID, in.Body, (*transfer).moveGrant)
		})
	huma.Register(api, describe("transfer-bot", "/v1/bots/{id}/transfer", "Give a bot another owner"),
		func(ctx context.Context, in *route.IDPathWith[transferRequest]) (*route.Body[transferResult], error) {
			return s.runTransfer(ctx, core.CallerOf(ctx), in.ID, in.Body, (*transfer).moveBot)
		})
	huma.Register(api, describe("transfer-user-grants", "/v1/users/{user}/grants/transfer", "Transfer the credentials of an account, which may have been deleted"),
		func(ctx context.Context, in *userTransferIn) (*route.Body[transferResult], error) {
			return s.runTransfer(ctx, core.CallerOf(ctx), in.User, in.Body, (*transfer).moveGrantsOf)
		})
	huma.Register(api, describe("transfer-user-bots", "/v1/users/{user}/bots/transfer", "Transfer the bots of an account, which may have been deleted"),
		func(ctx context.Context, in *userTransferIn) (*route.Body[transferResult], error) {
			return s.runTransfer(ctx, core.CallerOf(ctx), in.User, in.Body, (*transfer).moveBotsOf)
		})
}

func (s *Service) runTransfer(ctx context.Context, c *core.Caller, id string, in transferRequest, move func(*transfer, string) error) (*route.Body[transferResult], error) {
	var t transfer
	err := s.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (e core.Entry, err error) {
		t = transfer{Service: s, tx: tx, caller: c, revokeSecrets: in.RevokeSecrets}
		if t.to, err = c.FindAccount(tx, in.To); err != nil {
			return e, err
		}
		if t.to.State != core.Active || core.IsBot(t.to.ID) {
			return e, problem.New(http.StatusConflict, "the recipient must be an active user", "")
		}
		err = move(&t, id)
		return c.NewEntry("grant.transfer", t.to.Organisation, fmt.Sprintf("%s: %d to %s", id, t.result.Transferred, t.to.ID)), err
	})
	return route.Respond(t.result, err)
}

func (t *transfer) checkOrganisation(organisation string) error {
	if organisation != t.to.Organisation {
		return problem.New(http.StatusConflict, "the recipient belongs to another organization", "")
	}
	return nil
}

// checkSource refuses an account that never existed, or whose objects the recipient cannot have.
func (t *transfer) checkSource(account string) error {
	from, err := status.LookUp(t.tx, account)
	switch _, foreign := t.caller.ResolveScope(from.Organization); {
	case err != nil:
		return err
	case foreign != nil || from.State == issuer.AccountUnknown:
		return core.NotFound("user")
	case account == t.to.ID:
		return problem.New(http.StatusConflict, "the recipient is the same account", "")
	}
	return t.checkOrganisation(from.Organization)
}

func (t *transfer) isAllowed(c issuance.Credential) bool {
	return c.Organisation == t.to.Organisation && c.IsAllowedFor(t.to) && (t.caller.Operator || c.IsAllowedFor(t.caller.Account))
}

func (t *transfer) moveBotsOf(account string) error {
	if err := t.checkSource(account); err != nil {
		return err
	}
	owned, err := bots.ListOwned(t.tx, account)
	for _, bot := range owned {
		if err == nil {
			err = t.moveBot(bot)
		}
	}
	return err
}

func (t *transfer) moveGrantsOf(account string) error {
	if err := t.checkSource(account); err != nil {
		return err
	}
	issued, err := issuance.ListDurable(t.tx, account)
	for _, c := range issued {
		switch {
		case err != nil || !c.Transferable:
		case t.isAllowed(c):
			err = t.moveGrant(c.ID)
		default:
			t.result.Skipped++
		}
	}
	return err
}

func (t *transfer) moveGrant(id string) error {
	c, err := findCredential(t.tx, t.caller, id)
	switch {
	case err != nil:
		return err
	case !c.Transferable:
		return problem.New(http.StatusConflict, "a grant of the kind "+string(c.Kind)+" cannot be transferred", "")
	case c.Kind == grant.BotKey:
		return t.moveBot(id)
	}
	if bot, err := grants.FindClientBot(t.tx, id); err == nil {
		return t.moveBot(bot)
	} else if !errors.Is(err, store.ErrNone) {
		return err
	}
	t.result.Transferred++
	return t.moveCredential(c, c.Ended == "")
}

// moveCredential revokes the secret unless keepSecret is set.
func (t *transfer) moveCredential(c issuance.Credential, keepSecret bool) error {
	if err := t.checkOrganisation(c.Organisation); err != nil {
		return err
	}
	if !t.isAllowed(c) {
		return problem.New(http.StatusConflict, "you and the recipient both need the roles to issue this "+string(c.Kind), "choose an administrator")
	}
	if c.Kind == grant.ClientSecret {
		owner := t.to.ID
		if c.CreatesAccounts() { // an owner's new secret would open its users' messages without confirmation
			owner = ""
		}
		if err := grants.SetClientOwner(t.tx, c.ID, owner); err != nil {
			return err
		}
	}
	if err := issuance.Transfer(t.tx, c, t.to.ID); err != nil || keepSecret && !t.revokeSecrets {
		return err
	}
	if c.Kind == grant.SCIMToken && c.Ended.IsLossOfIssuer() && !t.revokeSecrets { // it goes on disabling leavers
		return t.sessions.EndCredential(t.tx, c, c.Ended)
	}
	return t.sessions.EndCredential(t.tx, c, grant.Revoked)
}

// moveBot transfers a bot with its key and its OAuth client. A change of owner revokes their secrets,
// which the former owner knows. A transfer to the present owner resumes the secrets that this account
// has issued, and that ended while it was disabled.
func (t *transfer) moveBot(id string) error {
	bot, err := bots.Find(t.tx, t.caller, id)
	if err == nil {
		err = t.checkOrganisation(bot.Domain)
	}
	if err == nil && bot.Owner != t.to.ID {
		err = t.changeOwner(id, bot.Owner)
	}
	if err != nil {
		return err
	}
	clients, err := grants.ListBotClients(t.tx, id)
	if err != nil {
		return err
	}
	for _, credential := range append(clients, id) {
		c, err := issuance.Find(t.tx, credential)
		if errors.Is(err, store.ErrNone) { // the bot of a client has no key
			continue
		} else if err != nil {
			return err
		}
		keepSecret := bot.Owner == t.to.ID && (c.Ended == "" || c.Issuer.Account == t.to.ID)
		if err := t.moveCredential(c, keepSecret); err != nil {
			return err
		}
	}
	t.result.Transferred++
	return t.sessions.AnnounceAccount(t.tx, id)
}

func (t *transfer) changeOwner(bot, from string) error {
	e := t.caller.NewEntry("bot.transfer", t.to.Organisation, bot+": "+from+" to "+t.to.ID)
	for _, step := range []func() error{
		func() error { return switches.Require(t.tx, t.to, featureswitch.Bots, e) },
		func() error { return status.SaveBaseline(t.tx, bot) },
		func() error { return bots.SetOwner(t.tx, bot, t.to.ID) },
		func() error { return t.sessions.SignOutKey(t.tx, bot, "") }, // its tokens have the former owner's groups
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return t.core.Record(t.tx, e)
}
