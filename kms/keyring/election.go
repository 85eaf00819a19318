package keyring

import (
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	getElection = Domain.Query(`SELECT r.creator, r.moderated, r.is_open, r.incumbency,
		EXISTS (SELECT 1 FROM kr_leaver l WHERE l.resource = r.id AND l.role = 'moderator') FROM kr_resource r WHERE r.id = ?`)
	checkActing   = Domain.Query(`SELECT EXISTS (SELECT 1 FROM kr_member WHERE resource = ? AND acting)`)
	setIncumbency = Domain.Query(`UPDATE kr_resource SET incumbency = ? WHERE id = ?`)
)

func (o Roster) readElection(tx *store.Tx, resource string) (e membership.Election, err error) {
	e.Space.Domain = o.Keyring.cfg.Host
	if err := tx.One(getElection, []any{resource}, &e.Space.Creator, &e.Space.Moderated, &e.Space.Open, &e.Incumbency, &e.Vacant); err != nil {
		return e, err
	}
	entries, err := readRoster(tx, resource)
	if err != nil {
		return e, err
	}
	for _, m := range entries {
		e.AddMember(m.Account, m.Role == wire.Moderator, m.Acting)
	}
	recording, err := isRecording(tx, resource)
	if recording {
		e.Members = nil // no viewer is a candidate
	}
	return e, err
}

// electActingModerator follows the suspension or the return of a member.
func (o Roster) electActingModerator(tx *store.Tx, resource string) error {
	e, err := o.readElection(tx, resource)
	if err != nil {
		return err
	}
	return o.applyElection(tx, resource, e)
}

// keepActingModerator follows any other change of the members or their roles.
func (o Roster) keepActingModerator(tx *store.Tx, resource string) error {
	e, err := o.readElection(tx, resource)
	if err != nil {
		return err
	}
	stored := e.Incumbency
	if e.KeepIncumbent(); e.Incumbency != stored {
		if _, err := tx.Exec(setIncumbency, e.Incumbency, resource); err != nil {
			return err
		}
	}
	return o.applyElection(tx, resource, e)
}

func (o Roster) applyElection(tx *store.Tx, resource string, e membership.Election) error {
	for _, m := range e.ListChanges() {
		role := wire.Participant
		if m.Moderator {
			role = wire.Moderator
		}
		if err := o.saveRole(tx, resource, RosterEntry{m.Account, role, m.Moderator}); err != nil {
			return err
		}
	}
	return nil
}
