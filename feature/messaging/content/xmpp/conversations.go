package xmpp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/kms/xmppcommand"
)

// Contacts can start this many conversations with one user at once, and one contact this many with users.
const (
	startBurst    = 20
	startInterval = time.Hour
)

// conversation is a direct space whose members and addresses have been verified.
type conversation struct {
	xmpplink.Conversation
	route
	resource kmswire.Resource
}

// route holds the addresses of a conversation.
type route struct{ user, contact xmppaddr.JID }

// conversationStore reads and writes conversations at the appliance, and checks its answers with the KMS.
type conversationStore struct {
	env      content.Env
	settings settings
	starts   *ratelimit.Keyed[string, rate.Limiter] // by account; only the queue of stanzas starts conversations
	logging  rate.Sometimes

	refused, undelivered atomic.Int64 // since the last report
}

func newConversationStore(env content.Env, s settings) *conversationStore {
	return &conversationStore{
		env: env, settings: s, logging: rate.Sometimes{Interval: time.Minute},
		starts: ratelimit.NewBuckets[string](maxLimiterKeys, rate.Every(startInterval), startBurst),
	}
}

func (s *conversationStore) logFailure(ctx context.Context, action string, err error) {
	if err != nil && ctx.Err() == nil {
		s.logging.Do(func() { s.env.Log.Warn("XMPP gateway operation failed", "operation", action, "err", err) })
	}
}

// findRefusal returns nil if there is no error, or if another attempt may succeed.
func findRefusal(err error) *stanzaError {
	if refusal, ok := errors.AsType[*stanzaError](err); ok {
		return refusal
	}
	problem, ok := errors.AsType[*wire.Problem](err)
	switch {
	case contentlink.HasCode(err, wire.CodeTooLarge):
		return errTooLarge
	case errors.Is(err, content.ErrUnreadable), ok && problem.Status < 500 && problem.Code != wire.CodeStaleEpoch && problem.Code != wire.CodeRateLimited:
		return errNoRecipient
	}
	return nil
}

func (s *conversationStore) runCommand(ctx context.Context, name string, in xmppcommand.Input, out any) error {
	input, _ := json.Marshal(in) // it has only strings
	output, err := s.env.Keys.KMS().RunCommand(ctx, kmswire.Command{Name: name, Token: kmswire.NewBearer(confirmation.NoBearer), Input: string(input)})
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(output), out)
}

// selectUser returns the request for the address of an account.
func (s *conversationStore) selectUser(account string) issuer.Address {
	return issuer.Address{ID: strings.TrimSuffix(account, "@"+s.env.Domain)}
}

func (s *conversationStore) lookUpUser(ctx context.Context, request issuer.Address) (answer issuer.Address, err error) {
	if request.Email == "" && !issuer.IsAccountID(request.ID) {
		return answer, errNoRecipient
	}
	err = s.runCommand(ctx, xmppcommand.LookUpAddress, xmppcommand.Input{ID: request.ID, Email: request.Email}, &answer)
	if err == nil && (answer.ID == "" || answer.Email == "") {
		return answer, errNoRecipient
	}
	return answer, err
}

// fetchResource refuses a space that the appliance has attributed to the wrong pair.
func (s *conversationStore) fetchResource(ctx context.Context, c xmpplink.Conversation) (kmswire.Resource, error) {
	r, err := s.env.Keys.FetchResource(ctx, c.Space)
	isOfPair := r.Fixed && len(r.Authorizations) == 2 && content.IsMember(r, c.User) && content.IsMember(r, c.Contact)
	if err == nil && (!isOfPair || !xmppaddr.IsContact(c.Contact) || c.User == c.Contact) {
		err = fmt.Errorf("%w: the KMS lists other members", content.ErrUnreadable)
	}
	return r, err
}

