// Package outbox delivers webhooks from a queue in the database, signed according to Standard
// Webhooks 1.0.0 (https://www.standardwebhooks.com).
//
// Create an [Outbox] with [New] and call [Outbox.Send]. A [Dispatcher] serves endpoints that are
// registered at run time.
//
// Guarantees:
//   - Send never blocks; the event is written at once, and from then on survives a restart.
//   - Delivery is at least once. An endpoint has one request in flight, however many processes share
//     the database, and any of them delivers the events of the others.
//   - Dropped events are counted.
//   - The events of one topic, such as a room, never displace those of another, and at most 100 go before
//     them, except across a [ServerStarted].
//   - The event of an emergency call goes before all others.
//   - Nothing of a URL but its host is logged or stored.
package outbox

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("webhooks", migrations)

var (
	insertEvent = Domain.Query(`INSERT INTO webhook_event (endpoint, id, created, due, attempts, body, topic, deferred, urgent) VALUES (?, ?, ?, ?, 0, ?, ?, ?, ?) ON CONFLICT (endpoint, id) DO NOTHING`)
	countEvents = Domain.Query(`SELECT count(*) FROM webhook_event WHERE endpoint = ?`)
	listQueues  = Domain.Query(`SELECT endpoint, max(created) FROM webhook_event GROUP BY endpoint`)
)

const (
	maxUnwritten = 10_000 // events in memory while the database is unavailable
	// emergencyReserve is the number of further places in memory that only emergency calls can take.
	emergencyReserve = 1000
	// backlogPause follows a write that deferred events, because counting a backlog takes long.
	backlogPause = 100 * time.Millisecond
	// shutdownGrace is how long Close delivers, and then how long it writes.
	shutdownGrace = 2 * time.Second
	// abandonedAfter is the age at which the queue of an endpoint that is no longer configured is deleted.
	abandonedAfter = 7 * 24 * time.Hour
)

// ErrNoEndpoint is returned for a name that is not configured.
var ErrNoEndpoint = errors.New("outbox: no such endpoint")

// Config configures an Outbox.
type Config struct {
	Store     *store.Store // has Domain; close it after the Outbox
	Endpoints []Endpoint
	Transport http.RoundTripper // default: egress.NewTransport
	Log       *slog.Logger

	Subscribers Subscribers // nil: none
}

// AllSubscribers addresses an event to every subscriber.
const AllSubscribers = "*"

// Subscribers are receivers that get only the events addressed to them. An implementation embeds the
// Dispatcher that delivers to them.
type Subscribers interface {
	// ListEndpoints returns the Dispatcher's endpoints for a subscriber, or for AllSubscribers.
	ListEndpoints(tx *store.Tx, subscriber string) ([]string, error)
	Wake()
	enqueueEvent(tx *store.Tx, name string, e event, waiting backlogs) error
}

// Outbox queues and delivers events. It is safe for concurrent use.
type Outbox struct {
	cfg      Config
	couriers []*courier

	writeCtx, deliverCtx     context.Context
	stopWrites, stopDelivery context.CancelFunc
	writer, delivery         sync.WaitGroup
	written                  chan struct{} // closed when the writer has ended
	closing                  chan struct{}
	closeOnce                sync.Once
	queued                   chan struct{}

	mu          sync.Mutex
	unwritten   []event
	unwrittenOf map[string]int // by topic
	last        int64          // creation time of the last event

	delivered, failures, refused, givenUp atomic.Int64
}

// payload is the body of a request.
type payload struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      any       `json:"data"`
}

type event struct {
	id, kind, topic   string
	created, attempts int64
	body              []byte
	condition         Condition // nil: always
	subscriber        string    // empty: none
}

