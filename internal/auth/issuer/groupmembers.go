package issuer

import (
	"context"
	"errors"
	"net/url"
	"strconv"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// GroupMembersPath is where the issuer certifies the members of a group.
const GroupMembersPath = StatusPath + "/groups"

const groupMembersKind = "sg1"

// GroupMembers is a group with its members, or with a page of them.
type GroupMembers struct {
	Nonce        string `json:"nonce"` // of the request
	ID           string `json:"id"`
	Organization string `json:"organization"`
	Missing      bool   `json:"missing,omitempty"` // the organization has no such group
	Name         string `json:"name,omitempty"`
	Digest       string `json:"digest"` // changes with the name, the members and their states

	Total    int      `json:"total"` // active and inactive members
	Offset   int      `json:"offset"`
	Active   []string `json:"active,omitempty"` // account IDs, in order
	Inactive []string `json:"inactive,omitempty"`
}

// Sign returns the document.
func (g GroupMembers) Sign(s *token.Signer) (string, error) { return sign(s, groupMembersKind, g) }

// FetchGroup returns the present members of a group. It omits them if the group has the known digest.
func (f *Follower) FetchGroup(ctx context.Context, organization, group, knownDigest string) (all GroupMembers, err error) {
	query := url.Values{"organization": {organization}, "group": {group}, "known": {knownDigest}}
	for offset := 0; offset == 0 || offset < all.Total; offset = len(all.Active) + len(all.Inactive) {
		page, err := f.fetchGroupPage(ctx, query, offset)
		switch {
		case err != nil:
			return all, err
		case page.Digest == knownDigest || page.Total == 0:
			return page, nil
		case offset > 0 && page.Digest != all.Digest || len(page.Active)+len(page.Inactive) == 0:
			return all, errors.New("issuer: the group changed while it was read")
		}
		page.Active, page.Inactive = append(all.Active, page.Active...), append(all.Inactive, page.Inactive...)
		all = page
	}
	return all, nil
}

func (f *Follower) fetchGroupPage(ctx context.Context, query url.Values, offset int) (page GroupMembers, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	query.Set("nonce", id.Secret())
	query.Set("offset", strconv.Itoa(offset))
	document, err := f.get(ctx, GroupMembersPath+"?"+query.Encode())
	if err != nil {
		return page, err
	}
	if page, err = read[GroupMembers](f.verifier.Load(), groupMembersKind, document); err != nil {
		return page, err
	}
	if page.Nonce != query.Get("nonce") || page.ID != query.Get("group") || page.Organization != query.Get("organization") || page.Offset != offset {
		return page, errReplayed
	}
	return page, nil
}
