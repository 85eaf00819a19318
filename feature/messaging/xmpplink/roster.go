package xmpplink

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	wherePair           = ` WHERE account = ? AND contact = ?`
	selectSubscriptions = `SELECT account, contact, shared, approved, pending, presence FROM msg_xmpp_contact WHERE `
)

var (
	selectSettings = Domain.Query(`SELECT blocked, shared, requested FROM msg_xmpp_contact` + wherePair)
	putSettings    = Domain.Query(`INSERT INTO msg_xmpp_contact AS c (account, contact, blocked, shared, pending) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (account, contact) DO UPDATE SET blocked = excluded.blocked, shared = excluded.shared, requested = FALSE, approved = c.approved AND excluded.shared,
		pending = c.pending OR c.requested OR c.shared <> excluded.shared, presence = CASE WHEN excluded.shared THEN c.presence ELSE 'offline' END`)
	putRequest = Domain.Query(`INSERT INTO msg_xmpp_contact AS c (account, contact, requested) VALUES (?, ?, TRUE)
		ON CONFLICT (account, contact) DO UPDATE SET requested = NOT c.shared, pending = c.pending OR c.shared`)
	clearPending = Domain.Query(`UPDATE msg_xmpp_contact SET pending = FALSE` + wherePair + ` AND shared = ?`)
	setPresence  = Domain.Query(`UPDATE msg_xmpp_contact SET presence = ?, approved = ?` + wherePair + ` AND shared`)
	listActive   = Domain.Query(selectSubscriptions + `shared OR pending`)
	listOnline   = Domain.Query(selectSubscriptions + `presence <> 'offline'`)
	listSharedBy = Domain.Query(selectSubscriptions + `account = ? AND shared`)
	deleteRoster = Domain.Query(`DELETE FROM msg_xmpp_contact WHERE account = ? OR contact = ?`)
)

// Forget deletes the settings of an erased user or contact.
func Forget(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteRoster, account, account)
	return err
}

func readSettings(tx *store.Tx, p Pair) (out wire.XMPPContact, err error) {
	if err = tx.One(selectSettings, []any{p.User, p.Contact}, &out.Blocked, &out.Shared, &out.Requested); errors.Is(err, store.ErrNone) {
		return out, nil
	}
	return out, err
}

// roster keeps each user's contacts. A contact's presence reaches only the user to whom it was sent.
type roster struct{ cfg Config }

// ContactPath names a contact in a request.
type ContactPath struct {
	Contact string `path:"contact" maxLength:"256" doc:"Account of the contact."`
}

func (r roster) registerOperations(server *api.Server) {
	const path = "/xmpp/contacts/{contact}"
	api.Register(server, api.Operation("get-xmpp-contact", http.MethodGet, path, "Get your settings for an XMPP contact"),
		func(ctx context.Context, actor string, in *ContactPath) (*api.Body[wire.XMPPContact], error) {
			if _, err := xmppaddr.ParseAccount(in.Contact); err != nil {
				return nil, wire.Errorf(wire.CodeBadRequest, "%v", err)
			}
			return api.Reply(contentlink.View(r.cfg.Database, readSettings)(ctx, Pair{actor, in.Contact}))
		})
	api.Register(server, api.Operation("set-xmpp-contact", http.MethodPut, path, "Block an XMPP contact, or share presence with it"),
		func(ctx context.Context, actor string, in *struct {
			ContactPath
			Body wire.XMPPContact
		},
		) (*api.Body[wire.XMPPContact], error) {
			settings := wire.XMPPContact{Blocked: in.Body.Blocked, Shared: in.Body.Shared && !in.Body.Blocked}
			return api.Reply(settings, r.storeSettings(ctx, Pair{actor, in.Contact}, settings))
		})
}

func (r roster) storeSettings(ctx context.Context, p Pair, settings wire.XMPPContact) error {
	if _, err := xmppaddr.ParseAccount(p.Contact); err != nil {
		return wire.Errorf(wire.CodeBadRequest, "%v", err)
	}
	if err := r.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if c, err := readConversation(tx, p); err != nil {
			return err
		} else if c.Space == "" {
			return wire.Errorf(wire.CodeNotFound, "you have no conversation with this contact")
		}
		_, err := tx.Exec(putSettings, p.User, p.Contact, settings.Blocked, settings.Shared, settings.Shared)
		return err
	}); err != nil {
		return err
	}
	if r.announceChange(p); !settings.Shared {
		r.publishPresence(p, wire.Offline)
	}
	return nil
}

func (r roster) announceChange(p Pair) {
	r.cfg.Hub.Publish([]string{p.User}, wire.Event{Type: wire.TypeXMPP, Account: p.Contact})
}

func (r roster) publishPresence(p Pair, state string) {
	r.cfg.Hub.Publish([]string{p.User}, wire.Event{Type: wire.TypePresence, Account: p.Contact, State: state})
}

func (r roster) recordRequest(ctx context.Context, p Pair) (struct{}, error) {
	defer r.announceChange(p)
	return struct{}{}, r.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(putRequest, p.User, p.Contact)
		return err
	})
}

func (r roster) listSubscriptions(ctx context.Context, query store.Query, args ...any) (all []Subscription, err error) {
	err = r.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		all, err = store.All(tx, query, args, func(row store.Row) (s Subscription, err error) {
			err = row.Scan(&s.User, &s.Contact, &s.Shared, &s.Approved, &s.Pending, &s.ContactState)
			return s, err
		})
		return err
	})
	return all, err
}

func (r roster) applyChanges(ctx context.Context, changed []Subscription) error {
	for _, s := range changed {
		var stored int64
		if err := r.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
			if stored, err = tx.Exec(setPresence, s.ContactState, s.Approved, s.User, s.Contact); err == nil && s.Pending {
				_, err = tx.Exec(clearPending, s.User, s.Contact, s.Shared)
			}
			return err
		}); err != nil {
			return err
		}
		if stored > 0 {
			r.publishPresence(s.Pair, s.ContactState)
		}
	}
	return nil
}

func (r roster) exchangePresence(ctx context.Context, changed []Subscription) ([]Subscription, error) {
	if err := r.applyChanges(ctx, changed); err != nil {
		return nil, err
	}
	all, err := r.listSubscriptions(ctx, listActive)
	for i, s := range all {
		switch {
		case !s.Shared || !r.cfg.Hub.IsConnected(s.User):
			all[i].UserState = wire.Offline
		case r.cfg.Hub.IsPresent(s.User):
			all[i].UserState = wire.Active
		default:
			all[i].UserState = wire.Away
		}
	}
	return all, err
}

// clearPresence shows all contacts as offline.
func (r roster) clearPresence(ctx context.Context) error {
	online, err := r.listSubscriptions(ctx, listOnline)
	for i, s := range online {
		online[i] = Subscription{Pair: s.Pair, Approved: s.Approved, ContactState: wire.Offline}
	}
	return errors.Join(err, r.applyChanges(ctx, online))
}

func (r roster) reportPresence(ctx context.Context, user string, watched []string) error {
	if !slices.ContainsFunc(watched, xmppaddr.IsContact) {
		return nil
	}
	status, err := contentlink.View(r.cfg.Database, readStatus)(ctx, struct{}{})
	if err != nil {
		return err
	}
	shared, err := r.listSubscriptions(ctx, listSharedBy, user)
	for _, s := range shared {
		if !status.Connected {
			s.ContactState = wire.Offline
		}
		if slices.Contains(watched, s.Contact) {
			r.publishPresence(s.Pair, s.ContactState)
		}
	}
	return err
}
