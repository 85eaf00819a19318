package calls

import (
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ProtectCards returns an observer of spaces. It refuses any edit of a call's card, which has the link
// that members join by, and its sender's deletion of it during the call. A moderator's deletion of another
// member's card ends the call, or that member could keep the message for as long as it renews.
func ProtectCards(now func() time.Time) func(*store.Tx, spaces.Change) error {
	return func(tx *store.Tx, change spaces.Change) error {
		m, previous := change.Message, change.Previous
		if previous == nil || m.Thread != 0 || m.Revision == previous.Revision && m.DeletedBy == previous.DeletedBy {
			return nil
		}
		c, err := readCall(tx, change.Space.ID, m.Sequence)
		switch _, isNoCard := errors.AsType[*wire.Problem](err); {
		case isNoCard:
			return nil
		case err != nil:
			return err
		case m.Revision != previous.Revision:
			return wire.Errorf(wire.CodeForbidden, "the card of a call cannot be edited")
		case !c.hasParty(wire.PartyJoined, now().UnixMicro()):
			return nil
		case m.DeletedBy == m.Sender:
			return wire.Errorf(wire.CodeConflict, "the card of a call cannot be deleted until the call has ended").WithCause(causes.CallActive)
		}
		c.end(now().UnixMicro())
		return c.saveParties(tx, c.parties...)
	}
}
