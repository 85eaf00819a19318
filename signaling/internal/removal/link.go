package removal

import "strings"

const (
	// linkPrefix starts the ID of every encrypted viewer link, which is the key of its creation or revocation.
	linkPrefix   = "vl_"
	openedSuffix = ":opened"
	lockedSuffix = ":locked"
	// maxLinkRecords bounds the records of links apart from the others, so that a large meeting cannot displace them.
	maxLinkRecords = 300
)

// PlaintextLinks stands for all viewer tokens of hosts where a link ID is expected. They are reopened together.
const PlaintextLinks = linkPrefix + "plaintext"

// Link is what a room remembers about an encrypted viewer link.
type Link struct {
	IsKnown   bool
	CreatedMs int64
	// OpenedMs is when a host created the link, or last reopened it.
	OpenedMs int64
	// LockedMs is set if the link was created during a lock, and is later than the start of that lock.
	LockedMs int64
	// IsClosed reports whether a removal keeps new viewers out, and IsRevoked whether all viewers are kept out.
	IsClosed, IsRevoked bool
}

// ListCreationRecords returns the records of a new link.
func (l List) ListCreationRecords(id string, atMs int64, isLocked bool) []Record {
	records := []Record{{id, Stayed, atMs}, NewOpeningRecord(id, atMs)}
	if isLocked {
		records = append(records, Record{id + lockedSuffix, Stayed, max(atMs, l.restrictions[Lock].AtMs+1)})
	}
	return records
}

// NewOpeningRecord returns the record that exempts a link from the earlier restrictions ClosedLinks.
func NewOpeningRecord(id string, atMs int64) Record { return Record{id + openedSuffix, Stayed, atMs} }

// FindLink returns the standing of a link. An unknown link counts as older than every restriction.
func (l List) FindLink(id string) Link {
	created, isKnown := l.records[id]
	link := Link{IsKnown: isKnown, CreatedMs: created.AtMs, OpenedMs: max(created.AtMs, l.records[id+openedSuffix].AtMs)}
	link.LockedMs = l.records[id+lockedSuffix].AtMs
	closed, revoked := l.restrictions[ClosedLinks].AtMs, l.restrictions[RevokedLinks].AtMs
	link.IsClosed = closed != 0 && link.OpenedMs <= closed
	link.IsRevoked = isKnown && created.Cause.IsRemoval() || revoked != 0 && link.CreatedMs <= revoked
	return link
}

// WasCreatedInLock reports whether a link was created during the room's last lock. Release 1.3.0 records only the
// time of the creation, which answers that for a room that is still locked.
func (l List) WasCreatedInLock(id string, isLocked bool) bool {
	lock, hasLock := l.restrictions[Lock]
	if _, isComplete := l.records[id+openedSuffix]; isComplete {
		return lock.AtMs < l.FindLink(id).LockedMs
	}
	return isLocked && hasLock && lock.AtMs < l.records[id].AtMs
}

func isLink(r Record) bool { return strings.HasPrefix(r.Key, linkPrefix) }
