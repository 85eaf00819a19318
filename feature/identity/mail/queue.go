package mail

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	messagePurpose = "mail message"
	// maxQueued limits the queue of an organization. Meetings may fill only half of it.
	maxQueued   = 10_000
	codeLimited = "mail_limit"
)

var (
	countQueued = core.Domain.Query(`SELECT count(*) FROM id_smtp_queue WHERE ? IN ('', organisation)`)
	addMessage  = core.Domain.Query(`INSERT INTO id_smtp_queue (id, organisation, account, code, created, due, leased_until, attempts, message)
		VALUES (?, ?, nullif(?, ''), nullif(?, ''), ?, ?, 0, 0, ?)`)
	dropQueue = core.Domain.Query(`DELETE FROM id_smtp_queue WHERE organisation = ?`)
	retryNow  = core.Domain.Query(`UPDATE id_smtp_queue SET due = created WHERE organisation = ?`)

	getUse   = core.Domain.Query(`SELECT used, expires FROM id_smtp_limit WHERE name = ? AND expires > ?`)
	putUse   = core.Domain.Query(`INSERT INTO id_smtp_limit (name, used, expires) VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE SET used = excluded.used, expires = excluded.expires`)
	dropUses = core.Domain.Query(`DELETE FROM id_smtp_limit WHERE expires <= ?`)

	getStatus  = core.Domain.Query(`SELECT last_sent, failing_since, failure FROM id_smtp_status WHERE organisation = ?`)
	dropStatus = core.Domain.Query(`DELETE FROM id_smtp_status WHERE organisation = ?`)
	putStatus  = core.Domain.Query(`INSERT INTO id_smtp_status (organisation, last_sent, failing_since, failure) VALUES (?, ?, ?, ?)
		ON CONFLICT (organisation) DO UPDATE SET last_sent = excluded.last_sent, failing_since = excluded.failing_since, failure = excluded.failure`)
)

// queue stores messages within limits that all instances share.
type queue struct {
	core     *core.Core
	secrets  secrets.Wrapper
	settings *settingsStore
	changed  run.Bell // ring it after a transaction that has made a message due

	sent, failures, dropped, limited atomic.Int64
}

// envelope names the rows with which a queued message is deleted. Only the organization is required.
type envelope struct{ organisation, invitee, code string }

// quota is a number of messages in the hour that starts with the first.
type quota struct {
	name, subject string
	perHour       int64
}

func (q *queue) refuseExcess(what string) error {
	q.limited.Add(1)
	return problem.Coded(http.StatusTooManyRequests, codeLimited, "the limit of "+what+" is reached", "try again in an hour")
}

func isLimited(err error) bool {
	p, ok := errors.AsType[*problem.Problem](err)
	return ok && p.Code == codeLimited
}

// takeQuota counts one use, unless the quota is exhausted.
func (q *queue) takeQuota(tx *store.Tx, of quota) (bool, error) {
	now, name := q.core.Now(), q.secrets.Digest("mail quota", of.name+" "+of.subject)
	used, expires := int64(0), store.Micros(now.Add(time.Hour))
	if err := tx.One(getUse, []any{name, store.Micros(now)}, &used, &expires); err != nil && !errors.Is(err, store.ErrNone) {
		return false, err
	}
	if used >= of.perHour {
		return false, nil
	}
	_, err := tx.Exec(putUse, name, used+1, expires)
	return true, err
}

func (q *queue) chargeQuotas(tx *store.Tx, quotas ...quota) error {
	for _, of := range quotas {
		if ok, err := q.takeQuota(tx, of); err != nil {
			return err
		} else if !ok {
			return q.refuseExcess(fmt.Sprintf("%d %s", of.perHour, of.name))
		}
	}
	return nil
}

func (q *queue) add(tx *store.Tx, e envelope, m message.Message, quotas ...quota) error {
	var queued int
	if err := tx.One(countQueued, []any{e.organisation}, &queued); err != nil {
		return err
	}
	if queued >= maxQueued || e.invitee != "" && queued >= maxQueued/2 {
		return q.refuseExcess("the mail queue")
	}
	if err := q.chargeQuotas(tx, quotas...); err != nil {
		return err
	}
	m.ID, m.Date = rand.Text(), q.core.Now()
	now := store.Micros(m.Date)
	_, err := tx.Exec(addMessage, m.ID, e.organisation, e.invitee, e.code, now, now, wrapJSON(q.secrets, messagePurpose, m.ID, m))
	return err
}

// DeleteExpired deletes the counters of past hours.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(dropUses, store.Micros(now))
	return err
}

// deliveryStatus is a row of id_smtp_status.
type deliveryStatus struct {
	lastSent, failingSince int64
	failure                string
}

func readStatus(tx *store.Tx, organisation string) (s deliveryStatus, err error) {
	if err = tx.One(getStatus, []any{organisation}, &s.lastSent, &s.failingSince, &s.failure); errors.Is(err, store.ErrNone) {
		return s, nil
	}
	return s, err
}

// describeFailure bounds an error, which may quote the SMTP server, and makes it storable.
func describeFailure(err error) string {
	return fmt.Sprintf("%.300s", strings.Join(strings.FieldsFunc(strings.ToValidUTF8(err.Error(), "?"), func(r rune) bool { return r <= ' ' }), " "))
}

// recordStatus notes the result of an attempt. An unknown recipient does not mean that mail is failing.
func (q *queue) recordStatus(tx *store.Tx, organisation string, result error) error {
	s, err := readStatus(tx, organisation)
	if refusal, ok := errors.AsType[*message.Refusal](result); err != nil || ok && !refusal.IsPolicy() {
		return err
	}
	if now := store.Micros(q.core.Now()); result == nil {
		if s.failingSince != 0 { // the server is back
			if _, err := tx.Exec(retryNow, organisation); err != nil {
				return err
			}
		}
		s = deliveryStatus{lastSent: now}
	} else if s.failure = describeFailure(result); s.failingSince == 0 {
		s.failingSince = now
	}
	_, err = tx.Exec(putStatus, organisation, s.lastSent, s.failingSince, s.failure)
	return err
}

func (q *queue) countAttempt(result error) {
	if result == nil {
		q.sent.Add(1)
	} else {
		q.failures.Add(1)
	}
}
