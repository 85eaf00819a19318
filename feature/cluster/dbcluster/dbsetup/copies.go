package dbsetup

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// coreDatabase is the appliance's own database.
const coreDatabase = "sotto_core"

const (
	// probeTimeout limits each request of a survey.
	probeTimeout = 3 * time.Second
	// openCopyFile exists during the restart in openCopy.
	openCopyFile = "/run/systemd/system/" + patroniUnit + ".d/50-open-copy.conf"
)

// position is the end of a copy's write-ahead log.
type position struct {
	System  string // PostgreSQL's system identifier
	Version int    // an upgrade of PostgreSQL restarts the timelines
	// Recovery is the epoch of the last report of a loss. Each recovery that gives a server up writes one.
	Recovery int64
	Timeline uint32
	LSN      uint64
	// FormerData is the copy's directory if its server had set it aside.
	FormerData string
}

// compare prefers a later timeline, which began with all writes that had been acknowledged. That does
// not hold across a recovery, nor for an upgrade that was never promoted and so is on timeline 1.
func (p position) compare(other position) int {
	byVersion := cmp.Compare(p.Version, other.Version)
	if byVersion > 0 && p.Timeline == 1 && other.Timeline > 0 || byVersion < 0 && other.Timeline == 1 && p.Timeline > 0 {
		byVersion = -byVersion
	}
	return cmp.Or(cmp.Compare(p.Recovery, other.Recovery), byVersion, cmp.Compare(p.Timeline, other.Timeline), cmp.Compare(p.LSN, other.LSN))
}

// serverState is what a survey has found out about one server.
type serverState struct {
	addr       netip.Addr
	listens    bool // one of its ports accepts connections
	hasNewKeys bool // it belongs to another CA
	hasPatroni bool // Patroni answers
	isEmpty    bool // it has no data
	isLeader   bool // Patroni runs it as the primary
	isWritable bool // PostgreSQL runs as a primary, with or without Patroni's consent
	position        // zero unless PostgreSQL answers
}

func (s serverState) hasCopy() bool { return s.Timeline != 0 }

// surveyServers queries the hosts concurrently.
func (e *etcdClient) surveyServers(ctx context.Context, hosts []netip.Addr) []serverState {
	servers := make([]serverState, len(hosts))
	var asking sync.WaitGroup
	for i, host := range hosts {
		asking.Go(func() { servers[i] = e.surveyServer(ctx, host) })
	}
	asking.Wait()
	return servers
}

func (e *etcdClient) surveyServer(ctx context.Context, host netip.Addr) serverState {
	s := serverState{addr: host, listens: isListening(ctx, host)}
	if !s.listens {
		return s
	}
	var asking sync.WaitGroup
	asking.Go(func() { s.position, s.isWritable = e.readPosition(ctx, host) })
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var status struct{ Role string }
	base := dbcluster.FormatURL(host, dbcluster.PatroniPort)
	err := e.send(ctx, http.MethodGet, base+"/patroni", struct{}{}, &status)
	_, s.hasNewKeys = errors.AsType[*tls.CertificateVerificationError](err)
	s.hasPatroni, s.isEmpty = err == nil, status.Role == "uninitialized"
	s.isLeader = s.hasPatroni && e.send(ctx, http.MethodGet, base+"/primary", struct{}{}, &status) == nil
	asking.Wait()
	return s
}

// isListening is dbcluster.IsListening with the time limit of a survey.
func isListening(ctx context.Context, host netip.Addr, ports ...uint16) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return dbcluster.IsListening(ctx, host, ports...)
}

// queryServer returns the first row of a statement's result on one server, which may be a standby.
// The connection is one for replication if database is empty.
func (e *etcdClient) queryServer(ctx context.Context, host netip.Addr, database, statement string) (row []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	cfg, err := pgconn.ParseConfig(fmt.Sprintf("host=%s port=%d user=postgres sslmode=require target_session_attrs=any", host, dbcluster.PostgresPort))
	if err != nil {
		return nil, err
	}
	cfg.TLSConfig, cfg.Database = e.trust.Clone(), database
	if cfg.TLSConfig.ServerName = host.String(); database == "" {
		cfg.User, cfg.RuntimeParams["replication"] = "replicator", "true"
	}
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, statement).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return nil, err
	}
	for _, value := range results[0].Rows[0] {
		row = append(row, string(value))
	}
	return row, nil
}

