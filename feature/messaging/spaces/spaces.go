package spaces

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectSpaces = `SELECT s.id, s.domain, s.pair, s.moderated, s.title_sender, s.title_key, s.title, s.members, s.external, s.epoch, s.sequence, s.version, s.updated, s.expired,
	s.pinned, EXISTS (SELECT 1 FROM msg_favorite f WHERE f.account = m.account AND f.space = s.id),
	s.archived, s.pair IS NOT NULL AND EXISTS (SELECT 1 FROM msg_leaver l WHERE l.space = s.id AND l.account <> m.account),
	m.account, m.role, m.joined_version, m.joined_sequence, m.last_read, m.mentioned, m.notify, m.hidden_until FROM msg_member m JOIN msg_space s ON s.id = m.space WHERE m.account = ? `

var (
	getSpace    = Domain.Query(selectSpaces + `AND m.space = ?`)
	listSpaces  = Domain.Query(selectSpaces + `AND m.space > ? ORDER BY m.space LIMIT ?`)
	findSpace   = Domain.Query(`SELECT id FROM msg_space WHERE id = ? OR pair = ? ORDER BY pair IS NULL`)
	insertSpace = Domain.Query(`INSERT INTO msg_space (id, domain, pair, moderated, title_sender, title_key, members, external, epoch, sequence, version, updated, creator)
		VALUES (?, ?, ?, ?, '', '', 0, FALSE, 0, 0, 0, ?, ?)`)
	setTitle  = Domain.Query(`UPDATE msg_space SET title_sender = ?, title_key = ?, title = ? WHERE id = ?`)
	setNotify = Domain.Query(`UPDATE msg_member SET notify = ? WHERE space = ? AND account = ?`)
)

// Spaces creates and lists spaces.
type Spaces struct {
	cfg   *Config
	owner string // see WithOwner
}

// ReadSpace returns a space as one of its members sees it, and not_found to anyone else.
func ReadSpace(tx *store.Tx, account, id string) (wire.Space, error) {
	if wire.IsSpaceID(id) {
		found, err := store.All(tx, getSpace, []any{account, id}, scanSpace)
		if err != nil {
			return wire.Space{}, err
		}
		if len(found) > 0 {
			return found[0], nil
		}
	}
	return wire.Space{}, wire.Errorf(wire.CodeNotFound, "no such space, or you are not a member of it")
}

func scanSpace(row store.Row) (s wire.Space, err error) {
	var (
		pair    sql.NullString
		title   wire.Title
		updated int64
		pinned  string
		account string
	)
	err = row.Scan(&s.ID, &s.Domain, &pair, &s.Moderated, &title.Sender, &title.Content.Key, &title.Content.Data, &s.Members, &s.External,
		&s.Epoch, &s.Sequence, &s.Version, &updated, &s.Expired, &pinned, &s.Favorite,
		&s.Archived, &s.PeerGone, &account, &s.Role, &s.JoinedVersion, &s.JoinedSequence, &s.Read, &s.Mentioned, &s.Notify, &s.HiddenUntil)
	s.Kind, s.Updated, s.Read = wire.Group, store.Time(updated), max(s.Read, s.Expired)
	if first, second, direct := strings.Cut(pair.String, " "); direct {
		if s.Kind, s.Peer = wire.Direct, first; first == account {
			s.Peer = second
		}
	}
	if err == nil {
		s.Pinned, err = decodePins(pinned, s.Expired)
	}
	if title.Sender != "" {
		s.Title = &title
	}
	return s, err
}

// Get returns one of the actor's spaces.
func (s Spaces) Get(ctx context.Context, actor, id string) (out wire.Space, err error) {
	err = s.cfg.view(ctx, actor, id, func(tx *store.Tx, space wire.Space) error {
		out = space
		return attachUnread(tx, &out, actor)
	})
	if refusal, ok := errors.AsType[*wire.Problem](err); ok && refusal.Code == wire.CodeNotFound && wire.IsSpaceID(id) {
		if suspended, _ := (Leavers{s}).listTexts(ctx, listSuspendedIn, actor); slices.Contains(suspended, id) { // only an active account can ask
			err = wire.Errorf(wire.CodeNotFound, "you have not yet returned to this space, because of a contact rule; ask an administrator").WithCause(causes.ReturnDeferred)
		}
	}
	return out, err
}

