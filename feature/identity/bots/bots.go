// Package bots manages the accounts of programs (id_bot, id_bot_policy). Package grants signs them
// in.
package bots

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// MaxOwned bounds the bots of a user, their integrations, and their approvals.
	MaxOwned = 20

	selectBots = `SELECT a.id, a.name, a.email, a.organisation, b.owner, coalesce(o.email, ''), a.state, a.created, a.last_active,
		CASE b.thumbprint WHEN '' THEN coalesce((SELECT max(ended) FROM id_oauth_client WHERE bot = a.id), '') ELSE b.ended END
		FROM id_bot b JOIN id_account a ON a.id = b.account LEFT JOIN id_account o ON o.id = b.owner WHERE `
)

var (
	getBot        = core.Domain.Query(selectBots + `a.id = ?`)
	listBots      = core.Domain.Query(selectBots + `a.organisation = ? AND a.id > ? ORDER BY a.id LIMIT ?`)
	listOwnedBots = core.Domain.Query(selectBots + `b.owner = ? AND a.id > ? ORDER BY a.id LIMIT ?`)
	addBot        = core.Domain.Query(`INSERT INTO id_bot (account, owner, thumbprint) VALUES (?, ?, ?)`)
	setOwner      = core.Domain.Query(`UPDATE id_bot SET owner = ? WHERE account = ?`)
	setBotKey     = core.Domain.Query(`UPDATE id_bot SET thumbprint = ? WHERE account = ?`)
	getBotPolicy  = core.Domain.Query(`SELECT allow_new FROM id_bot_policy WHERE organisation = ?`)
	putBotPolicy  = core.Domain.Query(`INSERT INTO id_bot_policy (organisation, allow_new) VALUES (?, ?) ON CONFLICT (organisation) DO UPDATE SET allow_new = excluded.allow_new`)
)

// ErrTooMany returns the problem for an account that has MaxOwned objects of a kind.
func ErrTooMany(objects string) *problem.Problem {
	return problem.New(http.StatusConflict, fmt.Sprintf("an account can have %d %s", MaxOwned, objects), "delete one first")
}

// Service manages the accounts of programs.
type Service struct {
	core     *core.Core
	sessions *devices.Sessions
}

// New returns a Service.
func New(core *core.Core, sessions *devices.Sessions) *Service {
	return &Service{core: core, sessions: sessions}
}

type (
	botPolicyIn struct {
		httpapi.Precondition
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.BotPolicy
	}
)

