package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/destination"
)

// checkPeriod is the time in which scheduled backups read every copy once.
const checkPeriod = 28 * 24 * time.Hour

var (
	errMissing = errors.New("missing from the backup")
	errDamaged = errors.New("damaged")
	// errNoOriginal means that a copy cannot be made, because its original is missing or damaged.
	errNoOriginal = errors.New("the original is missing or damaged")
)

// File describes a file that a restore needs.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256,omitempty"` // in hex; empty: unknown
}

// checkSize compares the file with the listing of its directory.
func (f File) checkSize(name string, sizes map[string]int64) error {
	switch size, found := sizes[name]; {
	case !found:
		return errMissing
	case size != f.Size:
		return fmt.Errorf("%w: it has %d bytes instead of %d", errDamaged, size, f.Size)
	}
	return nil
}

func (f File) checkDigest(digest string) error {
	if f.SHA256 != "" && f.SHA256 != digest {
		return fmt.Errorf("%w: its SHA-256 differs", errDamaged)
	}
	return nil
}

// checkContent reads the file from a directory.
func (f File) checkContent(ctx context.Context, dir destination.Place, name string) error {
	digest, err := destination.HashFile(ctx, dir, name)
	if err != nil {
		return fmt.Errorf("unreadable: %w", err)
	}
	return f.checkDigest(digest)
}

// mirrorState is what scheduled backups remember of a mirror. Losing it only repeats work.
type mirrorState struct {
	Checked string   `json:"checked,omitempty"` // the last copy that the rotating check has read
	Credit  int64    `json:"credit,omitempty"`  // bytes that it may still read; negative after a large copy
	Damaged []string `json:"damaged,omitempty"` // copies that it has rejected, and that are not replaced yet
	// Lost has the blobs with neither an intact original nor an intact copy, sorted.
	Lost       []string                 `json:"lost,omitempty"`
	Recordings map[string]archiveRecord `json:"recordings,omitempty"`
}

// schedule prepares the mirror for backups to a destination at an interval.
func (m *mirror) schedule(to string, every time.Duration, log *slog.Logger) {
	m.every, m.log = every, log.With("to", to)
	m.stateFile = locateState(m.spool, to, "copies.json")
	if text, err := os.ReadFile(m.stateFile); err != nil || json.Unmarshal(text, &m.state) != nil {
		m.state = mirrorState{}
	}
}

func (m *mirror) saveState() error { return putJSON(m.stateFile, m.state, 0o600) }

// transfer is the result of mirror.synchronize.
type transfer struct {
	copied  int
	pending int      // copies that have failed, or had no time
	lost    []string // names with neither an intact original nor an intact copy, sorted
	failure error    // of the last copy that failed
}

// synchronize makes the copies that are missing or have the wrong size, and then reads a share of the others
// and replaces the damaged ones. One failure does not hold up the rest. A scheduled run ends after half
// of the interval, so that a large first copy does not delay the backups of the database.
func (m *mirror) synchronize(ctx context.Context, files []File, sizes map[string]int64, write func(context.Context, File) error) (t transfer) {
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(a.Name, b.Name) })
	start, rejected := time.Now(), m.state.Damaged
	mustStop := func() bool { return ctx.Err() != nil || m.every > 0 && time.Since(start) > m.every/2 }
	m.state.Damaged = nil
	replace := func(f File, defect error) {
		if mustStop() {
			t.pending++
		} else if err := write(ctx, f); errors.Is(err, errNoOriginal) {
			t.lost = append(t.lost, f.Name)
		} else if err != nil {
			t.pending, t.failure = t.pending+1, err
		} else {
			if t.copied++; !errors.Is(defect, errMissing) {
				m.log.Warn("replaced a damaged copy in the backup", "file", f.Name, "err", defect)
			}
			return
		}
		if f.checkSize(f.Name, sizes) == nil {
			m.state.Damaged = append(m.state.Damaged, f.Name)
		}
	}
	var present []File
	for _, f := range files {
		defect := f.checkSize(f.Name, sizes)
		if defect == nil && slices.Contains(rejected, f.Name) {
			defect = f.checkContent(ctx, m.place, f.Name)
		}
		if defect != nil {
			replace(f, defect)
		} else {
			present = append(present, f)
		}
	}
	m.visitShare(present, mustStop, func(f File) {
		if f.SHA256 == "" { // only a new copy can be checked
			if err := write(ctx, f); err != nil && !errors.Is(err, errNoOriginal) {
				m.log.Warn("cannot renew a copy in the backup", "file", f.Name, "err", err)
			}
		} else if defect := f.checkContent(ctx, m.place, f.Name); defect != nil {
			replace(f, defect)
		}
	})
	slices.Sort(t.lost)
	return t
}

// visitShare visits the next of the sorted files, at a rate that covers all in checkPeriod.
func (m *mirror) visitShare(files []File, mustStop func() bool, visit func(File)) {
	var total float64
	for _, f := range files {
		total += float64(f.Size)
	}
	s := &m.state
	s.Credit = min(s.Credit, 0) + max(destination.MinCheckBytes, int64(total*m.every.Hours()/checkPeriod.Hours())+1)
	next := max(0, slices.IndexFunc(files, func(f File) bool { return f.Name > s.Checked }))
	for i := 0; i < len(files) && s.Credit > 0 && !mustStop(); i++ {
		f := files[(next+i)%len(files)]
		visit(f)
		s.Checked, s.Credit = f.Name, s.Credit-f.Size
	}
}

// explainPending returns an error if copies remain to be made.
func (t transfer) explainPending(total int, what string) error {
	if t.pending == 0 {
		return nil
	}
	return errors.Join(fmt.Errorf("%d of %d %s are not copied yet", t.pending, total, what), t.failure)
}
