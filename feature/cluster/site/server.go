package site

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

const inspectionTimeout = 10 * time.Second

// server is one host of store.database.
type server struct {
	host, address string
	conn          *pgx.Conn // may be nil
	err           error     // if set, the fields below are unknown

	fence        pgconfig.Fence
	standby      bool
	position     int64      // in the write-ahead log, in bytes; only of a standby
	lastCommit   *time.Time // that it has replayed; may be nil
	timeline     string     // only of a primary
	mayPromote   bool
	ownsDatabase bool
	lacksStandby bool // as a primary, it would wait for a synchronous standby that it does not have
}

func inspectServers(ctx context.Context, cfg *pgconfig.Config) (servers []*server) {
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, host := range cfg.SplitHosts() {
		s := &server{host: host.Host, address: pgconfig.FormatAddress(host)}
		servers = append(servers, s)
		host.ValidateConnect, host.DefaultQueryExecMode = nil, pgx.QueryExecModeSimpleProtocol
		asking.Go(func() {
			if s.conn, s.err = pgx.ConnectConfig(ctx, host); s.err == nil {
				s.err = s.readState(ctx)
			}
		})
	}
	asking.Wait()
	return servers
}

func (s *server) readState(ctx context.Context) (err error) {
	if s.fence, err = pgconfig.ReadFence(ctx, s.conn.PgConn(), ""); err != nil {
		return err
	}
	return s.conn.QueryRow(ctx, `SELECT pg_is_in_recovery(),
		coalesce(greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0', 0)::bigint,
		pg_last_xact_replay_timestamp(),
		CASE WHEN pg_is_in_recovery() THEN '' ELSE left(pg_walfile_name(pg_current_wal_lsn()), 8) END,
		has_function_privilege('pg_promote(boolean, integer)', 'EXECUTE'),
		(SELECT pg_has_role(datdba, 'USAGE') FROM pg_database WHERE datname = current_database()),
		current_setting('synchronous_standby_names') <> '' AND NOT EXISTS (SELECT FROM pg_stat_replication)`).
		Scan(&s.standby, &s.position, &s.lastCommit, &s.timeline, &s.mayPromote, &s.ownsDatabase, &s.lacksStandby)
}

// findObstacles returns what speaks against making this server the only primary.
func (s *server) findObstacles(all []*server) (obstacles []string) {
	add := func(format string, args ...any) { obstacles = append(obstacles, fmt.Sprintf(format, args...)) }
	for _, other := range all {
		_, refused := errors.AsType[*pgconn.PgError](other.err)
		switch {
		case other == s:
		case refused:
			add("%s is running but refuses the connection, and may be the primary: %v", other.address, other.err)
		case other.err != nil || other.fence.Promotion < s.fence.Promotion:
		case !other.standby:
			add("the primary %s still accepts writes", other.address)
		case other.fence.Promotion > s.fence.Promotion || s.standby && other.position > s.position:
			add("the replica %s has later data: promote it instead, or stop it", other.address)
		}
	}
	if s.standby && !s.mayPromote {
		add("the role of store.database may not call pg_promote: run `pg_ctl promote` on %s, and repeat this command", s.host)
	}
	if !s.ownsDatabase {
		add("the role of store.database does not own its database")
	}
	if s.lacksStandby {
		add("%s would wait for a synchronous standby that it does not have: clear synchronous_standby_names there", s.address)
	}
	return obstacles
}

// promote ends the server's recovery, and gives it a fence above that of the former primary.
func (s *server) promote(ctx context.Context) error {
	if s.standby {
		var promoted bool
		if err := s.conn.QueryRow(ctx, `SELECT pg_promote(true, 300)`).Scan(&promoted); err != nil {
			return err
		} else if !promoted {
			return errors.New("it is still replaying its log: repeat the command")
		}
	}
	if err := s.readState(ctx); err != nil {
		return err
	}
	s.fence.Promotion++
	var statement string
	err := s.conn.QueryRow(ctx, `SELECT format('COMMENT ON DATABASE %I IS %L', datname,
		trim(concat(trim(regexp_replace(shobj_description(oid, 'pg_database'), $1::text, '')), ' ', $2::text)))
		FROM pg_database WHERE datname = current_database()`,
		pgconfig.PromotionPattern, fmt.Sprint(pgconfig.PromotionLabel, s.fence.Promotion)).Scan(&statement)
	if err == nil {
		_, err = s.conn.Exec(ctx, statement)
	}
	return err
}
