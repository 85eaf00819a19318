package catalog

import (
	"cmp"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// States of a Directory.
const (
	PartRunning = "running"
	PartMoved   = "moved" // another part is about to continue it
	PartEnded   = "ended"
	Video       = "video"
)

// abandonAfter is how long a part may go without an update or a successor before its recording
// counts as ended.
const abandonAfter = time.Minute

// Directory is a part of a recording, or its encrypted video.
type Directory struct {
	ID, Recording, Room, Owner, Node, State string
	Ended                                   time.Time // of a running part: its latest update
	Description                             string
	OnDisk, InBucket, Deleted               bool
}

const selectDirectories = `SELECT id, recording, room, owner, node, state, ended, description, on_disk, in_bucket, deleted FROM rec_directory WHERE `

var (
	getDirectory    = Domain.Query(selectDirectories + `id = ?`)
	listOfRecording = Domain.Query(selectDirectories + `recording = ? ORDER BY id`)
	listOfRoom      = Domain.Query(selectDirectories + `room = ?`)
	listOfAllRooms  = Domain.Query(selectDirectories + `deleted = 0 OR on_disk = 1`)
	listRemovable   = Domain.Query(selectDirectories + `deleted = 1 AND on_disk = 1 AND node = ? UNION ` + selectDirectories + `deleted = 1 AND on_disk IN (0, 1) AND in_bucket = 1`)
	listOnDisk      = Domain.Query(selectDirectories + `deleted = 0 AND on_disk = 1 AND node = ? AND state <> 'running' ORDER BY id`)
	listSettled     = Domain.Query(selectDirectories + `deleted = 0 AND on_disk = 1 AND node = ? AND state <> 'running' AND recording NOT IN (
		SELECT e.recording FROM rec_entry e WHERE e.parts < (SELECT count(*) FROM rec_directory p WHERE p.recording = e.recording AND p.state <> 'video'))`)
	listNewestParts = Domain.Query(selectDirectories + `deleted = 0 AND (on_disk = 1 OR in_bucket = 1) AND state <> 'video' ORDER BY id DESC LIMIT ?`)
	listOwnedRooms  = Domain.Query(`SELECT DISTINCT room FROM rec_directory d WHERE owner = ? AND deleted = 0
		AND NOT EXISTS (SELECT 1 FROM rec_entry e WHERE e.recording = d.recording)`)
	listExpired = Domain.Query(`SELECT min(id) FROM rec_directory WHERE deleted = 0 AND state <> 'video' GROUP BY recording HAVING max(ended) < ?`)
	listMissing = Domain.Query(`SELECT recording FROM rec_entry e WHERE recording > '' AND NOT EXISTS (SELECT 1 FROM rec_directory d
		WHERE d.recording = e.recording AND d.deleted = 0 AND (d.on_disk = 1 OR d.in_bucket = ?)) ORDER BY recording`)
	listOutsideBucket = Domain.Query(`SELECT id FROM rec_directory WHERE deleted = 0 AND in_bucket = 0`)
	upsertDirectory   = Domain.Query(`INSERT INTO rec_directory (id, recording, room, owner, node, state, ended, description, on_disk, in_bucket, deleted)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, 1, 0, 0) ON CONFLICT (id) DO UPDATE SET
		node = excluded.node, state = excluded.state, ended = excluded.ended, description = excluded.description, on_disk = 1`)
	adoptSuccessors  = Domain.Query(`UPDATE rec_directory SET recording = ? WHERE recording = ?`)
	adoptEntry       = Domain.Query(`UPDATE rec_entry SET recording = ? WHERE recording = ? AND NOT EXISTS (SELECT 1 FROM rec_entry WHERE recording = ?)`)
	setOwner         = Domain.Query(`UPDATE rec_directory SET owner = ? WHERE recording = ? AND length(owner) = 0 AND deleted = 0`) // not by the index on owner
	markDeleted      = Domain.Query(`UPDATE rec_directory SET deleted = 1, owner = '', description = '' WHERE recording = ?`)
	markInBucket     = Domain.Query(`UPDATE rec_directory SET in_bucket = 1 WHERE id = ?`)
	clearInBucket    = Domain.Query(`UPDATE rec_directory SET in_bucket = 0 WHERE id = ?`)
	clearOnDisk      = Domain.Query(`UPDATE rec_directory SET on_disk = 0 WHERE id = ?`)
	setDescription   = Domain.Query(`UPDATE rec_directory SET description = ? WHERE id = ? AND deleted = 0`)
	scheduleAddition = Domain.Query(`UPDATE rec_entry SET due = ? WHERE recording = ? AND lease = '' AND parts < ?`)
)

func scanDirectory(row store.Row) (d Directory, err error) {
	var ended, onDisk, inBucket, deleted int64
	err = row.Scan(&d.ID, &d.Recording, &d.Room, &d.Owner, &d.Node, &d.State, &ended, &d.Description, &onDisk, &inBucket, &deleted)
	d.Ended, d.OnDisk, d.InBucket, d.Deleted = store.Time(ended), onDisk == 1, inBucket == 1, deleted == 1
	return d, err
}

// GetDirectory returns a directory, or admin.ErrNotFound.
func GetDirectory(tx *store.Tx, id string) (Directory, error) {
	return first(store.All(tx, getDirectory, []any{id}, scanDirectory))
}

// HasCopy reports whether a node has the directory, or the bucket if one is configured.
func (d Directory) HasCopy(hasBucket bool) bool {
	return !d.Deleted && (d.OnDisk || d.InBucket && hasBucket)
}

// Recording is the directories of one recording, in the order of their creation.
type Recording []Directory

// GetRecording returns the directories of a recording, including deleted ones.
func GetRecording(tx *store.Tx, id string) (Recording, error) {
	return store.All(tx, listOfRecording, []any{id}, scanDirectory)
}

// ListParts omits the videos.
func (r Recording) ListParts() Recording {
	return slices.DeleteFunc(slices.Clone(r), func(d Directory) bool { return d.State == Video })
}

// IsRunning reports whether the recording may still grow.
func (r Recording) IsRunning(now time.Time) bool {
	parts := r.ListParts()
	if len(parts) == 0 {
		return false
	}
	last := slices.MaxFunc(parts, func(a, b Directory) int { return a.Ended.Compare(b.Ended) })
	return last.State != PartEnded && now.Sub(last.Ended) < abandonAfter
}

// Owner returns the ID of the owner's account, or "".
func (r Recording) Owner() (owner string) {
	for _, d := range r {
		owner = cmp.Or(owner, d.Owner)
	}
	return owner
}

// RegisterDirectory records that a node has a directory. previous is the part that it continues, or
// the recording of a video. The directory takes the recording and the owner of that part.
func RegisterDirectory(tx *store.Tx, d Directory, previous string, now time.Time) error {
	known, err := GetDirectory(tx, cmp.Or(previous, d.ID))
	if ignoreMissing(err) != nil {
		return err
	}
	d.Recording = cmp.Or(known.Recording, previous, d.ID)
	if _, err := tx.Exec(upsertDirectory, d.ID, d.Recording, d.Room, "", d.Node, d.State, store.Micros(d.Ended), d.Description); err != nil {
		return err
	}
	if d.Recording != d.ID { // its successors may have been registered first
		if _, err := tx.Exec(adoptSuccessors, d.Recording, d.ID); err != nil {
			return err
		}
		if _, err := tx.Exec(adoptEntry, d.Recording, d.ID, d.Recording); err != nil {
			return err
		}
	}
	all, err := GetRecording(tx, d.Recording)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all.ListParts(), func(d Directory) bool { return d.Deleted }) {
		return DeleteRecording(tx, d.Recording)
	}
	if _, err := tx.Exec(setOwner, cmp.Or(all.Owner(), d.Owner), d.Recording); err != nil {
		return err
	}
	_, err = tx.Exec(scheduleAddition, store.Micros(now), d.Recording, len(all.ListParts()))
	return err
}

