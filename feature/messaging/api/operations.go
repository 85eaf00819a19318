package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

// Operation describes an operation for Register.
func Operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary}
}

// InSpace is the input of an operation on a space.
type InSpace struct {
	Space string `path:"space" maxLength:"36"`
}

// InMessage is the input of an operation on a message.
type InMessage struct {
	InSpace
	Sequence int64 `path:"sequence" minimum:"1"`
}

// Paged limits the size of a list.
type Paged struct {
	Limit int `query:"limit" minimum:"1" maximum:"200" default:"50"`
}

type spaceWith[T any] struct {
	InSpace
	Body T
}

type messageWith[T any] struct {
	InMessage
	Body T
}

// replyWithSpace adds the retention period to a local space.
func (s *Server) replyWithSpace(ctx context.Context, space wire.Space, err error) (*Body[wire.Space], error) {
	list := []wire.Space{space}
	if err == nil && s.cfg.AttachRetention != nil {
		err = s.cfg.AttachRetention(ctx, list)
	}
	return Reply(list[0], err)
}

func (s *Server) registerSpaces() {
	service := s.cfg.Service
	Register(s, Operation("list-spaces", http.MethodGet, "/spaces", "List your spaces"),
		func(ctx context.Context, actor string, in *struct {
			Paged
			After string `query:"after" maxLength:"36" doc:"ID of the last space on the previous page."`
		},
		) (*Body[wire.Spaces], error) {
			local, err := service.Spaces.List(ctx, actor, in.After, in.Limit)
			if err == nil && s.cfg.AttachRetention != nil {
				err = s.cfg.AttachRetention(ctx, local.Spaces)
			}
			if err != nil {
				return nil, err
			}
			page, err := s.cfg.Federation.MergeSpaces(ctx, actor, local, in.After, in.Limit)
			page.Whiteboards = s.hasWhiteboards(actor)
			if err == nil && s.cfg.ReadRetentionDays != nil {
				page.RetentionDays, err = s.cfg.ReadRetentionDays(ctx, wire.DomainOf(actor))
			}
			return Reply(page, err)
		})
	Register(s, Operation("create-space", http.MethodPost, "/spaces", "Register a space, or find the direct space with an account"),
		func(ctx context.Context, actor string, in *Body[wire.NewSpace]) (*Body[wire.Space], error) {
			if err := s.cfg.Federation.CheckAdmission(ctx, actor, "", wire.MemberChange{Add: in.Body.Members}); err != nil {
				return nil, err
			}
			space, found, err := s.cfg.Federation.FindDirect(ctx, actor, in.Body)
			if err != nil || found {
				return Reply(space, err)
			}
			err = s.cfg.GuardMembers(ctx, actor, in.Body.ID, in.Body.Members, func() (err error) {
				space, err = service.Spaces.WithOwner(CallerOf(ctx).Claims.Owner).Create(ctx, actor, in.Body)
				return err
			})
			return s.replyWithSpace(ctx, space, err)
		})
	Register(s, Operation("get-space", http.MethodGet, "/spaces/{space}", "Get a space"),
		func(ctx context.Context, actor string, in *InSpace) (*Body[wire.Space], error) {
			space, err := service.Spaces.Get(ctx, actor, in.Space)
			return s.replyWithSpace(ctx, space, err)
		})
	Register(s, Operation("set-title", http.MethodPut, "/spaces/{space}/title", "Replace the title of a group"),
		func(ctx context.Context, actor string, in *spaceWith[wire.Replacement]) (*struct{}, error) {
			return nil, service.Spaces.SetTitle(ctx, actor, in.Space, in.Body)
		})
	Register(s, Operation("configure-space", http.MethodPatch, "/spaces/{space}/settings", "Set your read position or notification setting"),
		func(ctx context.Context, actor string, in *spaceWith[wire.Settings]) (*struct{}, error) {
			return nil, service.Spaces.Configure(ctx, actor, in.Space, in.Body)
		})
	Register(s, Operation("mark-thread", http.MethodPatch, "/spaces/{space}/settings/read", "Mark one thread as read or unread"),
		func(ctx context.Context, actor string, in *spaceWith[wire.ReadMark]) (*struct{}, error) {
			return nil, service.Spaces.MarkThread(ctx, actor, in.Space, in.Body)
		})
	Register(s, Operation("list-members", http.MethodGet, "/spaces/{space}/members", "List the members to which the server delivers"),
		func(ctx context.Context, actor string, in *struct {
			InSpace
			Summary bool  `query:"summary" doc:"Omit the members."`
			Read    int64 `query:"read" minimum:"0" doc:"With summary: count the readers of this sequence number."`
			Digest  bool  `query:"digest" doc:"With summary: compute the digest also above 1000 members."`

			Known string `query:"known" doc:"Omits the members that you have: the 8-byte digests of 1 to 256 parts of your list, in base64url without padding. A member's part is the first 2 bytes, big-endian, of the SHA-256 of its account, modulo the number of parts. A digest is the XOR of the first 8 bytes of the SHA-256 of each member's 'ACCOUNT ROLE READ'."`
		},
		) (*Body[wire.Members], error) {
			if in.Summary {
				return Reply(service.Members.Summarize(ctx, actor, in.Space, in.Read, in.Digest))
			}
			list, err := service.Members.List(ctx, actor, in.Space)
			if err == nil && in.Known != "" {
				err = list.OmitKnown(in.Known)
			}
			return Reply(list, err)
		})
	Register(s, Operation("list-member-times", http.MethodGet, "/spaces/{space}/members/times", "List when accounts last joined or left"),
		func(ctx context.Context, actor string, in *InSpace) (*Body[wire.MemberTimes], error) {
			return Reply(service.Members.ListTimes(ctx, actor, in.Space))
		})
	Register(s, Operation("announce-confirmation", http.MethodPost, "/spaces/{space}/members/confirmation", "Announce that you have confirmed the members at the KMS"),
		func(ctx context.Context, actor string, in *InSpace) (*struct{}, error) {
			return nil, service.Members.AnnounceConfirmation(ctx, actor, in.Space)
		})
	Register(s, Operation("change-members", http.MethodPatch, "/spaces/{space}/members", "Add, promote or remove members"),
		func(ctx context.Context, actor string, in *spaceWith[wire.MemberChange]) (*struct{}, error) {
			if err := checkMemberScope(CallerOf(ctx), in.Body); err != nil {
				return nil, err
			}
			if err := s.cfg.Federation.CheckAdmission(ctx, actor, in.Space, in.Body); err != nil {
				return nil, err
			}
			return nil, s.cfg.GuardMembers(ctx, actor, in.Space, in.Body.Add, func() error {
				return service.Members.WithOwner(CallerOf(ctx).Claims.Owner).Change(ctx, actor, in.Space, in.Body)
			})
		})
}

