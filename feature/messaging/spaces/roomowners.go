package spaces

import (
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var getMembersEpoch = Domain.Query(`SELECT epoch FROM msg_space WHERE id = ?`)

// ReadEpoch returns a number that changes with the members of a space, without checking access. It
// reports false unless the space is one of this installation.
func ReadEpoch(tx *store.Tx, space string) (epoch int64, found bool, err error) {
	if err = tx.One(getMembersEpoch, []any{space}, &epoch); errors.Is(err, store.ErrNone) {
		return 0, false, nil
	}
	return epoch, err == nil, err
}

// ReadRoster returns the members of a space without checking access.
func ReadRoster(tx *store.Tx, space string) ([]wire.Member, error) { return readMembers(tx, space) }
