package messaging

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// FollowGroup makes the members of a directory group, given by its name or ID, members of the space for as
// long as they are in the group. Whoever controls the group can then give people the whole history. Only a
// moderator can call it. It replaces a group that the space follows, and repeating it completes an
// interrupted call.
func (m Members) FollowGroup(ctx context.Context, group string) error {
	var found identitywire.Groups
	if err := m.space.client.Identity().Do(ctx, http.MethodGet, "/v1/directory/groups?search="+url.QueryEscape(group), nil, &found); err != nil {
		return err
	}
	if i := slices.IndexFunc(found.Groups, func(g identitywire.Group) bool { return strings.EqualFold(g.Name, group) }); i >= 0 {
		group = found.Groups[i].ID
	} else if !strings.HasPrefix(group, "g_") {
		return &Error{Status: http.StatusNotFound, Code: wire.CodeNotFound, Detail: fmt.Sprintf("no group has the name %q", group)}
	}
	return m.setGroup(ctx, group)
}

// UnfollowGroup ends FollowGroup. The present members stay.
func (m Members) UnfollowGroup(ctx context.Context) error { return m.setGroup(ctx, "") }

// FetchFollowedGroup returns the directory group that the space follows according to the KMS. Its ID is
// empty if there is none.
func (m Members) FetchFollowedGroup(ctx context.Context) (kmswire.FollowedGroup, error) {
	resource, err := m.queryResource(ctx, kmswire.MemberQuery{})
	return resource.Group, err
}

func (m Members) setGroup(ctx context.Context, id string) error {
	s := m.space
	if err := m.checkChangeable(); err != nil {
		return err
	}
	resource, err := m.queryResource(ctx, kmswire.MemberQuery{})
	if err == nil {
		err = s.client.marks.unfixGroup(ctx, resource)
	}
	if err == nil {
		err = retry(ctx, func() error { return m.kms.FollowGroup(ctx, resource.URI, id) })
	}
	if err != nil {
		return err
	}
	s.setSendingKey(sendingKey{})
	return s.client.api.call(ctx, http.MethodPut, s.path()+"/group", wire.GroupChoice{Group: id}, nil)
}
