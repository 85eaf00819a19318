package xmpp

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/system/run"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// minUniqueID is the length from which a stanza's ID is taken to be random. Some clients count from 1
// in each session, and their repeated "ok" is no duplicate.
const minUniqueID = 16

// incoming is a contact's message, error or subscription request.
type incoming struct {
	header       component.Element // for a reply
	from, to     xmppaddr.JID
	id, replaces string
	randomID     string // of the stored message, if id cannot name it
	text         string
	failure      *stanzaError
	wantsReceipt bool
	arrived      time.Time
}

func parseFailure(message component.Element) *stanzaError {
	condition, text := message.FindChild(component.NSAccept, "error").ParseError()
	return &stanzaError{condition: fmt.Sprintf("%.40s", condition), text: fmt.Sprintf("%.200s", strings.Join(strings.Fields(text), " "))}
}

// deriveMessageID makes storing a stanza idempotent.
func deriveMessageID(kind, stanzaID string) string {
	digest := sha256.Sum256([]byte("sotto xmpp 1 " + kind + " " + stanzaID))
	return base64.RawURLEncoding.EncodeToString(digest[:24])
}

// retryDelivery waits only for the end of an outage. It returns any refusal at once, also a temporary
// one, because the stanzas of all other contacts are queued behind this one.
func (s *conversationStore) retryDelivery(ctx context.Context, deliver func() error) *stanzaError {
	for ; ctx.Err() == nil; run.Sleep(ctx, time.Second) {
		err := deliver()
		if refusal := findRefusal(err); err == nil || refusal != nil {
			return refusal
		}
		s.logFailure(ctx, "store a stanza", err)
		switch answer, fromKMS := errors.AsType[*kmswire.Error](err); {
		case contentlink.HasCode(err, wire.CodeRateLimited), fromKMS && answer.Status == kmswire.StatusTooMany:
			return errRate
		case fromKMS && answer.Status == kmswire.StatusBadRequest: // the user has just been disabled
			return errNoRecipient
		case fromKMS && answer.Status < kmswire.StatusReset:
			return errTemporary
		}
	}
	return errTemporary
}

// deliverTo can be repeated after an error.
func (in incoming) deliverTo(ctx context.Context, s *conversationStore) error {
	contact, err := xmppaddr.FormatAccount(in.from)
	if err != nil {
		return errAddress
	}
	c, err := s.openConversation(ctx, issuer.Address{Email: s.settings.FindEmail(in.to)}, contact, in.failure == nil && !s.settings.repliesOnly)
	switch {
	case err != nil:
	case in.header.Name == "presence":
		_, err = xmpplink.RequestPresence.Call(ctx, s.env.Core, c.Pair)
	case in.failure != nil:
		var failed *wire.Message
		id, _, _ := strings.Cut(in.id, ".") // see formatStanzaID
		if failed, err = s.findMessage(ctx, c, id); err == nil && failed != nil && failed.Sender == c.User {
			err = s.reportFailure(ctx, c, *failed, in.failure)
		}
	default:
		err = in.storeText(ctx, s, c)
	}
	return err
}

// storeText drops a duplicate. A correction of an unknown message becomes a new one.
func (in incoming) storeText(ctx context.Context, s *conversationStore, c conversation) error {
	id, plaintext := in.id, envelope.Message{Text: in.text}
	if in.replaces != "" {
		id = in.replaces
	}
	if len(id) < minUniqueID {
		return s.postMessage(ctx, c, xmpplink.Incoming{ID: in.randomID}, plaintext)
	}
	post := xmpplink.Incoming{ID: deriveMessageID("message", id)}
	stored, err := s.findMessage(ctx, c, post.ID)
	if err != nil {
		return err
	} else if stored == nil {
		return s.postMessage(ctx, c, post, plaintext)
	}
	switch previous, err := s.env.Keys.OpenMessage(ctx, c.Space, *stored); {
	case err != nil && !errors.Is(err, content.ErrUnreadable):
		return err
	case previous.Text == in.text:
		return nil
	case in.replaces != "" && stored.Content != nil:
		post.Sequence, post.Revision = stored.Sequence, stored.Revision+1
	default:
		post.ID = in.randomID
	}
	return s.postMessage(ctx, c, post, plaintext)
}
