package backups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const lineRow = "backup/line"

func (t Target) locateLine() string { return filepath.Join(datadir.BackupState(t.Dir), "line.json") }

// readLine returns the line that the target's directory has recorded.
func (t Target) readLine() (line lineage.Line, _ error) {
	text, err := atomicfile.Read(t.locateLine(), maxStatusBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return line, nil
	}
	if err == nil && json.Unmarshal(text, &line) != nil {
		err = fmt.Errorf("%s is damaged: delete it to continue the original line of backups", t.locateLine())
	}
	return line, err
}

func (t Target) writeLine(line lineage.Line) error {
	if err := atomicfile.Folder(datadir.BackupState(t.Dir)); err != nil {
		return err
	}
	return putJSON(t.locateLine(), line, 0o600)
}

// loadLine returns the target's line. The nodes that share a database agree on the latest one, so that
// those which have survived a restore, or join after it, continue the same line.
func (t Target) loadLine(ctx context.Context) (line lineage.Line, _ error) {
	own, err := t.readLine()
	if err != nil || !store.Remote(t.Store.Database) {
		return own, err
	}
	db, err := store.Open(ctx, store.Config{Database: t.Store.Database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 2})
	if err != nil {
		return own, err
	}
	err = db.Update(ctx, func(tx *store.Tx) error {
		line = lineage.Line{}
		if _, err := sharedstate.Get(tx, lineRow, time.Time{}, &line); err != nil || !own.Began.After(line.Began) {
			return err
		}
		line = own
		return sharedstate.Put(tx, lineRow, own, time.Time{})
	})
	if err == nil && line.ID != own.ID {
		err = t.writeLine(line)
	}
	return line, errors.Join(err, db.Close())
}

// beginLine gives the restored installation a line of its own. It comes before the data, so that an
// interrupted restore leaves no copy that backs up as its parent.
func (r *restorer) beginLine() error {
	if !r.cfg.replacesData() {
		return nil
	}
	var from time.Time
	for _, j := range r.jobs {
		from = pickLater(from, j.staged.Manifest.Made)
	}
	first := r.jobs[0]
	// A slow clock must not date the line before its parent, or before a backup that already exists.
	now := pickLater(pickLater(time.Now(), from), first.inventory.Line.Began.Add(time.Second))
	if r.lines != nil {
		now = pickLater(now, r.lines.newest)
	}
	line := lineage.Begin(first.inventory.Line.ID, from, now)
	if err := first.asOwner(func() error { return first.target.writeLine(line) }); err != nil {
		return fmt.Errorf("restore: begin a line of backups: %w", err)
	}
	if first.target.Markers != nil && !trial.IsCopy(first.target.Dir) {
		fmt.Fprintf(r.out, "note: this restore begins the line of backups %q, whose parent is %q\n", line.ID, lineage.FormatID(line.Parent))
	}
	return nil
}

// shareLine stores the new line in a restored PostgreSQL database, where other nodes find it.
func (r *restorer) shareLine(ctx context.Context) error {
	if r.cfg.Verify || r.cfg.Node != "" {
		return nil
	}
	return r.jobs[0].asOwner(func() error {
		_, err := r.jobs[0].target.loadLine(ctx)
		return err
	})
}
