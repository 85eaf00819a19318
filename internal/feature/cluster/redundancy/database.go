package redundancy

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/store"
)

// selectServerState reads max_connections and the time.
// It counts the connected standbys, and those that synchronous_standby_names selects. It
// does not use sync_state, which only a role with pg_read_all_stats can read. The statement is in no
// migrated domain, because SQLite cannot prepare it.
var selectServerState = new(store.Domain).Query(`SELECT count(*), count(*) FILTER (WHERE application_name <> '' AND
	regexp_split_to_array(lower(current_setting('synchronous_standby_names')), '[ ,()"]+') && ARRAY['*', lower(application_name)]),
	current_setting('max_connections')::bigint, (extract(epoch FROM clock_timestamp()) * 1000)::bigint
	FROM pg_stat_replication`)

// NewDatabaseCheck returns the check of the appliance's PostgreSQL server, and of this node's clock.
func NewDatabaseCheck(db *store.Monitor, cfg config.Config, self node.ID, listNodes func() []node.Info, describeCut func() (found, remedy string)) Check {
	return func(ctx context.Context, r *Report) {
		var connected, synchronous, limit, millis int64
		sent, err := time.Now(), db.Writes.Ready()
		if err == nil {
			err = db.View(store.WithoutSnapshot(ctx), func(tx *store.Tx) error {
				return tx.One(selectServerState, nil, &connected, &synchronous, &limit, &millis)
			})
		}
		if err == nil {
			r.checkClock(self, sent, time.UnixMilli(millis), time.Now())
			if found, remedy := CheckConnections(int(limit), countServingNodes(listNodes()), CountDatabases(cfg)); found != "" && !store.IsPooled(db) {
				r.AddSinglePoint(Database, found, remedy)
			}
		}
		switch cut, remedy := describeCut(); {
		case cut != "":
			r.databaseDown = true
			r.AddSinglePoint(Database, fmt.Sprintf("the database does not answer node %s; %s", self, cut), remedy)
		case err != nil:
			r.databaseDown = true
			r.AddSinglePoint(Database, fmt.Sprintf("the database does not answer node %s, or commits no writes", self), "restore the primary and its synchronous standby, or promote the standby")
		case connected == 0:
			r.AddSinglePoint(Database, "the database has no standby", "add a synchronous standby, unless your provider replicates the storage (docs/operate/storage.md#database-failover)")
		case synchronous == 0:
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
	found.AddUnobserved(Balancer, "the load balancer and DNS", "run a pair of balancers, or use your provider's (docs/operate/cluster.md#behind-haproxy)")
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
