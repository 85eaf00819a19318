package messaging

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Draft is the content of a message to send.
type Draft struct {
	// ID makes a send idempotent across calls and restarts: 16 to 64 letters, digits, "-" or "_", unique
	// in the space. The default is a random one.
	ID       string
	Text     string   // Markdown; <@ACCOUNT> marks a mention
	Mentions []string // accounts to notify, which the appliance sees; nil: those that Text mentions outside code
	Thread   int64    // sequence number of the message to reply to
	Meeting  string   // URL of a meeting that members are invited to join
	Files    []File   // at most ten, each stored by Space.Upload
}

func (d Draft) plaintext() envelope.Message {
	return envelope.Message{Text: d.Text, Mentions: d.Mentions, Meeting: d.Meeting, Files: encodeFiles(d.Files)}
}

// Kind tells text messages from the appliance's notices.
type Kind string

// Values of Kind.
const (
	Text   Kind = wire.Text
	Joined Kind = wire.Joined
	Left   Kind = wire.Left
)

// Message is the state of a message.
type Message struct {
	Space    string
	Sequence int64 // position in the space
	Version  int64 // of the space at the last change of this message
	ID       string
	Kind     Kind
	Sender   string
	Created  time.Time
	Thread   int64 // sequence number of the message that it replies to
	Replies  int64
	Revision int64 // number of edits
	Deleted  bool
	// DeletedByRule reports whether a rule of data loss prevention has deleted it.
	DeletedByRule bool

	Text      string
	Meeting   string
	Files     []File
	Accounts  []string            // that are mentioned, or that joined or left
	Reactions map[string][]string // accounts by emoji
	// ChangedBy maps each account of a notice to the member who added or removed it, according to the
	// KMS. Sender is that member, or empty if there are several.
	ChangedBy map[string]string
	// Webhook is set if an incoming webhook sent the message. Sender is then no account.
	Webhook *WebhookSender
	// Err wraps ErrUnreadable if the content cannot be decrypted.
	Err error

	// OmittedAccounts is the number of further accounts that joined or left a space of over 1000 members.
	OmittedAccounts int
}

func messageContext(resource string, m wire.Message) envelope.Context {
	return envelope.Context{Purpose: envelope.ForMessage, Resource: resource, Sender: m.Sender, Message: m.ID, Thread: m.Thread, Revision: m.Revision}
}

func reactionsContext(resource, sender string, target Message) envelope.Context {
	return envelope.Context{Purpose: envelope.ForReactions, Resource: resource, Sender: sender, Message: target.Sender + "/" + target.ID}
}

func isNotice(m wire.Message) bool { return m.Kind == wire.Joined || m.Kind == wire.Left }

// decrypter turns the stored messages of a space into Messages.
type decrypter struct {
	client       *Client
	changes      *changeLog
	id, resource string
	copies       reactionCopies
}

func (s *Space) newDecrypter() decrypter {
	return decrypter{client: s.client, changes: s.changes, id: s.id, resource: s.resource}
}

// decrypt is decryptAll for one message.
func (d decrypter) decrypt(ctx context.Context, m wire.Message) (Message, error) {
	messages, err := d.decryptAll(ctx, []wire.Message{m})
	if err != nil {
		return Message{}, err
	}
	return messages[0], nil
}

// decryptAll fails only if the KMS cannot be asked. It fetches the member changes once for all notices.
func (d decrypter) decryptAll(ctx context.Context, stored []wire.Message) (messages []Message, err error) {
	if len(stored) > 1 {
		d.client.keys.prefetchMessageKeys(ctx, stored)
	}
	if slices.ContainsFunc(stored, isNotice) {
		if d.changes, err = d.changes.fetchForNotices(ctx, d.client.keys.kms, d.client.keys.policy, d.resource, stored); err != nil {
			return nil, err
		}
	}
	messages = make([]Message, len(stored))
	for i, m := range stored {
		if messages[i], err = d.openMessage(ctx, m); err != nil {
			return nil, err
		}
	}
	return messages, nil
}

func (d decrypter) openMessage(ctx context.Context, m wire.Message) (_ Message, err error) {
	out := Message{
		Space: d.id, Sequence: m.Sequence, Version: m.Version, ID: m.ID, Kind: Kind(m.Kind), Sender: m.Sender, Created: m.Created,
		Thread: m.Thread, Replies: m.Replies, Revision: m.Revision, Deleted: m.DeletedBy != "", DeletedByRule: m.DeletedByRule,
	}
	if m.Kind != wire.Text {
		out.Accounts, out.OmittedAccounts = m.Accounts, m.Omitted
	} else if m.Content == nil && !out.Deleted {
		out.Err = fmt.Errorf("%w: the content is missing", ErrUnreadable)
	}
	if isNotice(m) {
		d.changes.attributeNotice(&out)
	}
	if m.Content != nil {
		var content envelope.Message
		switch err := d.client.keys.open(ctx, messageContext(d.resource, m), *m.Content, &content); {
		case errors.Is(err, ErrUnreadable):
			out.Err = err
		case err != nil:
			return out, err
		default:
			out.Text, out.Accounts, out.Meeting = content.Text, content.Mentions, content.Meeting
			out.Files, out.Webhook = decodeFiles(content.Files), (*WebhookSender)(content.Webhook)
		}
	}
	out.Reactions, err = d.collectReactions(ctx, m)
	return out, err
}

