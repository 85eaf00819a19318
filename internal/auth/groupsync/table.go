package groupsync

import (
	"crypto/rand"
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// States of a Link, which the KMS reports to members.
const (
	StateCurrent = "current"
	StateWaiting = "waiting" // some members of the group could not be added
	StateDeleted = "deleted" // the identity service has no such group
)

// Link says that a space follows a group. The zero value says that it follows none.
type Link struct {
	Space, Domain      string
	Group, Name, State string

	digest   string // of the group as it was last applied; empty during a change
	revision string // replaced by each write
}

// errConflict means that the link has changed since it was read, so the fetched members may be outdated.
var errConflict = errors.New("groupsync: the link has changed")

// Table stores links in PREFIX_group_link. PREFIX_group_account has the members of each group that have
// been processed, and whether the group added them. An account with such a row is not added again, so
// one that leaves the space or is removed stays out.
type Table struct {
	listLinks, getLink, putLink, updateLink, deleteLink     store.Query
	listAccounts, putAccount, deleteAccount, deleteAccounts store.Query
	checkAdded, clearAdded, checkMember                     store.Query
}

// NewTable declares the queries. The columns are those of PREFIX_member and PREFIX_leaver.
func NewTable(domain *store.Domain, prefix, spaceColumn, accountColumn string) *Table {
	links, accounts := prefix+"_group_link", prefix+"_group_account"
	const columns, ofAccount = `space, domain, group_id, name, state, digest, revision`, ` WHERE space = ? AND account = ?`
	ofMember := ` WHERE ` + spaceColumn + ` = ? AND ` + accountColumn + ` = ?`
	return &Table{
		listLinks: domain.Query(`SELECT ` + columns + ` FROM ` + links),
		getLink:   domain.Query(`SELECT ` + columns + ` FROM ` + links + ` WHERE space = ?`),
		putLink: domain.Query(`INSERT INTO ` + links + ` (` + columns + `) VALUES (?, ?, ?, ?, ?, '', ?) ON CONFLICT (space) DO UPDATE
			SET group_id = excluded.group_id, name = excluded.name, state = excluded.state, digest = '', revision = excluded.revision`),
		updateLink:     domain.Query(`UPDATE ` + links + ` SET name = ?, state = ?, digest = ?, revision = ? WHERE space = ? AND revision = ?`),
		deleteLink:     domain.Query(`DELETE FROM ` + links + ` WHERE space = ?`),
		listAccounts:   domain.Query(`SELECT account FROM ` + accounts + ` WHERE space = ?`),
		putAccount:     domain.Query(`INSERT INTO ` + accounts + ` (space, account, added) VALUES (?, ?, ?)`),
		deleteAccount:  domain.Query(`DELETE FROM ` + accounts + ofAccount),
		deleteAccounts: domain.Query(`DELETE FROM ` + accounts + ` WHERE space = ?`),
		checkAdded:     domain.Query(`SELECT EXISTS (SELECT 1 FROM ` + accounts + ofAccount + ` AND added)`),
		clearAdded:     domain.Query(`UPDATE ` + accounts + ` SET added = FALSE` + ofAccount),
		checkMember:    domain.Query(`SELECT EXISTS (SELECT 1 FROM ` + prefix + `_member` + ofMember + `) OR EXISTS (SELECT 1 FROM ` + prefix + `_leaver` + ofMember + `)`),
	}
}

func scanLink(row store.Row) (l Link, err error) {
	err = row.Scan(&l.Space, &l.Domain, &l.Group, &l.Name, &l.State, &l.digest, &l.revision)
	return l, err
}

// ReadLink returns the link of a space, or the zero Link.
func (t *Table) ReadLink(tx *store.Tx, space string) (Link, error) {
	found, err := store.All(tx, t.getLink, []any{space}, scanLink)
	if len(found) == 0 {
		return Link{}, err
	}
	return found[0], err
}

// SaveLink makes a space follow a group, or none if Link.Group is empty. It changes no member.
func (t *Table) SaveLink(tx *store.Tx, l Link) (err error) {
	if l.Group != "" {
		_, err = tx.Exec(t.putLink, l.Space, l.Domain, l.Group, l.Name, StateCurrent, rand.Text())
	} else if _, err = tx.Exec(t.deleteAccounts, l.Space); err == nil {
		_, err = tx.Exec(t.deleteLink, l.Space)
	}
	return err
}

// MarkIndividual records that a member has added an account, which then stays when it leaves the group.
func (t *Table) MarkIndividual(tx *store.Tx, space, account string) error {
	_, err := tx.Exec(t.clearAdded, space, account)
	return err
}

// replaceLink stores next, unless the stored link no longer has the revision.
func (t *Table) replaceLink(tx *store.Tx, revision string, next Link) error {
	changed, err := tx.Exec(t.updateLink, next.Name, next.State, next.digest, next.revision, next.Space, revision)
	if err == nil && changed == 0 {
		return errConflict
	}
	return err
}

// recordLeavers forgets accounts that have left the group, and returns those that the group had added.
func (t *Table) recordLeavers(tx *store.Tx, space string, accounts []string) (toRemove []string, err error) {
	for _, account := range accounts {
		var added bool
		if err := tx.One(t.checkAdded, []any{space, account}, &added); err != nil {
			return nil, err
		}
		if _, err := tx.Exec(t.deleteAccount, space, account); err != nil {
			return nil, err
		}
		if added {
			toRemove = append(toRemove, account)
		}
	}
	return toRemove, nil
}

// recordJoiners records the accounts that are members of the space already, and returns the others.
func (t *Table) recordJoiners(tx *store.Tx, space string, accounts []string) (toAdd []string, err error) {
	for _, account := range accounts {
		var isMember bool
		if err := tx.One(t.checkMember, []any{space, account, space, account}, &isMember); err != nil {
			return nil, err
		}
		if !isMember {
			toAdd = append(toAdd, account)
		} else if _, err := tx.Exec(t.putAccount, space, account, false); err != nil {
			return nil, err
		}
	}
	return toAdd, nil
}
