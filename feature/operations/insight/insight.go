// Package insight gathers the recent logs and the storage use of all nodes for the admin API.
//
// Start with [New]. Logs need no database, so they can be read during its outage.
package insight

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"syscall"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/logring"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Config configures [New].
type Config struct {
	Node, DataDir, RecordingDir string

	Logs       *logring.Ring
	Services   *supervisor.Set
	Database   *store.Monitor
	Recordings admin.RecordingLibrary // nil: this program has no recordings
	// SumVideos returns the size of the encrypted videos, which Recordings does not list.
	SumVideos func(*store.Tx) (int64, error)
	Routing   *member.Routing // nil on a single node

	// Settings returns the current configuration.
	Settings func() config.Config

	Limited []LimitedStore
	Log     *slog.Logger
	Metrics *obs.Metrics
}

// Service implements adminops.Insight.
type Service struct {
	component.Parts
	stores    *stores
	cfg       Config
	peerLogs  proxy.Procedure[adminops.LogQuery, adminops.RecentLogs]
	peerDisks proxy.Procedure[struct{}, []adminops.DiskUse]
}

// New returns a Service, which also answers the other nodes. The caller runs its Parts.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg}
	s.stores = openStores(&s.cfg, &s.Parts)
	s.Findings = func(context.Context) []health.Fault { return s.stores.listFindings(s.listOwnDisks()) }
	if cfg.Routing != nil {
		s.peerLogs = proxy.NewProcedure(cfg.Routing.Proxy, "logs", func(ctx context.Context, q adminops.LogQuery) (adminops.RecentLogs, error) {
			return s.listOwnLogs(ctx, q), nil
		})
		s.peerDisks = proxy.NewProcedure(cfg.Routing.Proxy, "disks", func(context.Context, struct{}) ([]adminops.DiskUse, error) {
			return s.listOwnDisks(), nil
		})
	}
	return s
}

// ListLogs implements adminops.Insight.
func (s *Service) ListLogs(ctx context.Context, q adminops.LogQuery) adminops.RecentLogs {
	all := s.listOwnLogs(ctx, q)
	if s.cfg.Routing != nil && q.Node != s.cfg.Node {
		others, err := member.Gather(ctx, s.cfg.Routing, s.peerLogs, q)
		for _, other := range append(others, adminops.RecentLogs{Unreachable: listUnreachable(err)}) {
			all.Records, all.Unreachable = append(all.Records, other.Records...), append(all.Unreachable, other.Unreachable...)
		}
	}
	all.Records = logring.SelectNewest(all.Records, q.Limit)
	slices.Sort(all.Unreachable)
	return all
}

func (s *Service) listOwnLogs(ctx context.Context, q adminops.LogQuery) (own adminops.RecentLogs) {
	if q.Node != "" && q.Node != s.cfg.Node {
		return own
	}
	if datadir.IsSeparated(s.cfg.DataDir) { // child processes log through the appliance
		own = s.fetchUnitLogs(ctx, q.Query)
	}
	own.Records = logring.SelectNewest(append(own.Records, s.cfg.Logs.Search(q.Query)...), q.Limit)
	for i := range own.Records {
		own.Records[i].Node = s.cfg.Node
	}
	return own
}

func (s *Service) fetchUnitLogs(ctx context.Context, q logring.Query) (logs adminops.RecentLogs) {
	var requests sync.WaitGroup
	var mu sync.Mutex
	for _, service := range s.cfg.Services.States() {
		if q.Process != "" && q.Process != service.Name {
			continue
		}
		requests.Go(func() {
			records, err := logring.Fetch(ctx, logring.LocateSocket(s.cfg.DataDir, service.Name), q)
			mu.Lock()
			defer mu.Unlock()
			if logs.Records = append(logs.Records, records...); err != nil {
				logs.Unreachable = append(logs.Unreachable, s.cfg.Node+"/"+service.Name)
			}
		})
	}
	requests.Wait()
	return logs
}

// GetStorage implements adminops.Insight.
func (s *Service) GetStorage(ctx context.Context) (use adminops.StorageUse, err error) {
	if use.DatabaseBytes, err = store.ReadSize(ctx, s.cfg.Database); err != nil {
		return use, err
	}
	if s.cfg.Recordings != nil {
		if err := s.sumRecordings(ctx, &use); err != nil {
			return use, err
		}
	}
	use.Stores, use.Disks = s.stores.list(), s.listOwnDisks()
	if s.cfg.Routing != nil {
		others, err := member.Gather(ctx, s.cfg.Routing, s.peerDisks, struct{}{})
		use.Disks, use.Unreachable = append(use.Disks, slices.Concat(others...)...), append(use.Unreachable, listUnreachable(err)...)
	}
	slices.Sort(use.Unreachable)
	use.Unreachable = slices.Compact(use.Unreachable)
	return use, nil
}

func (s *Service) sumRecordings(ctx context.Context, use *adminops.StorageUse) error {
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		use.RecordingBytes, err = s.cfg.SumVideos(tx)
		return err
	}); err != nil {
		return err
	}
	recordings, err := s.cfg.Recordings.ListRecordings(ctx, admin.RecordingQuery{SizesOnly: true})
	if use.Unreachable = listUnreachable(err); err != nil && use.Unreachable == nil {
		return err
	}
	for _, r := range recordings {
		if use.RecordingBytes += r.Video.Bytes; !r.TracksDeleted { // or else Bytes is a video's size
			use.RecordingBytes += r.Bytes
		}
	}
	use.Recordings = len(recordings)
	return nil
}

// listOwnDisks lists each file system once. It skips the directories that do not exist.
func (s *Service) listOwnDisks() (disks []adminops.DiskUse) {
	data, positions := s.cfg.DataDir, map[uint64]int{}
	for _, dir := range []struct{ holds, path string }{
		{"data", data}, {"services", datadir.ServicesRoot(data)}, {"files", datadir.Files(data)}, {"recordings", s.cfg.RecordingDir},
	} {
		var file syscall.Stat_t
		var fs syscall.Statfs_t
		if syscall.Stat(dir.path, &file) != nil || syscall.Statfs(dir.path, &fs) != nil {
			continue
		}
		i, listed := positions[uint64(file.Dev)]
		if !listed {
			i, positions[uint64(file.Dev)] = len(disks), len(disks)
			disks = append(disks, adminops.DiskUse{Node: s.cfg.Node, TotalBytes: int64(fs.Blocks) * int64(fs.Bsize), FreeBytes: int64(fs.Bavail) * int64(fs.Bsize)})
		}
		disks[i].Holds = append(disks[i].Holds, dir.holds)
	}
	return disks
}

func listUnreachable(err error) []string {
	if partial, ok := errors.AsType[*admin.PartialError](err); ok {
		return partial.Unreachable
	}
	return nil
}
