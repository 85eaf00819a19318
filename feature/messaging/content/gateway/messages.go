package gateway

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Message is a decrypted message.
type Message struct {
	Space      string              `json:"space"`
	Sequence   int64               `json:"sequence"`
	Kind       string              `json:"kind" enum:"text,joined,left"`
	Sender     string              `json:"sender"`
	Created    time.Time           `json:"created"`
	Text       string              `json:"text" doc:"Markdown."`
	Thread     int64               `json:"thread,omitempty"`
	Replies    int64               `json:"replies,omitempty"`
	Revision   int64               `json:"revision,omitempty"`
	Accounts   []string            `json:"accounts,omitempty" doc:"Accounts that are mentioned, or that joined or left."`
	ChangedBy  map[string]string   `json:"changedBy,omitempty" doc:"The member who added or removed each account, according to the KMS. If they differ, sender is empty."`
	Meeting    string              `json:"meeting,omitempty"`
	Files      []File              `json:"files,omitempty"`
	Reactions  map[string][]string `json:"reactions,omitempty" doc:"Accounts by emoji."`
	Deleted    bool                `json:"deleted,omitempty"`
	Unreadable bool                `json:"unreadable,omitempty" doc:"The content fails authentication."`

	Webhook *wire.WebhookSender `json:"webhook,omitempty" doc:"Set if an incoming webhook is the sender."`
}

// NewMessage is a message to send.
type NewMessage struct {
	Text   string `json:"text" minLength:"1" doc:"Markdown. <@ACCOUNT> mentions an account."`
	Thread int64  `json:"thread,omitempty" minimum:"0" doc:"Sequence number of the message to reply to."`
	ID     string `json:"id,omitempty" pattern:"^[A-Za-z0-9_-]{16,64}$" doc:"Repeating it returns the stored message."`
}

// Edit replaces the text of a message.
type Edit struct {
	Text string `json:"text" minLength:"1"`
}

// Reactions are all reactions of the account to a message.
type Reactions struct {
	Emoji []string `json:"emoji" maxItems:"20"`
}

// InMessage is the input of an operation on a message.
type InMessage struct {
	InSpace
	Sequence int64 `path:"sequence" minimum:"1"`
}

type messageWith[T any] struct {
	InMessage
	Body T
}

func newDraft(text string) messaging.Draft {
	draft := messaging.Draft{Text: text}
	for _, match := range wire.MentionSyntax.FindAllStringSubmatch(text, -1) {
		draft.Mentions = append(draft.Mentions, match[1])
	}
	draft.Mentions = slices.Compact(slices.Sorted(slices.Values(draft.Mentions)))
	return draft
}

func toMessage(m messaging.Message) Message {
	return Message{
		Space: m.Space, Sequence: m.Sequence, Kind: string(m.Kind), Sender: m.Sender, ChangedBy: m.ChangedBy, Created: m.Created, Text: m.Text, Thread: m.Thread,
		Replies: m.Replies, Revision: m.Revision, Accounts: m.Accounts, Meeting: m.Meeting, Reactions: m.Reactions, Deleted: m.Deleted,
		Webhook:    (*wire.WebhookSender)(m.Webhook),
		Unreadable: m.Err != nil, Files: toList(m.Files, func(f messaging.File) File { return File{f.ID, f.Name, f.Type, f.Size} }).Items,
	}
}

func replyMessage(m messaging.Message, err error) (*body[Message], error) {
	return reply(toMessage(m), err)
}

const messagesPath, messagePath = "/spaces/{space}/messages", "/spaces/{space}/messages/{sequence}"

func registerMessages(api huma.API) {
	registerInSpace(api, operation("list-messages", http.MethodGet, messagesPath, "List messages in ascending order; by default the latest that are not replies"),
		func(ctx context.Context, space *messaging.Space, in *struct {
			InSpace
			Thread int64 `query:"thread" minimum:"0" doc:"List the replies to this sequence number."`
			Before int64 `query:"before" minimum:"0"`
			After  int64 `query:"after" minimum:"0"`
			Limit  int   `query:"limit" minimum:"1" maximum:"200" default:"50"`
		},
		) (*body[List[Message]], error) {
			messages, more, err := space.History(ctx, messaging.Page{Thread: in.Thread, Before: in.Before, After: in.After, Limit: in.Limit})
			return reply(List[Message]{toList(messages, toMessage).Items, more}, err)
		})
	registerInSpace(api, operation("send-message", http.MethodPost, messagesPath, "Send a message"),
		func(ctx context.Context, space *messaging.Space, in *struct {
			InSpace
			Body NewMessage
		},
		) (*body[Message], error) {
			draft := newDraft(in.Body.Text)
			draft.ID, draft.Thread = in.Body.ID, in.Body.Thread
			return replyMessage(space.Send(ctx, draft))
		})
	registerInSpace(api, operation("get-message", http.MethodGet, messagePath, "Get a message"),
		func(ctx context.Context, space *messaging.Space, in *InMessage) (*body[Message], error) {
			return replyMessage(space.Message(ctx, in.Sequence))
		})
	registerInSpace(api, operation("edit-message", http.MethodPut, messagePath, "Edit a message of the account"),
		func(ctx context.Context, space *messaging.Space, in *messageWith[Edit]) (*body[Message], error) {
			m, err := space.Message(ctx, in.Sequence)
			if err != nil {
				return nil, err
			}
			draft := newDraft(in.Body.Text)
			draft.Meeting = m.Meeting
			return replyMessage(space.Edit(ctx, m, draft))
		})
	registerInSpace(api, operation("delete-message", http.MethodDelete, messagePath, "Delete a message"),
		func(ctx context.Context, space *messaging.Space, in *InMessage) (*struct{}, error) {
			return nil, space.Delete(ctx, in.Sequence)
		})
	registerInSpace(api, operation("set-reactions", http.MethodPut, messagePath+"/reactions", "Replace the account's reactions to a message"),
		func(ctx context.Context, space *messaging.Space, in *messageWith[Reactions]) (*struct{}, error) {
			m, err := space.Message(ctx, in.Sequence)
			if err != nil {
				return nil, err
			}
			return nil, space.React(ctx, m, in.Body.Emoji...)
		})
	register(api, operation("search", http.MethodGet, "/search", "Search, if the organization has enabled it"),
		func(ctx context.Context, c *messaging.Client, in *struct {
			Text   string    `query:"text" required:"true" maxLength:"1024"`
			Space  string    `query:"space" maxLength:"36"`
			Before time.Time `query:"before" doc:"For the next page, the time of the last message."`
		},
		) (*body[List[Message]], error) {
			results, err := c.Search(ctx, messaging.Query{Text: in.Text, Space: in.Space, Before: in.Before})
			list := toList(results.Hits, func(h messaging.Hit) Message { return toMessage(h.Message) })
			list.More = !results.Next.IsZero()
			return reply(list, err)
		})
}