func (s *Server) registerMessages() {
	messages := s.cfg.Service.Messages
	const collection, item = "/spaces/{space}/messages", "/spaces/{space}/messages/{sequence}"
	Register(s, Operation("list-messages", http.MethodGet, collection, "List messages; by default the latest that are not replies"),
		func(ctx context.Context, actor string, in *struct {
			InSpace
			Paged
			Thread int64 `query:"thread" minimum:"0" doc:"List the replies to this sequence number."`
			Before int64 `query:"before" minimum:"0" doc:"List the last messages before this sequence number."`
			After  int64 `query:"after" minimum:"0" doc:"List the first messages after this sequence number."`
		},
		) (*Body[wire.Messages], error) {
			return Reply(messages.List(ctx, actor, in.Space, spaces.Range{Thread: in.Thread, Before: in.Before, After: in.After, Limit: in.Limit}))
		})
	Register(s, Operation("list-changes", http.MethodGet, "/spaces/{space}/changes", "List the messages that were added or changed after a version"),
		func(ctx context.Context, actor string, in *struct {
			InSpace
			Paged
			After int64 `query:"after" minimum:"0"`
		},
		) (*Body[wire.Messages], error) {
			return Reply(messages.Changes(ctx, actor, in.Space, in.After, in.Limit))
		})
	Register(s, Operation("list-history", http.MethodGet, "/spaces/{space}/history", "List all messages, replies included, by sequence number"),
		func(ctx context.Context, actor string, in *struct {
			InSpace
			Paged
			After int64 `query:"after" minimum:"0"`
		},
		) (*Body[wire.Messages], error) {
			return Reply(messages.ListAll(ctx, actor, in.Space, in.After, in.Limit))
		})
	Register(s, Operation("send-message", http.MethodPost, collection, "Send a message"),
		func(ctx context.Context, actor string, in *spaceWith[wire.NewMessage]) (*Body[wire.Message], error) {
			return Reply(messages.Send(ctx, actor, in.Space, in.Body))
		})
	Register(s, Operation("get-message", http.MethodGet, item, "Get a message"),
		func(ctx context.Context, actor string, in *InMessage) (*Body[wire.Message], error) {
			return Reply(messages.Get(ctx, actor, in.Space, in.Sequence))
		})
	Register(s, Operation("edit-message", http.MethodPut, item, "Edit your message"),
		func(ctx context.Context, actor string, in *messageWith[wire.Edit]) (*Body[wire.Message], error) {
			return Reply(messages.Edit(ctx, actor, in.Space, in.Sequence, in.Body))
		})
	Register(s, Operation("delete-message", http.MethodDelete, item, "Delete a message"),
		func(ctx context.Context, actor string, in *InMessage) (*Body[wire.Message], error) {
			return Reply(messages.Delete(ctx, actor, in.Space, in.Sequence))
		})
	Register(s, Operation("set-reactions", http.MethodPut, item+"/reactions", "Replace your reactions to a message"),
		func(ctx context.Context, actor string, in *messageWith[wire.Replacement]) (*Body[wire.Message], error) {
			return Reply(messages.React(ctx, actor, in.Space, in.Sequence, in.Body))
		})
	Register(s, Operation("list-reactions", http.MethodGet, item+"/reactions", "List the reactions that a message does not carry, as changes after a version"),
		func(ctx context.Context, actor string, in *struct {
			InMessage
			After int64 `query:"after" minimum:"0"`
		},
		) (*Body[wire.ReactionChanges], error) {
			return Reply(messages.ListReactions(ctx, actor, in.Space, in.Sequence, in.After))
		})
}