// New starts to deliver, beginning with the events that earlier processes have left.
func New(cfg Config) *Outbox {
	if cfg.Transport == nil {
		transport := egress.NewTransport(nil)
		transport.ForceAttemptHTTP2 = true
		cfg.Transport = transport
	}
	o := &Outbox{cfg: cfg, closing: make(chan struct{}), written: make(chan struct{}), queued: make(chan struct{}, 1), unwrittenOf: map[string]int{}}
	o.writeCtx, o.stopWrites = context.WithCancel(context.Background())
	o.deliverCtx, o.stopDelivery = context.WithCancel(context.Background())
	for _, e := range cfg.Endpoints {
		c := &courier{outbox: o, Endpoint: e, wake: make(chan struct{}, 1), log: cfg.Log.With("endpoint", e.id(), "host", e.host())}
		o.couriers = append(o.couriers, c)
		o.delivery.Go(func() { c.run(o.deliverCtx) })
	}
	o.writer.Go(func() {
		defer close(o.written)
		o.write(o.writeCtx)
	})
	return o
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// A Condition decides whether an event is sent. It runs in the transaction that writes the event, so
// its own writes commit with it. It may run again, even after a commit whose confirmation was lost.
type Condition func(*store.Tx) (bool, error)

// Send queues an event, whose data is encoded as JSON. The topic names the room, account or trunk that causes
// the event. If it is empty, all events of the kind share one topic.
func (o *Outbox) Send(topic, kind string, at time.Time, data any) error {
	return o.SendTo("", topic, kind, at, data, nil)
}

// SendTo is Send with an optional subscriber, which also gets the event, and an optional condition. Conditions
// run in the order of the calls, whether or not an endpoint subscribes to the event. Without a subscriber and
// without endpoints, it does nothing.
func (o *Outbox) SendTo(subscriber, topic, kind string, at time.Time, data any, condition Condition) error {
	if subscriber == "" && len(o.couriers) == 0 {
		return nil
	}
	body, err := json.Marshal(payload{kind, at.UTC(), data})
	if err != nil {
		return fmt.Errorf("outbox: %w", err)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	topic = cmp.Or(topic, kind)
	free := maxUnwritten - len(o.unwritten)
	if kind == emergencyCall {
		free += emergencyReserve
	}
	if o.unwrittenOf[topic] >= free {
		o.givenUp.Add(1)
		return nil
	}
	o.unwrittenOf[topic]++
	o.last = max(o.last+1, store.Micros(time.Now())) // distinct, because it orders the queue
	o.unwritten = append(o.unwritten, event{id: id.New("msg_"), kind: kind, topic: topic, created: o.last, body: body, condition: condition, subscriber: subscriber})
	signal(o.queued)
	return nil
}

func (o *Outbox) write(ctx context.Context) {
	if err := o.cfg.Store.Update(ctx, o.deleteAbandoned); err != nil && ctx.Err() == nil {
		o.cfg.Log.Warn("webhook queues not pruned", "err", err)
	}
	for last := false; !last; {
		select {
		case <-o.queued:
		case <-o.closing:
			last = true
		}
		for err := o.flush(ctx); err != nil; err = o.flush(ctx) {
			o.cfg.Log.Warn("webhooks not written to the database", "err", err)
			if !run.Sleep(ctx, 5*time.Second) {
				return
			}
		}
	}
}

func (o *Outbox) deleteAbandoned(tx *store.Tx) error {
	now, err := tx.RetentionTime(time.Now())
	if err != nil {
		return err
	}
	abandoned := map[string]bool{}
	_, err = store.All(tx, listQueues, nil, func(row store.Row) (endpoint string, err error) {
		var newest int64
		err = row.Scan(&endpoint, &newest)
		abandoned[endpoint] = now.Sub(store.Time(newest)) > abandonedAfter
		return endpoint, err
	})
	for _, c := range o.couriers {
		delete(abandoned, c.id())
	}
	for endpoint, old := range abandoned {
		if old && err == nil {
			_, err = tx.Exec(deleteQueue, endpoint)
		}
	}
	return err
}

func (o *Outbox) flush(ctx context.Context) error {
	o.mu.Lock()
	events := o.unwritten
	o.mu.Unlock()
	if len(events) == 0 {
		return nil
	}
	var before, after backlogs
	if err := o.cfg.Store.Poll(ctx, func(tx *store.Tx) (err error) {
		before, err = readBacklogs(tx, events)
		return err
	}); err != nil {
		return err
	}
	var dropped int64
	if err := o.cfg.Store.Update(ctx, func(tx *store.Tx) error {
		after, dropped = maps.Clone(before), 0
		for _, e := range events {
			n, err := o.writeEvent(tx, e, after)
			if err != nil {
				return err
			}
			dropped += n
		}
		return nil
	}); err != nil {
		return err
	}
	o.givenUp.Add(dropped)
	o.mu.Lock()
	for _, e := range events {
		if o.unwrittenOf[e.topic]--; o.unwrittenOf[e.topic] == 0 {
			delete(o.unwrittenOf, e.topic)
		}
	}
	o.unwritten = append([]event(nil), o.unwritten[len(events):]...)
	o.mu.Unlock()
	for _, c := range o.couriers {
		signal(c.wake)
	}
	if slices.ContainsFunc(events, o.hasSubscriber) {
		o.cfg.Subscribers.Wake()
	}
	if after.hasDeferred() {
		run.Sleep(ctx, backlogPause)
	}
	return nil
}

// writeEvent returns the number of configured endpoints whose queue had no place for the event.
func (o *Outbox) writeEvent(tx *store.Tx, e event, waiting backlogs) (dropped int64, _ error) {
	if e.condition != nil {
		if send, err := e.condition(tx); err != nil || !send {
			return 0, err
		}
	}
	for _, c := range o.couriers {
		if !c.wants(e.kind) {
			continue
		}
		if added, err := waiting.addEvent(tx, c.id(), e); err != nil {
			return 0, err
		} else if !added {
			dropped++
		}
	}
	if !o.hasSubscriber(e) {
		return dropped, nil
	}
	names, err := o.cfg.Subscribers.ListEndpoints(tx, e.subscriber)
	for _, name := range names {
		if err == nil {
			err = o.cfg.Subscribers.enqueueEvent(tx, name, e, waiting)
		}
	}
	return dropped, err
}

func (o *Outbox) hasSubscriber(e event) bool { return e.subscriber != "" && o.cfg.Subscribers != nil }

// HasEndpoints reports whether any receiver gets all events.
func (o *Outbox) HasEndpoints() bool { return len(o.couriers) > 0 }

// Status is the state of an endpoint.
type Status struct {
	ID, Host  string
	Disabled  bool
	Queued    int64
	LastError string // empty after a success

	failingSince time.Time // zero unless an attempt is to be repeated
	lastDelivery time.Time // by this process
}

// List returns the state of all endpoints.
func (o *Outbox) List(ctx context.Context) (list []Status, err error) {
	err = o.cfg.Store.View(ctx, func(tx *store.Tx) error {
		list = nil
		for _, c := range o.couriers {
			s, err := c.readState(tx)
			status := Status{ID: c.id(), Host: c.host(), Disabled: s.gone == c.hashURL(), LastError: s.lastError, failingSince: s.getFailingSince()}
			if at := c.lastDelivery.Load(); at != nil {
				status.lastDelivery = *at
			}
			if err := errors.Join(err, tx.One(countEvents, []any{c.id()}, &status.Queued)); err != nil {
				return err
			}
			list = append(list, status)
		}
		return nil
	})
	return list, err
}

// Enable resumes an endpoint that is disabled or paused.
func (o *Outbox) Enable(ctx context.Context, endpoint string) error {
	for _, c := range o.couriers {
		if c.id() == endpoint {
			defer signal(c.wake)
			return o.cfg.Store.Update(ctx, func(tx *store.Tx) error { return c.writeState(tx, state{}) })
		}
	}
	return ErrNoEndpoint
}

// Stats returns the counters of this process.
func (o *Outbox) Stats() webhook.Stats {
	return webhook.Stats{Delivered: o.delivered.Load(), Failures: o.failures.Load(), Refused: o.refused.Load(), GivenUp: o.givenUp.Load()}
}

// Close writes the remaining events and delivers for up to two seconds; the rest waits in the
// database. It may be called twice.
func (o *Outbox) Close() {
	o.closeOnce.Do(func() {
		close(o.closing)
		delivery, writes := time.AfterFunc(shutdownGrace, o.stopDelivery), time.AfterFunc(2*shutdownGrace, o.stopWrites)
		o.writer.Wait()
		o.delivery.Wait()
		delivery.Stop()
		writes.Stop()
		o.stopDelivery()
		o.stopWrites()
	})
}
