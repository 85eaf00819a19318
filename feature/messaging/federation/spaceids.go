package federation

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var findForeignID = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_foreign_space WHERE space = ?)`)

// MemberCheck is the type of spaces.Config.CheckMember.
type MemberCheck = func(tx *store.Tx, space wire.Space, actor, account string) error

// GuardSpaceIDs extends a check so that it refuses a new local space with the ID of a foreign one.
// The local space would hide the foreign one from all its local members.
func GuardSpaceIDs(next MemberCheck) MemberCheck {
	return func(tx *store.Tx, space wire.Space, actor, account string) error {
		if space.Epoch == 0 && account == actor { // the creator of a new space
			var taken bool
			if err := tx.One(findForeignID, []any{space.ID}, &taken); err != nil {
				return err
			}
			if taken {
				return wire.Errorf(wire.CodeNotFound, "no such space, or you are not a member of it")
			}
		}
		return next(tx, space, actor, account)
	}
}
