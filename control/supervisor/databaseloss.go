package supervisor

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// LossMarker returns the marker of the service's database.
func (d *Data) LossMarker() lossmarker.Marker {
	return lossmarker.Marker{Dir: d.Dir, Store: d.Store()}
}

func (d Descriptor) usesSQLite() bool { return d.Data.HasDatabase() && d.Data.Database == "" }

// locateMarkerCopy returns the appliance's copy of a service's loss marker, which outlives the service's
// directory.
func (d Descriptor) locateMarkerCopy(dataDir string) string {
	return filepath.Join(dataDir, "database-created-"+d.Name)
}

// keepMarkerCopy writes the copy whenever the service becomes ready, until the context ends.
func (d Descriptor) keepMarkerCopy(ctx context.Context, dataDir string, child *run.Child, log *slog.Logger) error {
	for file := d.locateMarkerCopy(dataDir); ; {
		changed := child.Changed()
		if _, absent := os.Lstat(file); absent != nil && child.State().Why == nil {
			if err := atomicfile.Put(file, nil, 0o600); err != nil {
				log.Warn("database marker not updated", "process", d.Name, "err", err)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// RestoreLossMarker makes a service notice that its SQLite database is missing, even if its whole directory
// is. It removes the copy, so that the operator has only one file to delete. Call it before the service starts.
func (d Descriptor) RestoreLossMarker(dataDir string) error {
	if !d.usesSQLite() || isMissing(d.locateMarkerCopy(dataDir)) || !isMissing(d.Data.Store().Database) {
		return nil
	}
	if err := atomicfile.Folder(d.Data.Dir); err != nil {
		return err
	}
	if err := d.Data.LossMarker().Write(); err != nil {
		return err
	}
	return os.Remove(d.locateMarkerCopy(dataDir))
}

func isMissing(file string) bool {
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist)
}

// ListLosses returns the faults of the services' lost databases, whether or not the services run.
func (all Descriptors) ListLosses(ctx context.Context) (faults []health.Fault) {
	for _, d := range all.Enabled() {
		if !d.Data.HasDatabase() {
			continue
		}
		if err := d.Data.LossMarker().Probe(ctx); errors.Is(err, lossmarker.ErrLost) {
			faults = append(faults, *describeLoss(d.Name, errors.New(health.WaitingPrefix+err.Error())))
		}
	}
	return faults
}

// describeLoss returns the fault of a service that waits because its database was lost, or nil.
func describeLoss(service string, readiness error) *health.Fault {
	if readiness == nil {
		return nil
	}
	found, lost := strings.CutPrefix(readiness.Error(), health.WaitingPrefix+lossmarker.ErrLost.Error()+": ")
	if !lost {
		return nil
	}
	return &health.Fault{
		Kind: health.DatabaseLost, Subject: service, Found: found,
		Remedy: "to restore the last backups, stop Sotto and run `sotto restore --force --kit FILE`, or `sotto " + service + " restore` for this service alone",
	}
}
