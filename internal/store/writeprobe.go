package store

import (
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// ErrNotWritable is the error of a WriteProbe. Other processes match its text in readiness responses.
var ErrNotWritable = errors.New("the database is unavailable for writes")

const (
	writeProbeInterval = 2 * time.Second
	writeProbeTimeout  = 5 * time.Second
	maxWriteFailures   = 2 // in a row
	writeProbeScope    = "write probe"
)

var deleteKey = own.Query(`DELETE FROM idempotency WHERE scope = ? AND key = ?`)

// WriteProbe checks that PostgreSQL commits writes, also on its synchronous standbys. It has a
// reserved connection and a row of its own, so a busy pool or a locked row does not fail it.
type WriteProbe struct {
	store    *Store
	failures atomic.Int64
}

// NewWriteProbe returns a probe that reports success until Run finds otherwise.
func NewWriteProbe(s *Store) *WriteProbe { return &WriteProbe{store: s} }

// Run probes until the context ends. A local file is not probed.
func (p *WriteProbe) Run(ctx context.Context) error {
	for Remote(p.store.cfg.Database) && p.store.deferral.Wait(ctx) && cadence.Await(ctx, writeProbeInterval) {
		switch err := p.commitWrite(ctx); {
		case ctx.Err() != nil:
		case err == nil:
			if p.failures.Swap(0) >= maxWriteFailures {
				p.store.cfg.Log.Info("database commits writes again")
			}
		case p.failures.Add(1) == maxWriteFailures:
			p.store.cfg.Log.Warn("database does not commit writes", "err", err)
		}
	}
	<-ctx.Done()
	return nil
}

// commitWrite commits something that must be logged and replicated: the counter of [DetectRewinds], or else a
// row that it deletes again.
func (p *WriteProbe) commitWrite(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, writeProbeTimeout)
	defer cancel()
	if d := p.store.rewinds.Load(); d != nil {
		return d.writeHeartbeat(ctx, p.store.engine)
	}
	return p.store.engine.transact(ctx, &attempt{kind: probeTx}, func(tx *Tx) error {
		key := rand.Text()
		_, err := tx.Exec(keepKey, writeProbeScope, key, []byte{}, []byte{}, 0)
		if err == nil {
			_, err = tx.Exec(deleteKey, writeProbeScope, key)
		}
		return err
	})
}

// Ready returns ErrNotWritable while the probes fail. It does not block.
func (p *WriteProbe) Ready() error {
	if p.failures.Load() >= maxWriteFailures {
		return ErrNotWritable
	}
	return nil
}
