package record

import (
	"fmt"
	"math"
	"os"
	"path/filepath"

	space "github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// measure adds up what recordings take now: some may have been deleted.
func (r *Recorder) measure() error {
	dirs, err := os.ReadDir(r.cfg.Directory)
	if err != nil {
		return fmt.Errorf("record: %w", err)
	}
	var sum int64
	for _, d := range dirs {
		files, err := os.ReadDir(filepath.Join(r.cfg.Directory, d.Name()))
		if err != nil {
			continue // a file, or deleted at this moment
		}
		for _, f := range files {
			if info, err := f.Info(); err == nil {
				sum += info.Size()
			}
		}
	}
	r.used.Store(sum)
	return nil
}

// Used returns the bytes that recordings take.
func (r *Recorder) Used() int64 { return r.used.Load() }

// Available measures the directory and returns how many more bytes it may hold.
func (r *Recorder) Available() int64 {
	available := int64(math.MaxInt64)
	if r.cfg.MaxBytes > 0 {
		_ = r.measure() // the previous sum stays
		available = r.cfg.MaxBytes - r.used.Load()
	}
	if free, ok := space.Free(r.cfg.Directory); ok {
		available = min(available, free-r.cfg.MinFree)
	}
	return max(0, available)
}

// room says whether a recording may go on, or why not.
func (r *Recorder) room() (Reason, bool) {
	if r.cfg.MaxBytes > 0 && r.used.Load() >= r.cfg.MaxBytes && (r.measure() != nil || r.used.Load() >= r.cfg.MaxBytes) {
		return Limit, false
	}
	if free, ok := space.Free(r.cfg.Directory); ok && free < r.cfg.MinFree {
		return DiskFull, false
	}
	return "", true
}
