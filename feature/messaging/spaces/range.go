package spaces

import (
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const inRange = `sequence > ? AND sequence <= ? ORDER BY sequence LIMIT ?`

var (
	listRange         = Domain.Query(selectMessages + inRange)
	listRangeBySender = Domain.Query(selectMessages + `replace(?, ' ' || sender || ' ', '') <> ? AND ` + inRange)
)

// ReadRange returns the first messages, replies included, whose sequence numbers are in
// (after, through]. It does not check access to the space.
func ReadRange(tx *store.Tx, space string, after, through int64, limit int) ([]wire.Message, error) {
	return store.All(tx, listRange, []any{space, after, through, limit}, scanMessage)
}

// ReadRangeBySender is ReadRange for the messages of some senders, or of all if the list is empty.
func ReadRangeBySender(tx *store.Tx, space string, senders []string, after, through int64, limit int) ([]wire.Message, error) {
	if len(senders) == 0 {
		return ReadRange(tx, space, after, through, limit)
	}
	list := " " + strings.Join(senders, " ") + " "
	return store.All(tx, listRangeBySender, []any{space, list, list, after, through, limit}, scanMessage)
}