func (s *Space) messagePath(sequence int64) string {
	return fmt.Sprintf("%s/messages/%d", s.path(), sequence)
}

// Send sends a message and returns once it is durable. Messages are stored in the order of their
// Send calls if each is made after the previous one has returned.
func (s *Space) Send(ctx context.Context, draft Draft) (Message, error) {
	if len(draft.Files) > wire.MaxFiles {
		return Message{}, fmt.Errorf("messaging: a message has at most %d files", wire.MaxFiles)
	}
	draft.Mentions = draft.listMentions()
	id := cmp.Or(draft.ID, rand.Text())
	var stored wire.Message
	in := envelope.Context{Purpose: envelope.ForMessage, Message: id, Thread: draft.Thread}
	if err := s.write(ctx, in, draft.plaintext(), func(sealed wire.Sealed, epoch int64) error {
		request := wire.NewMessage{ID: id, Epoch: epoch, Thread: draft.Thread, Content: sealed, Mentions: draft.Mentions, Files: listUploads(draft.Files)}
		if answered, err := s.client.sends.send(ctx, s.ID(), request, &stored); answered {
			return err
		}
		return s.client.api.do(ctx, http.MethodPost, s.path()+"/messages", request, &stored)
	}); err != nil {
		return Message{}, err
	}
	return s.newDecrypter().decrypt(ctx, stored)
}

// Edit replaces the content of the account's own message; the draft's ID, Thread and Files are
// ignored. It fails with the code "conflict" if the message has been edited since it was read.
func (s *Space) Edit(ctx context.Context, m Message, draft Draft) (Message, error) {
	draft.Files, draft.Mentions = m.Files, draft.listMentions()
	var stored wire.Message
	in := envelope.Context{Purpose: envelope.ForMessage, Message: m.ID, Thread: m.Thread, Revision: m.Revision + 1}
	if err := s.write(ctx, in, draft.plaintext(), func(sealed wire.Sealed, epoch int64) error {
		request := wire.Edit{Epoch: epoch, Revision: in.Revision, Content: sealed, Mentions: draft.Mentions}
		return s.client.api.do(ctx, http.MethodPut, s.messagePath(m.Sequence), request, &stored)
	}); err != nil {
		return Message{}, err
	}
	return s.newDecrypter().decrypt(ctx, stored)
}

// Delete removes the content of the account's own message or, for a moderator, of any message.
func (s *Space) Delete(ctx context.Context, sequence int64) error {
	return s.client.api.call(ctx, http.MethodDelete, s.messagePath(sequence), nil, nil)
}

// React replaces the account's reactions to a message. Without emoji it removes them.
func (s *Space) React(ctx context.Context, m Message, emoji ...string) error {
	path := s.messagePath(m.Sequence) + "/reactions"
	if len(emoji) == 0 {
		return s.client.api.call(ctx, http.MethodPut, path, wire.Replacement{}, nil)
	}
	return s.write(ctx, reactionsContext(s.resource, s.client.account, m), envelope.Reactions{Emoji: emoji}, func(sealed wire.Sealed, epoch int64) error {
		return s.client.api.do(ctx, http.MethodPut, path, wire.Replacement{Epoch: epoch, Content: &sealed}, nil)
	})
}

// Message returns one message.
func (s *Space) Message(ctx context.Context, sequence int64) (Message, error) {
	var stored wire.Message
	if err := s.client.api.call(ctx, http.MethodGet, s.messagePath(sequence), nil, &stored); err != nil {
		return Message{}, err
	}
	return s.newDecrypter().decrypt(ctx, stored)
}

// Page selects messages. The zero value selects the latest 50 that are not replies.
type Page struct {
	Thread int64 // selects the replies to this sequence number
	Before int64 // selects the last messages before this sequence number
	After  int64 // selects the first messages after this sequence number
	Limit  int   // at most 200
}

// History returns messages in ascending order, and whether more exist beyond the page.
func (s *Space) History(ctx context.Context, page Page) (messages []Message, more bool, err error) {
	var stored wire.Messages
	path := fmt.Sprintf("%s/messages?thread=%d&before=%d&after=%d&limit=%d", s.path(), page.Thread, page.Before, page.After, cmp.Or(page.Limit, 50))
	if err := s.client.api.call(ctx, http.MethodGet, path, nil, &stored); err != nil {
		return nil, false, err
	}
	if messages, err = s.newDecrypter().decryptAll(ctx, stored.Messages); err != nil {
		return nil, false, err
	}
	return messages, stored.More, nil
}
