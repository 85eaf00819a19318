package messaging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/causes"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// memberBatch is the number of members that one request names.
const memberBatch = kmswire.MaxKeys

const (
	directoryPageSize = 100
	maxDirectoryPages = 10
)

// ListPage returns up to 200 members after offset others: moderators, accounts of other organizations, and
// then the rest, each oldest first. An empty page ends the list. Member.Read is not set.
func (m Members) ListPage(ctx context.Context, offset int) ([]Member, error) {
	return m.selectMembers(ctx, kmswire.MemberQuery{Offset: offset, Count: memberBatch})
}

// Find returns the members whose name or address contains a text. It checks the first 1000 matches of
// the directory, and reads the names of all members that the directory does not list: those of other
// organizations, and everyone under open sign-up. Member.Read is not set.
func (m Members) Find(ctx context.Context, text string) ([]Member, error) {
	accounts, err := collectAccounts(func(offset int) ([]Person, error) {
		path := fmt.Sprintf("/v1/directory?limit=%d&offset=%d&search=%s", directoryPageSize, offset, url.QueryEscape(text))
		return m.space.client.readDirectory(ctx, http.MethodGet, path, nil)
	})
	if err != nil {
		return nil, err
	}
	unlisted, err := m.findUnlisted(ctx, text)
	if err != nil {
		return nil, err
	}
	accounts = append(accounts, slices.DeleteFunc(unlisted, func(account string) bool { return slices.Contains(accounts, account) })...)
	var members []Member
	for batch := range slices.Chunk(accounts, memberBatch) {
		found, err := m.selectMembers(ctx, kmswire.MemberQuery{AuthIDs: batch})
		if err != nil {
			return nil, err
		}
		members = append(members, found...)
	}
	return members, nil
}

// findUnlisted returns the matching members that the directory finds only by a whole address.
func (m Members) findUnlisted(ctx context.Context, text string) (accounts []string, _ error) {
	unlisted, err := m.listUnlisted(ctx)
	if err != nil {
		return nil, err
	}
	fold := func(s string) string { return strings.ToLower(strings.Join(strings.Fields(s), "")) }
	people, err := m.space.client.LookUpPeople(ctx, unlisted...)
	for _, p := range people {
		if strings.Contains(fold(p.Name)+" "+fold(p.Email), fold(text)) {
			accounts = append(accounts, p.Account)
		}
	}
	return accounts, err
}

func (m Members) listUnlisted(ctx context.Context) (accounts []string, _ error) {
	listed, err := m.space.client.FindPeople(ctx, "")
	if err != nil {
		return nil, err
	}
	needsAll := len(listed) == 0 || m.space.client.isForeign(m.space.domain)
	for offset := 0; ; offset += memberBatch {
		page, err := m.ListPage(ctx, offset)
		for _, member := range page {
			if needsAll || wire.DomainOf(member.Account) != m.space.domain {
				accounts = append(accounts, member.Account)
			} else if !member.Moderator { // the accounts of other organizations come before it
				return accounts, nil
			}
		}
		if len(page) < memberBatch {
			return accounts, err
		}
	}
}

// collectAccounts reads the pages of a directory search.
func collectAccounts(readPage func(offset int) ([]Person, error)) (accounts []string, _ error) {
	for page := range maxDirectoryPages {
		people, err := readPage(page * directoryPageSize)
		if err != nil {
			return nil, err
		}
		for _, p := range people {
			if !slices.Contains(accounts, p.Account) {
				accounts = append(accounts, p.Account)
			}
		}
		if len(people) < directoryPageSize {
			break
		}
	}
	return accounts, nil
}

func (m Members) selectMembers(ctx context.Context, query kmswire.MemberQuery) (members []Member, err error) {
	resource, err := m.queryResource(ctx, query)
	for _, a := range resource.Authorizations {
		if !a.Suspended {
			members = append(members, Member{Account: accountOf(a), Moderator: a.Role == kmswire.Moderator, AddedBy: a.AddedBy})
		}
	}
	return members, err
}

// queryResource returns the resource with selected authorizations.
func (m Members) queryResource(ctx context.Context, query kmswire.MemberQuery) (resource kmswire.Resource, err error) {
	s := m.space
	uri, _ := kmswire.ParseURI(s.resource) // the KMS client refuses the zero URI
	err = retry(ctx, func() (err error) {
		resource, _, err = m.kms.QueryMembers(ctx, "", uri, query)
		return err
	})
	if isForbidden(err) {
		_, explained := s.fetchResource(ctx) // it tells lost keys from a removal
		err = cmp.Or(explained, err)
	}
	return resource, err
}

// fetchSendingResource returns the resource whose current key a sender uses. If a foreign member has
// left, it first removes that member at the KMS, which rotates the key.
func (m Members) fetchSendingResource(ctx context.Context, state wire.Space) (kmswire.Resource, error) {
	s := m.space
	fetch, settle := s.fetchResource, func(ctx context.Context) error {
		_, err := m.List(ctx)
		return err
	}
	if s.changes.large.Store(state.IsLarge()); state.IsLarge() && s.peer == "" {
		fetch = func(ctx context.Context) (kmswire.Resource, error) {
			return m.queryResource(ctx, kmswire.MemberQuery{})
		}
		settle = m.settleDepartures
	}
	resource, err := fetch(ctx)
	count := max(resource.MemberCount, len(resource.Authorizations))
	if err != nil || s.peer != "" || s.client.isForeign(s.domain) || count <= state.Members {
		return resource, err
	}
	if err := settle(ctx); err != nil {
		return resource, err
	}
	return fetch(ctx)
}

// settleDepartures completes the departures of foreign accounts without listing the members.
func (m Members) settleDepartures(ctx context.Context) error {
	var routed wire.Members
	if err := m.space.client.api.call(ctx, http.MethodGet, m.space.path()+"/members?summary=true", nil, &routed); err != nil {
		return err
	}
	foreign := slices.DeleteFunc(routed.Departed, func(account string) bool { return wire.DomainOf(account) == m.space.domain })
	m.repair(ctx, wire.MemberChange{Epoch: routed.Epoch, Remove: m.completeDepartures(ctx, foreign)})
	return nil
}

var errTooManyMembers = &Error{Status: http.StatusRequestEntityTooLarge, Code: wire.CodeTooLarge, Detail: "a space has at most 10000 members", Cause: causes.TooManyMembers}

var errLargeRecovery = errors.New("messaging: only a moderator can recreate a moderated space of over 1000 members")
