//go:build linux

package installtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// writer inserts numbers on whichever machine accepts them, and records those that were acknowledged.
type writer struct {
	t       *testing.T
	writing sync.WaitGroup

	mu           sync.Mutex
	last         int
	acknowledged []int
	primary      *machine // which has acknowledged the last one
	// held has, by a machine's address, how many of the acknowledged writes its disk is known to have.
	held map[string]int
}

func startWriter(t *testing.T, nodes []*clusterMachine) *writer {
	w := &writer{t: t, held: map[string]int{}}
	findPrimary(nodes).run(psql + "'CREATE TABLE written (number int)'")
	t.Cleanup(w.writing.Wait)
	for _, m := range nodes {
		w.addMachine(m)
	}
	w.awaitWrite()
	return w
}

// addMachine writes on a machine until it is switched off.
func (w *writer) addMachine(m *clusterMachine) {
	booted, address := m.machine, m.address
	w.writing.Go(func() {
		for w.t.Context().Err() == nil && !booted.nspawn.Exited() {
			_ = w.writeUntilFailure(booted, address) // a standby refuses
			<-time.After(time.Second)
		}
	})
}

func (w *writer) writeUntilFailure(m *machine, address string) error {
	ctx := w.t.Context()
	cfg, err := pgconn.ParseConfig("host=/unused user=postgres dbname=postgres target_session_attrs=primary")
	if err != nil {
		return err
	}
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", m.locateFile("/run/sotto-postgres/.s.PGSQL.8451"))
	}
	var warning error // such as that the wait for a standby was canceled
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { warning = errors.New(n.Message) }
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for ; ; <-time.After(100 * time.Millisecond) {
		w.mu.Lock()
		w.last++
		number := w.last
		w.mu.Unlock()
		if _, err := conn.Exec(ctx, fmt.Sprintf("INSERT INTO written VALUES (%d)", number)).ReadAll(); err != nil || warning != nil {
			return errors.Join(err, warning)
		}
		standbys := conn.ExecParams(ctx, "SELECT host(client_addr) FROM pg_stat_replication WHERE flush_lsn >= pg_current_wal_flush_lsn()", nil, nil, nil, nil).Read()
		w.mu.Lock()
		w.acknowledged, w.primary = append(w.acknowledged, number), m
		w.held[address] = len(w.acknowledged)
		for _, row := range standbys.Rows {
			w.held[string(row[0])] = len(w.acknowledged)
		}
		w.mu.Unlock()
	}
}

func (w *writer) countAcknowledged() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acknowledged)
}

// countHeld returns how many of the acknowledged writes the most advanced of some machines is known to have.
func (w *writer) countHeld(machines []*clusterMachine) (count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range machines {
		count = max(count, w.held[m.address])
	}
	return count
}

func (w *writer) getPrimary() *machine {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.primary
}

// awaitWrite waits until a further write has been acknowledged.
func (w *writer) awaitWrite() {
	w.t.Helper()
	before := w.countAcknowledged()
	must.WaitFor(w.t, "an acknowledged write", func() bool { return w.countAcknowledged() > before })
}

// listLost returns the places, in the order of acknowledgment, of the writes that the primary lacks.
func (w *writer) listLost() (lost []int) {
	w.t.Helper()
	w.awaitWrite()
	w.mu.Lock()
	acknowledged, primary := slices.Clone(w.acknowledged), w.primary
	w.mu.Unlock()
	stored := map[string]bool{}
	for number := range strings.FieldsSeq(primary.run(psql + "'SELECT number FROM written'")) {
		stored[number] = true
	}
	for i, number := range acknowledged {
		if !stored[strconv.Itoa(number)] {
			lost = append(lost, i)
		}
	}
	return lost
}

func (w *writer) expectNoLoss() {
	w.t.Helper()
	if lost := w.listLost(); len(lost) > 0 {
		w.t.Fatalf("%d acknowledged writes are lost", len(lost))
	}
}

// findPrimary waits until one of the running machines is the primary.
func findPrimary(nodes []*clusterMachine) (primary *clusterMachine) {
	nodes[0].t.Helper()
	must.Eventually(nodes[0].t, func() error {
		for _, primary = range nodes {
			if out, _ := primary.try(psql + "'SELECT pg_is_in_recovery()'"); out == "f" && !primary.nspawn.Exited() {
				return nil
			}
		}
		<-time.After(time.Second)
		return errors.New("no machine is the primary")
	})
	return primary
}

// connectAsOwner returns a node as a client sees it who can create meetings.
func (m *clusterMachine) connectAsOwner() *edgeCluster {
	return &edgeCluster{server: m.connectDirectly(m.shared), ownerToken: m.run("cat /var/lib/sotto/owner-token")}
}
