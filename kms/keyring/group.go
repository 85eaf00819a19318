package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/recent"
	"github.com/sotto-edge/sotto/kms/seal"
)

// job is what somebody wants done in a transaction. One goroutine runs them, those that wait together in one: they would only be in each
// other's way, at the head of the audit's chain, and each commit waits for the disk.
type job struct {
	// run is a part of the transaction, undone by itself when it fails. It may run several times.
	run func(*store.Tx) error
	// again says that it may be done twice, so that an outcome which nobody knows is tried again.
	again bool
	// end is told how it went, once, with the state of the cache from before the transaction.
	end func(err error, before recent.State)

	err error // of run
}

// Bounds of a transaction: how many share it, and how often it is tried when a database fails over amid the commit.
const (
	together = 64
	tries    = 3
)

// serve is the goroutine.
func (k *Keyring) serve(ctx context.Context) error {
	for {
		select {
		case j := <-k.queue:
			k.commit(ctx, k.waiting(j))
		case <-ctx.Done():
			return nil
		}
	}
}

// waiting returns a job and those that wait beside it.
func (k *Keyring) waiting(first *job) []*job {
	group := []*job{first}
	for len(group) < together {
		select {
		case j := <-k.queue:
			group = append(group, j)
		default:
			return group
		}
	}
	return group
}

// commit runs jobs in one transaction, and ends each.
func (k *Keyring) commit(ctx context.Context, group []*job) {
	for try := 1; len(group) > 0; try++ {
		before := k.cache.State()
		err := k.cfg.Store.Update(ctx, func(tx *store.Tx) error {
			for _, j := range group {
				if err := k.part(tx, j); err != nil {
					return err
				}
			}
			return nil
		})
		k.went(err)
		unknown := errors.Is(err, store.ErrUnknown) && ctx.Err() == nil && try < tries
		var left []*job
		for _, j := range group {
			switch {
			case unknown && j.again: // the audit may say it twice
				left = append(left, j)
			case err != nil:
				j.end(err, before)
			default:
				j.end(j.err, before)
			}
		}
		group = left
	}
}

// part runs one job. A refusal is recorded in the place of what it undoes. An error ends the transaction of all.
func (k *Keyring) part(tx *store.Tx, j *job) error {
	failed, err := tx.Try(j.run)
	if err != nil {
		return err
	}
	j.err = failed
	var r *refusal
	if !errors.As(failed, &r) {
		return nil
	}
	j.err = r.told
	_, err = k.log.Append(tx, r.entry)
	if errors.Is(err, audit.ErrTooLong) || errors.Is(err, seal.ErrSealed) { // nothing of the row is there
		j.err, err = err, nil
	}
	return err
}

// update runs a transaction with those that wait, and returns when it is on the disk.
func (k *Keyring) update(ctx context.Context, run func(*store.Tx) error) error {
	return k.do(ctx, &job{run: run})
}

// do hands a job over and waits for its end, whatever the context says by then: it uses variables of the caller's.
func (k *Keyring) do(ctx context.Context, j *job) error {
	done := make(chan error, 1)
	j.end = func(err error, _ recent.State) { done <- err }
	select {
	case k.queue <- j:
		return <-done
	case <-ctx.Done():
		return ctx.Err()
	case <-k.group.Context().Done():
		return store.ErrClosed
	}
}

// Record writes rows of the audit about what happens outside of the keyring.
func (k *Keyring) Record(ctx context.Context, entries ...audit.Entry) error {
	return k.update(ctx, func(tx *store.Tx) error {
		for _, e := range entries {
			if _, err := k.log.Append(tx, e); err != nil {
				return err
			}
		}
		return nil
	})
}
