package spaces

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

var setHiddenUntil = Domain.Query(`UPDATE msg_member SET hidden_until = ? WHERE space = ? AND account = ?`)

// SetHidden hides a space from the actor's list until its next message or shows it again, and tells the
// actor's devices.
func (s Spaces) SetHidden(ctx context.Context, actor, id string, hidden bool) error {
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		var until int64
		if hidden {
			until = t.space.Sequence + 1
		}
		t.notify([]string{actor}, wire.Event{Type: wire.TypeSpace})
		_, err := t.Exec(setHiddenUntil, until, id, actor)
		return err
	})
}
