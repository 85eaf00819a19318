package store

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// ErrNotWritable is the error of a WriteProbe. Other processes match its text in readiness responses.
var ErrNotWritable = errors.New("the database is unavailable for writes")

const (
	writeProbeInterval = 2 * time.Second
	writeProbeTimeout  = 5 * time.Second
	// writeProbeCheckDelay leaves a slow probe the time to find a later primary.
	writeProbeCheckDelay = 2 * time.Second
	maxWriteFailures     = 2 // in a row
	writeProbeScope      = "write probe"
)

var deleteKey = own.Query(`DELETE FROM idempotency WHERE scope = ? AND key = ?`)

// WriteProbe checks that a database commits writes, also on PostgreSQL's synchronous standbys. There it
// has a reserved connection and a row of its own, so a busy pool or a locked row does not fail it.
type WriteProbe struct {
	store     *Store
	failures  atomic.Int64
	lastError atomic.Pointer[error] // set before failures grows

	mu        sync.Mutex
	stalls    int             // failures in a row that waited for a standby
	flowing   context.Context // ends at maxWriteFailures stalls
	interrupt context.CancelFunc
}

// NewWriteProbe returns a probe that reports success until Run finds otherwise.
func NewWriteProbe(s *Store) *WriteProbe {
	p := &WriteProbe{store: s}
	p.flowing, p.interrupt = context.WithCancel(context.Background())
	return p
}

// Run probes until the context ends.
func (p *WriteProbe) Run(ctx context.Context) error {
	if file, ok := p.store.engine.(*sqliteEngine); ok {
		p.watchFile(ctx, file)
		return nil
	}
	for p.store.deferral.Wait(ctx) && cadence.Await(ctx, writeProbeInterval) {
		began := time.Now()
		err := p.commitWrite(ctx)
		waitedAt := p.store.engine.(*postgresEngine).awaitedStandbyAt.Load()
		p.countStall(err != nil && waitedAt != nil && waitedAt.After(began))
		if ctx.Err() == nil {
			p.recordResult(err)
		}
	}
	<-ctx.Done()
	return nil
}

func (p *WriteProbe) recordResult(err error) {
	if err == nil {
		if p.failures.Swap(0) >= maxWriteFailures {
			p.store.cfg.Log.Info("database commits writes again")
		}
		return
	}
	if p.lastError.Store(&err); p.failures.Add(1) == maxWriteFailures {
		p.store.cfg.Log.Warn("database does not commit writes", "err", err)
	}
}

func (p *WriteProbe) countStall(hasStalled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !hasStalled {
		if p.stalls = 0; p.flowing.Err() != nil {
			p.flowing, p.interrupt = context.WithCancel(context.Background())
		}
	} else if p.stalls++; p.stalls >= maxWriteFailures {
		p.interrupt()
	}
}

// Guard refuses or interrupts update while commits wait for a standby. Such commits would hold their
// callers, and every connection that reads need. A nil WriteProbe only calls update.
func (p *WriteProbe) Guard(ctx context.Context, update func(context.Context) error) error {
	if p == nil {
		return update(ctx)
	}
	p.mu.Lock()
	flowing := p.flowing
	p.mu.Unlock()
	return callDuring(ctx, flowing, update)
}

// commitWrite commits something that must be logged and replicated: the counter of [DetectRewinds], or else a
// row that it deletes again.
func (p *WriteProbe) commitWrite(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, writeProbeTimeout)
	defer cancel()
	if d := p.store.rewinds.Load(); d != nil {
		return d.writeHeartbeat(ctx, p.store.engine)
	}
	return p.store.engine.transact(ctx, &attempt{kind: probeTx}, writeProbeRow)
}

func writeProbeRow(tx *Tx) error {
	key := rand.Text()
	_, err := tx.Exec(keepKey, writeProbeScope, key, []byte{}, []byte{}, 0)
	if err == nil {
		_, err = tx.Exec(deleteKey, writeProbeScope, key)
	}
	return err
}

// Ready returns ErrNotWritable while the probes fail. It does not block.
func (p *WriteProbe) Ready() error {
	if p.failures.Load() >= maxWriteFailures {
		return ErrNotWritable
	}
	return nil
}