// Register adds the operations to the API.
func (b *Service) Register(api huma.API) {
	member := route.Needs{Level: route.SignedInOrOperator}
	huma.Register(api, route.Describe("list-bots", http.MethodGet, "/v1/bots", "List your bots or, as an administrator, all", member, 200, 404),
		func(ctx context.Context, in *route.IDPage) (*route.Body[wire.Bots], error) {
			return route.Respond(b.list(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("create-bot", http.MethodPost, "/v1/bots", "Create a bot", member, 201, 400, 403, 409),
		func(ctx context.Context, in *route.Creation[wire.NewBot]) (*route.Body[wire.Bot], error) {
			return route.Respond(b.create(ctx, core.CallerOf(ctx), in.Body, in.Key))
		})
	huma.Register(api, route.Describe("get-bot", http.MethodGet, "/v1/bots/{id}", "Get a bot", member, 200, 404),
		func(ctx context.Context, in *route.IDPath) (*route.Body[wire.Bot], error) {
			return route.Respond(core.Read(ctx, b.core, func(tx *store.Tx) (wire.Bot, error) { return Find(tx, core.CallerOf(ctx), in.ID) }))
		})
	huma.Register(api, route.Describe("change-bot", http.MethodPut, "/v1/bots/{id}", "Allow or deny a bot, or replace its key", member, 200, 403, 404),
		func(ctx context.Context, in *route.IDPathWith[wire.BotChange]) (*route.Body[wire.Bot], error) {
			return route.Respond(b.change(ctx, core.CallerOf(ctx), in.ID, in.Body))
		})
	huma.Register(api, route.Describe("delete-bot", http.MethodDelete, "/v1/bots/{id}", "Delete a bot", member, 204, 403, 404),
		func(ctx context.Context, in *route.IDPath) (*route.Empty, error) {
			return nil, b.delete(ctx, core.CallerOf(ctx), in.ID)
		})
	huma.Register(api, route.Describe("get-bot-policy", http.MethodGet, "/v1/bot-policy", "Get the default for new bots and integrations", member, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[wire.BotPolicy], error) {
			return httpapi.AddVersion(core.Read(ctx, b.core, func(tx *store.Tx) (wire.BotPolicy, error) {
				organisation, err := core.CallerOf(ctx).ResolveOrganisation(tx, in.Organisation)
				if err != nil {
					return wire.BotPolicy{}, err
				}
				return ReadPolicy(tx, organisation)
			}))
		})
	huma.Register(api, route.Describe("change-bot-policy", http.MethodPut, "/v1/bot-policy", "Set the default for new bots and integrations", route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}, 200, 404, 412),
		func(ctx context.Context, in *botPolicyIn) (*route.Body[wire.BotPolicy], error) {
			c := core.CallerOf(ctx)
			return route.Respond(core.Write(ctx, b.core, c, "", nil, func(tx *store.Tx) (wire.BotPolicy, core.Entry, error) {
				organisation, err := c.ResolveOrganisation(tx, in.Organisation)
				if err == nil {
					err = httpapi.CheckRead(in.Precondition, func() (wire.BotPolicy, error) { return ReadPolicy(tx, organisation) })
				}
				if err == nil {
					_, err = tx.Exec(putBotPolicy, organisation, in.Body.AllowNew)
				}
				return in.Body, c.NewEntry("bot.policy", organisation, fmt.Sprintf("allowNew: %t", in.Body.AllowNew)), err
			}))
		})
}

// ReadPolicy returns the default for new bots and integrations of an organisation.
func ReadPolicy(tx *store.Tx, organisation string) (p wire.BotPolicy, err error) {
	if err = tx.One(getBotPolicy, []any{organisation}, &p.AllowNew); errors.Is(err, store.ErrNone) {
		return wire.BotPolicy{AllowNew: true}, nil
	}
	return p, err
}

func scanBot(row store.Row) (b wire.Bot, err error) {
	var state string
	var created, seen int64
	err = row.Scan(&b.ID, &b.Name, &b.Email, &b.Domain, &b.Owner, &b.OwnerEmail, &state, &created, &seen, &b.KeyEnded)
	b.Allowed, b.Created, b.Seen = state == core.Active, store.Time(created), core.DecodeTime(seen)
	return b, err
}

// Find returns a bot that the caller owns or administers.
func Find(tx *store.Tx, c *core.Caller, account string) (wire.Bot, error) {
	bot, err := core.QueryOne(tx, getBot, scanBot, account)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return bot, err
	}
	if _, foreign := c.ResolveScope(bot.Domain); err != nil || foreign != nil || bot.Owner != c.Account.ID && !c.Roles().May(policy.SeeAccounts) {
		return bot, core.NotFound("bot")
	}
	return bot, nil
}

func (b *Service) list(ctx context.Context, c *core.Caller, in *route.IDPage) (wire.Bots, error) {
	return core.Read(ctx, b.core, func(tx *store.Tx) (wire.Bots, error) {
		organisation, err := c.ResolveOrganisation(tx, in.Organisation)
		if err != nil {
			return wire.Bots{}, err
		}
		query, key := listOwnedBots, c.Account.ID
		if c.Roles().May(policy.SeeAccounts) {
			query, key = listBots, organisation
		}
		found, err := store.All(tx, query, []any{key, in.After, in.Limit}, scanBot)
		return wire.Bots{Bots: append([]wire.Bot{}, found...)}, err
	})
}

func (b *Service) create(ctx context.Context, c *core.Caller, in wire.NewBot, key string) (wire.Bot, error) {
	name, err := input.ParseName(in.Name)
	if err != nil {
		return wire.Bot{}, core.BadRequest(fmt.Errorf("name: %w", err))
	}
	if c.Operator != (in.Owner != "") {
		return wire.Bot{}, core.BadRequest(errors.New("owner: required on the operator socket, and not allowed elsewhere"))
	}
	return core.Write(ctx, b.core, c, key, in, func(tx *store.Tx) (out wire.Bot, e core.Entry, err error) {
		owner := c.Account
		if c.Operator {
			if owner, err = c.FindAccount(tx, in.Owner); err != nil {
				return out, e, err
			}
		}
		if core.IsBot(owner.ID) {
			return out, e, problem.New(http.StatusForbidden, "a bot cannot own a bot", "")
		}
		if err := switches.Require(tx, owner, featureswitch.Bots, c.NewEntry("bot.create", owner.Organisation, name)); err != nil {
			return out, e, err
		}
		account, err := b.Insert(tx, owner, name, in.Thumbprint)
		if err == nil {
			err = issuance.Record(tx, grant.BotKey, account, c, owner.ID, b.core.Now())
		}
		if err != nil {
			return out, e, err
		}
		out, err = core.QueryOne(tx, getBot, scanBot, account)
		return out, c.NewEntry("bot.create", owner.Organisation, account), err
	})
}

// Insert creates the account of a bot and returns its ID.
func (b *Service) Insert(tx *store.Tx, owner core.Account, name, thumbprint string) (string, error) {
	if err := checkCapacity(tx, owner.ID); err != nil {
		return "", err
	}
	rules, err := ReadPolicy(tx, owner.Organisation)
	if err != nil {
		return "", err
	}
	account, now := id.New(core.BotPrefix), store.Micros(b.core.Now())
	if err := accounts.Insert(tx, core.Account{
		ID: account, Organisation: owner.Organisation, Email: account + "@" + owner.Organisation + core.BotMailSuffix, Name: name,
		Roles: policy.Roles{policy.Member}, State: toState(rules.AllowNew), Created: now,
	}); err != nil {
		return "", err
	}
	if _, err := tx.Exec(addBot, account, owner.ID, thumbprint); err != nil {
		return "", err
	}
	if err := provenance.RecordFirstOwner(tx, account, owner.ID); err != nil {
		return "", err
	}
	if rules.AllowNew && owner.State == core.Active {
		return account, nil
	}
	return account, b.sessions.AnnounceAccount(tx, account)
}

// checkCapacity refuses an account that cannot own another bot.
func checkCapacity(tx *store.Tx, owner string) error {
	owned, err := ListOwned(tx, owner)
	if len(owned) == MaxOwned {
		return ErrTooMany("bots")
	}
	return err
}

// SetOwner stores the new owner of a bot.
func SetOwner(tx *store.Tx, bot, owner string) error {
	if err := checkCapacity(tx, owner); err != nil {
		return err
	}
	_, err := tx.Exec(setOwner, owner, bot)
	return err
}

func toState(allowed bool) string {
	if allowed {
		return core.Active
	}
	return core.Disabled
}

// ToVerb returns the last part of the audit event that allows or denies a program.
func ToVerb(allowed bool) string {
	if allowed {
		return "allow"
	}
	return "deny"
}

func (b *Service) change(ctx context.Context, c *core.Caller, account string, in wire.BotChange) (wire.Bot, error) {
	if (in.Allowed == nil) == (in.Thumbprint == "") {
		return wire.Bot{}, core.BadRequest(errors.New("give either allowed or thumbprint"))
	}
	return core.Write(ctx, b.core, c, "", nil, func(tx *store.Tx) (bot wire.Bot, e core.Entry, err error) {
		if bot, err = Find(tx, c, account); err != nil {
			return bot, e, err
		}
		if in.Allowed == nil {
			bot.KeyEnded, e = "", c.NewEntry("bot.key", bot.Domain, bot.ID)
			return bot, e, b.replaceKey(tx, c, bot, in.Thumbprint, e)
		}
		bot.Allowed, e = *in.Allowed, c.NewEntry("bot."+ToVerb(*in.Allowed), bot.Domain, bot.ID)
		if err := c.RequireRight(policy.ShutOut, e); err != nil {
			return bot, e, err
		}
		if err = accounts.UpdateState(tx, bot.ID, toState(bot.Allowed), store.Micros(b.core.Now())); err == nil && !bot.Allowed {
			err = b.sessions.SignOutKey(tx, bot.ID, "")
		}
		if err == nil {
			err = b.sessions.AnnounceAccount(tx, bot.ID)
		}
		return bot, e, err
	})
}

// replaceKey is not for administrators, who would gain the spaces of the bot.
func (b *Service) replaceKey(tx *store.Tx, c *core.Caller, bot wire.Bot, thumbprint string, e core.Entry) error {
	if !c.Operator && bot.Owner != c.Account.ID {
		return core.Refuse(e, core.CauseRight+" replace the key of a bot", core.Forbidden())
	}
	if err := issuance.Record(tx, grant.BotKey, bot.ID, c, bot.Owner, b.core.Now()); err != nil {
		return err
	}
	if _, err := tx.Exec(setBotKey, thumbprint, bot.ID); err != nil {
		return err
	}
	if err := provenance.RecordBotKey(tx, c, bot.ID, b.core.Now()); err != nil {
		return err
	}
	return b.sessions.SignOutAll(tx, bot.ID, "")
}

func (b *Service) delete(ctx context.Context, c *core.Caller, account string) error {
	_, err := core.Write(ctx, b.core, c, "", nil, func(tx *store.Tx) (bot wire.Bot, e core.Entry, err error) {
		if bot, err = Find(tx, c, account); err != nil {
			return bot, e, err
		}
		if e = c.NewEntry("bot.delete", bot.Domain, bot.ID); bot.Owner != c.Account.ID {
			err = c.RequireRight(policy.Accounts, e)
		}
		if err == nil {
			err = b.sessions.SignOutKey(tx, bot.ID, "")
		}
		if err == nil {
			err = accounts.Delete(tx, bot.ID)
		}
		if err == nil {
			err = b.sessions.AnnounceAccount(tx, bot.ID)
		}
		return bot, e, err
	})
	return err
}

var (
	getBotKey = core.Domain.Query(`SELECT thumbprint FROM id_bot WHERE account = ?`)
	getUsable = core.Domain.Query(`SELECT coalesce(o.state, '') = 'active' AND b.ended = '' FROM id_bot b LEFT JOIN id_account o ON o.id = b.owner WHERE b.account = ?`)
)

// FindKey returns the thumbprint of the key with which a bot signs in, or store.ErrNone.
func FindKey(tx *store.Tx, bot string) (string, error) {
	return core.QueryOne(tx, getBotKey, core.ScanText, bot)
}

// IsUsable reports whether the owner of a bot is active and its key has not ended.
func IsUsable(tx *store.Tx, bot string) (usable bool, err error) {
	err = tx.One(getUsable, []any{bot}, &usable)
	return usable, err
}

// ListOwned returns the IDs of the bots of an account.
func ListOwned(tx *store.Tx, owner string) (ids []string, err error) {
	owned, err := store.All(tx, listOwnedBots, []any{owner, "", MaxOwned}, scanBot)
	for _, bot := range owned {
		ids = append(ids, bot.ID)
	}
	return ids, err
}
