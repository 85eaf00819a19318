package outbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// registeredPrefix separates the queues of a Dispatcher from those of configured endpoints.
	registeredPrefix = "registered:"
	// MaxQueued is the number of events that wait for one endpoint of a Dispatcher.
	MaxQueued = 1000
	// maxCouriers bounds the requests in flight.
	maxCouriers = 128
	// resolveRetry is the pause after Resolve or the database has failed.
	resolveRetry = 2 * time.Second
)

var (
	listDue = Domain.Query(`SELECT e.endpoint, min(CASE WHEN e.attempts = 0 THEN 0 ELSE e.due END), coalesce(max(s.due), 0)
		FROM webhook_event e LEFT JOIN webhook_endpoint s ON s.id = e.endpoint WHERE e.endpoint LIKE ? GROUP BY e.endpoint ORDER BY 2`)
	deleteState = Domain.Query(`DELETE FROM webhook_endpoint WHERE id = ?`)
)

// DispatcherConfig configures a Dispatcher.
type DispatcherConfig struct {
	// Prefix separates the queues of dispatchers that share a database. It ends in a colon, and is
	// "registered:" by default.
	Prefix    string
	Store     *store.Store // has Domain
	Transport http.RoundTripper
	// Shared makes an idle Dispatcher poll for the events that a failed process has left.
	Shared bool
	// Resolve returns the URL and the secrets of an endpoint before each request. ErrNoEndpoint
	// discards its queue.
	Resolve func(ctx context.Context, name string) (Endpoint, error)
	Log     *slog.Logger
}

// Dispatcher delivers to endpoints that users register at run time, by the same rules as to a named
// Endpoint. While no event is queued it has one goroutine and, unless it is Shared, makes no query.
type Dispatcher struct {
	cfg    DispatcherConfig
	shared *Outbox // the configuration and the counters of the couriers
	wake   chan struct{}
}

// NewDispatcher returns a Dispatcher, which delivers while Run runs.
func NewDispatcher(cfg DispatcherConfig) *Dispatcher {
	cfg.Prefix = cmp.Or(cfg.Prefix, registeredPrefix)
	shared := &Outbox{cfg: Config{Store: cfg.Store, Transport: cfg.Transport}, writeCtx: context.Background()}
	return &Dispatcher{cfg, shared, make(chan struct{}, 1)}
}

// Enqueue adds an event in the transaction of its cause. A full queue gives up the newest event of the topic
// that has the most. Call Wake after the commit.
func (d *Dispatcher) Enqueue(tx *store.Tx, name, topic, kind string, at time.Time, data any) error {
	body, err := json.Marshal(payload{kind, at.UTC(), data})
	if err != nil {
		return err
	}
	return d.enqueueEvent(tx, name, event{id: id.New("msg_"), topic: topic, created: store.Micros(at), body: body}, nil)
}

func (d *Dispatcher) enqueueEvent(tx *store.Tx, name string, e event, waiting backlogs) error {
	var queued int
	if err := tx.One(countEvents, []any{d.cfg.Prefix + name}, &queued); err != nil {
		return err
	}
	if queued >= MaxQueued {
		d.shared.givenUp.Add(1)
		if evicted, err := evictForTopic(tx, d.cfg.Prefix+name, e.topic); err != nil || !evicted {
			return err
		}
	}
	_, err := waiting.addEvent(tx, d.cfg.Prefix+name, e)
	return err
}

// Wake starts the delivery of new events. It does not block.
func (d *Dispatcher) Wake() { signal(d.wake) }

// Remove deletes the queue and the state of an endpoint.
func (d *Dispatcher) Remove(tx *store.Tx, name string) (err error) {
	if _, err = tx.Exec(deleteQueue, d.cfg.Prefix+name); err == nil {
		_, err = tx.Exec(deleteState, d.cfg.Prefix+name)
	}
	return err
}

// ReadStatus returns the state of an endpoint.
func (d *Dispatcher) ReadStatus(tx *store.Tx, name string) (Status, error) {
	c := courier{Endpoint: Endpoint{Name: d.cfg.Prefix + name}}
	s, err := c.readState(tx)
	status := Status{ID: name, Disabled: s.gone != "", LastError: s.lastError, failingSince: s.getFailingSince()}
	return status, errors.Join(err, tx.One(countEvents, []any{c.id()}, &status.Queued))
}

// Stats returns the counters of this process.
func (d *Dispatcher) Stats() webhook.Stats { return d.shared.Stats() }

type dueQueue struct {
	endpoint string
	due      time.Time
}

// Run delivers until the context ends, beginning with the events that earlier processes have left.
func (d *Dispatcher) Run(ctx context.Context) error {
	var couriers sync.WaitGroup
	defer couriers.Wait()
	active, finished := map[string]bool{}, make(chan string, maxCouriers)
	for {
		queues, err := d.listQueues(ctx)
		var timer <-chan time.Time
		pause := pollInterval
		for _, q := range queues {
			switch wait := time.Until(q.due); {
			case wait > 0 && wait <= maxDelay:
				pause = min(pause, wait)
			case !active[q.endpoint] && len(active) < maxCouriers:
				active[q.endpoint] = true
				couriers.Go(func() {
					d.deliverDue(ctx, q.endpoint)
					finished <- q.endpoint
				})
			}
		}
		if err != nil || len(queues) > 0 || d.cfg.Shared {
			timer = time.After(pause)
		}
		select {
		case <-d.wake:
		case <-timer:
		case endpoint := <-finished:
			delete(active, endpoint)
		case <-ctx.Done():
			return nil
		}
		select { // the query reads all queues, so a busy space must not run it for each message
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return nil
		}
		for len(finished) > 0 {
			delete(active, <-finished)
		}
	}
}

func (d *Dispatcher) listQueues(ctx context.Context) (queues []dueQueue, err error) {
	err = d.cfg.Store.Poll(ctx, func(tx *store.Tx) (err error) {
		queues, err = store.All(tx, listDue, []any{d.cfg.Prefix + "%"}, func(row store.Row) (q dueQueue, err error) {
			var event, endpoint int64
			err = row.Scan(&q.endpoint, &event, &endpoint)
			q.due = store.Time(max(event, endpoint))
			return q, err
		})
		return err
	})
	return queues, err
}

// deliverDue returns when an endpoint has no event that is due.
func (d *Dispatcher) deliverDue(ctx context.Context, queue string) {
	name := queue[len(d.cfg.Prefix):]
	// The failures of a receiver concern its owner, who reads them in its status.
	c := &courier{outbox: d.shared, log: slog.New(slog.DiscardHandler)}
	for wait := time.Duration(0); wait == 0 && ctx.Err() == nil; {
		endpoint, err := d.cfg.Resolve(ctx, name)
		if errors.Is(err, ErrNoEndpoint) {
			wait, err = pollInterval, d.cfg.Store.Update(ctx, func(tx *store.Tx) error { return d.Remove(tx, name) })
		} else if err == nil {
			c.Endpoint = endpoint
			c.Name = queue
			wait, err = c.deliverNext(ctx)
		}
		if err != nil {
			d.cfg.Log.Debug("webhook delivery postponed", "webhook", name, "err", err)
			run.Sleep(ctx, resolveRetry)
			return
		}
	}
}
