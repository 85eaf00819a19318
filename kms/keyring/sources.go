package keyring

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	maxSources      = 20 // of each kind, in a resource
	maxSourceName   = 64 // characters
	minSourceSecret = 26 // characters; 128 bits in base32

	// mailDigestPrefix marks a mail source. Its secret therefore matches no webhook's, also at an instance
	// that knows nothing of mail.
	mailDigestPrefix = "mail:"

	selectSources = `SELECT s.id, s.resource, s.name, s.digest, s.owner, s.created, s.used, s.key_id, s.senders, s.device, s.issued,
		NOT EXISTS (SELECT 1 FROM kr_member m WHERE m.resource = s.resource AND m.subject = s.owner) FROM kr_source s `
)

var (
	listSources    = Domain.Query(selectSources + `WHERE s.resource = ? ORDER BY s.created, s.id`)
	listAllSources = Domain.Query(selectSources + `JOIN kr_resource r ON r.id = s.resource WHERE r.org = ? AND s.id > ? ORDER BY s.id LIMIT ?`)
	deleteSource   = Domain.Query(`DELETE FROM kr_source WHERE resource = ? AND id = ?`)
	deleteSources  = Domain.Query(`DELETE FROM kr_source WHERE resource = ?`)
	putSource      = Domain.Query(`INSERT INTO kr_source (id, resource, name, digest, owner, senders, device, issued, created, used, key_id) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, '')
		ON CONFLICT (id) DO UPDATE SET name = excluded.name, digest = excluded.digest, owner = excluded.owner, senders = excluded.senders,
		device = excluded.device, issued = excluded.issued, key_id = ''`)

	errNoSource = wire.Refuse(wire.StatusNotFound, "no such source")
)

// Sources implements kms.Sources. Those who may change the members of a resource manage its sources.
type Sources struct {
	Keyring *Keyring
	// CatchUp, if not nil, removes the leavers of a resource before a key is released.
	CatchUp func(ctx context.Context, resource wire.URI) error
	// FindEnd, if not nil, returns why the secret that an owner set on a device has ended, or "". Its
	// source is then paused until it gets a new secret. FindEnd must not block.
	FindEnd func(owner, device string, issued time.Time) (cause string)
}

type sourceRow struct {
	wire.Source
	resource, digest, key string
	device, ended         string
	issued                int64
}

func (s Sources) scanSource(in store.Row) (row sourceRow, err error) {
	var created, used int64
	err = in.Scan(&row.ID, &row.resource, &row.Name, &row.digest, &row.Owner, &created, &used, &row.key, &row.Senders, &row.device, &row.issued, &row.Paused)
	row.Mail = strings.HasPrefix(row.digest, mailDigestPrefix)
	if row.Created = store.Time(created); used != 0 {
		row.Used = store.Time(used)
	}
	if s.FindEnd != nil {
		row.ended = s.FindEnd(row.Owner, row.device, store.Time(max(created, row.issued)))
	}
	row.Paused = row.Paused || row.ended != ""
	return row, err
}

// hashSecret returns "" for no secret.
func hashSecret(s wire.Source) string {
	if s.Secret.Expose() == "" {
		return ""
	}
	digest := sha256.Sum256([]byte(s.Secret.Expose()))
	if s.Mail {
		return mailDigestPrefix + hex.EncodeToString(digest[:])
	}
	return hex.EncodeToString(digest[:])
}

// validateSource checks the fields that are set.
func validateSource(s wire.Source) error {
	isControl := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }
	if s.Name != strings.TrimSpace(s.Name) || utf8.RuneCountInString(s.Name) > maxSourceName || strings.ContainsFunc(s.Name, isControl) {
		return wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("name: want 1 to %d characters, without control characters or surrounding spaces", maxSourceName))
	}
	if s.Mail && len(s.Name+mailaddress.KeySuffix) > wire.MaxName {
		return wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("name: want fewer than %d bytes", wire.MaxName))
	}
	if n := len(s.Secret.Expose()); n > 0 && n < minSourceSecret {
		return wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("secret: want at least %d random characters", minSourceSecret))
	}
	if s.Senders == "" {
		return nil
	} else if !s.Mail {
		return wire.Refuse(wire.StatusBadRequest, "senders: only a mail source has them")
	} else if err := mailaddress.ValidateSenders(s.Senders); err != nil {
		return wire.Refuse(wire.StatusBadRequest, err.Error())
	}
	return nil
}

