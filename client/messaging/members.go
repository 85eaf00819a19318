package messaging

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// Member is an account that can fetch the keys of a space.
type Member struct {
	Account   string
	Moderator bool
	Read      int64  // sequence number up to which the member has read
	AddedBy   string // according to the KMS; empty for the creator, or if it has no record
}

// Members manages the members of a space. Each change is made at the KMS first and then at the
// appliance; List repairs a change that was interrupted between the two.
type Members struct {
	space *Space
	kms   *kms.Client
}

// Members returns the manager of the space's members.
func (s *Space) Members() Members { return Members{s, s.client.keys.kms} }

func accountOf(a kmswire.Authorization) string {
	if strings.Contains(a.AuthID, "@") {
		return a.AuthID
	}
	return wire.AccountName(a.AuthID, a.Resource.Host)
}

func findAuthorization(resource kmswire.Resource, account string) (kmswire.Authorization, bool) {
	i := slices.IndexFunc(resource.Authorizations, func(a kmswire.Authorization) bool { return accountOf(a) == account })
	if i < 0 {
		return kmswire.Authorization{}, false
	}
	return resource.Authorizations[i], true
}

// List returns the members according to the KMS, in the order in which they were added.
// Later calls on the same Space fetch only the changes. In a space of thousands, the first call is
// slow, so prefer ListPage or Find.
func (m Members) List(ctx context.Context) ([]Member, error) {
	// Reading the appliance's list first ensures that the KMS's is at least as new.
	routed, err := m.fetchRouted(ctx)
	if err != nil {
		return nil, err
	}
	isLocal := func(account string) bool { return wire.DomainOf(account) == m.space.domain }
	if slices.ContainsFunc(routed.Departed, isLocal) {
		if err := m.space.changes.refresh(ctx, m.kms, withRetries, m.space.resource); err != nil {
			return nil, err
		}
	}
	// The KMS must confirm a local account as a leaver, or the appliance could have any member removed.
	departed := slices.DeleteFunc(slices.Clone(routed.Departed), func(account string) bool {
		return isLocal(account) && (m.space.peer != "" || account == m.space.client.account || !m.space.changes.isLeaver(account))
	})
	removed := m.completeDepartures(ctx, departed)
	resource, err := m.fetchMembers(ctx, routed.Members)
	if err != nil {
		return nil, err
	}
	unmatched := map[string]wire.Member{}
	for _, member := range routed.Members {
		unmatched[member.Account] = member
	}
	slices.SortStableFunc(resource.Authorizations, func(a, b kmswire.Authorization) int { return a.Created.Compare(b.Created) })
	var members []Member
	repair, rolesDiffer := wire.MemberChange{Epoch: routed.Epoch, Remove: removed}, false
	for _, a := range resource.Authorizations {
		account, moderator := accountOf(a), a.Role == kmswire.Moderator
		known, ok := unmatched[account]
		if !ok && !slices.Contains(departed, account) {
			repair.Add = append(repair.Add, wire.Member{Account: account, Role: string(a.Role)})
		}
		rolesDiffer = rolesDiffer || moderator != (known.Role == wire.Moderator)
		members = append(members, Member{account, moderator, known.Read, m.space.changes.findAdder(account)})
		delete(unmatched, account)
	}
	for account, known := range unmatched {
		repair.Remove = append(repair.Remove, account)
		rolesDiffer = rolesDiffer || known.Role == wire.Moderator
	}
	if routed.Group != resource.Group.ID && !m.space.client.isForeign(m.space.domain) {
		// The choice of a group was interrupted. Only a moderator succeeds, and the appliance then adds the members.
		_ = m.space.client.api.do(ctx, http.MethodPut, m.space.path()+"/group", wire.GroupChoice{Group: resource.Group.ID}, nil)
		return members, nil
	}
	// After an error, nothing is repaired: the difference may be one that a member must confirm.
	if added, dropped, err := m.space.Recovery().findDisputes(ctx, resource, routed); err == nil {
		repair.Add = slices.DeleteFunc(repair.Add, func(member wire.Member) bool { return slices.Contains(dropped, member.Account) })
		repair.Remove = slices.DeleteFunc(repair.Remove, func(account string) bool { return slices.Contains(added, account) })
		switch {
		case isUnconfirmed(resource.Recovery) || len(added)+len(dropped) > 0: // the KMS's roles may be outdated
			m.repair(ctx, repair)
		case rolesDiffer:
			m.repairWithRoles(ctx, repair)
		default:
			m.repair(ctx, repair)
		}
	}
	return members, nil
}

// repair ignores refusals: another member may have the right, or have made a newer change.
func (m Members) repair(ctx context.Context, change wire.MemberChange) {
	if m.space.peer != "" || m.space.client.isForeign(m.space.domain) {
		return
	}
	// The next call continues a long repair.
	change.Remove, change.Add = change.Remove[:min(len(change.Remove), wire.MaxMemberChanges)], change.Add[:min(len(change.Add), wire.MaxMemberChanges)]
	// Removals go alone, so that a refused addition cannot block them.
	for _, part := range []wire.MemberChange{{Epoch: change.Epoch, Remove: change.Remove}, {Epoch: change.Epoch, Add: change.Add}} {
		if len(part.Remove)+len(part.Add) > 0 {
			_ = m.space.client.api.do(ctx, http.MethodPatch, m.space.path()+"/members", part, nil)
		}
	}
}

