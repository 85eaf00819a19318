package dbwitness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestSchema(t *testing.T) { storetest.Check(t, Domain) }

// testHandler is a node without links that relies on the listed terms.
type testHandler []string

func (testHandler) AnswerRequest(from node.ID, request string) string {
	return string(from) + " asked " + request
}
func (h testHandler) ListTerms() (current, witnessed []string) { return h, h }
func (testHandler) IsConnected(node.ID) bool                   { return false }

var testAddress = netip.MustParseAddrPort("198.18.0.1:8445")

func startWitness(t *testing.T, database string, id node.ID) *Witness {
	t.Helper()
	storetest.Open(t, database, Domain)
	w := New(Config{
		Database: database, Self: node.Info{ID: id, Link: testAddress}, ListMembers: func() []node.Info { return nil },
		Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	tasks := run.NewGroup(context.Background())
	tasks.Go("witness", func(ctx context.Context) error { return w.Run(ctx, testHandler{}) })
	t.Cleanup(func() { _ = tasks.Stop() })
	must.WaitFor(t, "the database", func() bool { return w.IsReachedBy(id) })
	return w
}

func openConnection(t *testing.T, database string) *connection {
	c := must.Get(connect(t.Context(), database))(t)
	t.Cleanup(c.close)
	return c
}

func wantWinner(t *testing.T, w *Witness, term string, want node.ID) {
	t.Helper()
	var got node.ID
	must.Eventually(t, func() (err error) {
		got, err = w.Claim(t.Context(), term)
		return err
	})
	if got != want {
		t.Errorf("%s claims %s: the winner is %q, want %q", w.cfg.Self.ID, term, got, want)
	}
}

func forEachConnectionType(t *testing.T, test func(t *testing.T, database string)) {
	t.Run("direct", func(t *testing.T) { test(t, storetest.Postgres.Fresh(t)) })
	t.Run("pooled", func(t *testing.T) {
		suite.Require(t, suite.Storage)
		test(t, storetest.PgBouncer(t)())
	})
}

func TestEachTermHasOneWinner(t *testing.T) {
	forEachConnectionType(t, func(t *testing.T, database string) {
		const terms = 500
		name := func(i int) string { return fmt.Sprintf(`room'"\,{%d}`, i) }
		a, b := startWitness(t, database, "a"), startWitness(t, database, "b")
		var calls sync.WaitGroup
		var errs [terms][3]error
		for i := range terms {
			calls.Go(func() { errs[i][0] = a.Register(t.Context(), name(i)) })
		}
		calls.Wait()
		var winners [terms][2]node.ID
		start := time.Now()
		for i := range terms {
			j := terms - 1 - i
			calls.Go(func() { winners[i][0], errs[i][1] = a.Claim(t.Context(), name(i)) })
			calls.Go(func() { winners[j][1], errs[j][2] = b.Claim(t.Context(), name(j)) })
		}
		calls.Wait()
		t.Logf("%d contested terms decided in %v", terms, time.Since(start))
		for i, w := range winners {
			if must.Succeed(t, errs[i][:]...); w[0] == "" || w[0] != w[1] {
				t.Fatalf("term %d has the winners %q", i, w)
			}
		}
		var commits int
		must.Succeed(t, openConnection(t, database).query(t.Context(), `SELECT count(DISTINCT stamp) FROM witness_term`, nil, []any{&commits}, func() {}))
		if commits > terms/2 {
			t.Errorf("%d commits: the claims were not batched", commits)
		}
		wantWinner(t, b, "unregistered", "")
		if b.Register(t.Context(), name(0)) == nil {
			t.Error("a term was registered twice")
		}
	})
}

func TestNodesFindAndAskEachOther(t *testing.T) {
	forEachConnectionType(t, func(t *testing.T, database string) {
		a := startWitness(t, database, "a")
		startWitness(t, database, "b")
		must.WaitFor(t, "the answer", func() bool { return a.Relay("b", "it's") == "a asked it's" })
		if a.FindAddress("b") != testAddress || !a.SharesMachine("b") || a.HasMorePeers("b") || a.GetEpoch("b") == 0 {
			t.Error("wrong report of a running node")
		}
		if a.FindAddress("c").IsValid() || !a.HasMorePeers("c") || a.GetEpoch("c") != 0 {
			t.Error("wrong report of an unknown node")
		}
	})
}

func TestADatabaseOnTheStandbysMachineIsNoWitness(t *testing.T) {
	nodes := map[node.ID]report{"a": {hostsDatabase: true}, "b": {}}
	for _, c := range []struct {
		owner, standby node.ID
		want           uint64
	}{{"a", "b", 1}, {"b", "a", 0}} {
		w := &Witness{cfg: Config{Self: node.Info{ID: c.owner}}, nodes: nodes, epoch: 1}
		if got := w.GetEpoch(c.standby); got != c.want {
			t.Errorf("owner %s: epoch %d, want %d", c.owner, got, c.want)
		}
	}
}

func TestAPromotedReplicaGrantsNoEarlierTerm(t *testing.T) {
	storetest.Need(t)
	primary := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { _ = primary.Close() })
	a := startWitness(t, primary.DSN("postgres"), "a")
	must.Succeed(t, a.Register(t.Context(), "old"))
	replica := must.Get(primary.Standby("asynchronous"))(t)
	t.Cleanup(func() { _ = replica.Close() })
	must.Succeed(t, replica.Promote())
	must.Get(replica.Query(t.Context(), "postgres", `SELECT 1 / count(*) FROM witness_term WHERE winner IS NULL`))(t)

	b := startWitness(t, replica.DSN("postgres"), "b")
	wantWinner(t, a, "old", "a") // the deposed primary still answers
	wantWinner(t, b, "old", "")
	if a.GetEpoch("b") != 0 || b.GetEpoch("a") != 0 {
		t.Error("nodes on different primaries would start a term")
	}
	must.Succeed(t, b.Register(t.Context(), "new"))
	wantWinner(t, b, "new", "b")
}

func TestARestoredRowGrantsNothing(t *testing.T) {
	database := storetest.Postgres.Fresh(t)
	a, b, c := startWitness(t, database, "a"), startWitness(t, database, "b"), openConnection(t, database)
	must.Succeed(t, a.Register(t.Context(), "term"), c.exec(t.Context(), `CREATE TABLE backup AS TABLE witness_term`))
	must.Succeed(t, c.exec(t.Context(), `VACUUM (FULL, FREEZE) witness_term`))
	wantWinner(t, b, "term", "b")
	must.Succeed(t, c.exec(t.Context(), `DELETE FROM witness_term`), c.exec(t.Context(), `INSERT INTO witness_term TABLE backup`))
	wantWinner(t, a, "term", "")
	before := a.GetEpoch("a")
	if must.Succeed(t, a.sweepRows(t.Context(), c, testHandler{"term"})); a.GetEpoch("a") == before {
		t.Error("the void term is not replaced")
	}
}

func TestSweepKeepsCurrentTerms(t *testing.T) {
	database := storetest.Postgres.Fresh(t)
	a, b, c := startWitness(t, database, "a"), startWitness(t, database, "b"), openConnection(t, database)
	must.Succeed(t, a.Register(t.Context(), "current"), a.Register(t.Context(), "ended"), b.Register(t.Context(), "other"))
	before := a.GetEpoch("a")
	if must.Succeed(t, a.sweepRows(t.Context(), c, testHandler{"current"})); a.GetEpoch("a") != before {
		t.Error("the epoch changed")
	}
	for term, want := range map[string]node.ID{"current": "a", "ended": "", "other": "a"} {
		wantWinner(t, a, term, want)
	}
	must.Succeed(t, a.sweepRows(t.Context(), c, testHandler(nil)))
	wantWinner(t, a, "current", "")
}

func TestACanceledCommitIsNoGrant(t *testing.T) {
	primary, standby := storetest.Pair(t)
	database := primary.DSN("postgres")
	must.Succeed(t, startWitness(t, database, "a").Register(t.Context(), "term"))
	operator := openConnection(t, database)
	standby.Stop()
	for range 2 { // the second claim finds the first one's local commit
		c, result := openConnection(t, database), make(chan error, 1)
		pid := c.conn.PgConn().PID()
		go func() {
			result <- c.query(t.Context(), claimTerms, []any{"b", []string{"term"}}, []any{nil, nil}, func() {})
		}()
		must.WaitFor(t, "the claim to end", func() bool {
			must.Get(operator.conn.Exec(t.Context(), `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = $1 AND wait_event = 'SyncRep'`, pid))(t)
			return len(result) > 0
		})
		if err := <-result; !errors.Is(err, errUnreplicated) {
			t.Errorf("claim: %v", err)
		}
	}
}

func TestAPrimaryWithBlockedCommitsIsReachable(t *testing.T) {
	suite.SkipIfShort(t)
	primary, standby := storetest.Pair(t)
	a := startWitness(t, primary.DSN("postgres"), "a")
	standby.Stop()
	must.WaitFor(t, "a report to fail", func() bool { return !a.IsReachedBy("a") })
	for end := time.Now().Add(statementTimeout + reportInterval); time.Now().Before(end); <-time.After(pollInterval) {
		if !a.IsReachable() {
			t.Fatal("the primary counts as unreachable")
		}
	}
	primary.Stop()
	must.WaitFor(t, "the primary to count as unreachable", func() bool { return !a.IsReachable() })
}
