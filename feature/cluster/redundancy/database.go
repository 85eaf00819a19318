package redundancy

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// selectServerState reads a replicationState, max_connections and the time.
// It counts the connected standbys, and those that synchronous_standby_names selects. It
// does not use sync_state, which only a role with pg_read_all_stats can read. The statement is in no
// migrated domain, because SQLite cannot prepare it.
var selectServerState = new(store.Domain).Query(`SELECT count(*), count(*) FILTER (WHERE application_name <> '' AND
	regexp_split_to_array(lower(current_setting('synchronous_standby_names')), '[ ,()"]+') && ARRAY['*', lower(application_name)]),
	current_setting('synchronous_standby_names'), EXISTS (SELECT FROM pg_stat_activity WHERE application_name LIKE 'Patroni%'),
	current_setting('max_connections')::bigint, (extract(epoch FROM clock_timestamp()) * 1000)::bigint
	FROM pg_stat_replication`)

// PrimaryRemedy is the remedy for an outage of the operator's own database.
const PrimaryRemedy = "restore the primary and its synchronous standby, or promote the standby"

// DatabaseConfig configures [NewDatabaseCheck].
type DatabaseConfig struct {
	Database  *store.Monitor
	Settings  config.Config
	Self      node.ID
	ListNodes func() []node.Info
	// HasPrimary reports whether a node has found the primary at an address of its own machine.
	HasPrimary func(node.ID) bool
	// DescribeCut returns the state of a site that is cut off and the remedy, or empty strings.
	DescribeCut func() (found, remedy string)
}

// NewDatabaseCheck returns the check of the appliance's PostgreSQL servers, and of this node's clock.
func NewDatabaseCheck(cfg DatabaseConfig) Check {
	db, self, survey := cfg.Database, cfg.Self, &hostSurvey{database: cfg.Settings.Store.Database}
	isBuiltin := dbcluster.IsConfigured(cfg.Settings.Store.Database)
	return func(ctx context.Context, r *Report) {
		var observed builtinState
		var observing sync.WaitGroup
		if isBuiltin {
			observing.Go(func() { observed = observeBuiltin(ctx, self, cfg.ListNodes(), r.Interactive) })
		}
		var state replicationState
		var limit, millis int64
		sent, err := time.Now(), db.Writes.Ready()
		if err == nil {
			err = db.Poll(ctx, func(tx *store.Tx) error {
				return tx.One(selectServerState, nil, &state.connected, &state.synchronous, &state.names, &state.hasPatroni, &limit, &millis)
			})
		}
		if err == nil {
			r.checkClock(self, sent, time.UnixMilli(millis), time.Now())
			if found, remedy := CheckConnections(int(limit), countServingNodes(cfg.ListNodes()), CountDatabases(cfg.Settings)); found != "" && !store.IsPooled(db) {
				r.AddSinglePoint(Database, found, remedy)
			}
			state.hasPatroni = state.hasPatroni || isBuiltin // it may be reconnecting
			nodes := cfg.ListNodes()
			layout := databaseLayout{state, self, survey.listHosts(ctx, state, r.Interactive), cfg.HasPrimary, countRunningNodes(nodes) < 3}
			for _, n := range nodes {
				layout.checkMachineLoss(r, n)
			}
		}
		reportOutage := func(found, remedy string) {
			r.databaseDown = true
			r.addStartObstacle(found)
			r.AddSinglePoint(Database, found, remedy)
		}
		var builtin builtinFinding
		if observing.Wait(); isBuiltin {
			observed.commits = err == nil
			builtin = r.addBuiltinState(observed)
		}
		switch cut, remedy := cfg.DescribeCut(); {
		case cut != "":
			if remedy == PrimaryRemedy && builtin.stopsWrites {
				remedy = builtin.remedy
			}
			reportOutage(fmt.Sprintf("the database does not answer node %s; %s", self, cut), remedy)
		case builtin.stopsWrites:
			reportOutage(builtin.found, builtin.remedy)
		case err != nil:
			remedy = PrimaryRemedy
			if isBuiltin {
				remedy = fmt.Sprintf("if this lasts, run `sotto doctor` on node %s", self)
			}
			reportOutage(fmt.Sprintf("the database does not answer node %s, or commits no writes", self), remedy)
		case isBuiltin:
		case state.connected == 0:
			r.AddSinglePoint(Database, "the database has no standby", "add a synchronous standby, unless your provider replicates the storage (docs/operate/storage.md#database-failover)")
		case state.synchronous == 0:
			r.AddSinglePoint(Database, "the database has no synchronous standby, so a failover loses acknowledged writes", "set synchronous_standby_names, or synchronous_mode in Patroni")
		default:
			r.AddUnobserved(Database, "automatic failover of the database",
				"test that writes resume after the loss of the primary's machine, and of the standby's (docs/operate/storage.md#database-failover)")
		}
	}
}

// NewSettingsCheck returns the check of the dependencies that only the configuration reveals.
func NewSettingsCheck(cfg config.Config) Check {
	var found Report
	if !hostaddr.ReadVirtual().IsValid() { // otherwise NewVirtualAddressCheck applies
		found.AddUnobserved(Balancer, "the load balancer and DNS", "run a pair of balancers, or use your provider's (docs/operate/cluster.md#behind-haproxy)")
	}
	for key, url := range map[string]string{"messaging.files_bucket": cfg.Messaging.FilesBucket, "recording.bucket": cfg.Recording.Bucket} {
		if url != "" {
			found.AddUnobserved(Bucket, "the object store of "+key, "use one that replicates across machines")
		}
	}
	for key, url := range map[string]string{"kms.database": cfg.KMS.Database, "identity.database": cfg.Identity.Database, "sip.database": cfg.SIP.Database} {
		if hosts := parseHosts(url); url != "" && (hosts == "" || hosts != parseHosts(cfg.Store.Database)) {
			found.AddUnobserved(Database, "the PostgreSQL server of "+key, "give it a synchronous standby too")
		}
	}
	return func(_ context.Context, r *Report) { r.addReport(found) }
}

// parseHosts returns the hosts and ports in the authority of a PostgreSQL URL. The driver's parser
// would open the password file of another trust domain.
func parseHosts(url string) string {
	_, rest, _ := strings.Cut(url, "://")
	authority, _, _ := strings.Cut(rest, "/")
	return authority[strings.LastIndexByte(authority, '@')+1:]
}
