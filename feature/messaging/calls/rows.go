package calls

import (
	"embed"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package. It must be migrated after that of package spaces.
var Domain = store.NewDomain("messaging_calls", migrations)

// selectOfMembers selects the calls of parties that are still members. A call outlasts a member's
// deletion of its card, and a legal hold keeps those that must not be shown.
const selectOfMembers = `SELECT p.space, p.sequence FROM msg_call_party p
	JOIN msg_member m ON m.space = p.space AND m.account = p.account
	JOIN msg_message card ON card.space = p.space AND card.sequence = p.sequence AND card.deleted_by <> '` + wire.DeletedByPolicy + `' `

var (
	getCall = Domain.Query(`SELECT card.sender, card.created, c.answered, card.deleted_by <> '' FROM msg_call c
		JOIN msg_message card ON card.space = c.space AND card.sequence = c.sequence
		WHERE c.space = ? AND c.sequence = ? AND card.deleted_by <> '` + wire.DeletedByPolicy + `'`)
	listParties = Domain.Query(`SELECT account, state, expires, attended FROM msg_call_party WHERE space = ? AND sequence = ? ORDER BY account`)
	listRecent  = Domain.Query(selectOfMembers + `WHERE p.account = ? AND (? = '' OR p.space = ?) ORDER BY p.started DESC LIMIT ?`)
	findActive  = Domain.Query(selectOfMembers + `WHERE p.space = ? AND card.deleted_by = '' AND p.state = 'joined' AND p.expires > ? ORDER BY p.sequence DESC LIMIT 1`)
	listMembers = Domain.Query(`SELECT account FROM msg_member WHERE space = ?`)
	checkMember = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_member WHERE space = ? AND account = ?)`)
	insertCall  = Domain.Query(`INSERT INTO msg_call (space, sequence, answered) VALUES (?, ?, 0)`)
	setAnswered = Domain.Query(`UPDATE msg_call SET answered = ? WHERE space = ? AND sequence = ?`)
	upsertParty = Domain.Query(`INSERT INTO msg_call_party (space, sequence, account, started, state, expires, attended) VALUES (?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (space, sequence, account) DO UPDATE SET state = excluded.state, expires = excluded.expires, attended = excluded.attended`)
	// deleteCall spares the call of a card that a member has deleted, until that card expires.
	deleteCall = Domain.Query(`DELETE FROM msg_call WHERE space = ? AND sequence = ? AND NOT EXISTS (SELECT 1 FROM msg_message card JOIN msg_space s ON s.id = card.space
		WHERE card.space = msg_call.space AND card.sequence = msg_call.sequence AND card.sequence > s.expired AND card.deleted_by NOT IN ('', '` + wire.DeletedByPolicy + `'))`)
	deleteCallsOf = Domain.Query(`DELETE FROM msg_call WHERE (space, sequence) IN (SELECT p.space, p.sequence FROM msg_call_party p
		JOIN msg_message card ON card.space = p.space AND card.sequence = p.sequence AND card.sender = p.account WHERE p.account = ?)`)
	deleteAccount = Domain.Query(`DELETE FROM msg_call_party WHERE account = ?`)
)

func readCall(tx *store.Tx, space string, sequence int64) (*call, error) {
	c, key := &call{space: space, sequence: sequence}, []any{space, sequence}
	err := tx.One(getCall, key, &c.caller, &c.started, &c.answered, &c.cardDeleted)
	if errors.Is(err, store.ErrNone) {
		return nil, wire.Errorf(wire.CodeNotFound, "no such call")
	} else if err != nil {
		return nil, err
	}
	c.parties, err = store.All(tx, listParties, key, func(row store.Row) (p party, err error) {
		err = row.Scan(&p.account, &p.state, &p.expires, &p.attended)
		return p, err
	})
	return c, err
}

// readCalls runs a query that begins with selectOfMembers.
func readCalls(tx *store.Tx, query store.Query, args ...any) ([]*call, error) {
	found, err := store.All(tx, query, args, func(row store.Row) (*call, error) {
		c := &call{}
		return c, row.Scan(&c.space, &c.sequence)
	})
	for i := 0; i < len(found) && err == nil; i++ {
		found[i], err = readCall(tx, found[i].space, found[i].sequence)
	}
	return found, err
}

// readObservers returns the accounts that are told of a change of a call. In a large space, the members
// outside the call are told only of its start and end, and otherwise read it when their copy expires.
func readObservers(tx *store.Tx, actor string, before, after wire.CallState) (accounts []string, _ error) {
	if space, err := spaces.ReadSpace(tx, actor, after.Space); err != nil {
		return nil, err
	} else if !space.IsLarge() || before.Active != after.Active {
		return readPeople(tx, after.Space)
	}
	for _, p := range after.Parties {
		var isMember bool
		if err := tx.One(checkMember, []any{after.Space, p.Account}, &isMember); err != nil {
			return nil, err
		} else if isMember {
			accounts = append(accounts, p.Account)
		}
	}
	return accounts, nil
}

// readPeople returns the members of a space that are not bots.
func readPeople(tx *store.Tx, space string) ([]string, error) {
	accounts, err := store.All(tx, listMembers, []any{space}, func(row store.Row) (account string, err error) {
		err = row.Scan(&account)
		return account, err
	})
	return slices.DeleteFunc(accounts, wire.IsBot), err
}

func (c *call) saveParties(tx *store.Tx, parties ...party) error {
	for _, p := range parties {
		if _, err := tx.Exec(upsertParty, c.space, c.sequence, p.account, c.started, p.state, p.expires, p.attended); err != nil {
			return err
		}
	}
	return nil
}

// Remove deletes the authors of deleted or expired messages, and their calls unless a member has deleted
// the card: one party must not take a call from the history of the others.
func Remove(tx *store.Tx, space string, sequences ...int64) error {
	for _, sequence := range sequences {
		if _, err := tx.Exec(deleteAuthors, space, sequence); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteCall, space, sequence); err != nil {
			return err
		}
	}
	return nil
}

// Forget removes an erased account from all calls.
func Forget(tx *store.Tx, account string) error {
	if _, err := tx.Exec(deleteAuthor, trimDomain(account)); err != nil {
		return err
	}
	if _, err := tx.Exec(deleteCallsOf, account); err != nil {
		return err
	}
	_, err := tx.Exec(deleteAccount, account)
	return err
}
