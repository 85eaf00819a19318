package spaces

import (
	"context"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/store"
)

var listNotices = Domain.Query(`SELECT accounts, created FROM msg_message WHERE space = ? AND accounts <> '' AND kind <> 'text' ORDER BY sequence DESC LIMIT 1000`)

// ListTimes lets a client tell whether this list of members is newer than that of a restored KMS.
func (m Members) ListTimes(ctx context.Context, actor, id string) (out wire.MemberTimes, err error) {
	err = m.cfg.view(ctx, actor, id, func(tx *store.Tx, _ wire.Space) error {
		out.Changed = map[string]time.Time{}
		_, err := store.All(tx, listNotices, []any{id}, func(row store.Row) (accounts string, err error) {
			var created int64
			err = row.Scan(&accounts, &created)
			for account := range strings.FieldsSeq(accounts) {
				if _, hasLater := out.Changed[account]; !hasLater {
					out.Changed[account] = store.Time(created)
				}
			}
			return "", err
		})
		return err
	})
	return out, err
}

// AnnounceConfirmation makes the clients of all members ask the KMS again. It records no name:
// only the KMS says who has confirmed the members.
func (m Members) AnnounceConfirmation(ctx context.Context, actor, id string) error {
	return m.cfg.update(ctx, actor, id, func(t *transaction) error {
		if wire.DomainOf(actor) != t.space.Domain {
			return wire.Errorf(wire.CodeForbidden, "only accounts of %s can confirm the members of this space", t.space.Domain)
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}
