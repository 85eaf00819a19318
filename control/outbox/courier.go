package outbox

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getState = Domain.Query(`SELECT due, failures, failing_since, last_error, gone FROM webhook_endpoint WHERE id = ?`)
	putState = Domain.Query(`INSERT INTO webhook_endpoint (id, due, failures, failing_since, last_error, gone) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (id) DO UPDATE SET due = excluded.due, failures = excluded.failures, failing_since = excluded.failing_since, last_error = excluded.last_error, gone = excluded.gone`)
	getNextEvent  = Domain.Query(`SELECT id, created, due, attempts, body FROM webhook_event WHERE endpoint = ? AND deferred = 0 ORDER BY due, id LIMIT 1`)
	getNextUrgent = Domain.Query(`SELECT id, created, attempts, body FROM webhook_event WHERE endpoint = ? AND urgent = 1 AND (attempts = 0 OR due <= ?) ORDER BY due, id LIMIT 1`)
	postponeEvent = Domain.Query(`UPDATE webhook_event SET due = ?, attempts = ?, deferred = 0 WHERE endpoint = ? AND id = ?`)
	deleteEvent   = Domain.Query(`DELETE FROM webhook_event WHERE endpoint = ? AND id = ?`)
	deleteExpired = Domain.Query(`DELETE FROM webhook_event WHERE endpoint = ? AND created < ?`)
	deleteQueue   = Domain.Query(`DELETE FROM webhook_event WHERE endpoint = ?`)
)

const (
	// leaseMargin is added to the request timeout for the time in which other processes do not send.
	leaseMargin = 5 * time.Second
	// pollInterval bounds the wait for the events of a process that has failed.
	pollInterval = 30 * time.Second
	maxPause     = 5 * time.Minute // of an endpoint, unless it asks for more
	// maxDelay bounds Retry-After and the schedule. A later due time comes from a wrong clock.
	maxDelay = 27 * time.Hour

	orderedRetention  = time.Hour
	standardRetention = 4 * 24 * time.Hour
)

// retrySchedule is the example schedule of the specification: ten attempts in about three days.
var retrySchedule = []time.Duration{
	5 * time.Second, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour, 5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 24 * time.Hour,
}

func addJitter(d time.Duration) time.Duration { return d + rand.N(d/10) }

// courier delivers the queue of one endpoint.
type courier struct {
	lastDelivery atomic.Pointer[time.Time]

	Endpoint
	outbox *Outbox
	wake   chan struct{}
	log    *slog.Logger

	lastTopic string // of the last deferred event that was sent
}

// state is a row of webhook_endpoint.
type state struct {
	due, failures, failingSince int64
	lastError, gone             string
}

func (s state) getFailingSince() time.Time {
	if s.failures == 0 {
		return time.Time{}
	}
	return store.Time(s.failingSince)
}

func (c *courier) readState(tx *store.Tx) (s state, err error) {
	if err = tx.One(getState, []any{c.id()}, &s.due, &s.failures, &s.failingSince, &s.lastError, &s.gone); errors.Is(err, store.ErrNone) {
		err = nil
	}
	return s, err
}

func (c *courier) writeState(tx *store.Tx, s state) error {
	_, err := tx.Exec(putState, c.id(), s.due, s.failures, s.failingSince, s.lastError, s.gone)
	return err
}

func (c *courier) run(ctx context.Context) {
	for last := false; ctx.Err() == nil; {
		wait, err := c.deliverNext(ctx)
		if err != nil && ctx.Err() == nil {
			c.log.Warn("webhook queue unavailable", "err", err)
			wait = pollInterval
		}
		if wait == 0 {
			continue
		}
		if last {
			return
		}
		select {
		case <-c.wake:
		case <-time.After(min(wait, pollInterval)):
		case <-c.outbox.written:
			last = true
		}
	}
}

// deliverNext makes one attempt, or returns how long there is nothing to do.
func (c *courier) deliverNext(ctx context.Context) (wait time.Duration, err error) {
	var e event
	var dropped int64
	if err := c.outbox.cfg.Store.Update(ctx, func(tx *store.Tx) (err error) {
		if dropped, err = c.dropIfDisabled(tx); err == nil {
			e, wait, err = c.lease(tx, time.Now())
		}
		return err
	}); err != nil {
		return 0, err
	}
	if wait > 0 { // always, if events were dropped
		c.outbox.givenUp.Add(dropped)
		return wait, nil
	}
	c.lastTopic = cmp.Or(e.topic, c.lastTopic)
	r := c.post(ctx, e)
	var before state
	// A request that shutdown has interrupted only gives the lease back.
	interrupted := r.status == 0 && ctx.Err() != nil
	if err := c.outbox.cfg.Store.Update(c.outbox.writeCtx, func(tx *store.Tx) (err error) {
		if before, err = c.readState(tx); err != nil {
			return err
		}
		s := before
		if s.due = store.Micros(time.Now()); !interrupted {
			if dropped, err = c.settle(tx, &s, e, r, time.Now()); err != nil {
				return err
			}
		}
		return c.writeState(tx, s)
	}); err != nil || interrupted {
		return 0, err
	}
	c.report(r, before, dropped)
	return 0, nil
}

