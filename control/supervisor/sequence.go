package supervisor

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const sequencePollInterval = 10 * time.Millisecond

// Sequence makes child services start one after the other, so that what they print has that order. Call
// it after Start, while the group is still held. It returns nil if none of them is a child process.
//
// Otherwise the caller must call start. That returns once the last service responds, and starts the
// remaining ones at once if its context ends.
func (s *Set) Sequence(names ...string) (start func(context.Context)) {
	var members []*member
	for _, name := range names {
		if s.Child(name) != nil && !datadir.IsSeparated(s.cfg.DataDir) {
			m := s.findMember(name)
			m.turn, members = make(chan struct{}), append(members, m)
		}
	}
	if len(members) == 0 {
		return nil
	}
	return func(ctx context.Context) {
		for _, m := range members {
			close(m.turn)
			m.awaitResponse(ctx, s.cfg.DataDir)
		}
	}
}

// awaitTurn reports whether the process may start.
func (m *member) awaitTurn(ctx context.Context) bool {
	if m.turn == nil {
		return true
	}
	select {
	case <-m.turn:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// awaitResponse waits until the service answers its probe, ready or not, or has had to be restarted.
func (m *member) awaitResponse(ctx context.Context, dataDir string) {
	probe := m.newProbe(dataDir)
	defer probe.Close()
	for run.Sleep(ctx, sequencePollInterval) {
		if m.child.Load().State().Starts > 1 || !errors.Is(probe.Check(ctx), errNotResponding) {
			return
		}
	}
}
