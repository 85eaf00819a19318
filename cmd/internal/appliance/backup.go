package appliance

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/settings"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/feature/backups"
	"github.com/sotto-edge/sotto/internal/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/feature/operations"
	"github.com/sotto-edge/sotto/internal/store"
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
