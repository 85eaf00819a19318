// Package growth measures the stores that grow with use.
//
// [Catalog] assigns each table to a store. A process runs a [Meter] for its own stores, and a service
// passes the result to the appliance with [Publish].
//
// Guarantee: measuring takes at most a five-hundredth of the time, however large a store is.
package growth

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// FileName is the name of a service's report in its directory.
const FileName = "storage.json"

const (
	// TableInterval is the shortest pause between two measurements of a database.
	TableInterval = 10 * time.Minute
	firstDelay    = 2 * time.Second
	retryDelay    = time.Minute
	pauseFactor   = 500
)

// Sizes are bytes by the name of a store.
type Sizes map[string]int64

// Meter repeats a measurement, and keeps the latest result. All fields are required.
type Meter struct {
	Measure  func(context.Context) (Sizes, error)
	Interval time.Duration // at least
	Log      *slog.Logger

	latest atomic.Pointer[Sizes]
}

// Run measures until the context ends. It returns nil.
func (m *Meter) Run(ctx context.Context) error {
	for delay := firstDelay; run.Sleep(ctx, delay); {
		began := time.Now()
		sizes, err := m.Measure(ctx)
		if err != nil {
			m.Log.Debug("cannot measure the storage", "err", err) // other checks report a disk or a database that fails
			delay = retryDelay
			continue
		}
		m.latest.Store(&sizes)
		delay = max(m.Interval, pauseFactor*time.Since(began))
	}
	return nil
}

// Get returns the latest result, or nil. The caller must not change it.
func (m *Meter) Get() Sizes {
	if latest := m.latest.Load(); latest != nil {
		return *latest
	}
	return nil
}

// Expose exports the sizes of stores.
func Expose(metrics *obs.Metrics, read func() Sizes, stores []string) {
	for _, name := range stores {
		metrics.GaugeFunc("sotto_storage_bytes", "Size of a store that grows with use, at its latest measurement.",
			func() float64 { return float64(read()[name]) }, obs.Label{Name: "store", Value: name})
	}
}

// MeasureTables returns the sizes of the stores in a database.
func MeasureTables(ctx context.Context, view func(context.Context, func(*store.Tx) error) error) (sizes Sizes, err error) {
	err = view(ctx, func(tx *store.Tx) error {
		tables, err := tx.ReadTableSizes()
		sizes = sumByStore(tables)
		return err
	})
	return sizes, err
}

// MeasureDirectory returns the size of the files below a directory, which need not exist.
func MeasureDirectory(dir string) (bytes int64, err error) {
	err = filepath.WalkDir(dir+string(filepath.Separator), func(_ string, entry fs.DirEntry, err error) error { // the separator follows a link
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // just deleted, or lost+found
			return nil
		} else if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if info, err := entry.Info(); err == nil {
			bytes += info.Size()
		}
		return nil
	})
	return bytes, err
}

// Publish writes a service's report to its directory.
func Publish(dir string, sizes Sizes) error {
	text, err := json.Marshal(sizes)
	if err != nil {
		return err
	}
	return atomicfile.Put(filepath.Join(dir, FileName), text, 0o600)
}

// ReadPublished returns the report in a directory, or nil.
func ReadPublished(dir string) (sizes Sizes) {
	text, err := atomicfile.Read(filepath.Join(dir, FileName), 4<<10)
	if err != nil || json.Unmarshal(text, &sizes) != nil {
		return nil
	}
	return sizes
}
