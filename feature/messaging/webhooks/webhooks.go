// Package webhooks reports the changes of spaces to URLs that their members register (docs/develop/bots.md).
//
// Call [New], add the Service to the observers and the publishers of the spaces, and call
// [Service.Register].
//
// Guarantees:
//   - An event has only metadata, of a message that its account may be given.
//   - An event is queued in the transaction of its message.
//   - Nothing is sent for an account or an integration that may not act at that moment.
//   - A webhook ends with its account, a sign-out of all devices, or a wipe of its device.
package webhooks

import (
	"context"
	"crypto/rand"
	"embed"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging_webhooks", migrations)

const (
	maxPerAccount  = 10
	selectWebhooks = `SELECT w.id, w.account, w.approval, w.url, w.secret, w.events, w.space, w.created, w.device FROM msg_webhook w `
)

var (
	hasWebhooks   = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_webhook)`)
	getWebhook    = Domain.Query(selectWebhooks + `WHERE w.id = ?`)
	listOfAccount = Domain.Query(selectWebhooks + `WHERE w.account = ? ORDER BY w.created, w.id`)
	listOfSpace   = Domain.Query(selectWebhooks + `JOIN msg_member m ON m.account = w.account WHERE m.space = ? AND w.space IN ('', m.space)`)
	insertWebhook = Domain.Query(`INSERT INTO msg_webhook (id, account, approval, url, secret, events, space, created, device) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	deleteWebhook = Domain.Query(`DELETE FROM msg_webhook WHERE id = ?`)
)

// ErrInactive is the error of a webhook that does not exist, or whose owner may not act.
var ErrInactive = errors.New("webhooks: inactive")

// Owner is an account, or an integration that acts for it.
type Owner struct {
	Account  string
	Approval string // thumbprint of the integration's key; empty: the account itself
}

// Access is the state of an Owner at the identity service.
type Access int

// Values of Access.
const (
	Active    Access = iota
	Suspended        // its events are discarded
	Revoked          // its webhooks are deleted
)

// Queue stores and delivers events by webhook ID.
type Queue interface {
	Enqueue(tx *store.Tx, webhook, space, kind string, at time.Time, data any) error
	Wake()
	Remove(tx *store.Tx, webhook string) error
	// Describe sets the delivery state of a webhook.
	Describe(*store.Tx, *wire.Webhook) error
}

// Config configures a Service.
type Config struct {
	Database     spaces.Database
	Queue        Queue
	CheckURL     func(string) error
	FormatSecret func([32]byte) string
	FetchAccess  func(context.Context, Owner) (Access, error)
	CheckLineage func(context.Context, grant.Lineage) error
}

// Service manages webhooks and queues their events.
type Service struct {
	cfg   Config
	inUse atomic.Bool // this process has queued an event
}

// New returns a Service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

type record struct {
	wire.Webhook
	Owner
	device string
}

// isManagedBy lets an account manage all its webhooks, and an integration its own.
func (r record) isManagedBy(o Owner) bool { return o.Approval == "" || o.Approval == r.Approval }

func readRecords(tx *store.Tx, query store.Query, key string) ([]record, error) {
	return store.All(tx, query, []any{key}, func(row store.Row) (r record, err error) {
		var events string
		var created int64
		err = row.Scan(&r.ID, &r.Account, &r.Approval, &r.URL, &r.Secret, &events, &r.Space, &created, &r.device)
		r.Events, r.Created = strings.Fields(events), store.Time(created)
		return r, err
	})
}

func ownerOf(caller api.Caller) Owner {
	if caller.Claims.IsIntegration() {
		return Owner{caller.Account, caller.Claims.Proof}
	}
	return Owner{Account: caller.Account}
}

// Register adds the operations on webhooks to the API.
func (s *Service) Register(server *api.Server) {
	api.Register(server, api.Operation("list-webhooks", http.MethodGet, "/webhooks", "List your webhooks"),
		func(ctx context.Context, _ string, _ *struct{}) (*api.Body[wire.Webhooks], error) {
			return api.Reply(s.list(ctx, ownerOf(api.CallerOf(ctx))))
		})
	api.Register(server, api.Operation("create-webhook", http.MethodPost, "/webhooks", "Register a webhook"),
		func(ctx context.Context, _ string, in *api.Body[wire.NewWebhook]) (*api.Body[wire.Webhook], error) {
			caller := api.CallerOf(ctx)
			if caller.Claims.Restricted {
				return nil, wire.Errorf(wire.CodeDeviceRestricted, "an unmanaged device cannot create a webhook; use a device that your organization manages")
			}
			return api.Reply(s.create(ctx, ownerOf(caller), caller.Claims.Device, in.Body))
		})
	api.Register(server, api.Operation("delete-webhook", http.MethodDelete, "/webhooks/{webhook}", "Delete a webhook, if it exists"),
		func(ctx context.Context, _ string, in *struct {
			Webhook string `path:"webhook" maxLength:"64"`
		},
		) (*struct{}, error) {
			owner := ownerOf(api.CallerOf(ctx))
			return nil, s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
				return s.remove(tx, owner.Account, func(r record) bool { return r.ID == in.Webhook && r.isManagedBy(owner) })
			})
		})
}