// readPosition returns the zero value if PostgreSQL does not answer, or is a standby that is still
// replaying its own log, whose end it does not know yet.
func (e *etcdClient) readPosition(ctx context.Context, host netip.Addr) (p position, isWritable bool) {
	identify := func() (p position) {
		row, err := e.queryServer(ctx, host, "", "IDENTIFY_SYSTEM")
		if err != nil || len(row) < 3 {
			return position{}
		}
		var high, low uint64
		if _, err := fmt.Sscanf(row[1]+" "+row[2], "%d %X/%X", &p.Timeline, &high, &low); err != nil {
			return position{}
		}
		return position{System: row[0], Timeline: p.Timeline, LSN: high<<32 | low}
	}
	row, err := e.queryServer(ctx, host, "postgres", `SELECT pg_is_in_recovery(), EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
		current_setting('server_version_num')::int / 10000, current_setting('data_directory')`)
	if err != nil {
		return position{}, false
	}
	isWritable, isStreaming := row[0] == "f", row[1] == "t"
	if p = identify(); !isWritable && !isStreaming && (!run.Sleep(ctx, time.Second) || identify() != p) {
		return position{}, false
	}
	p.Version, _ = strconv.Atoi(row[2]) // an integer
	p.FormerData = parseFormerData(row[3])
	row, err = e.queryServer(ctx, host, "postgres", "SELECT coalesce(max(epoch), 0) FROM sotto_recovery")
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == "42P01" {
		return p, isWritable // the first recovery creates the table
	} else if err != nil {
		return position{}, false
	}
	p.Recovery, _ = strconv.ParseInt(row[0], 10, 64) // an integer
	return p, isWritable
}

// readLastWrite returns the time of the appliance's last write in a copy, or zero if that is unknown.
func (e *etcdClient) readLastWrite(ctx context.Context, host netip.Addr) time.Time {
	var micros int64
	if row, err := e.queryServer(ctx, host, coreDatabase, "SELECT max(at) FROM store_lane"); err != nil {
		return time.Time{}
	} else if _, err := fmt.Sscan(row[0], &micros); err != nil {
		return time.Time{}
	}
	return time.UnixMicro(micros).UTC()
}

func hasPostgresData() bool { return exists(postgresDataDir + "/global/pg_control") }

// startBesidePatroni has the script watch-standby start PostgreSQL, which Patroni does not do without etcd.
// Patroni adopts that server if etcd returns. ExecStartPost would not do, because systemd 252 denies it the
// unit's credentials.
const startBesidePatroni = "Environment=OPEN_COPY=1\n"

// formatStartWithoutPatroni is for a server on which Patroni would exit, and stop PostgreSQL. The unit
// returns to Patroni after 15 minutes.
func formatStartWithoutPatroni(version int) string {
	return "ExecStart=\nExecStart=/bin/sh -c 'touch data/standby.signal && " + locatePostgres(version) + "/pg_ctl start --silent --no-wait --pgdata=data && exec sleep 900'\n"
}

// openCopy starts this machine's PostgreSQL as a standby, with settings that apply to one start of the unit.
func (m Machine) openCopy(ctx context.Context, version int, settings string) error {
	_, err := systemd.PutFiles(formatStandbyWatch(m.Addr, version), systemd.File{Path: openCopyFile, Content: header + "[Service]\n" + settings})
	if err == nil {
		err = systemd.EnableUnit(ctx, patroniUnit, true)
	}
	return errors.Join(err, removeOpenCopyFile(context.WithoutCancel(ctx)))
}

func removeOpenCopyFile(ctx context.Context) error {
	if !exists(openCopyFile) {
		return nil
	}
	err := os.Remove(openCopyFile)
	_ = os.Remove(filepath.Dir(openCopyFile)) // it may have other drop-ins
	return errors.Join(err, systemd.Control(ctx, "daemon-reload"))
}

// setDataAside stops a server that a recovery has given up, and keeps its data, which may have writes
// that no other copy has. Patroni would rewind it.
func (m Machine) setDataAside(ctx context.Context) error {
	if !exists(postgresDataDir) {
		return nil
	}
	if err := systemd.Control(ctx, "stop", patroniUnit); err != nil {
		return err
	}
	aside := postgresDataDir + ".before-recovery-" + time.Now().UTC().Format("20060102T150405")
	if err := os.Rename(postgresDataDir, aside); err != nil {
		return err
	}
	fmt.Fprintf(m.Out, "This machine's former copy of the database is in %s. Delete it once you no longer need it.\n", aside)
	return atomicfile.Sync(dbcluster.DataDir)
}
