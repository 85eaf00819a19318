package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/dbclaim"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// firstNodeRow names the node that created the cluster. Only a cluster's database has it.
const firstNodeRow = "cluster/first-node"

// firstNodeFile, in the cluster directory, is a copy of firstNodeRow.
const firstNodeFile = "first-node"

// peerComparisonTimeout bounds the time for which a lost peer delays revocations after an outage.
const peerComparisonTimeout = 300 * time.Millisecond

// requireSharedDatabase returns an error if a cluster member with this configuration would use SQLite.
func requireSharedDatabase(cfg config.Config) error {
	if cfg.Store.Database != "" || cfg.Cluster.WitnessOnly {
		return nil
	}
	return errors.New("a cluster needs one PostgreSQL database for all nodes, but store.database is empty, which selects SQLite: " +
		"run `sotto setup databases`, or set it to a postgres:// URL and, to keep the data of the first node, stop that node and run `sotto migrate`")
}

// DatabaseClaim keeps two installations from using one PostgreSQL database. A single node holds one too.
type DatabaseClaim struct {
	url, dataDir string // url is empty for SQLite and on a witness-only node
	log          *slog.Logger
	deferral     *store.Deferral
	claim        *dbclaim.Claim
	holding      *run.Group
}

// NewDatabaseClaim returns a claim that has not been acquired.
func NewDatabaseClaim(cfg config.Config, dataDir string, deferral *store.Deferral, log *slog.Logger) *DatabaseClaim {
	d := &DatabaseClaim{dataDir: dataDir, deferral: deferral, log: log}
	if !cfg.Cluster.WitnessOnly {
		d.url = cfg.Store.Database
	}
	return d
}

func (d *DatabaseClaim) id() string {
	if d.claim == nil {
		return ""
	}
	return d.claim.ID()
}

// Release gives up the claim.
func (d *DatabaseClaim) Release() {
	if d.holding != nil {
		_ = d.holding.Stop() // Hold has no error
	}
	if d.claim != nil {
		d.claim.Release()
	}
}

// CheckAdmission refuses to start on a database that another installation is using, and asks the
// peers whether this node may start. m is nil on a single node. If the database is unreachable, for
// which the store waits, a second call with storeOpen completes the check. A node that starts
// without the database asks its peers now, and defers the rest.
func (d *DatabaseClaim) CheckAdmission(ctx context.Context, m *Member, storeOpen bool) error {
	if d.holding != nil || storeOpen && (d.claim == nil || d.deferral != nil) {
		return nil
	}
	if d.url != "" {
		if d.claim == nil {
			if err := d.checkNewNode(ctx, m); err != nil {
				return err
			}
			d.claim = dbclaim.New(d.url, nameInstallation(m, d.dataDir))
		}
		if d.deferral != nil {
			_ = d.deferral.Do(ctx, func(ctx context.Context) error { return d.completeAdmission(ctx, m) }) // only queues it
		} else if err := d.acquireClaim(ctx, m); errors.Is(err, dbclaim.ErrInUse) {
			return err
		} else if err == nil || storeOpen {
			d.holdClaim()
		}
	}
	return m.checkPeers(ctx)
}

// completeAdmission is the deferred part of CheckAdmission.
func (d *DatabaseClaim) completeAdmission(ctx context.Context, m *Member) error {
	if d.holding == nil {
		if err := d.acquireClaim(ctx, m); err != nil {
			return err
		}
		d.holdClaim()
	}
	ctx, cancel := context.WithTimeout(ctx, peerComparisonTimeout)
	defer cancel()
	return m.checkPeers(ctx)
}

func (d *DatabaseClaim) acquireClaim(ctx context.Context, m *Member) error {
	err := d.claim.Acquire(ctx)
	switch {
	case errors.Is(err, dbclaim.ErrInUse) && m != nil:
		return fmt.Errorf("store.database: %w, and it is not a member of this cluster: stop it, or give it a database of its own", err)
	case errors.Is(err, dbclaim.ErrInUse):
		return fmt.Errorf("store.database: %w: to share it, form a cluster (`sotto ctl cluster init` and `token` there, `sotto ctl cluster join` here); otherwise stop that appliance or use another database", err)
	}
	return err
}

func (d *DatabaseClaim) holdClaim() {
	d.holding = run.NewGroup(context.Background())
	d.holding.Go("database claim", func(ctx context.Context) error {
		d.claim.Hold(ctx, d.log)
		return nil
	})
}

// checkPeers accepts the nil Member of a single node.
func (m *Member) checkPeers(ctx context.Context) error {
	if m == nil {
		return nil
	}
	return explainMembershipError(m.Members.CheckPeers(ctx))
}

// findFirstNode returns the name of the node that created the cluster: a node can join only through a running
// member, so that is the first to get here. Without the database, it returns the answer of the last start.
func (m *Member) findFirstNode(ctx context.Context, db *store.Store) (string, error) {
	file := filepath.Join(m.Dir, firstNodeFile)
	saved, _ := os.ReadFile(file) // without it, the node creates no service
	first := string(saved)
	err := db.RunStep(ctx, func(ctx context.Context, db *store.Store) (err error) {
		if first, err = sharedstate.Agree(ctx, db, firstNodeRow, string(m.Members.Self().ID)); err == nil && first != string(saved) {
			_ = atomicfile.Put(file, []byte(first), 0o600) // a full disk must not prevent the start
		}
		return err
	})
	return first, err
}

// checkNewNode keeps a node with an empty data directory from a cluster's database. While no member holds the
// claim, it would lock the members out, serve their data with other secrets, and supersede their backups.
func (d *DatabaseClaim) checkNewNode(ctx context.Context, m *Member) (err error) {
	if _, err := os.Lstat(datadir.Seed(d.dataDir)); m != nil || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	db, err := store.Inspect(ctx, store.Config{Database: d.url, Connections: 2, Log: d.log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if clustered, err := sharedstate.Inspect(ctx, db, firstNodeRow, new(string)); err != nil || !clustered {
		return err
	}
	return errors.New("store.database belongs to a cluster, and this node lacks its secrets: join it (`sotto setup invite` on a member, `sotto setup join` here); " +
		"if no member is left, restore a backup, or run `sotto ctl cluster init` to use the data with new secrets, which invalidates all links")
}

// nameInstallation returns a name that is the same for the processes that may share a database: the
// members of a cluster, or the two processes of a single node during an in-place upgrade.
func nameInstallation(m *Member, dataDir string) string {
	if m != nil {
		return "cluster " + m.ClusterID()
	}
	host, _ := os.Hostname()
	return "node " + host + " " + dataDir
}
