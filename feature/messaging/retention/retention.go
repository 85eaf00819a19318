// Package retention implements the expiry of messages, legal holds, and the erasure of an account's
// content.
//
// Add [Preserver.Observe] to the observers of the spaces, and run a [Sweeper].
//
// Guarantees:
//   - No content of a held space is lost: its messages do not expire, and a state that an edit, a
//     deletion or an erasure replaces is preserved until the last hold is released.
//   - A moderator's period applies only within the organization's present limits.
//   - The Removers run in the transaction that removes the last copy of a message.
//   - Messages expire by the retention clock, in the order of their sequence numbers.
package retention

import (
	"embed"
	"fmt"

	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package. Its queries also read those of spaces.Domain.
var Domain = store.NewDomain("messaging_retention", migrations)

const (
	maxDays = 36500

	// batchSize bounds the messages that one transaction changes, and so the delay of other writers.
	batchSize = 200
)

// Policy is the retention period of an organization's spaces.
type Policy struct {
	Days int `json:"days" doc:"Days after which a message is deleted, up to 36500; 0 means never."`
}

// Settings stores the Policy.
var Settings = settings.Section[Policy]{
	Name: "retention", Summary: "the retention period",
	Default: func() Policy { return Policy{} },
	Validate: func(p *Policy) error {
		if p.Days < 0 || p.Days > maxDays {
			return fmt.Errorf("days is %d: want 1 to %d, or 0 to keep messages forever", p.Days, maxDays)
		}
		return nil
	},
}

// Remover deletes what belongs to messages whose content is gone for good, such as index postings
// and files. It may be called again for the same message.
type Remover func(tx *store.Tx, space string, sequences ...int64) error

func scanValue[T any](row store.Row) (value T, err error) {
	err = row.Scan(&value)
	return value, err
}
