package idletest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var (
	nodes    = flag.Int("nodes", 3, "number of nodes")
	services = flag.Bool("services", true, "run the KMS and the identity service on each node")
	settle   = flag.Duration("settle", 70*time.Second, "time in which the pools release the connections of the start")
)

// BenchmarkIdleCluster reports the means for one node. An iteration lasts a second. The statements
// include BEGIN, SET and COMMIT, and -v lists the most frequent ones.
func BenchmarkIdleCluster(b *testing.B) {
	l := startCluster(b)
	query := func(statement string) string {
		return must.Get(l.Database.QueryIn(b.Context(), "template1", statement))(b)
	}
	readNumber := func(statement string) float64 { return must.Get(strconv.ParseFloat(query(statement), 64))(b) }
	const (
		statements = ` FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid WHERE datname <> current_database()`
		backends   = ` FROM pg_stat_activity WHERE backend_type = 'client backend' AND datname <> current_database()`
		sessions   = `SELECT sum(sessions) FROM pg_stat_database WHERE datname <> current_database()`
	)
	query(`CREATE EXTENSION pg_stat_statements`)
	run.Sleep(b.Context(), *settle)

	sessionsBefore, connections := readNumber(sessions), 0.0
	query(`SELECT pg_stat_statements_reset()`)
	began := time.Now()
	membersBefore, servicesBefore := sumCPU(l)
	for tick := time.Tick(time.Second); b.Loop(); <-tick {
		connections += readNumber(`SELECT count(*)` + backends)
	}
	membersAfter, servicesAfter := sumCPU(l)
	calls := readNumber(`SELECT sum(calls)` + statements)
	nodeSeconds := time.Since(began).Seconds() * float64(*nodes)

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(100*(membersAfter-membersBefore).Seconds()/nodeSeconds, "member-CPU-%")
	b.ReportMetric(100*(servicesAfter-servicesBefore).Seconds()/nodeSeconds, "services-CPU-%")
	b.ReportMetric(calls/nodeSeconds, "statements/s")
	b.ReportMetric(connections/float64(b.N)/float64(*nodes), "connections")
	b.ReportMetric(60*(readNumber(sessions)-sessionsBefore)/nodeSeconds, "connects/min")
	if testing.Verbose() {
		b.Log("\n" + query(fmt.Sprintf(`SELECT round(calls / %f, 2), datname, left(regexp_replace(query, '\s+', ' ', 'g'), 130)`, nodeSeconds)+
			statements+` ORDER BY calls DESC LIMIT 90`))
		b.Log("\n" + query(`SELECT count(*), datname, application_name`+backends+` GROUP BY 2, 3 ORDER BY 2, 3`))
	}
}

// startCluster adds one node at a time, so that a small machine can start many.
func startCluster(b *testing.B) *lab.Lab {
	l := lab.Start(b, lab.Config{Nodes: *nodes, Cluster: true, Services: *services, Manual: true})
	must.Get(l.Database.Query(b.Context(), `ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements`))(b)
	l.Database.Stop()
	must.Succeed(b, l.Database.Start())
	first := l.Nodes[0]
	must.Get(first.Ctl(must.Context(b), "cluster", "init"))(b)
	must.Succeed(b, first.Start(must.Context(b)))
	for _, n := range l.Others(first) {
		must.Succeed(b, n.Join(must.Context(b), first))
	}
	must.Succeed(b, l.WaitForMembers(must.Context(b), l.Nodes...))
	return l
}

// sumCPU returns the CPU time of the nodes' own processes, and that of their children.
func sumCPU(l *lab.Lab) (members, children time.Duration) {
	for _, n := range l.Nodes {
		pid := strconv.Itoa(n.PID())
		members += readCPU(pid)
		for child := range strings.FieldsSeq(strings.Join(readThreadFiles(pid, "children"), " ")) {
			children += readCPU(child)
		}
	}
	return members, children
}

// readCPU uses the scheduler's nanoseconds, because clock ticks are too coarse for an idle process.
func readCPU(pid string) (sum time.Duration) {
	for _, text := range readThreadFiles(pid, "schedstat") {
		var running time.Duration
		if _, err := fmt.Sscan(text, &running); err == nil {
			sum += running
		}
	}
	return sum
}

func readThreadFiles(pid, name string) (texts []string) {
	files, _ := filepath.Glob(filepath.Join("/proc", pid, "task/*", name)) // the pattern is valid
	for _, file := range files {
		if text, err := os.ReadFile(file); err == nil { // the thread may have ended
			texts = append(texts, string(text))
		}
	}
	return texts
}
