package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/control/dbmove"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A restore marks the directories of all its targets before it changes any. No server starts on a marked
// directory, and a repeated restore overwrites it without --force.

// allApplied is the content of the first target's marker while the markers are being removed.
const allApplied = "applied\n"

func (t Target) locateRestoreMarker() string { return t.getLossMarker().LocateRestore() }

func (t Target) putRestoreMarker(content string) error {
	return t.asOwner(func() error { return atomicfile.Put(t.locateRestoreMarker(), []byte(content), 0o600) })
}

func (t Target) removeRestoreMarker() error {
	return t.asOwner(func() error {
		if err := os.Remove(t.locateRestoreMarker()); !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(err, atomicfile.Sync(t.Dir))
		}
		return nil
	})
}

// replacesData reports whether the restore replaces its targets, and does not only verify or add to them.
func (c RestoreConfig) replacesData() bool { return !c.Verify && c.Node == "" }

// applyJobs applies the staged backups. Unless it fails, the caller must call finishJobs.
func (r *restorer) applyJobs(ctx context.Context) (err error) {
	var marked []Target // by this run
	for _, j := range r.jobs {
		if err == nil && r.cfg.replacesData() && !isPresent(j.target.locateRestoreMarker()) {
			marked, err = append(marked, j.target), j.target.putRestoreMarker("")
		}
	}
	isUntouched := true
	for i, j := range r.jobs {
		if err != nil {
			break
		}
		isOriginal := j.target.watchDatabase()
		err = j.apply(ctx, r.out)
		isUntouched = i == 0 && isOriginal()
	}
	switch {
	case err == nil || r.cfg.Verify:
		return err
	case isUntouched: // the earlier data remains usable if, for example, the disk has no room for the new database
		for _, t := range marked {
			err = errors.Join(err, t.removeRestoreMarker())
		}
		return err
	}
	return fmt.Errorf("%w; after fixing that, repeat the command", err)
}

// watchDatabase returns a function that reports whether the target certainly still has its present SQLite
// database, or still has none. A restore replaces the database before any other file.
func (t Target) watchDatabase() (isOriginal func() bool) {
	before, beforeErr := os.Lstat(t.Store.Database)
	return func() bool {
		after, afterErr := os.Lstat(t.Store.Database)
		isAbsent := errors.Is(beforeErr, fs.ErrNotExist) && errors.Is(afterErr, fs.ErrNotExist)
		return t.hasDatabase() && !store.Remote(t.Store.Database) && (isAbsent || os.SameFile(before, after))
	}
}

// finishJobs lets the servers start.
func (r *restorer) finishJobs(ctx context.Context) error {
	if !r.cfg.replacesData() || len(r.jobs) == 0 {
		return nil
	}
	var targets []Target
	for _, j := range r.jobs {
		targets = append(targets, j.target)
	}
	if err := targets[0].putRestoreMarker(allApplied); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return releaseTargets(context.WithoutCancel(ctx), targets)
}

// finishAppliedRestore continues a finishJobs that was interrupted, and reports whether there was one.
func finishAppliedRestore(ctx context.Context, targets []Target) (bool, error) {
	if content, _ := atomicfile.Read(targets[0].locateRestoreMarker(), int64(len(allApplied))); string(content) != allApplied {
		return false, nil
	}
	return true, releaseTargets(ctx, targets)
}

// releaseTargets removes the markers, that of the first target last.
func releaseTargets(ctx context.Context, targets []Target) error {
	for _, t := range slices.Backward(targets) {
		var err error
		if store.Remote(t.Store.Database) && isPresent(t.locateRestoreMarker()) {
			err = t.asOwner(func() error { return dbmove.FinishCopy(ctx, t.Store.Database) })
		}
		if err == nil {
			err = t.removeRestoreMarker()
		}
		if err != nil {
			return fmt.Errorf("restore: finish %s: %w; after fixing that, repeat the command", t.kind().Title(), err)
		}
	}
	return nil
}
