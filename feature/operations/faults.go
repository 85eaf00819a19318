package operations

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
)

// addHealthChecks adds the checks of the node itself. They must not run before the services are set up.
func addHealthChecks(cfg *Config, monitor *health.Monitor) {
	cfg.Metrics.GaugeFunc("sotto_disk_free_bytes", "Free space in the file system of the data directory.", func() float64 {
		free, _, _ := health.CheckDisk(cfg.DataDir) // 0 if the directory is gone
		return float64(free)
	})
	monitor.ExposeMetrics(cfg.Metrics)
	monitor.WatchCertificate(cfg.Certificate, len(cfg.Settings.Server.TrustedProxies) == 0, cfg.Metrics) // a proxy shows clients its own
	monitor.AddCheck(time.Second, func(context.Context) []health.Fault { return listFaults(cfg, time.Now()) })
	var lastBackups atomic.Pointer[[]adminops.BackupStatus] // so that a hung share delays no other service's finding
	lastBackups.Store(new([]adminops.BackupStatus))
	cfg.Dependencies.AddSource(func(context.Context) ([]dependency.Status, error) {
		return append(describeDestinations(*lastBackups.Load(), time.Now()), describeACME(cfg.Certificate.Status(), time.Now())...), nil
	})
	monitor.AddCheck(health.Interval, func(context.Context) []health.Fault {
		lastBackups.Store(new((&backupAdmin{cfg: cfg}).ListStatus()))
		backups := listBackupFindings(*lastBackups.Load(), cfg.Settings.Backup, time.Now())
		return append(listSetupFindings(cfg.Settings, cfg.DataDir, cfg.Services.Descriptors()), backups...)
	})
	if store.Remote(cfg.Settings.Store.Database) {
		monitor.AddCheck(lossmarker.CheckInterval, func(ctx context.Context) []health.Fault {
			return DatabaseMarkers{cfg.Settings.Store, cfg.DataDir}.checkPostgresLoss(ctx, cfg.Store)
		})
	}
	monitor.Subscribe(func(f health.Fault, active bool) {
		if f.Kind == health.DiskFull && !active {
			health.AdjustReserve(cfg.DataDir)
		}
	})
}

func listFaults(cfg *Config, now time.Time) []health.Fault {
	faults := cfg.Services.ListFaults(now)
	_, diskFault := checkDataDisks(cfg.DataDir)
	if err := cfg.Deferral.GetError(); err != nil {
		faults = append(faults, health.Fault{
			Kind: health.DatabaseUnavailable, Subject: "database", Found: "store.database answers, but this node cannot use it: " + oneline.Format(err),
			Remedy: "remove the cause; the node keeps trying",
		})
	} else if found, remedy := cfg.Routing.DescribeCut(); found != "" {
		faults = append(faults, health.Fault{
			Kind: health.DatabaseUnavailable, Subject: "database", Found: "store.database does not answer; " + found, Remedy: remedy,
		})
	} else if !cfg.Database.Available() {
		faults = append(faults, health.Fault{
			Kind: health.DatabaseUnavailable, Subject: "database", Found: "store.database does not answer", Remedy: health.DatabaseRemedy,
		})
	} else if err := cfg.Database.Writes.GetFileError(); err != nil {
		if diskFault == nil || errors.Is(err, store.ErrDamaged) {
			faults = append(faults, describeFileError(cfg.DataDir, err))
		}
	} else if cfg.Database.Writes.Ready() != nil {
		faults = append(faults, health.Fault{
			Kind: health.DatabaseUnavailable, Subject: "database", Found: "store.database does not commit writes",
			Remedy: "check PostgreSQL's synchronous standbys (pg_stat_replication), its disk and max_connections",
		})
	}
	if fault := (DatabaseMarkers{cfg.Settings.Store, cfg.DataDir}).checkLoss(); fault != nil {
		faults = append(faults, *fault)
	}
	if diskFault != nil {
		faults = append(faults, *diskFault)
	}
	return append(faults, listOverloadFaults(cfg.Media.Load())...)
}

