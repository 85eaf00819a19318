package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

const (
	// clockSkew is how far in the future a backup may be dated and still count as the newest.
	clockSkew = time.Hour
	// comparedFullBackups is how many of the newest full backups are searched for a change of the
	// installation ID.
	comparedFullBackups = 7
)

var (
	errNoBackup = errors.New("no backup")
	errTooLate  = errors.New("check the clock, or pass a later time with --at")
)

// catalog lists the backups of one service in a directory or a bucket.
type catalog struct {
	dir    string // within the destination
	node   string // the cluster node that the directory belongs to; empty: none
	place  destination.Place
	source *destination.Source
	names  []backup.Name // newest first
	manual string        // the file SERVICE.age, if there are no scheduled backups
}

// openCatalog lists the backups of the restore's line up to its time. If there are none, the error
// wraps errNoBackup or errTooLate.
func (r *restorer) openCatalog(ctx context.Context, service, dir string) (*catalog, error) {
	from := r.cfg.From
	place, err := r.cfg.openDirectory(dir, r.credentials)
	if err != nil {
		return nil, err
	}
	c := &catalog{dir: dir, place: place, source: r.cfg.source}
	if c.names, err = listNames(ctx, c.place, service); err != nil {
		return nil, err
	}
	if len(c.names) > 0 {
		return c, r.restrictCatalog(ctx, c)
	}
	if isBucket(from) || r.cfg.Node != "" {
		return nil, fmt.Errorf("%w under %s/ in %s", errNoBackup, service, from)
	}
	if r.cfg.Line != "" {
		return nil, fmt.Errorf("%w under %s/ in %s, and --line selects only scheduled backups", errNoBackup, service, from)
	}
	c.manual = filepath.Join(from, service+".age")
	if _, err := c.source.Stat(ctx, c.manual); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w under %s/, and no %[2]s.age, in %s", errNoBackup, service, from)
	}
	return c, nil
}

// dropLater drops the backups that are later than at. If at is zero, it drops
// those that a wrong clock has dated in the future, and says so.
func (c *catalog) dropLater(at time.Time, out io.Writer) error {
	limit := at
	if at.IsZero() {
		limit = time.Now().Add(clockSkew)
	}
	i := slices.IndexFunc(c.names, func(n backup.Name) bool { return !n.Made.After(limit) })
	if i < 0 {
		return fmt.Errorf("the oldest backup, %s, is later than %s: %w", c.names[len(c.names)-1], formatTime(limit), errTooLate)
	}
	if i > 0 && at.IsZero() {
		fmt.Fprintf(out, "warning: ignoring %d backups dated in the future, up to %s; check the clock, or select one with --at\n", i, c.names[0])
	}
	c.names = c.names[i:]
	return nil
}

// findTakeover returns the time at which the installation that made the selected backup began to
// write to the destination, if it has recently followed another one. That happens when a replacement
// machine is started before the restore. Otherwise the result is zero.
func (c *catalog) findTakeover(ctx context.Context, selected backup.Name) (time.Time, error) {
	var newest string
	var began time.Time
	var compared int
	var followed bool
	if !selected.On.IsZero() { // later full backups may be of an installation that a restore has undone
		selected = selected.Full()
	}
	for _, n := range c.names {
		if !n.On.IsZero() || n.Made.After(selected.Made) {
			continue
		}
		if compared++; compared > comparedFullBackups {
			break
		}
		file, err := c.place.Get(ctx, n.String())
		if err != nil {
			return time.Time{}, err
		}
		id, _ := regular.ReadInstallationID(file)
		_ = file.Close()
		switch {
		case id == "":
		case newest == "" || id == newest:
			newest, began, followed = id, n.Made, false
		default:
			followed = true
		}
	}
	if !followed {
		return time.Time{}, nil
	}
	return began, nil
}

// openFiles opens a backup and, if it is incremental, its full backup. The caller closes the archive.
func (c *catalog) openFiles(ctx context.Context, name backup.Name) (a archive, err error) {
	if c.manual != "" {
		return openArchive(ctx, c.source, c.manual, "")
	}
	a.name = c.dir + "/" + name.String()
	if a.file, err = c.place.Get(ctx, name.String()); err != nil || name.On.IsZero() {
		return a, err
	}
	if a.full, err = c.place.Get(ctx, name.Full().String()); err != nil {
		a.close()
		return a, fmt.Errorf("%s needs its full backup: %w; %s", a.name, err, c.suggestEarlier(name.On))
	}
	return a, nil
}

// findBefore returns the newest backup that is earlier than a time.
func (c *catalog) findBefore(limit time.Time) (backup.Name, bool) {
	if i := slices.IndexFunc(c.names, func(n backup.Name) bool { return n.Made.Before(limit) }); i >= 0 {
		return c.names[i], true
	}
	return backup.Name{}, false
}

// findLost yields the last backup with changes that each rewind has lost, and the value of --at for its set.
func (c *catalog) findLost(rewinds []outage.Rewind) iter.Seq2[backup.Name, time.Time] {
	return func(yield func(backup.Name, time.Time) bool) {
		for _, rewind := range rewinds {
			noticed := rewind.Noticed.Truncate(time.Second)
			if last, found := c.findBefore(noticed); found && last.Made.After(rewind.KeptUntil) && !yield(last, noticed.Add(-time.Second)) {
				return
			}
		}
	}
}

// suggestEarlier returns the remedy for an unusable backup, given its time.
func (c *catalog) suggestEarlier(made time.Time) string {
	if _, found := c.findBefore(made); !found {
		return "no data was restored, and there is no earlier backup: name another copy with --from"
	}
	return fmt.Sprintf("no data was restored, and `--at %s` selects an earlier set", formatTime(made.Add(-time.Second)))
}
