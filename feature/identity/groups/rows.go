package groups

import (
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// MaxPerOrganisation limits the groups of an organisation, so that the IDs of an account's groups fit one
// response of the secure channel.
const MaxPerOrganisation = 10_000

var (
	listGroups   = core.Domain.Query(`SELECT id, name, (SELECT count(*) FROM id_group_member WHERE group_id = id) FROM id_group WHERE organisation = ? ORDER BY name`)
	getGroup     = core.Domain.Query(`SELECT organisation FROM id_group WHERE id = ?`)
	addGroup     = core.Domain.Query(`INSERT INTO id_group (id, organisation, name) VALUES (?, ?, ?)`)
	setGroupName = core.Domain.Query(`UPDATE id_group SET name = ? WHERE id = ?`)
	dropGroup    = core.Domain.Query(`DELETE FROM id_group WHERE id = ?`)
	retainName   = core.Domain.Query(`INSERT INTO id_removed_group (id, organisation, name) SELECT id, organisation, name FROM id_group WHERE id = ?
		ON CONFLICT (id) DO UPDATE SET name = excluded.name`)

	listGroupsOf    = core.Domain.Query(`SELECT group_id FROM id_group_member WHERE account = ? ORDER BY group_id`)
	addGroupMember  = core.Domain.Query(`INSERT INTO id_group_member (group_id, account) VALUES (?, ?)`)
	dropGroupMember = core.Domain.Query(`DELETE FROM id_group_member WHERE group_id = ? AND account = ?`)
)

// List returns the groups of an organisation, ordered by name.
func List(tx *store.Tx, organisation string) ([]wire.Group, error) {
	return store.All(tx, listGroups, []any{organisation}, func(row store.Row) (g wire.Group, err error) {
		err = row.Scan(&g.ID, &g.Name, &g.Members)
		return g, err
	})
}

// FindVisibleOrganisation returns the organisation of a group that the caller may see.
func FindVisibleOrganisation(tx *store.Tx, c *core.Caller, group string) (string, error) {
	organisation, err := FindOrganisation(tx, group)
	if errors.Is(err, store.ErrNone) {
		return "", core.NotFound("group")
	} else if err != nil {
		return "", err
	}
	if _, err := c.ResolveScope(organisation); err != nil {
		return "", core.NotFound("group")
	}
	return organisation, nil
}

// FindOrganisation returns the organisation of a group, or store.ErrNone.
func FindOrganisation(tx *store.Tx, group string) (string, error) {
	return core.QueryOne(tx, getGroup, core.ScanText, group)
}

// ListOfAccount returns the IDs of the groups that an account is a member of, in order.
func ListOfAccount(tx *store.Tx, account string) ([]string, error) {
	return store.All(tx, listGroupsOf, []any{account}, core.ScanText)
}

// ReadClaim returns the value of token.Claims.Groups for an account. A bot has the groups of its owner.
func ReadClaim(tx *store.Tx, account string) (string, error) {
	principal, err := core.ResolvePrincipal(tx, account)
	if err != nil {
		return "", err
	}
	ids, err := ListOfAccount(tx, principal)
	return strings.Join(ids, " "), err
}

// Insert stores a new group.
func Insert(tx *store.Tx, group, organisation, name string) error {
	_, err := tx.Exec(addGroup, group, organisation, name)
	return err
}

// Rename changes the name of a group.
func Rename(tx *store.Tx, group, name string) error {
	_, err := tx.Exec(setGroupName, name, group)
	return err
}

// Delete deletes a group with its memberships, and keeps its name.
func Delete(tx *store.Tx, group string) error {
	if _, err := tx.Exec(retainName, group); err != nil {
		return err
	}
	_, err := tx.Exec(dropGroup, group)
	return err
}

// AddMember adds an account that is not yet a member.
func AddMember(tx *store.Tx, group, account string) error {
	_, err := tx.Exec(addGroupMember, group, account)
	return err
}

// RemoveMember removes an account from a group, if it is a member.
func RemoveMember(tx *store.Tx, group, account string) error {
	_, err := tx.Exec(dropGroupMember, group, account)
	return err
}