// List returns the actor's spaces whose IDs follow after.
func (s Spaces) List(ctx context.Context, actor, after string, limit int) (out wire.Spaces, err error) {
	if after != "" && !wire.IsSpaceID(after) {
		return out, wire.Errorf(wire.CodeBadRequest, "after must be the ID of a space")
	}
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		out.Spaces, err = store.All(tx, listSpaces, []any{actor, after, limit + 1}, scanSpace)
		for i := 0; i < len(out.Spaces) && err == nil; i++ {
			err = attachUnread(tx, &out.Spaces[i], actor)
		}
		return err
	})
	out.More = len(out.Spaces) > limit
	out.Spaces = append([]wire.Space{}, out.Spaces[:min(limit, len(out.Spaces))]...)
	return out, err
}

// Create registers a space with the actor as its moderator. If the actor already has that space, or
// a direct space with the same account, it returns that one.
func (s Spaces) Create(ctx context.Context, actor string, in wire.NewSpace) (out wire.Space, err error) {
	if !wire.IsSpaceID(in.ID) {
		return out, wire.Errorf(wire.CodeBadRequest, "id must be the UUID of a KMS resource")
	}
	if err := checkMembers(in.Members); err != nil {
		return out, err
	}
	var pair sql.NullString
	if in.Kind == wire.Direct {
		if len(in.Members) != 1 || in.Members[0].Account == actor || in.Title != nil {
			return out, wire.Errorf(wire.CodeBadRequest, "a direct space has one other member and no title")
		}
		peer := in.Members[0].Account
		pair = sql.NullString{String: min(actor, peer) + " " + max(actor, peer), Valid: true}
	}
	err = s.cfg.transact(ctx, actor, func(t *transaction) (err error) {
		id := in.ID
		if err = t.One(findSpace, []any{in.ID, pair}, &id); errors.Is(err, store.ErrNone) {
			err = t.createSpace(s.owner, in, pair)
		}
		if err != nil {
			return err
		}
		if out, err = ReadSpace(t.Tx, actor, id); err != nil {
			return err
		}
		return attachUnread(t.Tx, &out, actor)
	})
	return out, err
}

func (t *transaction) createSpace(owner string, in wire.NewSpace, pair sql.NullString) error {
	if err := t.cfg.Quotas.chargeActor(t, owner, 1, len(in.Members)); err != nil {
		return err
	}
	t.space = wire.Space{ID: in.ID, Domain: wire.DomainOf(t.actor), Kind: in.Kind, Moderated: in.Moderated, Role: wire.Moderator}
	if _, err := t.Exec(insertSpace, in.ID, t.space.Domain, pair, in.Moderated, store.Micros(t.now), t.actor); err != nil {
		return err
	}
	if in.Title != nil {
		if err := t.setTitle(wire.Replacement{Content: in.Title}); err != nil {
			return err
		}
	}
	roster := newRoster(t, nil)
	if err := roster.add(append([]wire.Member{{Account: t.actor, Role: wire.Moderator}}, in.Members...)); err != nil {
		return err
	}
	return roster.save()
}

// SetTitle replaces the title of a group.
func (s Spaces) SetTitle(ctx context.Context, actor, id string, in wire.Replacement) error {
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		if t.space.Kind == wire.Direct {
			return wire.Errorf(wire.CodeBadRequest, "a direct space has no title")
		}
		if err := cmp.Or(checkArchived(t.space), checkModerator(t.space)); err != nil {
			return err
		}
		if err := t.setTitle(in); err != nil {
			return err
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}

func (t *transaction) setTitle(in wire.Replacement) error {
	var title wire.Title
	if in.Content != nil {
		if err := t.checkContent(*in.Content, in.Epoch, wire.MaxTitleBytes); err != nil {
			return err
		}
		title = wire.Title{Sender: t.actor, Content: *in.Content}
	}
	_, err := t.Exec(setTitle, title.Sender, title.Content.Key, title.Content.Data, t.space.ID)
	return err
}

// Configure changes the actor's read position and notification setting.
func (s Spaces) Configure(ctx context.Context, actor, id string, in wire.Settings) error {
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		if in.Notify != "" && in.Notify != t.space.Notify {
			t.notify([]string{actor}, wire.Event{Type: wire.TypeSpace})
			if _, err := t.Exec(setNotify, in.Notify, id, actor); err != nil {
				return err
			}
		}
		w, before := readWriter{t.Tx, &t.space, actor}, t.space.Read
		if changed, err := w.markSpace(in.Read); err != nil || !changed {
			return err
		}
		return t.finishReadChange(before)
	})
}
