package messaging

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// memberCopy is the last list of the KMS. It is not modified.
type memberCopy struct {
	authorizations []kmswire.Authorization
	changes        int // of the change log, that it includes
}

// fetchRouted returns the appliance's whole list, in no order. It fetches only the parts that have
// changed since the last call.
func (m Members) fetchRouted(ctx context.Context) (routed wire.Members, err error) {
	s := m.space
	path := s.path() + "/members"
	var known []wire.Member
	if last := s.routed.Load(); last != nil {
		known = *last
		path += "?known=" + wire.FormatKnownMembers(known)
	}
	if err = s.client.api.call(ctx, http.MethodGet, path, nil, &routed); err == nil {
		routed.AddKnown(known)
		s.routed.Store(&routed.Members)
	}
	return routed, err
}

// fetchMembers returns the resource with all authorizations, and refreshes the change log. It fetches
// only the changes since the last call.
func (m Members) fetchMembers(ctx context.Context, routed []wire.Member) (kmswire.Resource, error) {
	s := m.space
	resource, updated, err := m.updateCopy(ctx, routed)
	if err == nil && !updated {
		resource, err = s.fetchResource(ctx)
	}
	if err == nil {
		err = s.changes.refresh(ctx, m.kms, withRetries, s.resource)
	}
	if err == nil {
		s.members.Store(&memberCopy{slices.Clone(resource.Authorizations), s.changes.countChanges()})
	}
	return resource, err
}

// updateCopy reports false unless the KMS's digest confirms the result.
func (m Members) updateCopy(ctx context.Context, routed []wire.Member) (resource kmswire.Resource, updated bool, err error) {
	s := m.space
	known := s.members.Load()
	if known == nil {
		return resource, false, nil
	}
	if err := s.changes.refresh(ctx, m.kms, withRetries, s.resource); isForbidden(err) { // fetchResource explains a refusal
		return resource, false, nil
	} else if err != nil {
		return resource, false, err
	}
	changed := s.changes.collectChanged(known.changes)
	authorizations := known.selectUnchanged(changed, routed)
	if len(changed) > len(authorizations) {
		return resource, false, nil
	}
	uri, _ := kmswire.ParseURI(s.resource) // the KMS client refuses the zero URI
	for rest, more := slices.Sorted(maps.Keys(changed)), true; more; {
		query := kmswire.MemberQuery{AuthIDs: rest[:min(len(rest), memberBatch)]}
		rest = rest[len(query.AuthIDs):]
		more = len(rest) > 0
		query.Digest = !more && len(routed) > membership.MaxDigested
		if err := retry(ctx, func() (err error) {
			resource, _, err = m.kms.QueryMembers(ctx, "", uri, query)
			return err
		}); isForbidden(err) {
			return resource, false, nil
		} else if err != nil {
			return resource, false, err
		}
		authorizations = append(authorizations, slices.DeleteFunc(resource.Authorizations, func(a kmswire.Authorization) bool { return a.Suspended })...)
	}
	roles := make([]membership.Member, len(authorizations))
	for i, a := range authorizations {
		roles[i] = membership.Member{Account: accountOf(a), Moderator: a.Role == kmswire.Moderator}
	}
	s.changes.noteRestore(resource.Recovery.Restored)
	resource.Authorizations = authorizations
	return resource, membership.ComputeDigest(roles) == resource.MemberDigest, nil
}

// selectUnchanged returns the authorizations that need no query. The change log has no roles, so it adds
// to changed the accounts that have another role at the appliance.
func (c *memberCopy) selectUnchanged(changed map[string]bool, routed []wire.Member) (unchanged []kmswire.Authorization) {
	roles := make(map[string]string, len(routed))
	for _, member := range routed {
		roles[member.Account] = member.Role
	}
	for _, a := range c.authorizations {
		if account := accountOf(a); changed[account] || roles[account] != string(a.Role) {
			changed[account] = true
		} else {
			unchanged = append(unchanged, a)
		}
	}
	return unchanged
}
