package files

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// UploadLifetime is how long an upload waits for its next chunk or its message.
	UploadLifetime = 24 * time.Hour

	sweepInterval = time.Minute
	// settleDelay lets the transaction that woke the sweeper commit. A slower one waits for the next sweep.
	settleDelay = time.Second
)

var (
	findAnyFile   = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_file)`)
	findAbandoned = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_file WHERE state = 'unsent' AND updated < ?)`)
	expireUploads = Domain.Query(`UPDATE msg_file SET state = 'released' WHERE state = 'unsent' AND updated < ?`)
	listReleased  = Domain.Query(`SELECT id FROM msg_file WHERE state = 'released' AND id > ? ORDER BY id LIMIT 100`)
	deleteChunks  = Domain.Query(`DELETE FROM msg_chunk WHERE file IN (SELECT id FROM msg_file WHERE id = ? AND state = 'released')`)
	deleteFile    = Domain.Query(`DELETE FROM msg_file WHERE id = ? AND state = 'released'`)
)

func (s *Service) wakeSweeper() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run sweeps until the context ends. It does not poll while the installation has no files. Every
// node of a cluster may run it.
func (s *Service) Run(ctx context.Context) error {
	for failing := false; ; {
		var hasFiles bool
		err := s.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(findAnyFile, nil, &hasFiles) })
		if err == nil && hasFiles {
			err = s.Sweep(ctx)
		}
		if err != nil && !failing && ctx.Err() == nil {
			s.cfg.Log.Error("cannot remove deleted files; retrying", "err", err)
		}
		var due <-chan time.Time
		if failing = err != nil; failing || hasFiles {
			due = time.After(sweepInterval)
		}
		select {
		case <-due:
			continue
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
		if !run.Sleep(ctx, settleDelay) {
			return nil
		}
	}
}

// Sweep releases abandoned uploads, and removes the blobs and then the rows of released files. A
// file that cannot be removed does not hold up the others.
func (s *Service) Sweep(ctx context.Context) (failure error) {
	if err := s.expireUploads(ctx); err != nil {
		return err
	}
	for last := ""; ; {
		var ids []string
		if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
			ids, err = store.All(tx, listReleased, []any{last}, func(row store.Row) (id string, err error) {
				err = row.Scan(&id)
				return id, err
			})
			return err
		}); err != nil {
			return err
		}
		if len(ids) == 0 {
			return failure
		}
		for _, last = range ids {
			if err := s.removeFile(ctx, last); err != nil {
				failure = err
			}
		}
	}
}

func (s *Service) expireUploads(ctx context.Context) error {
	var cutoff, expired int64
	var found bool
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(s.cfg.Now())
		if err != nil {
			return err
		}
		cutoff = store.Micros(now.Add(-UploadLifetime))
		return tx.One(findAbandoned, []any{cutoff}, &found)
	}); err != nil || !found {
		return err
	}
	err := s.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		expired, err = tx.Exec(expireUploads, cutoff)
		return err
	})
	if err == nil {
		s.abandoned.Add(expired)
	}
	return err
}

// removeFile removes a released file unless a feed awaits it.
func (s *Service) removeFile(ctx context.Context, id string) error {
	var awaited bool
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		f, err := readFile(tx, id)
		if err == nil {
			awaited, err = s.isAwaited(tx, f)
		}
		return err
	}); err != nil || awaited {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	if err := s.cfg.Store.RemoveFile(ctx, id); err != nil {
		s.storeErrors.Add(1)
		return err
	}
	var removed int64
	err := s.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		if _, err = tx.Exec(deleteChunks, id); err == nil {
			removed, err = tx.Exec(deleteFile, id)
		}
		return err
	})
	if err == nil {
		s.removed.Add(removed)
	}
	return err
}
