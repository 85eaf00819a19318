package spaces

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listRange = Domain.Query(selectMessages + `sequence > ? AND sequence <= ? ORDER BY sequence LIMIT ?`)

// ReadRange returns the first messages, replies included, whose sequence numbers are in
// (after, through]. It does not check access to the space.
func ReadRange(tx *store.Tx, space string, after, through int64, limit int) ([]wire.Message, error) {
	return store.All(tx, listRange, []any{space, after, through, limit}, scanMessage)
}
