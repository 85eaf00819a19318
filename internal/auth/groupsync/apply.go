package groupsync

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// batchSize bounds the accounts that one transaction changes, and so the delay of other requests.
const batchSize = 500

// applyGroup makes the members of a space match a group that was fetched after the link was read.
// Removals come first, so that nothing can hold them up.
func (s *Syncer) applyGroup(ctx context.Context, link Link, group issuer.GroupMembers) error {
	joiners, leavers, err := s.compareMembers(ctx, link, group)
	if err != nil {
		return err
	}
	link.digest = ""
	for batch := range slices.Chunk(leavers, batchSize) {
		if _, err := s.applyBatch(ctx, &link, nil, batch); err != nil {
			return err
		}
	}
	state, admitted := StateCurrent, s.screenJoiners(ctx, link.Space, group.Digest, joiners)
	if len(admitted) < len(joiners) {
		state = StateWaiting
	}
	for batch := range slices.Chunk(admitted, batchSize) {
		if complete, err := s.applyBatch(ctx, &link, batch, nil); err != nil {
			return err
		} else if !complete {
			state = StateWaiting
		}
	}
	if group.Missing {
		state, group.Name = StateDeleted, link.Name
	}
	if state != link.State && state != StateCurrent {
		s.cfg.Log.Warn("a space cannot fully follow its group", "space", link.Space, "group", link.Group, "state", state)
	}
	link.Name, link.State, link.digest = group.Name, state, group.Digest
	_, err = s.applyBatch(ctx, &link, nil, nil)
	return err
}

// compareMembers leaves inactive members of the group to package leaver.
func (s *Syncer) compareMembers(ctx context.Context, link Link, group issuer.GroupMembers) (joiners, leavers []string, err error) {
	unmatched := map[string]bool{}
	err = s.cfg.View(ctx, func(tx *store.Tx) error {
		_, err := store.All(tx, s.cfg.Table.listAccounts, []any{link.Space}, func(row store.Row) (account string, err error) {
			err = row.Scan(&account)
			unmatched[account] = true
			return account, err
		})
		return err
	})
	for i, user := range slices.Concat(group.Active, group.Inactive) {
		account := user + "@" + link.Domain
		if !unmatched[account] && i < len(group.Active) {
			joiners = append(joiners, account)
		}
		delete(unmatched, account)
	}
	return joiners, slices.Sorted(maps.Keys(unmatched)), err
}

// applyBatch stores the link with a new revision, and reports whether all joiners are now members.
func (s *Syncer) applyBatch(ctx context.Context, link *Link, joiners, leavers []string) (complete bool, err error) {
	table, revision := s.cfg.Table, link.revision
	link.revision = rand.Text()
	var toAdd, added, removed []string
	write := func(tx *store.Tx, change ChangeFunc) (err error) {
		if err = table.replaceLink(tx, revision, *link); err != nil {
			return err
		}
		if removed, err = table.recordLeavers(tx, link.Space, leavers); err != nil {
			return err
		}
		if toAdd, err = table.recordJoiners(tx, link.Space, joiners); err != nil || len(toAdd)+len(removed) == 0 {
			return err
		}
		added, err = change(slices.DeleteFunc(slices.Clone(toAdd), s.isInactive), removed)
		for i := 0; i < len(added) && err == nil; i++ {
			_, err = tx.Exec(table.putAccount, link.Space, added[i], true)
		}
		return err
	}
	if err := s.cfg.Leavers.Guard(ctx, nil, nil, func() error { return s.cfg.Update(ctx, link.Space, joiners, write) }); err != nil {
		return false, err
	}
	s.added.Add(int64(len(added)))
	s.removed.Add(int64(len(removed)))
	return len(added) == len(toAdd), nil
}

// isInactive finds an account that was disabled after its group was fetched.
func (s *Syncer) isInactive(account string) bool {
	user, _ := leaver.SplitAccount(account)
	return !s.cfg.Statuses.Account(user).IsActive()
}
