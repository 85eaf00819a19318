//go:build linux

package installtest

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// failNextStart makes Patroni record a failure of the next start, although PostgreSQL then runs. Two concurrent
// demotions have that result when the server that loses the race for the data directory is noticed last.
func (m *clusterMachine) failNextStart() {
	m.run(`cd /usr/lib/postgresql/*/bin; mv postgres{,.real}; mv pg_isready{,.real}; touch /run/sotto-postgres/{detach,hide}
cat >postgres <<'END'
#!/bin/sh
case "$*" in *--config-file=*) rm /run/sotto-postgres/detach 2>/dev/null;; *) false;; esac || exec "$0.real" "$@"
rm -f /run/sotto-postgres/polled
"$0.real" "$@" &
# Patroni records no failure for a process that has ended before its first poll.
until [ -S /run/sotto-postgres/.s.PGSQL.8451 ] && [ -e /run/sotto-postgres/polled ]; do sleep 0.1; done
{ sleep 3; rm /run/sotto-postgres/hide; } &
END
cat >pg_isready <<'END'
#!/bin/sh
[ "$1" = --quiet ] || [ ! -e /run/sotto-postgres/hide ] || { touch /run/sotto-postgres/polled; exit 2; }
exec "$0.real" "$@"
END
chmod 755 postgres pg_isready`)
}

// TestDatabaseAfterDemotion covers the loss of etcd under a primary, and a Patroni that loses track of its server.
func TestDatabaseAfterDemotion(t *testing.T) {
	const (
		readStart = psql + "'SELECT pg_postmaster_start_time()'"
		readLog   = "journalctl -u sotto-patroni | grep -e 'lost track' -e 'pre-promote'"
	)
	c := formEdgeCluster(t)
	awaitRedundancy(c.nodes[0])
	primary, _, standby := c.listRoles()

	// The first server started when etcd had no other member. Its leader key lasts 20 s.
	started := primary.run(readStart)
	primary.run("systemctl stop sotto-etcd; sleep 22; systemctl start sotto-etcd")
	must.Succeed(t, contains(primary.run(readStart), started))
	awaitRedundancy(primary)

	standby.failNextStart()
	standby.run("kill -INT $(head -1 /var/lib/sotto-postgres/data/postmaster.pid)")
	standby.await(readLog, "lost track")
	standby.await(patronictl + "list | grep -F " + standby.address + " | grep -E 'running|streaming'")
	awaitRedundancy(primary)

	// Without the periodic check and the other servers, the one before the promotion must suffice.
	primary.failNextStart()
	primary.run(`kill -STOP $(grep -lz '^/etc/sotto-database/watch-standby$' /proc/[0-9]*/cmdline | cut -d/ -f3)`)
	others := listOthers(c.nodes, primary)
	runOnOthers := func(script string) {
		for _, m := range others {
			m.run(script)
		}
	}
	demoteAndPromote := func() {
		since := primary.run("date +%s")
		runOnOthers("systemctl stop sotto-patroni")
		runOnOthers("systemctl stop sotto-etcd")
		primary.await(psql+"'SELECT pg_is_in_recovery()::text'", "true")
		// Patroni records the failure a second after the server has begun to answer.
		primary.await("journalctl -u sotto-patroni --since @"+since, "postmaster is not running")
		runOnOthers("systemctl start sotto-etcd")
		primary.await(psql+"'SELECT pg_is_in_recovery()::text'", "false")
	}
	demoteAndPromote()
	must.Succeed(t, contains(primary.run(psql+"'SHOW synchronous_standby_names'; "+readLog), "*", "lost track", "pre-promote"))
	runOnOthers("systemctl start sotto-patroni")
	awaitRedundancy(c.nodes...)

	// A primary that was promoted without either check is repaired by the remedy of the status.
	primary.run(`echo 'postgresql: {pre_promote: /bin/true}' >/etc/sotto-database/patroni/zz.yml; chmod 644 /etc/sotto-database/patroni/zz.yml
		systemctl reload sotto-patroni; touch /run/sotto-postgres/{detach,hide}`)
	demoteAndPromote()
	runOnOthers("systemctl start sotto-patroni")
	must.Succeed(t, contains(standby.followRemedy("has lost track of the primary", c.nodes), "lost track of PostgreSQL"))
	awaitRedundancy(c.nodes...)
}
