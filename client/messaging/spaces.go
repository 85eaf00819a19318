package messaging

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// Group describes a new group space.
type Group struct {
	Title   string
	Members []string // accounts or addresses, besides the creator, who becomes the moderator
	// Moderated lets only moderators change the title and the members. It cannot be changed later.
	Moderated bool
}

// CreateGroup creates a group space. Members beyond the first 1000 are added afterwards. If that fails, it
// returns the space with the error, and Members.Add can continue.
func (c *Client) CreateGroup(ctx context.Context, group Group) (_ *Space, err error) {
	if err := checkTitle(group.Title); err != nil {
		return nil, err
	}
	if len(group.Members) >= wire.MaxMembers {
		return nil, errTooManyMembers
	}
	if group.Members, err = resolveMembers(ctx, c.FindPeople, group.Members); err != nil {
		return nil, err
	}
	first := min(len(group.Members), kmswire.MaxAuthIDs-1)
	further := group.Members[first:]
	group.Members = group.Members[:first]
	resource, err := c.createResource(ctx, kmswire.NewResource{AuthIDs: group.Members, Moderated: group.Moderated, Count: 1})
	if err == nil && group.Moderated && len(group.Members) == 1 { // it looks like a direct space to the KMS
		err = c.marks.markGroup(ctx, resource.URI)
	}
	if err != nil {
		return nil, err
	}
	request := wire.NewSpace{ID: resource.URI.ID.String(), Kind: wire.Group, Moderated: group.Moderated, Members: toMembers(group.Members, wire.Participant)}
	if group.Title != "" {
		in := envelope.Context{Purpose: envelope.ForTitle, Resource: resource.URI.String(), Key: resource.Current.String(), Sender: c.account}
		title, err := c.keys.seal(ctx, in, envelope.Title{Text: group.Title})
		if err != nil {
			return nil, err
		}
		request.Title = &title
	}
	space, err := c.register(ctx, request)
	if err != nil || len(further) == 0 {
		return space, err
	}
	space.changes.large.Store(true)
	return space, space.Members().Add(ctx, further...)
}

// OpenDirect returns the direct space with an account or an email address, and creates it if there
// is none. It fails with the code "unknown_account" if no such account exists.
// "xmpp:NAME@DOMAIN" names an XMPP contact, with whom messages are not end-to-end encrypted.
func (c *Client) OpenDirect(ctx context.Context, account string) (*Space, error) {
	account, err := resolveAccount(ctx, c.FindPeople, account)
	if err != nil {
		return nil, err
	}
	states, err := c.listStates(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(states, func(s wire.Space) bool { return s.Peer == account }); i >= 0 {
		return newSpace(c, states[i]), nil
	}
	resource, err := c.createResource(ctx, kmswire.NewResource{AuthIDs: []string{account}, Moderated: true, Count: 1})
	if err == nil {
		err = retry(ctx, func() error { return c.marks.markDirect(ctx, resource.URI) })
	}
	if err != nil {
		return nil, err
	}
	space, err := c.register(ctx, wire.NewSpace{ID: resource.URI.ID.String(), Kind: wire.Direct, Members: toMembers([]string{account}, wire.Participant)})
	if err == nil && space.peer != account {
		return nil, errors.New("messaging: the appliance returned a space with another account")
	}
	return space, err
}

// createResource may leave an unused resource behind when it retries.
func (c *Client) createResource(ctx context.Context, with kmswire.NewResource) (resource kmswire.Resource, err error) {
	err = retry(ctx, func() (err error) {
		resource, err = c.keys.kms.CreateResource(ctx, with)
		return err
	})
	return resource, convertAccountRefusal(err)
}

func (c *Client) register(ctx context.Context, request wire.NewSpace) (*Space, error) {
	var state wire.Space
	if err := c.api.call(ctx, http.MethodPost, "/spaces", request, &state); err != nil {
		return nil, err
	}
	if request.Kind == wire.Group && state.ID != request.ID {
		return nil, errors.New("messaging: the appliance returned another space")
	}
	return newSpace(c, state), nil
}

func toMembers(accounts []string, role string) (members []wire.Member) {
	for _, account := range accounts {
		members = append(members, wire.Member{Account: account, Role: role})
	}
	return members
}

// Space returns the space with an ID.
func (c *Client) Space(ctx context.Context, id string) (*Space, error) {
	state, err := c.fetchState(ctx, id)
	if err != nil {
		return nil, err
	}
	return newSpace(c, state), nil
}

func (c *Client) fetchState(ctx context.Context, id string) (state wire.Space, err error) {
	if !wire.IsSpaceID(id) {
		return state, permanent{errors.New("messaging: malformed space ID")}
	}
	err = c.api.call(ctx, http.MethodGet, "/spaces/"+id, nil, &state)
	state.ID = id
	if err == nil {
		c.marks.markListed(ctx, state)
	}
	return state, err
}

// Spaces describes the account's spaces, the most recently active first.
func (c *Client) Spaces(ctx context.Context) ([]SpaceInfo, error) {
	states, err := c.listStates(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(states, func(a, b wire.Space) int { return b.Updated.Compare(a.Updated) })
	infos := make([]SpaceInfo, len(states))
	for i, state := range states {
		if i%kmswire.MaxBatchKeys == 0 {
			c.keys.prefetchTitleKeys(ctx, states[i:min(i+kmswire.MaxBatchKeys, len(states))])
		}
		if infos[i], err = c.describe(ctx, state); err != nil {
			return nil, err
		}
	}
	return infos, nil
}

func (c *Client) listStates(ctx context.Context) (states []wire.Space, err error) {
	for after := ""; ; after = states[len(states)-1].ID {
		var page wire.Spaces
		if err := c.api.call(ctx, http.MethodGet, "/spaces?limit="+strconv.Itoa(wire.MaxPageSize)+"&after="+after, nil, &page); err != nil {
			return nil, err
		}
		if states = append(states, page.Spaces...); !page.More || len(page.Spaces) == 0 {
			c.marks.markListed(ctx, states...)
			return states, nil
		}
	}
}

// checkTitle refuses a title that consists of white space. The appliance cannot read it.
func checkTitle(title string) error {
	if title != "" && strings.TrimSpace(title) == "" {
		return &Error{Status: http.StatusBadRequest, Code: wire.CodeBadRequest, Detail: "a title cannot consist of white space"}
	}
	return nil
}