// ListDirectories returns the directories of the given rooms, or of all if rooms is nil. It may omit
// deleted ones that no node has.
func ListDirectories(tx *store.Tx, rooms []string) (all []Directory, err error) {
	if rooms == nil {
		return store.All(tx, listOfAllRooms, nil, scanDirectory)
	}
	for _, room := range slices.Compact(slices.Sorted(slices.Values(rooms))) {
		found, err := store.All(tx, listOfRoom, []any{room}, scanDirectory)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// ListOwnedRooms returns the rooms in which an account owns a recording without an entry.
func ListOwnedRooms(tx *store.Tx, account string) ([]string, error) {
	return store.All(tx, listOwnedRooms, []any{account}, scanValue[string])
}

// ListRemovable returns the deleted directories that have a copy on a node or in the bucket.
func ListRemovable(tx *store.Tx, node string) ([]Directory, error) {
	return store.All(tx, listRemovable, []any{node}, scanDirectory)
}

// ListFinishedOnDisk returns the directories on a node that are no longer written.
func ListFinishedOnDisk(tx *store.Tx, node string) ([]Directory, error) {
	return store.All(tx, listOnDisk, []any{node}, scanDirectory)
}

// ListSettledOnDisk is ListFinishedOnDisk without the recordings whose video lacks a part. Registering
// one of those again makes its video due.
func ListSettledOnDisk(tx *store.Tx, node string) ([]Directory, error) {
	return store.All(tx, listSettled, []any{node}, scanDirectory)
}

// ListNewestParts returns the parts that have a copy, newest first.
func ListNewestParts(tx *store.Tx, limit int) ([]Directory, error) {
	return store.All(tx, listNewestParts, []any{limit}, scanDirectory)
}

// ListExpired returns one part of each recording that ended before a time.
func ListExpired(tx *store.Tx, before time.Time) ([]string, error) {
	return store.All(tx, listExpired, []any{store.Micros(before)}, scanValue[string])
}

// ListMissing returns the recordings that have an entry, but no directory with a copy.
func ListMissing(tx *store.Tx, hasBucket bool) ([]string, error) {
	inBucket := -1 // matches no row
	if hasBucket {
		inBucket = 1
	}
	return store.All(tx, listMissing, []any{inBucket}, scanValue[string])
}

// ListOutsideBucket returns the directories that are neither deleted nor in the bucket, including those
// that their node has lost.
func ListOutsideBucket(tx *store.Tx) ([]string, error) {
	return store.All(tx, listOutsideBucket, nil, scanValue[string])
}

// MarkInBucket records that the bucket has a complete copy of a directory.
func MarkInBucket(tx *store.Tx, id string) error { return requireRow(tx.Exec(markInBucket, id)) }

// MarkRemovedFromBucket records that the bucket has no copy of a directory.
func MarkRemovedFromBucket(tx *store.Tx, id string) error {
	return requireRow(tx.Exec(clearInBucket, id))
}

// MarkRemovedFromDisk records that the directory's node has no copy of it.
func MarkRemovedFromDisk(tx *store.Tx, id string) error { return requireRow(tx.Exec(clearOnDisk, id)) }

// SetDescription replaces the description of a directory that has not been deleted.
func SetDescription(tx *store.Tx, id, description string) error {
	return requireRow(tx.Exec(setDescription, description, id))
}

// DeleteRecording removes the entry, title and shares of a recording, and marks its directories for removal.
func DeleteRecording(tx *store.Tx, id string) error {
	for _, q := range []store.Query{markDeleted, removeKeyless, removeShares} {
		if _, err := tx.Exec(q, id); err != nil {
			return err
		}
	}
	e, err := FindEntry(tx, id)
	if err != nil {
		return ignoreMissing(err)
	}
	return deleteEntry(tx, e.ID)
}
