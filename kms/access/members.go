package access

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/joincheck"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// MembersConfig configures FollowMembers.
type MembersConfig struct {
	Host      string
	Keyring   *keyring.Keyring
	Store     *store.Store     // of the Keyring
	Follower  *issuer.Follower // nil: the KMS has no identity service
	Joins     *joincheck.Client
	Federated bool // accounts of other installations can be members
	Log       *slog.Logger
	// Certificate authenticates the KMS to the identity service.
	Certificate func() (chain [][]byte, signer crypto.Signer, err error)
}

// Members is a keyring whose members follow the state of their accounts. It implements kms.Resources
// and kms.Groups.
type Members struct {
	*keyring.Keyring
	// Reconciler and Groups must be run by the caller.
	Reconciler *leaver.Reconciler
	Groups     *groupsync.Syncer

	cfg       MembersConfig
	directory *leaver.Directory
	roster    keyring.Roster
	statuses  *issuer.Statuses
}

// FollowMembers returns nil if cfg.Follower is nil.
func FollowMembers(cfg MembersConfig) *Members {
	if cfg.Follower == nil {
		return nil
	}
	directory := leaver.NewDirectory(cfg.Follower)
	cfg.Keyring.BotOwners = directory
	roster := keyring.Roster{Keyring: cfg.Keyring, Actor: "identity-service"}
	m := &Members{Keyring: cfg.Keyring, Reconciler: leaver.New(directory, roster, cfg.Log), cfg: cfg, directory: directory, roster: roster}
	m.Groups, m.statuses = m.newGroupSyncer(cfg.Follower), cfg.Follower.Statuses()
	return m
}

// selectRoster returns the members of the resource that a URI belongs to.
func (m *Members) selectRoster(scope wire.URI) leaver.Store {
	roster := m.roster
	roster.Scope = scope
	return roster
}

// Resource catches up first, so that a sender is never told a current key that a leaver has.
func (m *Members) Resource(ctx context.Context, caller wire.Caller, resource, beyond wire.URI) (wire.Resource, error) {
	if err := m.catchUp(ctx, caller, resource); err != nil {
		return wire.Resource{}, err
	}
	return m.Keyring.Resource(ctx, caller, resource, beyond)
}

// CreateResource refuses members that are not active accounts.
func (m *Members) CreateResource(ctx context.Context, caller wire.Caller, with wire.NewResource) (created wire.Resource, err error) {
	if isXMPPConversation(with) {
		return m.Keyring.CreateResource(ctx, caller, with)
	}
	err = m.guardChange(ctx, nil, slices.Concat(with.AuthIDs, with.ModeratorIDs), func() (err error) {
		created, err = m.Keyring.CreateResource(ctx, caller, with)
		return err
	})
	return created, err
}

// Authorize refuses members that are not active accounts.
func (m *Members) Authorize(ctx context.Context, caller wire.Caller, resource wire.URI, ids []string, role wire.Role) (granted []wire.Authorization, err error) {
	err = m.guardChange(ctx, m.selectRoster(resource), ids, func() (err error) {
		granted, err = m.Keyring.Authorize(ctx, caller, resource, ids, role)
		return err
	})
	return granted, err
}

// Deauthorize catches up first, as the appliance does, so that both apply changes in one order.
func (m *Members) Deauthorize(ctx context.Context, caller wire.Caller, authorization wire.URI) (wire.Authorization, wire.URI, error) {
	if err := m.ApplyLeavers(ctx, authorization); err != nil {
		return wire.Authorization{}, wire.URI{}, err
	}
	return m.Keyring.Deauthorize(ctx, caller, authorization)
}

// ApplyLeavers applies the state of accounts to the resource that a URI belongs to.
func (m *Members) ApplyLeavers(ctx context.Context, scope wire.URI) error {
	return toRefusal(m.Reconciler.CatchUp(ctx, m.selectRoster(scope)))
}

// GuardJoin is keyring.OpenResources.Guard.
func (m *Members) GuardJoin(ctx context.Context, resource wire.URI, user string, join func() error) error {
	return m.guardChange(ctx, m.selectRoster(resource), []string{user}, join)
}

// NewTransfers returns transfers of recordings whose recipients must be active accounts.
func (m *Members) NewTransfers() keyring.Transfers {
	return keyring.Transfers{Keyring: m.Keyring, Guard: func(ctx context.Context, authIDs []string, change func() error) error {
		return m.guardChange(ctx, m.roster, authIDs, change)
	}}
}

func (m *Members) guardChange(ctx context.Context, part leaver.Store, authIDs []string, change func() error) error {
	accounts := slices.Clone(authIDs)
	for i, id := range authIDs {
		if _, domain := leaver.SplitAccount(id); !strings.Contains(id, "@") || !wire.ValidHost(domain) {
			accounts[i] = id + "@" + m.cfg.Host
		} else if domain == xmppaddr.Organization || !m.cfg.Federated && !m.directory.IsHosted(domain) {
			return toRefusal(fmt.Errorf("%w: %s", leaver.ErrUnknown, id))
		}
	}
	return toRefusal(m.Reconciler.Guard(ctx, part, accounts, change))
}

// toRefusal gives the errors of package leaver a status and a stable code.
func toRefusal(err error) error {
	switch {
	case errors.Is(err, leaver.ErrUnknown):
		return wire.Refuse(wire.StatusBadRequest, "unknown_account: "+err.Error())
	case errors.Is(err, leaver.ErrInactive):
		return wire.Refuse(wire.StatusBadRequest, "account_gone: "+err.Error())
	case errors.Is(err, leaver.ErrUnavailable):
		return wire.Refuse(wire.StatusUnavailable, leaver.ErrUnavailable.Error()+"; try again")
	}
	return err
}
