// Package dbwitness uses PostgreSQL where nodes cannot rely on each other: as the witness of a
// takeover, as a path to an unreachable node, and as the directory of the nodes' addresses
// (docs/design/failover.md).
//
// Create a [Witness] and call [Witness.Run]. It has a connection of its own, so that a takeover waits
// neither for a handshake nor for the pool. Each statement is a transaction, so a lost node holds no
// locks.
//
// Guarantees:
//   - A term has at most one winner, also if a failover or a restore loses writes, and while a
//     deposed primary still answers.
//   - A commit that did not wait for the synchronous standbys is reported as a failure.
package dbwitness

import (
	"context"
	"embed"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is this package's store schema. It lists no queries, because they run only on PostgreSQL.
var Domain = store.NewDomain("witness", migrations)

const (
	reportInterval = time.Second
	// pollInterval is the period of relayed requests, while a running node is disconnected.
	pollInterval = 100 * time.Millisecond
	// idlePollInterval is the period otherwise. An owner waits as long before it relays a request.
	idlePollInterval = 500 * time.Millisecond
	sweepInterval    = 30 * time.Second
)

var (
	errUnavailable = errors.New("dbwitness: the database is unavailable")
	errSuspended   = errors.New("dbwitness: the link to the database is suspended")
)

// Handler is the replication of this node. replica.DatabaseHandler documents the methods.
type Handler interface {
	AnswerRequest(from node.ID, request string) string
	ListTerms() (current, witnessed []string)
	IsConnected(node.ID) bool
}

// Config configures a Witness.
type Config struct {
	// Database is the connection string. If it is empty, the Witness is never available.
	Database string
	// Deferral, if not nil, delays the first connection.
	Deferral *store.Deferral
	// Self needs only ID and Link.
	Self        node.Info
	ListMembers func() []node.Info
	Log         *slog.Logger
}

// Witness is one node's access to the database witness. It is safe for concurrent use.
type Witness struct {
	cfg         Config
	queued      chan struct{}
	heartbeats  chan *heartbeatCall
	isSuspended atomic.Bool
	isReachable atomic.Bool // the result of the last attempt to connect

	mu      sync.Mutex
	nodes   map[node.ID]report // running nodes; nil while the database is unavailable
	server  string             // start time of the primary
	epoch   uint64
	calls   map[string][]*call // by statement
	relayed map[envelope]*relayedRequest

	latencies []time.Duration // of the last reports; not empty while nodes is set
	stalledAt time.Time
}

// New returns a Witness, which is unavailable until Run has connected.
func New(cfg Config) *Witness {
	return &Witness{
		cfg: cfg, queued: make(chan struct{}, 1), heartbeats: make(chan *heartbeatCall),
		calls: map[string][]*call{}, relayed: map[envelope]*relayedRequest{},
	}
}

// Run keeps a connection to the primary until the context ends. The tables of Domain must exist.
func (w *Witness) Run(ctx context.Context, h Handler) error {
	backoff := run.Backoff{Shortest: pollInterval, Longest: reportInterval}
	for first := true; w.cfg.Database != "" && w.cfg.Deferral.Wait(ctx) && ctx.Err() == nil; first = false {
		for w.isSuspended.Load() && run.Sleep(ctx, pollInterval) {
		}
		c, err := w.reconnect(ctx)
		if err == nil {
			err = w.serveConnection(ctx, c, h)
		}
		if wasAvailable := w.markUnavailable(); (wasAvailable || first) && ctx.Err() == nil {
			w.cfg.Log.Warn("database witness unavailable", "err", err)
			backoff.Reset()
		}
		if c != nil {
			c.close()
		}
		backoff.Wait(ctx, 0)
	}
	<-ctx.Done()
	return nil
}

// reconnect first tries all hosts at once, so that the time to notice an unreachable database does not
// grow with their number.
func (w *Witness) reconnect(ctx context.Context) (c *connection, err error) {
	if err = store.CheckReachable(ctx, w.cfg.Database); err == nil {
		c, err = connect(ctx, w.cfg.Database)
	}
	w.isReachable.Store(err == nil)
	return c, err
}

// IsReachable reports whether the primary accepted this node's last attempt to connect. It may do so
// without committing anything, while it waits for a synchronous standby.
func (w *Witness) IsReachable() bool { return w.isReachable.Load() && !w.isSuspended.Load() }

// serveConnection executes statements until one fails.
func (w *Witness) serveConnection(ctx context.Context, c *connection, h Handler) error {
	reports, polls, sweeps := time.After(reportInterval), time.After(pollInterval), time.Tick(sweepInterval)
	err := w.exchangeReports(ctx, c, h, nil)
	for err == nil {
		select {
		case <-w.queued:
			if err = w.executeCalls(ctx, c, claimTerms); err == nil {
				err = w.executeCalls(ctx, c, registerTerms)
			}
		case <-reports:
			reports = time.After(reportInterval)
			err = w.exchangeReports(ctx, c, h, nil)
		case call := <-w.heartbeats:
			err = w.exchangeReports(ctx, c, h, call)
			call.done <- err
			reports = time.After(reportInterval + heartbeatSlack)
		case <-polls:
			err = w.exchangeRequests(ctx, c, h)
			if polls = cadence.After(idlePollInterval); w.isPartitioned(h) {
				polls = time.After(pollInterval)
			}
		case <-sweeps:
			err = w.sweepRows(ctx, c, h)
		case <-ctx.Done():
			err = ctx.Err()
		}
		if w.isSuspended.Load() {
			return errSuspended
		}
	}
	return err
}

// markUnavailable fails the waiting calls, and reports whether the database was available.
func (w *Witness) markUnavailable() (wasAvailable bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, calls := range w.calls {
		for _, c := range calls {
			c.err = errUnavailable
			close(c.done)
		}
	}
	clear(w.calls)
	wasAvailable, w.nodes = w.nodes != nil, nil
	return wasAvailable
}
