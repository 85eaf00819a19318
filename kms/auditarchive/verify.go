package auditarchive

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
)

// Result describes the archives of one chain in some directories.
type Result struct {
	// First is the oldest row to which intact files lead from the checkpoint.
	First int64
	// Damaged has each file that cannot be read or was changed, even if another copy is intact.
	Damaged []audit.Problem
	// Missing has the file at which the chain breaks off, and the anchors that were not found. The
	// oldest files may be absent.
	Missing []audit.Problem
	// Unlinked has the paths of the intact files to which the checkpoint does not lead.
	Unlinked []string

	links [][]intactFile // newest first; the copies of each file, the longest first
}

type intactFile struct {
	span
	path    string
	anchors []audit.Anchor // the wanted ones that it has
}

// CountRows returns how many of the verified rows are in at least one of some directories.
func (r Result) CountRows(dirs ...string) (rows int64) {
	for _, copies := range r.links {
		rows += countCopiedRows(copies, dirs)
	}
	return rows
}

// ListUncopied returns a problem for each verified file that none of some directories has in full.
func (r Result) ListUncopied(dirs ...string) (problems []audit.Problem) {
	for _, copies := range r.links {
		if f := copies[0]; countCopiedRows(copies, dirs) < f.countRows() {
			problems = append(problems, audit.Problem{Seq: f.last.Seq, What: f.path + " has no complete copy"})
		}
	}
	return problems
}

// countCopiedRows returns the rows of the longest copy of a file in some directories.
func countCopiedRows(copies []intactFile, dirs []string) int64 {
	for _, f := range copies {
		if slices.ContainsFunc(dirs, func(dir string) bool { return filepath.Clean(dir) == filepath.Dir(f.path) }) {
			return f.countRows()
		}
	}
	return 0
}

// findBreak returns the problem that has ended the verification before the oldest file.
func (r Result) findBreak() (_ audit.Problem, found bool) {
	for _, p := range slices.Concat(r.Damaged, r.Missing) {
		if p.Seq == r.First-1 {
			return p, true
		}
	}
	return audit.Problem{}, false
}

// Verify reads every file of a chain in every directory, and follows the chain back from its
// checkpoint. It fails if a directory exists but cannot be listed.
func Verify(dirs []string, org string, checkpoint audit.Anchor, anchors []audit.Anchor) (Result, error) {
	return verifyAfter(dirs, org, 0, checkpoint, anchors)
}

// verifyAfter is Verify for the files that have rows after a given one.
func verifyAfter(dirs []string, org string, after int64, checkpoint audit.Anchor, anchors []audit.Anchor) (r Result, _ error) {
	paths, err := listFiles(dirs, org, after)
	if err != nil {
		return r, err
	}
	intact, damaged, oldest := map[audit.Anchor][]intactFile{}, map[string]bool{}, checkpoint.Seq
	for _, path := range paths {
		name, _ := parseName(filepath.Base(path))
		f := intactFile{path: path}
		f.span, err = readPath(path, func(row audit.Row) {
			if a := (audit.Anchor{Seq: row.Seq, Hash: row.Hash}); slices.Contains(anchors, a) {
				f.anchors = append(f.anchors, a)
			}
		})
		if oldest = min(oldest, name.seq); err != nil {
			damaged[filepath.Base(path)] = true
			r.Damaged = append(r.Damaged, audit.Problem{Seq: name.seq, What: path + ": " + err.Error()})
		} else {
			intact[f.last] = append(intact[f.last], f)
		}
	}
	anchors, position := slices.Clone(anchors), checkpoint
	for position.Seq > after && len(intact[position]) > 0 {
		copies := intact[position]
		delete(intact, position)
		slices.SortStableFunc(copies, func(a, b intactFile) int { return int(b.countRows() - a.countRows()) })
		anchors = slices.DeleteFunc(anchors, func(a audit.Anchor) bool { return slices.Contains(copies[0].anchors, a) })
		r.links, position = append(r.links, copies), copies[0].previous
	}
	r.First = position.Seq + 1
	if name := formatName(org, position); position.Seq > after && !damaged[name] && (position == checkpoint || oldest < position.Seq) {
		r.Missing = append(r.Missing, audit.Problem{Seq: position.Seq, What: "the archive " + name + " is missing"})
	}
	for _, a := range anchors {
		r.Missing = append(r.Missing, audit.Problem{Seq: a.Seq, What: "named by an anchor, but in no archive with that hash"})
	}
	for _, copies := range intact {
		for _, f := range copies {
			r.Unlinked = append(r.Unlinked, f.path)
		}
	}
	slices.Sort(r.Unlinked)
	return r, nil
}

func listFiles(dirs []string, org string, after int64) (paths []string, _ error) {
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, e := range entries {
			if name, ok := parseName(e.Name()); ok && name.org == org && name.seq > after {
				paths = append(paths, filepath.Join(dir, e.Name()))
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// findCheckpoint returns the last archived row of a chain. The database may be sealed.
func findCheckpoint(ctx context.Context, s *store.Store, org string) (audit.Anchor, error) {
	report, err := audit.New(seal.New(time.Now), time.Now).Verify(ctx, s, org)
	return report.Archived, err
}
