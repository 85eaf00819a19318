package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// MarkResource states whether a resource is a direct space, whose members are fixed, or a group.
// user is empty, except that a federated KMS names the user on whose behalf it calls.
func (c *Client) MarkResource(ctx context.Context, user string, resource wire.URI, mark wire.Mark) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpMarkResource, Object: resource, User: user, Mark: mark})
	return err
}

// ListChanges returns up to wire.MaxChanges additions and removals of a resource's members, oldest
// first, skipping the first after. user is as for MarkResource.
func (c *Client) ListChanges(ctx context.Context, user string, resource wire.URI, after int) ([]wire.MemberChange, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpResourceChanges, Object: resource, User: user, After: after})
	if err != nil {
		return nil, err
	}
	return r.Changes, nil
}

// QueryMembers fetches a resource with selected authorizations and without its list of keys. For up to
// wire.MaxChangeSubjects users, it also returns their latest changes. user is as for MarkResource.
func (c *Client) QueryMembers(ctx context.Context, user string, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpResourceMembers, Object: resource, User: user, AuthIDs: query.AuthIDs, After: query.Offset, Count: query.Count, Digest: query.Digest})
	selected, err := extractResource(r, err)
	if err != nil {
		return selected, nil, err
	}
	return selected, r.Changes, nil
}

// FollowGroup makes the members of a resource follow a directory group, or none if its ID is empty.
func (c *Client) FollowGroup(ctx context.Context, resource wire.URI, group string) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpFollowGroup, Object: resource, Group: group})
	return err
}

// CheckLost returns nil if the KMS has no record of a resource, so that the caller could create it
// again with wire.NewResource.Lost. The KMS answers 409 if it has one, or was not restored recently.
func (c *Client) CheckLost(ctx context.Context, resource wire.URI) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpCheckLost, Object: resource})
	return err
}

// DemoteModerator makes the moderator with an authorization a participant. The KMS refuses it for the last
// one with wire.StatusConflict.
func (c *Client) DemoteModerator(ctx context.Context, authorization wire.URI) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpDemoteModerator, Object: authorization, Role: wire.Participant})
	return err
}

// CertifyRoles returns the ticket from which the appliance copies the moderators of a resource.
func (c *Client) CertifyRoles(ctx context.Context, resource wire.URI, challenge string) ([]byte, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpCertifyRoles, Object: resource, Challenge: challenge})
	if err != nil {
		return nil, err
	}
	return r.Ticket, nil
}
