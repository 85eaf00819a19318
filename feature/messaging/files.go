package messaging

import (
	"context"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// DiskReserve is the free space that files leave to the database and its backups.
const DiskReserve = 1 << 30

// openFiles starts the storage of files, and makes it follow the changes of messages.
func openFiles(m *Messaging, service *spaces.Config) (*files.Service, error) {
	cfg := m.cfg.Settings.Messaging.MessagingFiles
	storage, err := blobs.Open(datadir.Files(m.cfg.DataDir), cfg.FilesBucket, cfg.FilesCredentials)
	if err != nil {
		return nil, fmt.Errorf("messaging.files_bucket: %w", err)
	}
	s := files.New(files.Config{
		Database: service.Database, Store: storage, CheckStorage: newStorageCheck(m), IsAwaited: compliance.IsAwaited, Log: m.cfg.Log,
		AccountQuota: int64(cfg.FilesAccountQuotaBytes), TotalQuota: int64(cfg.FilesTotalQuotaBytes),
		CheckRegion: func(organization string) error { return m.cfg.Pins.CheckUpload(organization, cfg.FilesBucket != "") },
	})
	service.Observers = append(service.Observers, s.Observe)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, s.Release)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, s.ReleaseUploads)
	admin.RegisterSettings(m.policy.admin, files.Uploads)
	admin.RegisterSettings(m.policy.admin, files.Downloads)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_files", func() (files.Stats, error) { return s.Stats(), nil })
	m.AddTask("messaging files", s.Run)
	checkFiles(m, s, storage)
	return s, nil
}

// checkFiles lets operators compare the storage with the database, and watches a bucket.
func checkFiles(m *Messaging, s *files.Service, storage blobs.Store) {
	comparer := s.NewComparer("")
	if bucket, ok := storage.(*blobs.Bucket); ok {
		comparer = s.NewComparer(blobs.Directory(datadir.Files(m.cfg.DataDir)))
		bucket.Track(m.cfg.Dependencies, "messaging.files_bucket")
		m.cfg.Dependencies.AddSource(comparer.ListDependencies)
		m.AddExclusiveTask("files comparison", comparer.Run)
	}
	admin.Register(m.policy.admin, adminaccess.MessagingWrite, "check-files", http.MethodPost, "/check-files", "Compare the storage of files with the database",
		func(ctx context.Context, _ *struct{}) (*admin.Body[files.FileComparison], error) {
			result, err := comparer.Compare(ctx)
			if err != nil {
				m.cfg.Log.Warn("comparison of files failed", "err", err)
				return nil, wire.Errorf(wire.CodeUnavailable, "the storage or the database is unavailable; `sotto doctor` names the cause")
			}
			return &admin.Body[files.FileComparison]{Body: result}, nil
		})
}

// newStorageCheck returns the check that the blob directory needs, or nil for a bucket.
func newStorageCheck(m *Messaging) func(bytes int64) error {
	switch {
	case m.cfg.Settings.Messaging.FilesBucket != "":
		return nil
	case m.cfg.Cluster != nil:
		return func(int64) error {
			return wire.Errorf(wire.CodeNoFileStorage, "a cluster stores files in an S3 bucket, and none is configured; an administrator must set messaging.files_bucket")
		}
	}
	return func(bytes int64) error {
		if free, known := atomicfile.Free(m.cfg.DataDir); known && free < bytes+DiskReserve {
			return wire.Errorf(wire.CodeQuotaExceeded, "the file storage of the installation is full")
		}
		return nil
	}
}
