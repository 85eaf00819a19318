package records

// Reason is why a record was skipped. It is the label of a metric.
type Reason string

// The reasons.
const (
	Damaged    Reason = "damaged"
	Foreign    Reason = "foreign"    // of another installation or version of the format
	Stale      Reason = "stale"      // expired, or of unknown age
	Overflow   Reason = "overflow"   // the store is full
	Conflict   Reason = "conflict"   // a newer allocation has its 5-tuple or its relayed port
	Credential Reason = "credential" // its realm, user or shared secret was removed
	Source     Reason = "source"     // its client's address is denied
	Quota      Reason = "quota"
	Port       Reason = "port" // its relayed port is in use or out of range
)

// Reasons lists every Reason.
var Reasons = []Reason{Damaged, Foreign, Stale, Overflow, Conflict, Credential, Source, Quota, Port}

// Stats are the figures of a store.
type Stats struct {
	Saved       uint64 `metric:"saved_total" help:"Allocation records written to the data directory."`
	Replayed    uint64 `metric:"replayed_total" help:"Allocations restored from their records."`
	WriteErrors uint64 `metric:"write_errors_total" help:"Failed attempts to write the file of allocation records."`
	Held        int    `metric:"held" help:"Allocation records that wait for this machine to get their addresses."`
}

// Stats returns the present figures.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{Saved: s.saved.Load(), Replayed: s.replayed.Load(), WriteErrors: s.writeErrors.Load(), Held: len(s.held)}
}

// CountSkipped returns how many records were skipped for a reason.
func (s *Store) CountSkipped(reason Reason) uint64 { return s.skipped[reason].Load() }

func (s *Store) noteSkipped(reason Reason) { s.skipped[reason].Add(1) }
