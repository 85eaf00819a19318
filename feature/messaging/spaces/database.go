// Package spaces stores spaces, their members and their encrypted messages.
//
// Call [New]. Every operation takes the authenticated account and fails with a *wire.Problem if it
// is not allowed; a non-member cannot tell whether a space exists.
//
// Guarantees:
//   - An acknowledged message is durable, and is stored once however often it is repeated.
//   - Sequence numbers and versions are per space, and are assigned without gaps, except for the
//     versions that [SkipLostChanges] skips.
//   - Content is accepted only in the epoch for which the sender fetched the key.
//
// The member list only routes ciphertext: the KMS decides who gets keys.
package spaces

import (
	"context"
	"embed"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging", migrations)

// Database runs transactions. *store.Store and *store.Monitor implement it.
type Database interface {
	Update(context.Context, func(*store.Tx) error) error
	View(context.Context, func(*store.Tx) error) error
	Poll(context.Context, func(*store.Tx) error) error
}

// Publisher receives events after their transaction has committed. It must not block.
type Publisher interface {
	Publish(recipients []string, event wire.Event)
}

// Change is a write to a message.
type Change struct {
	Space    wire.Space
	Previous *wire.Message // nil: the message is new
	Message  wire.Message
	Files    []string // IDs of the uploads that a new message claims
	Uploader string   // of the files, if that is not the sender
	// LostReactions are further reactions that the write has replaced or removed.
	LostReactions *wire.Reactions
}

// Config configures the services of this package.
type Config struct {
	Database   Database
	Publishers []Publisher
	// CheckMember decides whether actor may add an account to a space. The default admits the accounts
	// of the space's own organization.
	CheckMember func(tx *store.Tx, space wire.Space, actor, account string) error
	// NewMemberCheck returns CheckMember for many accounts that join in turn, with one read of the members.
	// It may be nil.
	NewMemberCheck func(tx *store.Tx, space wire.Space) func(account string) error
	// CheckWrite decides whether a member may add content to a space. It may be nil.
	CheckWrite func(tx *store.Tx, space wire.Space, actor string) error
	// IsPresent selects the members that wire.MentionHere reaches. If it is nil, all are.
	IsPresent func(account string) bool
	// BotOwners makes bots leave a space with their owners. It may be nil.
	BotOwners membership.BotOwners
	// Observers run in the transaction of each change. An error aborts it.
	Observers []func(*store.Tx, Change) error
	Quotas    *Quotas          // default: no limits
	Now       func() time.Time // default: time.Now
}

// Service groups the operations by their object.
type Service struct {
	Spaces   Spaces
	Members  Members
	Messages Messages
	Rules    ContentRules
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Quotas == nil {
		cfg.Quotas = NewQuotas(0, 0)
	}
	if cfg.CheckMember == nil {
		cfg.CheckMember = checkSameOrganization
	}
	return &Service{Spaces{cfg: &cfg}, Members{cfg: &cfg}, Messages{&cfg}, ContentRules{cfg.CheckWrite}}
}

func checkSameOrganization(_ *store.Tx, space wire.Space, _, account string) error {
	if wire.DomainOf(account) != space.Domain {
		return wire.Errorf(wire.CodeForbidden, "%s belongs to another organization", account)
	}
	return nil
}

// transaction is a write to one space by one of its members.
type transaction struct {
	*store.Tx
	cfg        *Config
	actor      string
	space      wire.Space
	now        time.Time
	deliveries []delivery
	recipients []string // nil: not read yet
	files      []string // of the message that is being appended
	uploader   string   // of those files, if that is not the actor
}

type delivery struct {
	recipients []string
	event      wire.Event
}

// transact runs f and then publishes its events.
func (c *Config) transact(ctx context.Context, actor string, f func(*transaction) error) error {
	var t *transaction
	err := c.Database.Update(ctx, func(tx *store.Tx) error {
		t = &transaction{Tx: tx, cfg: c, actor: actor, now: store.Time(store.Micros(c.Now()))}
		return f(t)
	})
	if err != nil {
		return err
	}
	for _, d := range t.deliveries {
		for _, p := range c.Publishers {
			p.Publish(d.recipients, d.event)
		}
	}
	return nil
}

// update is transact on a space that the actor is a member of.
func (c *Config) update(ctx context.Context, actor, space string, f func(*transaction) error) error {
	return c.transact(ctx, actor, func(t *transaction) (err error) {
		if t.space, err = ReadSpace(t.Tx, actor, space); err != nil {
			return err
		}
		return f(t)
	})
}

// view reads from a space that the actor is a member of.
func (c *Config) view(ctx context.Context, actor, id string, f func(*store.Tx, wire.Space) error) error {
	return c.Database.View(ctx, func(tx *store.Tx) error {
		space, err := ReadSpace(tx, actor, id)
		if err != nil {
			return err
		}
		return f(tx, space)
	})
}

// notify queues an event about the space for some accounts.
func (t *transaction) notify(recipients []string, event wire.Event) {
	if event.Space = t.space.ID; event.Message != nil {
		recipients = filterRecipients(t.space, recipients, *event.Message)
		event.Message = shortenNotice(t.space, event.Message)
	}
	t.deliveries = append(t.deliveries, delivery{recipients, event})
}

// broadcast queues an event for all members.
func (t *transaction) broadcast(event wire.Event) (err error) {
	if t.recipients == nil {
		if t.recipients, err = readAccounts(t.Tx, t.space.ID); err != nil {
			return err
		}
	}
	t.notify(t.recipients, event)
	return nil
}

// checkContent refuses content in a read-only space, and content that is malformed, too large, or
// possibly encrypted under a key that a removed member has.
func (t *transaction) checkContent(content wire.Sealed, epoch int64, maxBytes int) error {
	return ContentRules{t.cfg.CheckWrite}.CheckContent(t.Tx, t.space, t.actor, content, epoch, maxBytes)
}

// checkModerator refuses a change of the title of a moderated space by a participant.
func checkModerator(space wire.Space) error {
	if space.Moderated && space.Role != wire.Moderator {
		return wire.Errorf(wire.CodeForbidden, "only a moderator can change this space")
	}
	return nil
}