func (s *Service) list(ctx context.Context, owner Owner) (out wire.Webhooks, err error) {
	if _, err := s.fetchValid(ctx, listOfAccount, owner.Account); err != nil {
		return out, err
	}
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		records, err := readRecords(tx, listOfAccount, owner.Account)
		out.Webhooks = []wire.Webhook{}
		for _, r := range records {
			if r.Secret = ""; err == nil && r.isManagedBy(owner) {
				err = s.cfg.Queue.Describe(tx, &r.Webhook)
				out.Webhooks = append(out.Webhooks, r.Webhook)
			}
		}
		return err
	})
	return out, err
}

func (s *Service) create(ctx context.Context, owner Owner, device string, in wire.NewWebhook) (wire.Webhook, error) {
	if err := s.cfg.CheckURL(in.URL); err != nil {
		return wire.Webhook{}, wire.Errorf(wire.CodeBadRequest, "url: %v", err)
	}
	if _, err := s.fetchValid(ctx, listOfAccount, owner.Account); err != nil { // ended ones must not count
		return wire.Webhook{}, err
	}
	var key [32]byte
	rand.Read(key[:])
	now := store.Micros(time.Now())
	w := wire.Webhook{ID: id.New("w_"), URL: in.URL, Events: in.Events, Space: in.Space, Created: store.Time(now), Secret: s.cfg.FormatSecret(key)}
	return w, s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		existing, err := readRecords(tx, listOfAccount, owner.Account)
		if err == nil && len(existing) >= maxPerAccount {
			err = wire.Errorf(wire.CodeConflict, "an account can have %d webhooks; delete one first", maxPerAccount)
		}
		if err == nil && in.Space != "" {
			_, err = spaces.ReadSpace(tx, owner.Account, in.Space)
		}
		if err == nil {
			_, err = tx.Exec(insertWebhook, w.ID, owner.Account, owner.Approval, w.URL, w.Secret, strings.Join(w.Events, " "), w.Space, now, device)
		}
		return err
	})
}

func (s *Service) remove(tx *store.Tx, account string, matches func(record) bool) error {
	records, err := readRecords(tx, listOfAccount, account)
	for _, r := range records {
		if err == nil && matches(r) {
			if _, err = tx.Exec(deleteWebhook, r.ID); err == nil {
				err = s.cfg.Queue.Remove(tx, r.ID)
			}
		}
	}
	return err
}

// Forget deletes the webhooks of an account that is being erased.
func (s *Service) Forget(tx *store.Tx, account string) error {
	return s.remove(tx, account, func(record) bool { return true })
}

// classify returns the type of a change's event, or "" for a reaction or a new reply count.
func classify(c spaces.Change) string {
	switch m := c.Message; {
	case m.Kind == wire.Joined:
		return wire.MemberJoined
	case m.Kind == wire.Left:
		return wire.MemberLeft
	case c.Previous == nil:
		return wire.MessageCreated
	case m.DeletedBy != c.Previous.DeletedBy:
		return wire.MessageDeleted
	case m.Revision != c.Previous.Revision:
		return wire.MessageEdited
	}
	return ""
}

// Observe queues the events of a change.
func (s *Service) Observe(tx *store.Tx, c spaces.Change) error {
	kind, m, exist := classify(c), c.Message, false
	if kind == "" {
		return nil
	}
	if err := tx.One(hasWebhooks, nil, &exist); err != nil || !exist {
		return err
	}
	records, err := readRecords(tx, listOfSpace, c.Space.ID)
	for _, r := range records {
		if err == nil && (len(r.Events) == 0 || slices.Contains(r.Events, kind)) && spaces.IsVisible(c.Space, r.Account, m) {
			s.inUse.Store(true)
			err = s.cfg.Queue.Enqueue(tx, r.ID, c.Space.ID, kind, time.Now(), wire.WebhookData{
				Webhook: r.ID, Account: r.Account, Space: c.Space.ID, Sequence: m.Sequence, Sender: m.Sender, Thread: m.Thread, Accounts: m.Accounts,
			})
		}
	}
	return err
}

// Publish implements spaces.Publisher: the events of a change can now be delivered.
func (s *Service) Publish(_ []string, event wire.Event) {
	if event.Message != nil && s.inUse.Load() {
		s.cfg.Queue.Wake()
	}
}

// Resolve returns a webhook with its secret, or ErrInactive. It deletes the webhooks of a revoked owner.
func (s *Service) Resolve(ctx context.Context, webhook string) (wire.Webhook, error) {
	found, err := s.fetchValid(ctx, getWebhook, webhook)
	if err != nil {
		return wire.Webhook{}, err
	}
	if len(found) == 0 {
		return wire.Webhook{}, ErrInactive
	}
	owner := found[0].Owner
	access, err := s.cfg.FetchAccess(ctx, owner)
	if err == nil && access == Revoked {
		err = s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
			return s.remove(tx, owner.Account, func(r record) bool { return r.isManagedBy(owner) })
		})
	}
	if err == nil && access != Active {
		err = ErrInactive
	}
	return found[0].Webhook, err
}
