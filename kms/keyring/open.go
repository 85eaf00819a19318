package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	setOpen      = Domain.Query(`UPDATE kr_resource SET is_open = ? WHERE id = ?`)
	countMembers = Domain.Query(`SELECT count(*) FROM kr_member WHERE resource = ?`)
	checkRemoved = Domain.Query(`SELECT removed AND actor <> subject FROM kr_change WHERE resource = ? AND subject = ? ORDER BY seq DESC LIMIT 1`)
)

// markOpen opens or closes a group on behalf of a moderator.
func (m *Memberships) markOpen(ctx context.Context, caller wire.Caller, uri wire.URI, mark wire.Mark) error {
	k, open := m.ring, mark == wire.MarkOpen
	e := k.entry(caller, "resource.mark", uri)
	e.Resource, e.Reason = uri.String(), string(mark)
	if refused := k.mayWrite(caller, e); refused != nil {
		return k.answer(ctx, refused)
	}
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, caller, k.local(uri), e)
		if err != nil {
			return err
		}
		if err := r.checkChange(caller, membership.Promote, e); err != nil || r.open == open {
			return err
		}
		if open {
			if err := r.checkOpening(tx, e); err != nil {
				return err
			}
		}
		if _, err := tx.Exec(setOpen, open, r.id); err != nil {
			return err
		}
		_, err = k.log.Append(tx, e)
		return err
	}))
}

func (r resourceRow) checkOpening(tx *store.Tx, e audit.Entry) error {
	if recording, err := isRecording(tx, r.id); err != nil {
		return err
	} else if recording {
		return refuse(e, wire.Refuse(wire.StatusConflict, "a recording cannot be opened"), "a recording")
	}
	return r.refuseActing(tx, membership.ErrActingOpening, e)
}

// OpenResources implements kms.OpenResources.
type OpenResources struct {
	Keyring *Keyring
	// DecryptTitle must fail for any ciphertext other than a title of the key's resource.
	DecryptTitle func(key wire.Key, title wire.EncryptedTitle) (string, error)
	// IssueTicket signs the statement that an account has joined a resource.
	IssueTicket func(resource, account, challenge string) ([]byte, error)
	// Guard runs a join unless the user's account is not active. It may be nil.
	Guard func(ctx context.Context, resource wire.URI, user string, join func() error) error
}

// readJoinable returns an open resource that the caller belongs to or may join.
func (o OpenResources) readJoinable(tx *store.Tx, caller wire.Caller, uri wire.URI, e audit.Entry) (resourceRow, error) {
	k := o.Keyring
	if refused := k.mayWrite(caller, e); refused != nil {
		return resourceRow{}, refused
	}
	if membership.IsBot(caller.User) {
		return resourceRow{}, refuse(e, forbidden, "a bot cannot join by itself")
	}
	r, err := k.resource(tx, k.local(uri), e.Actor, e)
	switch {
	case err != nil:
		return r, err
	case !r.open || r.fixed: // an earlier release may have stored both marks
		return r, refuse(e, forbidden, "the resource is not open")
	case r.caller != "":
		return r, nil
	}
	var removed bool
	if err := tx.One(checkRemoved, []any{r.id, e.Actor}, &removed); err != nil && !errors.Is(err, store.ErrNone) {
		return r, err
	}
	if removed {
		return r, refuse(e, forbidden, "the account was removed from the resource")
	}
	return r, nil
}

// ReadTitle decrypts a title for a caller that may join. It releases no key, so the caller cannot read
// the space without becoming a visible member.
func (o OpenResources) ReadTitle(ctx context.Context, caller wire.Caller, uri wire.URI, title wire.EncryptedTitle) (text string, err error) {
	k := o.Keyring
	e := k.entry(caller, "resource.title", uri)
	e.Resource = uri.String()
	err = k.update(ctx, func(tx *store.Tx) error {
		r, err := o.readJoinable(tx, caller, uri, e)
		if err != nil {
			return err
		}
		if text, err = o.verifyTitle(tx, r, title, e); err != nil {
			return err
		}
		_, err = k.log.Append(tx, e)
		return err
	})
	if err != nil {
		return "", k.answer(ctx, err)
	}
	return text, nil
}

// verifyTitle returns the plaintext of a title of the resource.
func (o OpenResources) verifyTitle(tx *store.Tx, r resourceRow, title wire.EncryptedTitle, e audit.Entry) (string, error) {
	k := o.Keyring
	rows, err := store.All(tx, getKey, []any{k.local(title.Key), k.cfg.Host}, scanKey)
	if err != nil {
		return "", err
	}
	if len(rows) == 0 || rows[0].resource != r.id || wire.IsSource(rows[0].creator) {
		return "", refuse(e, forbidden, "not a key of the resource")
	}
	key, err := k.open(tx, rows[0])
	if err != nil {
		return "", err
	}
	defer key.Wipe()
	text, err := o.DecryptTitle(key, title)
	if err != nil {
		return "", refuse(e, forbidden, "not a title of the resource")
	}
	return text, nil
}

// JoinResource makes the caller a participant of an open resource, and returns its ticket. The title
// shows that the appliance, which alone knows the contact rules, has offered the space.
func (o OpenResources) JoinResource(ctx context.Context, caller wire.Caller, uri wire.URI, title wire.EncryptedTitle, challenge string) (_ []byte, err error) {
	k := o.Keyring
	e := k.entry(caller, "member.add", uri)
	e.Resource = uri.String()
	join := func() error {
		return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error { return o.addCaller(tx, caller, uri, title, e) }))
	}
	if o.Guard == nil || k.mayWrite(caller, e) != nil { // join audits the refusal
		err = join()
	} else {
		err = o.Guard(ctx, uri, caller.User, join)
	}
	if err != nil {
		return nil, err
	}
	return o.IssueTicket(uri.String(), e.Actor, challenge)
}

func (o OpenResources) addCaller(tx *store.Tx, caller wire.Caller, uri wire.URI, title wire.EncryptedTitle, e audit.Entry) error {
	k := o.Keyring
	r, err := o.readJoinable(tx, caller, uri, e)
	if err != nil || r.caller != "" {
		return err
	}
	if _, err := o.verifyTitle(tx, r, title, e); err != nil {
		return err
	}
	var members int
	if err := tx.One(countMembers, []any{r.id}, &members); err != nil {
		return err
	}
	switch {
	case members == 0: // no member would see the join, and the caller could become the moderator
		return refuse(e, forbidden, "the resource has no members")
	case members >= membership.MaxMembers:
		return refuse(e, wire.Refuse(wire.StatusConflict, "the resource is full"), "the resource is full")
	}
	if err := k.Quotas.charge(tx, caller, usage{invitations: 1}, e); err != nil {
		return err
	}
	if _, err := k.letIn(tx, caller, r, []string{e.Actor}, wire.Participant); err != nil {
		return err
	}
	return Roster{Keyring: k, Actor: e.Actor}.keepActingModerator(tx, r.id)
}
