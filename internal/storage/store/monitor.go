package store

import (
	"context"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/outage"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// ErrUnavailable means that a Monitor refused or interrupted a call because the database is down,
// that it stayed unreachable or locked for Config.Patience, or that its disk did not take a write.
// An interrupted write may have been committed.
var ErrUnavailable = outage.ErrUnavailable

const (
	probeInterval = 500 * time.Millisecond
	// probeSlack lets a poll at the same interval stand in for the probes.
	probeSlack = 50 * time.Millisecond
	// outageAfter is how long probes must fail, or one must hang, before the database counts as down.
	outageAfter = 1500 * time.Millisecond
	// recoveryTimeout bounds a probe during an outage. It allows for connection attempts to several
	// hosts, of which the first ones do not answer.
	recoveryTimeout = 10 * time.Second
)

var probe = plain(`SELECT 1`)

// Monitor gives access to a Store to callers that cannot wait for a database failover. While its
// probes fail, transactions return ErrUnavailable at once, including those under way.
type Monitor struct {
	// Writes begins no outage, because reads may still work. While it finds that commits wait for a
	// standby, only Update returns ErrUnavailable. It needs a task of its own.
	Writes *WriteProbe

	store *Store

	mu        sync.Mutex
	available context.Context // ends when an outage begins
	interrupt context.CancelFunc
	suspended bool
}

// NewMonitor returns a Monitor that considers the database available until Run finds otherwise, unless
// the store is waiting for a [Deferral].
func NewMonitor(s *Store) *Monitor {
	m := &Monitor{Writes: NewWriteProbe(s), store: s}
	m.available, m.interrupt = context.WithCancel(context.Background())
	m.setAvailable(!s.deferral.IsPending())
	return m
}

// Run probes a PostgreSQL database whenever nothing else has had an answer from it, until the context ends.
// A local file is not probed.
func (m *Monitor) Run(ctx context.Context) error {
	postgres, ok := m.store.engine.(*postgresEngine)
	if !ok || !m.store.deferral.Wait(ctx) {
		<-ctx.Done()
		return nil
	}
	m.setAvailable(true)
	_ = m.queryServer(ctx, recoveryTimeout) // opens the connection; the probes report a failure
	for answeredAt, due := time.Now(), time.Now(); run.Sleep(ctx, time.Until(due)); {
		if last := postgres.answeredAt.Load(); last != nil && last.After(answeredAt) && m.Available() {
			answeredAt, due = *last, last.Add(probeInterval+probeSlack)
			continue
		}
		due = time.Now().Add(probeInterval)
		switch err := m.probe(ctx, postgres.connector); {
		case ctx.Err() != nil:
		case err == nil:
			if m.setAvailable(true) {
				m.store.cfg.Log.Info("database available again", "after", time.Since(answeredAt).Round(time.Second).String())
			}
			answeredAt = time.Now()
		case time.Since(answeredAt) >= outageAfter && !postgres.hasAnsweredWithin(outageAfter) && m.setAvailable(false):
			m.store.cfg.Log.Warn("database unavailable: running meetings continue, other requests are refused", "err", err)
		}
	}
	return nil
}

// hasAnsweredWithin keeps the loss of the Monitor's idle connection from counting as an outage.
func (e *postgresEngine) hasAnsweredWithin(d time.Duration) bool {
	age, ok := e.answeredAt.getAge()
	return ok && age < d
}

// probe runs a query. During an outage, it starts over as soon as the server accepts a new connection.
func (m *Monitor) probe(ctx context.Context, c *connector) error {
	if m.Available() {
		return m.queryServer(ctx, outageAfter)
	}
	racing, cancel := context.WithCancel(ctx)
	found := make(chan bool, 1)
	go func() {
		defer cancel()
		found <- c.awaitServer(racing)
	}()
	err := m.queryServer(racing, recoveryTimeout)
	if cancel(); <-found && err != nil {
		return m.queryServer(ctx, recoveryTimeout)
	}
	return err
}

func (m *Monitor) queryServer(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return m.store.engine.transact(ctx, &attempt{kind: monitorTx, autocommit: true}, func(tx *Tx) error { return tx.One(probe, nil, new(int64)) })
}

// setAvailable reports whether the state has changed.
func (m *Monitor) setAvailable(available bool) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case available == (m.available.Err() == nil), available && m.suspended:
		return false
	case available:
		m.available, m.interrupt = context.WithCancel(context.Background())
	default:
		m.interrupt()
	}
	return true
}

// SetSuspended begins an outage that no answer ends, for a link that is too poor to use. Once that is
// undone, the next probe decides.
func (m *Monitor) SetSuspended(suspended bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.suspended = suspended; suspended {
		m.interrupt()
	}
}

func (m *Monitor) period() context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.available
}

// Available reports whether the database answers.
func (m *Monitor) Available() bool { return m.period().Err() == nil }

// Do calls f with a context that ends when an outage begins.
func (m *Monitor) Do(ctx context.Context, f func(context.Context) error) error {
	return callDuring(ctx, m.period(), f)
}

// RunStep is Store.RunStep. It is not within Do, because the database counts as down until all steps
// have succeeded.
func (m *Monitor) RunStep(ctx context.Context, step func(ctx context.Context, db *Store) error) error {
	return m.store.RunStep(ctx, step)
}

// callDuring returns ErrUnavailable if the context available ends before f has succeeded.
func callDuring(ctx, available context.Context, f func(context.Context) error) error {
	if available.Err() != nil {
		return ErrUnavailable
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(available, cancel)()
	err := f(ctx)
	if err != nil && available.Err() != nil {
		return ErrUnavailable
	}
	return err
}

// View is Store.View within Do.
func (m *Monitor) View(ctx context.Context, f func(*Tx) error) error {
	return m.Do(ctx, func(ctx context.Context) error { return m.store.View(ctx, f) })
}

// Poll is Store.Poll within Do.
func (m *Monitor) Poll(ctx context.Context, f func(*Tx) error) error {
	return m.Do(ctx, func(ctx context.Context) error { return m.store.Poll(ctx, f) })
}

// Update is Store.Update within Do. It also fails while commits wait for a standby.
func (m *Monitor) Update(ctx context.Context, f func(*Tx) error) error {
	return m.Do(ctx, func(ctx context.Context) error { return m.store.update(ctx, m.Writes, f) })
}