// describeFileError returns the fault of an SQLite database that fails.
func describeFileError(dir string, err error) health.Fault {
	remedy := "check its disk, its quota and the kernel's log, and stop any other program that has the file open"
	if errors.Is(err, store.ErrDamaged) {
		remedy = "stop Sotto, check the disk, and restore a backup"
	}
	return health.Fault{
		Kind: health.DatabaseUnavailable, Subject: "database", Found: "the SQLite database in " + dir + " fails: " + oneline.Format(err), Remedy: remedy,
	}
}

// NewCopyCheck returns the check of what a node keeps on its disk for a time without the database.
func NewCopyCheck(dirs ...*localcopy.Dir) health.Check {
	return func(context.Context) []health.Fault {
		var problems error
		for _, dir := range dirs {
			problems = errors.Join(problems, dir.FindProblems())
		}
		if problems == nil {
			return nil
		}
		return []health.Fault{{
			Kind: health.LocalCopyUnusable, Subject: "local copy", Found: oneline.Format(problems),
			Remedy: "check the disk and the clock, and restore the link to the database, from which the node renews the copy",
		}}
	}
}

// listOverloadFaults never makes the node unready: a load balancer would cut off its meetings, and
// their load would overload the other nodes in turn.
func listOverloadFaults(load sfu.Load) []health.Fault {
	fault := health.Fault{Found: "the media threads are at their CPU limit", Remedy: "add cores or nodes, or stop other processes that use this machine's CPU"}
	effect := load.Overload.String()
	switch budget := load.Budget; {
	case load.VideoReduction > 0 && load.Overload == sfu.OverloadNone:
		fault.Found, effect = "a media thread is at its CPU limit", "its video is reduced"
	case load.Overload == sfu.OverloadNone:
		return nil
	case budget.Resource == sfu.ResourceProcess:
		fault = health.Fault{Found: "the process uses nearly all of its cores (" + budget.Limit + ")", Remedy: "add cores or nodes, or let more clients reach the UDP media port"}
	case budget.Resource == sfu.ResourceCPUQuota:
		fault = health.Fault{Found: "the CPU quota is nearly used up (" + budget.Limit + ")", Remedy: "raise the CPU limit of the container or service, or add nodes"}
	case budget.Resource == sfu.ResourceUplink:
		fault = health.Fault{Found: "the uplink is nearly full (" + budget.Limit + ")", Remedy: "add bandwidth or nodes; if the link is faster than this, set media.uplink_mbps"}
	}
	fault.Kind, fault.Subject, fault.Found = health.Overloaded, "media", fault.Found+": "+effect
	return []health.Fault{fault}
}

// checkDataDisks returns the least free space, or -1 if it is unknown, and the first fault of the
// file systems that hold databases.
func checkDataDisks(dir string) (least int64, _ *health.Fault) {
	least = -1
	for _, dir := range slices.Compact([]string{dir, datadir.ServicesRoot(dir)}) {
		free, fault, err := health.CheckDisk(dir)
		if fault != nil {
			return free, fault
		}
		if err == nil && (least < 0 || free < least) {
			least = free
		}
	}
	return least, nil
}

type databaseStats struct {
	Available int `metric:"available" help:"1 while the database answers, 0 during an outage."`
}

// describeDatabase returns the lines of /readyz about the database. An outage leaves the node
// ready: it affects all nodes alike, and their meetings can still be joined.
func describeDatabase(database *store.Monitor, routing *member.Routing) []string {
	if database.Available() {
		return nil
	}
	if found, _ := routing.DescribeCut(); found != "" {
		return []string{"database: unavailable; running meetings continue; " + found}
	}
	return []string{"database: unavailable; running meetings continue, new ones are refused"}
}

func exposeDatabase(database *store.Monitor, metrics *obs.Metrics) {
	obs.Expose(metrics, "sotto_store", func() (stats databaseStats, _ error) {
		if database.Available() {
			stats.Available = 1
		}
		return stats, nil
	})
}
