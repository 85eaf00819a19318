package catalog

import (
	"encoding/json"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// missingPartInterval is the time between searches for a part that a rendering lacked.
const missingPartInterval = time.Minute

// ReasonCompleting marks a video that is being made again, because a missing part has returned.
const ReasonCompleting = "completing"

// ReasonPartUnreachable marks an entry that waits for the node of one of its parts.
const ReasonPartUnreachable = "part_unreachable"

var (
	listDue       = Domain.Query(selectEntries + `due > 0 AND due <= ? ORDER BY due LIMIT 1000`)
	acquireLease  = Domain.Query(`UPDATE rec_entry SET lease = ?, due = ?, state = CASE WHEN state = 'recording' THEN 'preparing' ELSE state END WHERE id = ? AND due > 0 AND due <= ?`)
	renewLease    = Domain.Query(`UPDATE rec_entry SET due = ? WHERE id = ? AND lease = ?`)
	markRendering = Domain.Query(`UPDATE rec_entry SET state = CASE WHEN state = 'ready' THEN state ELSE 'preparing' END, reason = CASE WHEN state = 'ready' THEN ? ELSE '' END WHERE id = ? AND lease = ?`)
	releaseLease  = Domain.Query(`UPDATE rec_entry SET lease = '', due = ?, reason = CASE WHEN state IN ('preparing', 'ready') THEN ? ELSE reason END WHERE id = ? AND lease = ?`)
	storeResult   = Domain.Query(`UPDATE rec_entry SET lease = '', due = ?, state = ?, reason = ?, notes = ?, duration = ?, video = ?, bytes = ?, parts = ? WHERE id = ? AND lease = ?`)
	dropVideos    = Domain.Query(`UPDATE rec_directory SET deleted = 1, owner = '' WHERE recording = ? AND state = 'video' AND id <> ?`)
	requeueEntry  = Domain.Query(`UPDATE rec_entry SET state = 'preparing', reason = '', parts = CASE WHEN reason = ? THEN -1 ELSE 0 END, lease = '', due = ? WHERE id = ?`)
)

// ListDue returns the entries that are to be rendered and that no node has leased.
func ListDue(tx *store.Tx, now time.Time) ([]Entry, error) {
	return store.All(tx, listDue, []any{store.Micros(now)}, scanEntry)
}

// Lease is one node's right to render an entry. Its methods return admin.ErrNotFound if another
// node has the right, or if the entry has been deleted.
type Lease struct{ Entry, ID string }

// Acquire takes the lease until a time, and returns the entry.
func (l Lease) Acquire(tx *store.Tx, now, until time.Time) (Entry, error) {
	if err := requireRow(tx.Exec(acquireLease, l.ID, store.Micros(until), l.Entry, store.Micros(now))); err != nil {
		return Entry{}, err
	}
	return first(store.All(tx, getEntry, []any{l.Entry}, scanEntry))
}

// Renew extends the lease.
func (l Lease) Renew(tx *store.Tx, until time.Time) error {
	return requireRow(tx.Exec(renewLease, store.Micros(until), l.Entry, l.ID))
}

// MarkRendering replaces a failure or a reason for waiting, because the video is being made.
func (l Lease) MarkRendering(tx *store.Tx) error {
	_, err := tx.Exec(markRendering, ReasonCompleting, l.Entry, l.ID)
	return err
}

// Release leaves the entry for an attempt at the given time, with the reason for waiting.
func (l Lease) Release(tx *store.Tx, due time.Time, reason string) error {
	return requireRow(tx.Exec(releaseLease, store.Micros(due), reason, l.Entry, l.ID))
}

// Finish stores the outcome of a rendering, and deletes the recording's other videos. The entry
// stays due if the rendering lacked a part.
func (l Lease) Finish(tx *store.Tx, e Entry, now time.Time) error {
	all, err := GetRecording(tx, e.Recording)
	if err != nil {
		return err
	}
	var due int64
	if e.Parts < len(all.ListParts()) {
		due = store.Micros(now.Add(missingPartInterval))
	}
	notes, err := json.Marshal(append([]string{}, e.Notes...))
	if err == nil {
		err = requireRow(tx.Exec(storeResult, due, e.State, e.Reason, string(notes), e.Duration.Microseconds(), e.Video, e.Bytes, e.Parts, l.Entry, l.ID))
	}
	if err == nil {
		_, err = tx.Exec(dropVideos, e.Recording, e.Video)
	}
	return err
}

// Requeue has an entry rendered again, and cancels the attempt under way. An entry that waits
// for an unreachable part gets a negative number of parts, which ends the wait.
func Requeue(tx *store.Tx, id string, now time.Time) error {
	return requireRow(tx.Exec(requeueEntry, ReasonPartUnreachable, store.Micros(now), id))
}

// IsPartialRequested reports whether the owner has asked for a video of the reachable parts.
func (e Entry) IsPartialRequested() bool { return e.Parts < 0 }