// ListSources returns the sources of a resource to a member, oldest first.
func (s Sources) ListSources(ctx context.Context, who wire.Caller, resource wire.URI) (sources []wire.Source, err error) {
	k := s.Keyring
	e := k.entry(who, "resource.read", resource)
	e.Resource = resource.String()
	var rows []sourceRow
	err = k.cfg.Store.View(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, who, k.local(resource), e)
		if err == nil {
			rows, err = store.All(tx, listSources, []any{r.id}, s.scanSource)
		}
		return err
	})
	for _, row := range rows {
		sources = append(sources, row.Source)
	}
	return sources, k.answer(ctx, err)
}

// CreateSource adds a source that the caller owns.
func (s Sources) CreateSource(ctx context.Context, who wire.Caller, resource wire.URI, in wire.Source) (wire.Source, error) {
	if in.ID != "" || in.Name == "" || in.Secret.Expose() == "" || in.Mail && in.Senders == "" {
		return wire.Source{}, wire.Refuse(wire.StatusBadRequest, "source: want name and secret, and for mail senders")
	}
	return s.changeSource(ctx, who, resource, "source.create", in, func(tx *store.Tx, all []sourceRow, e audit.Entry) (wire.Source, error) {
		all = slices.DeleteFunc(all, func(row sourceRow) bool { return row.Mail != in.Mail })
		if len(all) >= maxSources {
			reason := fmt.Sprintf("a resource has at most %d sources of a kind", maxSources)
			return wire.Source{}, refuse(e, wire.Refuse(wire.StatusConflict, reason), reason)
		}
		row := sourceRow{resource: resource.ID.String()}
		row.ID, row.Created = id.New(wire.SourcePrefix), store.Time(store.Micros(s.Keyring.now()))
		return s.storeSource(tx, who, all, row, in, e)
	})
}

// UpdateSource sets the name, the senders or the secret of a source, and retires its key. Setting the
// secret makes the caller the owner.
func (s Sources) UpdateSource(ctx context.Context, who wire.Caller, resource wire.URI, in wire.Source) (wire.Source, error) {
	event := "source.regenerate"
	if in.Secret.Expose() == "" {
		if event = "source.rename"; in.Senders != "" {
			event = "source.update"
		} else if in.Name == "" {
			return wire.Source{}, wire.Refuse(wire.StatusBadRequest, "source: want name, senders or secret")
		}
	}
	return s.changeSource(ctx, who, resource, event, in, func(tx *store.Tx, all []sourceRow, e audit.Entry) (wire.Source, error) {
		i := slices.IndexFunc(all, func(row sourceRow) bool { return row.ID == in.ID && row.Mail == in.Mail })
		if i < 0 {
			return wire.Source{}, refuse(e, errNoSource, errNoSource.Reason)
		}
		return s.storeSource(tx, who, all, all[i], in, e)
	})
}

// DeleteSource removes a source. Members can still fetch its keys.
func (s Sources) DeleteSource(ctx context.Context, who wire.Caller, resource wire.URI, id string) error {
	in := wire.Source{ID: id}
	_, err := s.changeSource(ctx, who, resource, "source.delete", in, func(tx *store.Tx, all []sourceRow, e audit.Entry) (wire.Source, error) {
		return in, dropSource(tx, all, id, e)
	})
	return err
}

func dropSource(tx *store.Tx, all []sourceRow, id string, e audit.Entry) error {
	i := slices.IndexFunc(all, func(row sourceRow) bool { return row.ID == id })
	if i < 0 {
		return refuse(e, errNoSource, errNoSource.Reason)
	}
	_, err := tx.Exec(deleteSource, all[i].resource, id)
	return err
}

// sourceChange changes one of all the sources of a resource, and returns it.
type sourceChange func(tx *store.Tx, all []sourceRow, e audit.Entry) (wire.Source, error)

// changeSource authorizes, applies and audits a member's request, once.
func (s Sources) changeSource(ctx context.Context, who wire.Caller, resource wire.URI, event string, in wire.Source, change sourceChange) (wire.Source, error) {
	k := s.Keyring
	e := k.entry(who, event, resource)
	e.Resource = resource.String()
	if r := k.mayWrite(who, e); r != nil {
		return wire.Source{}, k.answer(ctx, r)
	}
	if err := validateSource(in); err != nil {
		return wire.Source{}, err
	}
	out, _, err := k.once(ctx, who, []any{event, e.Resource, in.ID, in.Name, hashSecret(in) + in.Senders}, func(tx *store.Tx) (out result, err error) {
		r, err := k.mayFetch(tx, who, k.local(resource), e)
		if err != nil {
			return out, err
		}
		if err := r.checkChange(who, membership.Manage, e); err != nil {
			return out, err
		}
		all, err := store.All(tx, listSources, []any{r.id}, s.scanSource)
		if err != nil {
			return out, err
		}
		changed, err := change(tx, all, e)
		if err != nil {
			return out, err
		}
		e := e
		e.Object = changed.ID
		_, err = k.log.Append(tx, e)
		return result{Source: &changed}, err
	})
	if err != nil {
		return wire.Source{}, k.answer(ctx, err)
	}
	return *out.Source, nil
}

