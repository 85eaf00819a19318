package messaging

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// accounts applies the state of accounts to spaces and holds, and validates the accounts that
// requests name.
type accounts struct {
	learner   contacts.Learner
	directory *leaver.Directory
	peerURLs  map[string]string // by domain
	holds     retention.Holds
	guests    *heldGuests

	// Set by start.
	leavers    spaces.Leavers
	reconciler *leaver.Reconciler
	peers      *federation.Service // nil without federation

	// catchUpGroup applies the directory group of a space. registerFollowedGroups sets it.
	catchUpGroup func(ctx context.Context, space string) error
}

func newAccounts(cfg Config) *accounts {
	return &accounts{directory: leaver.NewDirectory(cfg.Accounts), peerURLs: listPeers(cfg.Settings), holds: retention.Holds{Database: cfg.Database}, guests: newHeldGuests(cfg)}
}

// start registers the operations and tasks.
func (a *accounts) start(m *Messaging, service spaces.Spaces, peers *federation.Service) {
	a.leavers, a.peers = spaces.Leavers{Spaces: service}, peers
	a.reconciler = leaver.New(a.directory, a.leavers, m.cfg.Log)
	m.AddTask("messaging leavers", a.reconciler.Run)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_leavers", func() (leaver.Stats, error) { return a.reconciler.Stats(), nil })
	if peers != nil {
		m.AddTask("messaging guests", func(ctx context.Context) error {
			return peers.FollowAccounts(ctx, a.leavers, a.directory.Statuses.LeaversChanged)
		})
		m.AddTask("held guests", a.guests.run)
	}
	// It finds the bots that are transferred to a held account.
	job := &periodic.Job{Name: "held_bots", Interval: time.Minute, FirstDelay: 10 * time.Second, Do: a.coverBots, OnError: func(err error) {
		m.cfg.Log.Warn("extending legal holds to bots failed", "err", err)
	}}
	m.cfg.Metrics.ExposeJob(job)
	m.AddTask("held bots", job.Run)
	admin.RegisterSpaces(m.policy.admin, spaces.Administration{Spaces: service})
	admin.RegisterHoldStatus(m.policy.admin)
	admin.RegisterMetadata(m.policy.admin)
	contentlink.CheckSenders.Handle(&m.content.Core, func(ctx context.Context, names []string) (struct{}, error) {
		return struct{}{}, a.checkExisting(ctx, names, false)
	})
	contentlink.CheckCustodians.Handle(&m.content.Core, func(ctx context.Context, names []string) (struct{}, error) {
		return struct{}{}, a.checkKnown(ctx, names)
	})
}

// guardMembers is api.Config.GuardMembers.
func (a *accounts) guardMembers(ctx context.Context, actor, space string, added []wire.Member, change func() error) error {
	var names []string
	for _, m := range added {
		names = append(names, m.Account)
	}
	if err := checkAccountSyntax(names); err != nil {
		return err
	}
	guests, err := a.lookUpGuests(ctx, names)
	if err != nil {
		return err
	}
	for account, state := range guests {
		if state == issuer.AccountUnknown {
			return refuseUnknown(account)
		} else if state != issuer.AccountActive {
			return wire.Errorf(wire.CodeAccountGone, "%v: %s", leaver.ErrInactive, account)
		}
	}
	_ = a.guests.keepNames(ctx, names) // for a later hold; one that applies now has it repeated
	_ = a.learner.Renew(ctx, names...) // the contact rules refuse what depends on unknown groups
	if len(names) > 0 {
		if err := a.coverNewBots(ctx, append(names, actor)); err != nil {
			return err
		}
	}
	if wire.IsSpaceID(space) { // otherwise a repair would add a joiner of the group as an individual
		if err := a.catchUpGroup(ctx, space); err != nil {
			return err
		}
	}
	return toProblem(a.reconciler.Guard(ctx, a.leavers.SelectSpace(space), names, change))
}

// checkKnown refuses an address, and an account that has never existed.
func (a *accounts) checkKnown(ctx context.Context, names []string) error {
	return a.checkExisting(ctx, names, true)
}

