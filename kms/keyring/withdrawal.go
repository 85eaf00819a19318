package keyring

import (
	"context"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	addWithdrawal = Domain.Query(`INSERT INTO kr_withdrawal (org, domain, seq, resource, at) VALUES (?, ?, ?, ?, ?)`)
	// A peer whose number is beyond the last row has it from before a rewind of the database.
	withdrawalsFrom = Domain.Query(`SELECT seq, resource FROM kr_withdrawal w WHERE org = ? AND domain = ?
		AND (seq > ? OR ? > (SELECT MAX(seq) FROM kr_withdrawal WHERE org = w.org AND domain = w.domain)) ORDER BY seq LIMIT ?`)
	lastWithdrawal = Domain.Query(`SELECT COALESCE(MAX(seq), 1) FROM kr_withdrawal WHERE org = ? AND domain = ?`)
	oldWithdrawals = Domain.Query(`DELETE FROM kr_withdrawal WHERE org = ? AND at < ?`)
)

// Another KMS asks for withdrawals again and again; an answer without any comes after patient. Removals on another node of the same
// database are seen at the next look. What is older than keepWithdrawals is in nobody's memory any more.
const (
	patient         = 20 * time.Second
	look            = 500 * time.Millisecond
	keepWithdrawals = 15 * time.Minute
)

// withdraw notes for other KMSes that users of theirs have lost a resource, under the number of its row in the audit.
func (k *Keyring) withdraw(tx *store.Tx, row audit.Row, resource string, subjects ...string) error {
	done := map[string]bool{k.cfg.Host: true}
	for _, s := range subjects {
		domain := s[strings.LastIndexByte(s, '@')+1:]
		if done[domain] {
			continue
		}
		done[domain] = true
		if _, err := tx.Exec(addWithdrawal, k.cfg.Host, domain, row.Seq, resource, store.Micros(k.now())); err != nil {
			return err
		}
	}
	return nil
}

// taken is to be called before something is taken away from somebody, and what it returns after that: here nobody remembers the keys
// of the resource any more, and other KMSes hear of it.
func (k *Keyring) taken(resource wire.URI) func() {
	k.cache.Drop(resource)
	return func() {
		k.cache.Drop(resource)
		k.withdrawn.Ring()
	}
}

// Withdrawals tells the KMS of another domain on which resources somebody of that domain is authorised no more since the number that it
// had with the last answer. 0 asks for the number alone, at once; otherwise it waits a while for something to tell.
func (k *Keyring) Withdrawals(ctx context.Context, who wire.Caller, after int) (out []wire.URI, last int, err error) {
	limit := time.NewTimer(patient)
	defer limit.Stop()
	tick := time.NewTicker(look)
	defer tick.Stop()
	for {
		rung := k.withdrawn.Wait()
		last = after
		err := k.cfg.Store.View(ctx, func(tx *store.Tx) error {
			if after == 0 {
				return tx.One(lastWithdrawal, []any{k.cfg.Host, who.Peer}, &last)
			}
			var err error
			out, err = store.All(tx, withdrawalsFrom, []any{k.cfg.Host, who.Peer, after, after, wire.MaxWithdrawn}, func(r store.Row) (wire.URI, error) {
				var resource string
				err := r.Scan(&last, &resource)
				return k.uri(wire.Resources, resource), err
			})
			return err
		})
		if err != nil || after == 0 || len(out) > 0 {
			return out, last, k.answer(ctx, err)
		}
		select {
		case <-rung:
		case <-tick.C:
		case <-limit.C:
			return nil, after, nil
		case <-k.group.Context().Done():
			return nil, after, nil
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
}