// openConversation asks the KMS each time, so that nothing is forwarded after consent has ended.
func (s *conversationStore) openConversation(ctx context.Context, user issuer.Address, contact string, mayStart bool) (c conversation, err error) {
	if c.contact, err = xmppaddr.ParseAccount(contact); err != nil {
		return c, errAddress
	}
	if user, err = s.lookUpUser(ctx, user); err != nil {
		return c, err
	}
	c.user, c.Pair = s.settings.MapEmail(user.Email), xmpplink.Pair{User: wire.AccountName(user.ID, s.env.Domain), Contact: contact}
	found, err := xmpplink.FindConversation.Call(ctx, s.env.Core, c.Pair)
	if err == nil && found.Space == "" {
		if !mayStart {
			return c, errNoRecipient
		}
		found, err = s.startConversation(ctx, c.Pair)
	}
	if err != nil {
		return c, err
	}
	c.Space, c.Epoch = found.Space, found.Epoch
	c.resource, err = s.fetchResource(ctx, c.Conversation)
	return c, err
}

// checkRoute decides whether stanzas may be sent. A server closes the stream after an invalid sender.
func (s *conversationStore) checkRoute(r route) error {
	if parsed, err := xmppaddr.Parse(r.user.String()); err != nil || parsed != r.user {
		return errAddress
	} else if !s.settings.Allows(r.contact) {
		return errDomain
	}
	return nil
}

func (s *conversationStore) startConversation(ctx context.Context, p xmpplink.Pair) (xmpplink.Conversation, error) {
	c := xmpplink.Conversation{Pair: p}
	if !hasToken(s.starts, p.Contact) || !hasToken(s.starts, p.User) {
		return c, errRate
	}
	if err := s.runCommand(ctx, xmppcommand.CreateConversation, xmppcommand.Input{User: p.User, Contact: p.Contact}, &c.Space); err != nil {
		return c, err
	}
	// Attempts during an outage of the KMS are free.
	takeToken(s.starts, p.Contact)
	takeToken(s.starts, p.User)
	return xmpplink.CreateConversation.Call(ctx, s.env.Core, c)
}

func (s *conversationStore) findMessage(ctx context.Context, c conversation, id string) (*wire.Message, error) {
	return xmpplink.FindMessage.Call(ctx, s.env.Core, xmpplink.Incoming{Conversation: c.Conversation, ID: id})
}

func (s *conversationStore) postMessage(ctx context.Context, c conversation, post xmpplink.Incoming, plaintext any) error {
	post.Conversation, post.Content.Key = c.Conversation, c.resource.Current.String()
	key, err := s.env.Keys.SpaceKey(ctx, c.Space, post.Content.Key)
	if err != nil {
		return err
	}
	defer clear(key)
	in := envelope.Context{Purpose: envelope.ForMessage, Resource: c.resource.URI.String(), Key: post.Content.Key, Sender: c.Contact, Message: post.ID, Revision: post.Revision}
	if post.Content.Data, err = envelope.Seal(key, in, plaintext); err != nil {
		return err
	}
	_, err = xmpplink.PostMessage.Call(ctx, s.env.Core, post)
	return err
}

// reportFailure tells the user, once for each revision, that a message was not delivered.
func (s *conversationStore) reportFailure(ctx context.Context, c conversation, failed wire.Message, cause *stanzaError) error {
	err := s.postMessage(ctx, c, xmpplink.Incoming{ID: deriveMessageID("error", formatStanzaID(failed)), Undelivered: failed.Sequence}, map[string]any{
		"text":        strings.TrimSpace(defuseMarkup(fmt.Sprintf("Your message was not delivered (%s). %s", cause.condition, cause.text))),
		"undelivered": map[string]string{"condition": cause.condition, "detail": cause.text},
		"quote":       map[string]any{"sequence": failed.Sequence, "thread": failed.Thread, "sender": failed.Sender, "id": failed.ID},
	})
	if err == nil {
		s.undelivered.Add(1)
	}
	return err
}