// storeSource applies a request to a row, and charges the caller for the source's next key.
func (s Sources) storeSource(tx *store.Tx, who wire.Caller, all []sourceRow, row sourceRow, in wire.Source, e audit.Entry) (wire.Source, error) {
	row.Name, row.Senders, row.Mail = cmp.Or(in.Name, row.Name), cmp.Or(in.Senders, row.Senders), in.Mail
	if digest := hashSecret(in); digest != "" {
		if err := s.checkConsent(tx, in, e); err != nil {
			return wire.Source{}, err
		}
		if slices.ContainsFunc(all, func(other sourceRow) bool { return other.digest == digest }) {
			return wire.Source{}, refuse(e, wire.Refuse(wire.StatusConflict, "the secret is in use"), "the secret is in use")
		}
		row.digest, row.Owner, row.Paused = digest, e.Actor, false
		row.device, row.issued = who.Device, store.Micros(s.Keyring.now())
	}
	if err := s.Keyring.Quotas.charge(tx, who, usage{keys: 1}, e); err != nil {
		return wire.Source{}, err
	}
	_, err := tx.Exec(putSource, row.ID, row.resource, row.Name, row.digest, row.Owner, row.Senders, row.device, row.issued, store.Micros(row.Created))
	return row.Source, err
}

// SourceEntry is a source with its resource.
type SourceEntry struct {
	wire.Source
	Resource wire.URI `json:"resource"`
	Device   string   `json:"deviceId,omitempty"` // that set the secret
	Ended    string   `json:"ended,omitempty"`    // see Sources.FindEnd
}

// InspectSources lists sources for an administrator: those of a resource or, for the zero URI, up to
// limit of the organization's, in the order of their IDs and after the given one.
func (s Sources) InspectSources(ctx context.Context, actor string, resource wire.URI, after string, limit int) ([]SourceEntry, error) {
	k := s.Keyring
	query, args := listAllSources, []any{k.cfg.Host, after, limit}
	if resource != (wire.URI{}) {
		query, args = listSources, []any{k.local(resource)}
	}
	var rows []sourceRow
	err := k.update(ctx, func(tx *store.Tx) (err error) {
		if rows, err = store.All(tx, query, args, s.scanSource); err == nil {
			_, err = k.log.Append(tx, k.official(actor, "sources.look", resource.String(), ""))
		}
		return err
	})
	entries := make([]SourceEntry, len(rows))
	for i, row := range rows {
		row.Senders = "" // they are for members
		entries[i] = SourceEntry{row.Source, k.uri(wire.Resources, row.resource), row.device, row.ended}
	}
	return entries, k.answer(ctx, err)
}

// RevokeSource is DeleteSource for an administrator.
func (s Sources) RevokeSource(ctx context.Context, actor string, resource wire.URI, id string) error {
	k := s.Keyring
	e := k.official(actor, "source.delete", id, "")
	e.Resource = resource.String()
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		all, err := store.All(tx, listSources, []any{k.local(resource)}, s.scanSource)
		if err != nil {
			return err
		}
		if err := dropSource(tx, all, id, e); err != nil {
			return err
		}
		_, err = k.log.Append(tx, e)
		return err
	}))
}

// DetachResource deletes the sources of a deleted space, and ends its following of a directory group. The
// keys and the members stay.
func (s Sources) DetachResource(ctx context.Context, actor string, resource wire.URI) error {
	k := s.Keyring
	e := k.official(actor, "resource.detach", resource.String(), "")
	e.Resource = resource.String()
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		if err := tx.One(getLifecycle, []any{k.local(resource)}, new(int64), new(string)); errors.Is(err, store.ErrNone) {
			return refuse(e, wire.Refuse(wire.StatusNotFound, "not_found: this KMS has no such resource"), "no such resource")
		} else if err != nil {
			return err
		}
		if _, err := tx.Exec(deleteSources, k.local(resource)); err != nil {
			return err
		}
		if err := groupTable.SaveLink(tx, groupsync.Link{Space: k.local(resource)}); err != nil {
			return err
		}
		_, err := k.log.Append(tx, e)
		return err
	}))
}