// Add adds accounts, named as such or by their addresses, which can then read the whole history.
// Over 200 are added in batches, and an error leaves the earlier batches in place.
func (m Members) Add(ctx context.Context, accounts ...string) error {
	return m.authorize(ctx, kmswire.Participant, accounts)
}

// Promote makes accounts moderators, and adds those that are not members.
func (m Members) Promote(ctx context.Context, accounts ...string) error {
	return m.authorize(ctx, kmswire.Moderator, accounts)
}

var errDirectMembers = errors.New("messaging: the members of a direct space cannot change")

func (m Members) checkChangeable() error {
	if m.space.peer != "" {
		return errDirectMembers
	}
	if m.space.client.isForeign(m.space.domain) {
		return ErrGuest
	}
	return nil
}

func (m Members) authorize(ctx context.Context, role kmswire.Role, accounts []string) error {
	if err := m.checkChangeable(); err != nil {
		return err
	}
	accounts, err := resolveMembers(ctx, m.space.client.FindPeople, accounts)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(accounts, memberBatch) {
		if err := m.authorizeBatch(ctx, role, batch); err != nil {
			return err
		}
	}
	return nil
}

func (m Members) authorizeBatch(ctx context.Context, role kmswire.Role, accounts []string) error {
	before, err := m.queryResource(ctx, kmswire.MemberQuery{AuthIDs: accounts})
	if err == nil {
		err = m.space.client.marks.unfixGroup(ctx, before)
	}
	if err != nil {
		return err
	}
	if added := len(accounts) - len(before.Authorizations); added > 0 && before.MemberCount+added > wire.MaxMembers {
		return errTooManyMembers
	}
	var granted []kmswire.Authorization
	if err := retry(ctx, func() (err error) {
		granted, err = m.kms.Authorize(ctx, before.URI, role, accounts...)
		return err
	}); err != nil {
		return convertAccountRefusal(err)
	}
	err = m.change(ctx, wire.MemberChange{Add: toMembers(accounts, string(role))})
	if err != nil && !isTransient(err) { // the organization's policy refuses them, so they must not keep the keys
		for _, a := range granted {
			if _, present := findAuthorization(before, accountOf(a)); !present {
				err = errors.Join(err, m.deauthorize(ctx, accountOf(a)))
			}
		}
	}
	return err
}

func (m Members) change(ctx context.Context, change wire.MemberChange) error {
	m.space.setSendingKey(sendingKey{})
	submit := func() error {
		return m.space.client.api.call(ctx, http.MethodPatch, m.space.path()+"/members", change, nil)
	}
	err := submit()
	if hasCode(err, wire.CodeForbidden) && m.space.Recovery().trustsRoles(ctx) { // the appliance may have appointed another successor than the KMS
		if before, after, failure := m.copyRoles(ctx); failure == nil && after != before {
			return submit()
		}
	}
	return err
}

func (m Members) deauthorize(ctx context.Context, account string) error {
	return retry(ctx, func() error {
		resource, err := m.queryResource(ctx, kmswire.MemberQuery{AuthIDs: []string{account}})
		if isForbidden(err) && account == m.space.client.account {
			return nil // an earlier attempt succeeded
		}
		a, found := findAuthorization(resource, account)
		if found {
			if err = m.space.client.marks.unfixGroup(ctx, resource); err == nil {
				_, err = m.kms.Deauthorize(ctx, a.URI)
			}
		}
		return err
	})
}

// Remove removes a member, who can then fetch no key of the space. Later messages use a new key.
// Removing the signed-in account leaves the space; if that is its last moderator, the
// longest-standing member succeeds it. An account of another organization can only leave, and the
// next member who lists the members or writes removes it at the KMS. Only a moderator can remove the
// last moderator.
func (m Members) Remove(ctx context.Context, account string) error {
	if m.space.peer != "" {
		return errDirectMembers
	}
	if !leaver.HasGeneratedID(account) { // an address, which an older KMS may have accepted as a member
		resource, err := m.queryResource(ctx, kmswire.MemberQuery{AuthIDs: []string{account}})
		if _, listed := findAuthorization(resource, account); err == nil && !listed {
			account, err = resolveAccount(ctx, m.space.client.FindPeople, account)
		}
		if err != nil {
			return err
		}
	}
	guest := m.space.client.isForeign(m.space.domain)
	if guest && account != m.space.client.account {
		return ErrGuest
	}
	if !guest {
		if err := m.deauthorize(ctx, account); err != nil {
			return err
		}
	}
	err := m.change(ctx, wire.MemberChange{Remove: []string{account}})
	if account == m.space.client.account && hasCode(err, wire.CodeNotFound) {
		return nil
	}
	return err
}
