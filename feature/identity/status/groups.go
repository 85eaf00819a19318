package status

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxPageMembers keeps a document within a response of the secure channel.
const maxPageMembers = 2500

// IsFollowable is the condition on id_group for a group that a space can follow. It excludes the groups of
// a directory whose token the appliance can read, because the appliance could then add readers.
const IsFollowable = `NOT EXISTS (SELECT 1 FROM id_directory_group p JOIN id_directory d ON d.id = p.directory
	WHERE p.group_id = id_group.id AND d.settings LIKE '%"viaAppliance":true%')`

var (
	getGroupName     = core.Domain.Query(`SELECT name FROM id_group WHERE id = ? AND organisation = ? AND ` + IsFollowable)
	listMemberStates = core.Domain.Query(`SELECT m.account, a.state = 'active' FROM id_group_member m JOIN id_account a ON a.id = m.account
		WHERE m.group_id = ? ORDER BY m.account`)
)

// ReadGroupPage returns the members of a group from an offset. The digest is computed from the rows,
// so it also reveals a restore.
func ReadGroupPage(tx *store.Tx, organization, group string, offset int) (issuer.GroupMembers, error) {
	page := issuer.GroupMembers{ID: group, Organization: organization, Offset: offset}
	if err := tx.One(getGroupName, []any{group, organization}, &page.Name); errors.Is(err, store.ErrNone) {
		page.Missing, page.Digest = true, "missing"
		return page, nil
	} else if err != nil {
		return page, err
	}
	digest := sha256.New()
	fmt.Fprintf(digest, "%q\n", page.Name)
	_, err := store.All(tx, listMemberStates, []any{group}, func(row store.Row) (active bool, err error) {
		var account string
		err = row.Scan(&account, &active)
		fmt.Fprintln(digest, account, active)
		switch {
		case page.Total < offset || page.Total-offset >= maxPageMembers:
		case active:
			page.Active = append(page.Active, account)
		default:
			page.Inactive = append(page.Inactive, account)
		}
		page.Total++
		return active, err
	})
	page.Digest = hex.EncodeToString(digest.Sum(nil))
	return page, err
}
