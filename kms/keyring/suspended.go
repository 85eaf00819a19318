package keyring

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

// roleRemovedModerator is the role in kr_leaver of a moderator who was removed while suspended. The
// row is never restored. It proves ownership, so that the removal cannot block a recording's transfer.
const roleRemovedModerator = "removed-moderator"

var (
	getSuspended    = Domain.Query(`SELECT ` + memberColumns + ` FROM kr_leaver m WHERE m.id = ? AND m.role <> '` + roleRemovedModerator + `'`)
	retireModerator = Domain.Query(`UPDATE kr_leaver SET role = '` + roleRemovedModerator + `' WHERE subject = ? AND resource = ?`)
	getActing       = Domain.Query(`SELECT acting FROM kr_member WHERE id = ?`)
)

// findAuthorization returns a present or a suspended authorization, or store.ErrNone.
func findAuthorization(tx *store.Tx, id string) (m member, suspended bool, err error) {
	if m, err = readMember(tx, id); !errors.Is(err, store.ErrNone) {
		return m, false, err
	}
	err = tx.One(getSuspended, []any{id}, &m.ID, &m.Resource, &m.Subject, &m.AuthID, &m.Role, &m.Created)
	return m, true, err
}

// refuseActing returns a refusal if the caller is an acting moderator.
func (r resourceRow) refuseActing(tx *store.Tx, reason error, e audit.Entry) error {
	var acting bool
	if err := tx.One(getActing, []any{r.caller}, &acting); err != nil || !acting {
		return err
	}
	return refuse(e, wire.Refuse(wire.StatusForbidden, reason.Error()), "only an acting moderator")
}

// removeSuspended makes a suspension final. The suspension has already rotated the key.
func (o Roster) removeSuspended(tx *store.Tx, r resourceRow, m member, e audit.Entry) error {
	query := dropLeaver
	if r.toSpace(e.Org).ProtectsModerators() && m.Role == wire.Moderator {
		if err := r.refuseActing(tx, membership.ErrActing, e); err != nil {
			return err
		}
		query = retireModerator
	}
	if _, err := tx.Exec(query, m.Subject, r.id); err != nil {
		return err
	}
	if err := recordChange(tx, r.id, m.Subject, o.Actor, true, store.Micros(o.Keyring.now())); err != nil {
		return err
	}
	_, err := o.Keyring.log.Append(tx, e)
	return err
}
