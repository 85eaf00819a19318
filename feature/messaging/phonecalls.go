package messaging

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/phonecalls"
	"github.com/sotto-edge/sotto/feature/messaging/push"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// registerPhoneCalls serves the telephone calls of web clients. ringer is nil without Web Push.
func registerPhoneCalls(m *Messaging, ringer *push.Ringer) {
	cfg := phonecalls.Config{
		Database: m.cfg.Database, Publisher: m.hub, Lines: m.cfg.Lines, IsSeparated: isSeparatedFromCaller,
		FindAccount: func(ctx context.Context, user string) (string, error) { return findCallee(ctx, m.cfg.Accounts, user) },
	}
	if ringer != nil {
		cfg.OnRing = ringer.RingPhone
	}
	s := phonecalls.New(cfg)
	s.Register(m.server)
	rules := contacts.OpenLocalCopy(m.cfg.Copies)
	if m.cfg.Copies != nil {
		m.AddTask("copy of the contact rules", func(ctx context.Context) error { return rules.Run(ctx, m.cfg.Database) })
	}
	m.PhoneClients = phoneClients{s, m, ringer, rules}
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, phonecalls.Forget)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_phone_calls", func() (phonecalls.Stats, error) { return s.Stats(), nil })
}

// phoneClients implements phoneline.Clients.
type phoneClients struct {
	*phonecalls.Service
	messaging *Messaging
	ringer    *push.Ringer // nil without Web Push
	rules     *contacts.LocalCopy
}

// CheckContact also covers a user whose web clients take no calls.
func (p phoneClients) CheckContact(ctx context.Context, c phoneline.Contact) (verdict phoneline.Verdict, err error) {
	err = p.messaging.cfg.Database.Do(ctx, func(ctx context.Context) (err error) {
		verdict, err = p.readVerdict(ctx, c)
		return err
	})
	if err != nil && p.messaging.cfg.Copies != nil {
		verdict.HasRules = true // so that the gateway refuses calls once the copy has expired
		verdict.Separated, err = p.rules.IsSeparated(c.User, c.Caller)
	}
	return verdict, err
}

func (p phoneClients) readVerdict(ctx context.Context, c phoneline.Contact) (verdict phoneline.Verdict, _ error) {
	found, err := p.messaging.cfg.Accounts.Statuses().LookUp(ctx, c.User)
	if err != nil {
		return verdict, err
	}
	domain := found[c.User].Organization
	if domain == "" {
		return verdict, errors.New("check the contact rules: the called user is unknown")
	}
	if c.Caller != "" {
		_ = p.messaging.policy.learner.Learn(ctx, nameAccounts(domain, []string{c.User, c.Caller})...) // unknown groups count as a separation
	}
	err = p.messaging.cfg.Database.View(ctx, func(tx *store.Tx) error {
		policy, err := contacts.Settings.Read(tx, domain)
		if err != nil {
			return err
		}
		verdict.HasRules = len(policy.Rules) > 0
		verdict.Separated, err = isSeparatedFromCaller(tx, wire.AccountName(c.User, domain), c.Caller)
		return err
	})
	return verdict, err
}

// IsReachable is false during do not disturb.
func (p phoneClients) IsReachable(ctx context.Context, user string) (bool, error) {
	m := p.messaging
	account, err := findCallee(ctx, m.cfg.Accounts, user)
	if err != nil || account == "" {
		return false, err
	}
	if !m.hub.IsConnected(account) {
		if p.ringer == nil {
			return false, nil
		}
		return p.ringer.CanRing(ctx, account)
	}
	var silenced bool
	err = m.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		silenced, err = status.IsSilenced(tx, account, time.Now())
		return err
	})
	return !silenced, err
}

func findCallee(ctx context.Context, identity *issuer.Follower, user string) (string, error) {
	found, err := identity.Statuses().LookUp(ctx, user)
	callee := found[user]
	if err != nil || !callee.IsActive() || callee.IsBot() {
		return "", err
	}
	for _, feature := range []string{featureswitch.Messaging, featureswitch.Meetings, featureswitch.Telephone} {
		if allowed, err := identity.AllowsFeature(ctx, callee.Organization, user, feature); !allowed {
			return "", err
		}
	}
	return wire.AccountName(user, callee.Organization), nil
}

func isSeparatedFromCaller(tx *store.Tx, account, caller string) (bool, error) {
	if caller == "" {
		return false, nil
	}
	caller = wire.AccountName(caller, wire.DomainOf(account))
	separated, err := contacts.FindSeparated(tx, account, []string{caller})
	return separated[caller], err
}
