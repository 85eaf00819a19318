package gateway

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/token"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// Person is an entry of the directory.
type Person struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	Email   string `json:"email"`
	Bot     bool   `json:"bot"`
}

// Space is a conversation.
type Space struct {
	ID       string    `json:"id"`
	Title    string    `json:"title"`
	Peer     string    `json:"peer,omitempty" doc:"The other account of a direct space."`
	External bool      `json:"external"`
	Members  int       `json:"members"`
	Sequence int64     `json:"sequence" doc:"Of the last message."`
	Updated  time.Time `json:"updated"`
}

// NewSpace creates a group, or opens a direct space.
type NewSpace struct {
	Peer      string   `json:"peer,omitempty" maxLength:"320" doc:"Account of a direct space. It excludes the other members."`
	Title     string   `json:"title,omitempty" maxLength:"400"`
	Members   []string `json:"members,omitempty" maxItems:"999"`
	Moderated bool     `json:"moderated,omitempty"`
}

// Member is an account in a space.
type Member struct {
	Account   string `json:"account"`
	Moderator bool   `json:"moderator"`
	AddedBy   string `json:"addedBy,omitempty" doc:"According to the KMS."`
}

// List holds the results of an operation.
type List[T any] struct {
	Items []T  `json:"items" nullable:"false"`
	More  bool `json:"more,omitempty"`
}

func toList[S, T any](from []S, convert func(S) T) List[T] {
	list := List[T]{Items: make([]T, len(from))}
	for i, item := range from {
		list.Items[i] = convert(item)
	}
	return list
}

func toPerson(p messaging.Person) Person {
	return Person{p.Account, p.Name, p.Email, messaging.IsBot(p.Account)}
}

func toSpace(s messaging.SpaceInfo) Space {
	return Space{s.ID, s.Title, s.Peer, s.External, s.Members, s.Sequence, s.Updated}
}

// InSpace is the input of an operation on a space.
type InSpace struct {
	Space string `path:"space" pattern:"^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$"`
}

// open asks the KMS as well, so that cached keys are not used for an account that it has removed.
func (in InSpace) open(ctx context.Context, c *messaging.Client) (space *messaging.Space, info messaging.SpaceInfo, err error) {
	if space, err = c.Space(ctx, in.Space); err != nil {
		return nil, info, err
	}
	if info, err = space.Info(ctx); err != nil {
		return nil, info, err
	}
	resource, ok := kmswire.ParseURI(info.Resource)
	if !ok {
		return nil, info, wire.Errorf(wire.CodeNotFound, "the space has no KMS resource")
	}
	_, err = c.KMS().Resource(ctx, resource)
	return space, info, err
}

type spaceInput interface {
	open(context.Context, *messaging.Client) (*messaging.Space, messaging.SpaceInfo, error)
}

// registerInSpace adds an operation on a space that the account belongs to.
func registerInSpace[I spaceInput, O any](api huma.API, op huma.Operation, handle func(context.Context, *messaging.Space, *I) (*O, error)) {
	register(api, op, func(ctx context.Context, c *messaging.Client, in *I) (*O, error) {
		space, _, err := (*in).open(ctx, c)
		if err != nil {
			return nil, err
		}
		return handle(ctx, space, in)
	})
}

func checkAccounts(accounts ...string) error {
	for _, account := range accounts {
		if !wire.IsAccount(account) || account[1] != '_' {
			return wire.Errorf(wire.CodeBadRequest, "an account has the form ID@DOMAIN; GET /v1/people finds that of an email address")
		}
	}
	return nil
}