// dropIfDisabled empties the queue of an endpoint that has answered 410, and returns its length.
func (c *courier) dropIfDisabled(tx *store.Tx) (int64, error) {
	if s, err := c.readState(tx); err != nil || s.gone != c.hashURL() {
		return 0, err
	}
	return tx.Exec(deleteQueue, c.id())
}

// findNext returns an urgent event that is due, or else the first event in line, or a deferred one if that is
// not due. Only a deferred event has its topic.
func (c *courier) findNext(tx *store.Tx, now time.Time) (e event, due int64, err error) {
	if err = tx.One(getNextUrgent, []any{c.id(), store.Micros(now)}, &e.id, &e.created, &e.attempts, &e.body); !errors.Is(err, store.ErrNone) {
		return e, store.Micros(now), err
	}
	err = tx.One(getNextEvent, []any{c.id()}, &e.id, &e.created, &due, &e.attempts, &e.body)
	if errors.Is(err, store.ErrNone) || err == nil && e.attempts > 0 && due > store.Micros(now) {
		if deferred, err := findDeferred(tx, c.id(), c.lastTopic); !errors.Is(err, store.ErrNone) {
			return deferred, 0, err
		}
	}
	return e, due, err
}

// lease returns the next event and reserves the endpoint for its request.
func (c *courier) lease(tx *store.Tx, now time.Time) (e event, wait time.Duration, err error) {
	e, due, err := c.findNext(tx, now)
	if errors.Is(err, store.ErrNone) {
		return e, pollInterval, nil
	} else if err != nil {
		return e, 0, err
	}
	s, err := c.readState(tx)
	if err != nil {
		return e, 0, err
	}
	if e.attempts == 0 { // its time may be that of another node's clock
		due = 0
	}
	if wait = store.Time(max(due, s.due)).Sub(now); wait > 0 && wait <= maxDelay {
		return e, wait, nil
	}
	// The time in which no process was running does not count against the receiver.
	if overdue := -wait; s.failures > 0 && overdue > pollInterval {
		s.failingSince += overdue.Microseconds()
	}
	s.due = store.Micros(now.Add(c.timeout() + leaseMargin))
	return e, 0, c.writeState(tx, s)
}

func (c *courier) isRefusal(r result) bool {
	return c.isOrdered() && r.status/100 == 4 && r.status != http.StatusRequestTimeout && r.status != http.StatusTooManyRequests
}

// settle records the result of an attempt, and returns the number of events that it gave up.
func (c *courier) settle(tx *store.Tx, s *state, e event, r result, now time.Time) (dropped int64, err error) {
	switch {
	case r.err == nil || c.isRefusal(r):
		*s = state{lastError: r.describe()}
		_, err := tx.Exec(deleteEvent, c.id(), e.id)
		return 0, err
	case r.status == http.StatusGone:
		*s = state{gone: c.hashURL(), lastError: r.describe()}
		return tx.Exec(deleteQueue, c.id())
	}
	if s.failures++; s.failures == 1 || s.failingSince > store.Micros(now) { // or the clock was set back
		s.failingSince = store.Micros(now)
	}
	s.lastError = r.describe()
	pause := r.retryAfter
	if c.isOrdered() || r.isOverload() {
		pause = max(pause, addJitter(min(time.Second<<min(s.failures-1, 16), maxPause)))
	}
	s.due = store.Micros(now.Add(pause))

	retention := orderedRetention
	if !c.isOrdered() { // the event waits alone, so that one that always fails blocks no other
		if retention = standardRetention; int(e.attempts) >= len(retrySchedule) {
			dropped, err = tx.Exec(deleteEvent, c.id(), e.id)
		} else {
			_, err = tx.Exec(postponeEvent, store.Micros(now.Add(addJitter(retrySchedule[e.attempts]))), e.attempts+1, c.id(), e.id)
		}
	}
	if err == nil {
		now, err = tx.RetentionTime(now)
	}
	if limit := store.Micros(now.Add(-retention)); err == nil && s.failingSince < limit {
		var expired int64
		expired, err = tx.Exec(deleteExpired, c.id(), limit)
		dropped += expired
	}
	return dropped, err
}

// report counts an attempt, and logs changes of the endpoint's health.
func (c *courier) report(r result, before state, dropped int64) {
	o := c.outbox
	o.givenUp.Add(dropped)
	if r.err == nil {
		c.lastDelivery.Store(new(time.Now()))
		if o.delivered.Add(1); before.lastError != "" {
			c.log.Info("webhook: delivery resumed")
		}
		return
	}
	if o.failures.Add(1); c.isRefusal(r) {
		o.refused.Add(1)
	}
	switch {
	case r.status == http.StatusGone && !c.isOrdered():
		c.log.Error("webhook: endpoint disabled, because it answered 410; resume it with `sotto ctl webhooks enable`", "dropped", dropped)
	case dropped > 0:
		c.log.Error("webhook: events given up", "dropped", dropped, "error", r.err)
	case before.lastError == "":
		c.log.Warn("webhook: delivery failed", "error", r.err)
	}
}