// checkExisting accepts the traces of an account in spaces, which outlast a federation and the
// records of the identity service. Reading the notices is too slow for ordinary users.
func (a *accounts) checkExisting(ctx context.Context, names []string, readNotices bool) error {
	if err := checkAccountSyntax(names); err != nil {
		return err
	}
	var untraced []string
	for _, account := range names {
		if found, err := a.leavers.HasMembership(ctx, account); err != nil {
			return err
		} else if !found && !kmswire.IsSource(account) && !xmppaddr.IsContact(account) { // only the KMS knows sources
			untraced = append(untraced, account)
		}
	}
	local, err := a.directory.LookUp(ctx, untraced)
	if err != nil {
		return toProblem(err)
	}
	guests, _ := a.lookUpGuests(ctx, untraced) // an unreachable peer must not prevent a hold
	for _, account := range untraced {
		domain := wire.DomainOf(account)
		known := (a.directory.IsHosted(domain) || a.peerURLs[domain] != "") && local[account].State != issuer.AccountUnknown && guests[account] != issuer.AccountUnknown
		if !known && readNotices {
			if known, err = a.leavers.HasLeft(ctx, account); err != nil {
				return err
			}
		}
		if !known {
			return refuseUnknown(account)
		}
	}
	return nil
}

func (a *accounts) lookUpGuests(ctx context.Context, names []string) (map[string]issuer.AccountState, error) {
	if a.peers == nil {
		return nil, nil
	}
	return a.peers.LookUpGuests(ctx, names)
}

// placeHold places a hold on accounts that exist, and on their bots.
func (a *accounts) placeHold(ctx context.Context, officer, name string, scope wire.HoldScope) (wire.Hold, error) {
	if err := a.checkKnown(ctx, scope.Accounts); err != nil {
		return wire.Hold{}, err
	}
	hold, err := a.holds.Place(ctx, officer, name, scope)
	if err == nil && len(scope.Accounts) > 0 {
		err = a.coverBots(ctx)
	}
	if err == nil {
		a.guests.coverNewHold(ctx)
	}
	return hold, err
}

// coverNewBots extends the holds before a bot gets its first membership. That looks up every held
// account, which is too slow for each member change, and fails while the identity service is down.
func (a *accounts) coverNewBots(ctx context.Context, names []string) error {
	for _, account := range names {
		if !wire.IsBot(account) {
			continue
		}
		if found, err := a.leavers.HasMembership(ctx, account); err != nil {
			return err
		} else if !found {
			return a.coverBots(ctx)
		}
	}
	return nil
}

func (a *accounts) coverBots(ctx context.Context) error {
	return a.holds.CoverBots(ctx, func(ctx context.Context, owners []string) (map[string][]string, error) {
		statuses, err := a.directory.LookUp(ctx, owners)
		bots := map[string][]string{}
		for owner, status := range statuses {
			for _, id := range status.Bots {
				bots[owner] = append(bots[owner], wire.AccountName(id, status.Organization))
			}
		}
		return bots, toProblem(err)
	})
}

func checkAccountSyntax(names []string) error {
	if i := slices.IndexFunc(names, func(name string) bool { return !wire.IsAccountWithID(name) }); i >= 0 {
		return wire.Errorf(wire.CodeBadRequest, "account %d must have the form USER@DOMAIN, with the user ID and not an email address", i+1)
	}
	return nil
}

func refuseUnknown(account string) error {
	return wire.Errorf(wire.CodeUnknownAccount, "%v: %s", leaver.ErrUnknown, account)
}

// toProblem gives the errors of package leaver their codes.
func toProblem(err error) error {
	switch {
	case errors.Is(err, leaver.ErrUnknown):
		return wire.Errorf(wire.CodeUnknownAccount, "%v", err)
	case errors.Is(err, leaver.ErrInactive):
		return wire.Errorf(wire.CodeAccountGone, "%v", err)
	case errors.Is(err, leaver.ErrUnavailable):
		return wire.Errorf(wire.CodeUnavailable, "%v; repeat the request", leaver.ErrUnavailable)
	}
	return err
}
