package retention

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

// DeleteSpace deletes a space with its messages and files, unless a legal hold covers it. The members
// go last, because holds apply through them. Repeating an interrupted call continues it.
func (s *Sweeper) DeleteSpace(ctx context.Context, id string) error {
	return spaces.Administration{Spaces: s.cfg.Spaces}.Delete(ctx, id, func(e spaces.Editor) error {
		space := e.Space()
		if held, err := IsHeld(e.Tx(), space); err != nil {
			return err
		} else if held {
			return wire.Errorf(wire.CodeConflict, "the space is under a legal hold; archive it instead")
		}
		through := min(space.Sequence, space.Expired+batchSize)
		if err := e.Expire(through); err != nil || through <= space.Expired {
			return err
		}
		return s.cfg.Preserver.removeRange(e.Tx(), id, space.Expired+1, through)
	})
}
