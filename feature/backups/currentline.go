package backups

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// currentLine is the line that a running appliance or standalone service writes to all its destinations.
type currentLine struct {
	target     Target
	standalone bool

	mu     sync.Mutex // orders the changes of cached
	cached atomic.Pointer[lineage.Line]
}

// get returns the line as it was last loaded.
func (l *currentLine) get(ctx context.Context) (lineage.Line, error) {
	if line := l.cached.Load(); line != nil {
		return *line, nil
	}
	return l.refresh(ctx)
}

// refresh adopts a line that another node has begun. After a failure, the last one stands.
func (l *currentLine) refresh(ctx context.Context) (lineage.Line, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	line, err := l.load(ctx)
	if last := l.cached.Load(); err != nil && last != nil {
		return *last, nil
	}
	return line, err
}

// load needs l.mu.
func (l *currentLine) load(ctx context.Context) (lineage.Line, error) {
	line, err := l.target.loadLine(ctx)
	if line.Standalone = l.standalone; err == nil {
		l.cached.Store(&line)
	}
	return line, err
}

// recordRewind begins a line for a machine that went back in time, unless another destination has
// already led to that. The database is told first, so that no interruption loses the fault.
func (l *currentLine) recordRewind(ctx context.Context, parent lineage.Line, r lineage.Rewind) (lineage.Line, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if line, err := l.load(ctx); err != nil || line.ID != parent.ID {
		return line, err
	}
	if db := l.target.Running; db != nil {
		if err := store.RecordRewind(ctx, db, r.From, r.FindEnd()); err != nil {
			return parent, err
		}
	}
	if err := l.target.writeLine(r.BeginLine(parent)); err != nil {
		return parent, err
	}
	return l.load(ctx)
}
