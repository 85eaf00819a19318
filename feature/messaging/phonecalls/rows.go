package phonecalls

import (
	"embed"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package.
var Domain = store.NewDomain("messaging_phone", migrations)

const columns = `account, id, started, state, expires, number, name, verified, caller, beside, seconds, seen`

var (
	getCall    = Domain.Query(`SELECT ` + columns + ` FROM msg_phone_call WHERE account = ? AND id = ?`)
	listByID   = Domain.Query(`SELECT ` + columns + ` FROM msg_phone_call WHERE id = ?`)
	listCalls  = Domain.Query(`SELECT ` + columns + ` FROM msg_phone_call WHERE account = ? ORDER BY started DESC LIMIT ?`)
	upsertCall = Domain.Query(`INSERT INTO msg_phone_call (` + columns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (id, account) DO UPDATE SET state = excluded.state, expires = excluded.expires, seconds = excluded.seconds`)
	markSeen = Domain.Query(`UPDATE msg_phone_call SET seen = 1 WHERE account = ? AND started <= ? AND seen = 0
		AND (state = 'missed' OR state = 'ringing' AND expires <= ?)`)
	setCalledUser = Domain.Query(`UPDATE msg_phone_call SET name = ?, caller = ? WHERE account = ? AND id = ?`)
	listOldest    = Domain.Query(`SELECT account, min(started) FROM msg_phone_call GROUP BY account`)
	deleteBefore  = Domain.Query(`DELETE FROM msg_phone_call WHERE account = ? AND started < ?`)
	deleteAccount = Domain.Query(`DELETE FROM msg_phone_call WHERE account = ? OR caller = ?`)
)

// call is a row. In an outgoing call, caller is the called user, whose erasure must also delete the name.
type call struct {
	account, id, state, number, name, caller, beside string
	started, expires, verified, seconds, seen        int64
}

func scanCall(row store.Row) (c call, err error) {
	err = row.Scan(&c.account, &c.id, &c.started, &c.state, &c.expires, &c.number, &c.name, &c.verified, &c.caller, &c.beside, &c.seconds, &c.seen)
	return c, err
}

// readCall returns the zero value for an unknown call.
func readCall(tx *store.Tx, account, id string) (call, error) {
	found, err := store.All(tx, getCall, []any{account, id}, scanCall)
	if len(found) == 0 {
		return call{}, err
	}
	return found[0], err
}

// readRing is readCall for a gateway, which does not know the user's organization.
func readRing(tx *store.Tx, r phoneline.Ring) (call, error) {
	found, err := store.All(tx, listByID, []any{r.ID}, scanCall)
	for _, c := range found {
		if strings.HasPrefix(c.account, r.User+"@") {
			return c, err
		}
	}
	return call{}, err
}

// nameCalledUser completes the caller's entry for a ring. It returns that account, or "" without an entry.
func nameCalledUser(tx *store.Tx, r phoneline.Ring) (account string, err error) {
	if r.CallerLeg == "" {
		return "", nil
	}
	c, err := readRing(tx, phoneline.Ring{ID: r.CallerLeg, User: r.Caller})
	if err != nil || c.state != phoneline.Placed {
		return "", err
	}
	_, err = tx.Exec(setCalledUser, cleanText(r.CalledName), r.User, c.account, c.id)
	return c.account, err
}

func readRecent(tx *store.Tx, account string) ([]call, error) {
	return store.All(tx, listCalls, []any{account, maxHistory}, scanCall)
}

func (c call) save(tx *store.Tx) error {
	_, err := tx.Exec(upsertCall, c.account, c.id, c.started, c.state, c.expires, c.number, c.name, c.verified, c.caller, c.beside, c.seconds, c.seen)
	return err
}

// insert saves a new call, and deletes those that it displaces from the history.
func (c call) insert(tx *store.Tx) error {
	if err := c.save(tx); err != nil {
		return err
	}
	recent, err := readRecent(tx, c.account)
	if err == nil && len(recent) == maxHistory {
		_, err = tx.Exec(deleteBefore, c.account, recent[maxHistory-1].started)
	}
	return err
}

// stateAt applies the deadline.
func (c call) stateAt(now time.Time) string {
	switch expired := c.expires <= now.UnixMicro(); {
	case expired && c.state == phoneline.Ringing:
		return phoneline.Missed
	case expired && c.state == phoneline.Dialing:
		return phoneline.Placed
	}
	return c.state
}

func (c call) describe(now time.Time) PhoneCall {
	out := PhoneCall{
		ID: c.id, Started: store.Time(c.started), State: c.stateAt(now), Seconds: c.seconds,
		Party: phoneline.Party{Number: c.number, Name: c.name, Verified: c.verified != 0},
	}
	if out.Unseen = out.State == phoneline.Missed && c.seen == 0; out.State == phoneline.Ringing {
		out.ValidForMs = store.Time(c.expires).Sub(now).Milliseconds() + 1
	}
	return out
}

// Forget deletes the history of an erased account, and the calls with it in those of others.
func Forget(tx *store.Tx, account string) error {
	user, _, _ := strings.Cut(account, "@")
	_, err := tx.Exec(deleteAccount, account, user)
	return err
}

// Expire deletes the calls that are older than the retention period of their account's organization.
func Expire(tx *store.Tx, now time.Time) error {
	oldest, err := store.All(tx, listOldest, nil, func(row store.Row) (c call, err error) {
		err = row.Scan(&c.account, &c.started)
		return c, err
	})
	if err != nil {
		return err
	}
	policies := map[string]retention.Policy{}
	for _, c := range oldest {
		domain := wire.DomainOf(c.account)
		if _, known := policies[domain]; !known {
			if policies[domain], err = retention.Settings.Read(tx, domain); err != nil {
				return err
			}
		}
		days := policies[domain].Days
		if cutoff := now.UTC().AddDate(0, 0, -days).UnixMicro(); days > 0 && c.started < cutoff {
			if _, err := tx.Exec(deleteBefore, c.account, cutoff); err != nil {
				return err
			}
		}
	}
	return nil
}
