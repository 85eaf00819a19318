package operations

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/format/oneline"
)

// measureTimeout limits the measurement of a destination.
const measureTimeout = 20 * time.Second

// BackupCatalog lists the scheduled backups, newest first.
type BackupCatalog interface {
	ListBackups(ctx context.Context, destination, service string) ([]backup.Name, error)
	ListSets() []adminops.BackupSet
	MeasureDestination(ctx context.Context, destination string) adminops.BackupDestination
}

// backupAdmin implements adminops.Backups.
type backupAdmin struct {
	cfg         *Config
	peerRequest proxy.Procedure[struct{}, struct{}] // in a cluster, where any node may hold a backup lease
	measuring   singleflight.Group                  // by destination, so that a hung share blocks one goroutine
}

func newBackupAdmin(cfg *Config) *backupAdmin {
	b := &backupAdmin{cfg: cfg}
	if cfg.Routing != nil {
		b.peerRequest = proxy.NewProcedure(cfg.Routing.Proxy, "request-backup", func(context.Context, struct{}) (struct{}, error) {
			return struct{}{}, supervisor.RequestBackups(cfg.DataDir)
		})
	}
	return b
}

// ListStatus implements adminops.Backups.
func (b *backupAdmin) ListStatus() (list []adminops.BackupStatus) {
	for _, process := range b.cfg.Services.Descriptors().ListBackupStates(b.cfg.DataDir) {
		for _, to := range b.cfg.Settings.Backup.To {
			s, err := readBackupStatus(process, to)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				s.Why = "cannot read the status: " + oneline.Format(err)
			}
			list = append(list, adminops.BackupStatus{
				Service: process.Name, Destination: to, LastBackupAt: s.Made, LastAttemptAt: s.Tried, File: s.File, Bytes: s.Bytes,
				Failures: s.Failures, Error: s.Why, VerifiedAt: s.Proved, VerifyError: s.Doubt, Overlap: s.Overlap, Future: s.Future,
			})
		}
	}
	return list
}

// readBackupStatus counts a stalled destination, and the failure of a whole set, as failures of the appliance.
func readBackupStatus(process supervisor.BackupState, to string) (regular.Status, error) {
	s, err := regular.Read(process.Dir, to)
	if process.Name == supervisor.Core && destination.IsStalled(process.Dir, to) {
		s.Why = destination.ErrStalled.Error()
	}
	if s.Why == "" && process.Name == supervisor.Core {
		s.Why = destination.ReadSetFailure(process.Dir, to)
	}
	return s, err
}

// ListSets implements adminops.Backups.
func (b *backupAdmin) ListSets() []adminops.BackupSet { return b.cfg.Backups.ListSets() }

// ListDestinations implements adminops.Backups.
func (b *backupAdmin) ListDestinations(ctx context.Context) []adminops.BackupDestination {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), measureTimeout) // other requests share the results
	defer cancel()
	list := make([]adminops.BackupDestination, len(b.cfg.Settings.Backup.To))
	var all sync.WaitGroup
	for i, to := range b.cfg.Settings.Backup.To {
		all.Go(func() {
			select {
			case result := <-b.measuring.DoChan(to, func() (any, error) { return b.cfg.Backups.MeasureDestination(ctx, to), nil }):
				list[i] = result.Val.(adminops.BackupDestination)
			case <-ctx.Done():
				list[i] = adminops.BackupDestination{Destination: to, Error: "not measured within " + measureTimeout.String()}
			}
		})
	}
	all.Wait()
	return list
}

func (b *backupAdmin) checkConfigured() error {
	if trial.IsCopy(b.cfg.DataDir) {
		return problem.New(http.StatusConflict, "a trial copy makes no backups", "")
	}
	if len(b.cfg.Settings.Backup.To) == 0 {
		return problem.New(http.StatusConflict, "backups are not configured", "set backup.keys and backup.to, and restart")
	}
	return nil
}

// ListFiles implements adminops.Backups.
func (b *backupAdmin) ListFiles(ctx context.Context, service, destination string) (files []adminops.BackupFile, _ error) {
	if err := b.checkConfigured(); err != nil {
		return nil, err
	}
	if destination == "" {
		destination = b.cfg.Settings.Backup.To[0]
	} else if !slices.Contains(b.cfg.Settings.Backup.To, destination) {
		return nil, problem.New(http.StatusNotFound, "backup.to has no such destination", "GET /admin/v1/backups lists the destinations")
	}
	names, err := b.cfg.Backups.ListBackups(ctx, destination, service)
	if errors.Is(err, fs.ErrPermission) {
		return nil, problem.New(http.StatusConflict, "the directory of these backups belongs to the service's own user", "list it as root")
	} else if err != nil {
		return nil, problem.Coded(http.StatusServiceUnavailable, "unavailable", "cannot list the destination: "+oneline.Format(err), "")
	}
	for _, name := range names {
		files = append(files, adminops.BackupFile{Name: name.String(), CreatedAt: name.Made, Full: name.On.IsZero()})
	}
	return files, nil
}

// RequestBackup implements adminops.Backups.
func (b *backupAdmin) RequestBackup(ctx context.Context) (adminops.BackupRequest, error) {
	request := adminops.BackupRequest{RequestedAt: time.Now().UTC().Truncate(time.Second)}
	if err := b.checkConfigured(); err != nil {
		return request, err
	}
	if b.cfg.Routing != nil {
		if _, err := member.Gather(ctx, b.cfg.Routing, b.peerRequest, struct{}{}); err != nil {
			b.cfg.Log.Warn("backup request did not reach every node", "err", err)
		}
	}
	return request, supervisor.RequestBackups(b.cfg.DataDir)
}