func registerSpaces(api huma.API) {
	register(api, operation("get-me", http.MethodGet, "/me", "Get the account that the token acts for"),
		func(ctx context.Context, c *messaging.Client, _ *struct{}) (*body[Person], error) {
			people, err := c.LookUpPeople(ctx, c.Account())
			if err == nil && len(people) == 0 {
				err = errBadToken()
			}
			if err != nil {
				return nil, err
			}
			return reply(toPerson(people[0]), nil)
		})
	register(api, operation("find-people", http.MethodGet, "/people", "Search the directory"),
		func(ctx context.Context, c *messaging.Client, in *struct {
			Search string `query:"search" maxLength:"254" doc:"Part of a name or an email address."`
		},
		) (*body[List[Person]], error) {
			people, err := c.FindPeople(ctx, in.Search)
			return reply(toList(people, toPerson), err)
		})
	register(api, operation("list-spaces", http.MethodGet, "/spaces", "List the spaces, the most recently active first"),
		func(ctx context.Context, c *messaging.Client, _ *struct{}) (*body[List[Space]], error) {
			spaces, err := c.Spaces(ctx)
			return reply(toList(spaces, toSpace), err)
		})
	register(api, operation("create-space", http.MethodPost, "/spaces", "Create a group, or open a direct space"), createSpace)
	register(api, operation("get-space", http.MethodGet, "/spaces/{space}", "Get a space"),
		func(ctx context.Context, c *messaging.Client, in *InSpace) (*body[Space], error) {
			_, info, err := in.open(ctx, c)
			return reply(toSpace(info), err)
		})
	registerInSpace(api, operation("list-members", http.MethodGet, "/spaces/{space}/members", "List the members"),
		func(ctx context.Context, space *messaging.Space, _ *InSpace) (*body[List[Member]], error) {
			members, err := space.Members().List(ctx)
			return reply(toList(members, func(m messaging.Member) Member { return Member{m.Account, m.Moderator, m.AddedBy} }), err)
		})
	const member = "/spaces/{space}/members/{account}"
	registerCall(api, operation("add-member", http.MethodPut, member, "Add a member to a group"),
		changeMember(func(m messaging.Members, ctx context.Context, account string) error { return m.Add(ctx, account) }))
	registerCall(api, operation("remove-member", http.MethodDelete, member, "Remove a member from a group"), changeMember(messaging.Members.Remove))
}

func createSpace(ctx context.Context, c *messaging.Client, in *body[NewSpace]) (_ *body[Space], err error) {
	var space *messaging.Space
	switch s := in.Body; {
	case s.Peer == "":
		if err = checkAccounts(s.Members...); err == nil {
			space, err = c.CreateGroup(ctx, messaging.Group{Title: s.Title, Members: s.Members, Moderated: s.Moderated})
		}
	case s.Title != "" || len(s.Members) > 0:
		err = wire.Errorf(wire.CodeBadRequest, "a direct space has a peer, and neither a title nor members")
	default:
		if err = checkAccounts(s.Peer); err == nil {
			space, err = c.OpenDirect(ctx, s.Peer)
		}
	}
	if err != nil {
		return nil, err
	}
	info, err := space.Info(ctx)
	return reply(toSpace(info), err)
}

type inMember struct {
	InSpace
	Account string `path:"account" maxLength:"320"`
}

func changeMember(change func(messaging.Members, context.Context, string) error) func(context.Context, *call, *inMember) (*struct{}, error) {
	return func(ctx context.Context, c *call, in *inMember) (*struct{}, error) {
		if err := checkAccounts(in.Account); err != nil {
			return nil, err
		}
		if c.restricted && in.Account != c.client.Account() { // any token may leave
			return nil, wire.Errorf(wire.CodeInsufficientScope, "%s", token.DescribeMissingScope(token.ScopeMembers))
		}
		space, info, err := in.open(ctx, c.client)
		if err != nil {
			return nil, err
		}
		if info.Peer != "" {
			return nil, wire.Errorf(wire.CodeBadRequest, "the members of a direct space cannot change")
		}
		return nil, change(space.Members(), ctx, in.Account)
	}
}

func registerWebhooks(api huma.API) {
	register(api, operation("list-webhooks", http.MethodGet, "/webhooks", "List the webhooks of this token"),
		func(ctx context.Context, c *messaging.Client, _ *struct{}) (*body[List[messaging.Webhook]], error) {
			webhooks, err := c.Webhooks().List(ctx)
			return reply(List[messaging.Webhook]{Items: webhooks}, err)
		})
	register(api, operation("create-webhook", http.MethodPost, "/webhooks", "Register a webhook"),
		func(ctx context.Context, c *messaging.Client, in *body[wire.NewWebhook]) (*body[messaging.Webhook], error) {
			return reply(c.Webhooks().Create(ctx, messaging.Webhook{URL: in.Body.URL, Events: in.Body.Events, Space: in.Body.Space}))
		})
	register(api, operation("delete-webhook", http.MethodDelete, "/webhooks/{webhook}", "Delete a webhook"),
		func(ctx context.Context, c *messaging.Client, in *struct {
			Webhook string `path:"webhook" pattern:"^[a-z0-9_]{1,64}$"`
		},
		) (*struct{}, error) {
			return nil, c.Webhooks().Delete(ctx, in.Webhook)
		})
}
