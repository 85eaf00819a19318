package turnserver

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/turn/records"
)

// confirmTimeout is how long a termination waits for a disk that hangs.
const confirmTimeout = 20 * time.Second

// GetRecords returns the store of allocation records, or nil until Start.
func (s *Server) GetRecords() *records.Store { return s.records.Load() }

// openRecords loads the allocations of the previous process, and adds the store's metrics and health check.
func (s *Server) openRecords() *records.Store {
	key := s.seed.Derive("turn records").Key()
	store := records.Open(records.Config{Path: datadir.TURNAllocations(s.dataDir), Owner: records.Owner(key[:])})
	s.records.Store(store)
	reserveDescriptors(store.Stats().Held)
	if damaged, foreign := store.CountSkipped(records.Damaged), store.CountSkipped(records.Foreign); damaged+foreign > 0 {
		s.log.Warn("TURN skipped records of allocations", "file", datadir.TURNAllocations(s.dataDir), "damaged", damaged, "foreign", foreign)
	}
	obs.Expose(s.metrics, "sotto_turn_records", func() (records.Stats, error) { return store.Stats(), nil })
	for _, reason := range records.Reasons {
		s.metrics.CounterFunc("sotto_turn_records_skipped_total", "Allocation records that were not restored, by reason.",
			func() float64 { return float64(store.CountSkipped(reason)) }, obs.Label{Name: "reason", Value: string(reason)})
	}
	s.health.AddCheck(refreshInterval, func(context.Context) []health.Fault {
		if err := store.Err(); err != nil {
			return []health.Fault{{
				Kind: health.AllocationsNotSaved, Subject: "TURN allocations",
				Found:  "calls go on, but a restart may end them: " + oneline.Format(err),
				Remedy: "free some space in the data directory, or make it writable; saving resumes without a restart",
			}}
		}
		return nil
	})
	return store
}

// confirmTermination returns an *admin.PartialError if only standbys lack the termination.
func (s *Server) confirmTermination(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	unreached, err := s.records.Load().Confirm(ctx, id)
	partial := &admin.PartialError{Unreachable: unreached}
	unsaved, ok := errors.AsType[*records.UnsavedError](err)
	switch {
	case !ok && len(unreached) > 0:
		return partial
	case !ok:
		return nil
	}
	reason := "it has ended, but that is not on the disk: " + oneline.Format(err)
	if unsaved.MayReturn {
		reason += "; a restart may bring it back"
	} else {
		reason += "; the file of allocations was removed, so a restart brings none back"
	}
	if len(unreached) > 0 {
		reason += "; there was " + partial.Error()
	}
	return &admin.UnavailableError{Reason: reason}
}
