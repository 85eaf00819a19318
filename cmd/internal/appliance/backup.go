package appliance

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// DescribeBackup describes the appliance's own data, with the schemas of the core and those of features.
func DescribeBackup(cfg config.Config, dir string, features []*store.Domain) backups.Target {
	return backups.Target{
		Name: supervisor.Core, Dir: dir, Store: DescribeStore(cfg, dir, features),
		Markers:      &operations.DatabaseMarkers{Store: cfg.Store, DataDir: dir},
		SingleServer: cfg.Store.Database == "" && !cfg.Cluster.WitnessOnly,
		Files: []string{
			"seed", "owner-token", "webhook-secret", "admin", "tls", settings.FileName,
			// Not the join tokens: a restore would make used ones valid again.
			"cluster/" + pki.AuthorityFile, "cluster/" + roster.FileName, "cluster/" + pki.NodeFile,
		},
	}
}

// DescribeCoreNode describes the installation of a program without features.
func DescribeCoreNode(cfg config.Config, configFile, dir, version string) backups.Node {
	cfg.Backup.Recordings = false // it has none, but the setting awaits a change to sotto
	return backups.Node{Config: cfg, ConfigFile: configFile, Core: DescribeBackup(cfg, dir, nil), Version: version}
}

// PrepareBackups must be called before the services start. It returns the function that starts the
// scheduled backups.
func (a *Appliance) PrepareBackups(node backups.Node) (start func() error) {
	node.Core.Running = a.Store
	sets := backups.NewCoordinator(node, settings.StartUnits, a.Log)
	return func() error {
		schedule := backups.ScheduleOf(a.Settings.Backup)
		for _, process := range node.Services.ListBackupStates(a.DataDir) {
			schedule.Expose(a.Metrics, process)
		}
		return sets.Start(a.Deferral.HoldGroup(a.Exclusive, "backups"))
	}
}

// RequestBackups has the running appliance write a set to each destination, and waits for it. accepted
// is a destination to use although it lacks its marker, or "".
func RequestBackups(ctx context.Context, node backups.Node, client *ctl.Client, accepted string, out io.Writer) error {
	if trial.IsCopy(node.Core.Dir) {
		return errors.New("backup: a trial copy makes no backups")
	}
	admin, err := client.ConnectAdmin()
	if _, running := dirlock.ReadInstance(node.Core.Dir); !running || err != nil {
		flag := "--directory DIR writes a set"
		if client.Edition == edition.Edge {
			flag = "--output FILE writes a backup"
		}
		return errors.Join(err, fmt.Errorf("backup: no running appliance was found; %s without one", flag))
	}
	if accepted != "" {
		withdraw, err := node.AcceptDestination(accepted)
		if err != nil {
			return err
		}
		defer withdraw()
	}
	return backups.RequestSet(ctx, admin, out)
}
