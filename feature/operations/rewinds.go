package operations

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

// acknowledgedRow has the last acknowledged epoch of each subject.
const acknowledgedRow = "rewinds/acknowledged"

// A RewindSource returns the rewinds of one database, oldest first, without querying it.
type RewindSource func(context.Context) ([]outage.Rewind, error)

// Rewinds reports each database that went back in time as a fault, until an administrator acknowledges it.
type Rewinds struct {
	database *store.Monitor

	mu           sync.Mutex
	sources      map[string]RewindSource // by subject
	reported     map[string][]outage.Rewind
	acknowledged map[string]int64
}

// NewRewinds returns the Rewinds of the appliance's own database.
func NewRewinds(s *store.Store, database *store.Monitor) *Rewinds {
	return &Rewinds{database: database, reported: map[string][]outage.Rewind{}, sources: map[string]RewindSource{
		"database": func(context.Context) ([]outage.Rewind, error) { return store.ListRewinds(s), nil },
	}}
}

// AddSource adds the database of a service.
func (r *Rewinds) AddSource(subject string, source RewindSource) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sources[subject] = source
}

// ListFaults is a health.Check. It reads the database only while there is a fault.
func (r *Rewinds) ListFaults(ctx context.Context) []health.Fault {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.askSources(ctx)
	if len(r.describeUnacknowledged()) > 0 {
		_ = r.database.View(ctx, func(tx *store.Tx) error { // an outage leaves the faults as they are
			_, err := sharedstate.Get(tx, acknowledgedRow, time.Time{}, &r.acknowledged)
			return err
		})
	}
	return r.describeUnacknowledged()
}

func (r *Rewinds) askSources(ctx context.Context) {
	for subject, source := range r.sources {
		if rewinds, err := source(ctx); err == nil { // another check reports an outage
			r.reported[subject] = rewinds
		}
	}
}

func (r *Rewinds) describeUnacknowledged() (faults []health.Fault) {
	for _, subject := range slices.Sorted(maps.Keys(r.reported)) {
		rewinds := r.reported[subject]
		first := slices.IndexFunc(rewinds, func(w outage.Rewind) bool { return w.Epoch > r.acknowledged[subject] })
		if first < 0 {
			continue
		}
		to := "an unknown time"
		if kept := rewinds[first].KeptUntil; !kept.IsZero() {
			to = kept.Format(time.RFC3339)
		}
		faults = append(faults, health.Fault{
			Kind: health.DatabaseRewound, Subject: subject,
			Found:  "its data went back to " + to + ", and changes from then until " + rewinds[len(rewinds)-1].Noticed.Format(time.RFC3339) + " are lost",
			Remedy: "repeat the revocations and removals of that period, and then run `sotto ctl acknowledge-rewind`",
		})
	}
	return faults
}

// Acknowledge ends the present faults on all nodes.
func (r *Rewinds) Acknowledge(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.askSources(ctx)
	return r.database.Update(ctx, func(tx *store.Tx) error {
		epochs := map[string]int64{}
		if _, err := sharedstate.Get(tx, acknowledgedRow, time.Time{}, &epochs); err != nil {
			return err
		}
		for subject, rewinds := range r.reported {
			for _, rewind := range rewinds {
				epochs[subject] = max(epochs[subject], rewind.Epoch)
			}
		}
		return sharedstate.Put(tx, acknowledgedRow, epochs, time.Time{})
	})
}
