package turn

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/turn/records"
)

// recordSource implements records.Server.
type recordSource struct{ *Server }

func (s recordSource) ListRecordIDs() (ids []string) {
	for _, a := range s.table.all() {
		if a.revision.Load() != 0 {
			ids = append(ids, a.id)
		}
	}
	return ids
}

func (s recordSource) MakeRecord(id string) *records.Record {
	if a := s.table.findByID(id); a != nil {
		return a.makeRecord()
	}
	return nil
}

func (s recordSource) ApplyRecords(ids []string) { s.applyMerged(ids) }

// noteChange gives an allocation a new revision after a change. The store reads the record later. An
// allocation has none until its client uses UDP.
func (s *Server) noteChange(changed *allocation) {
	store := s.cfg.Records
	if store == nil {
		return
	}
	for _, a := range changed.listFamilies() {
		if a.at().transport == UDP || a.revision.Load() != 0 {
			a.mu.Lock()
			a.revision.Store(store.NextRevision())
			a.mu.Unlock()
			store.NoteChange(a.id)
		}
	}
}

// makeRecord returns nil if the allocation has no record, or has left the server.
func (a *allocation) makeRecord() *records.Record {
	r := &records.Record{Revision: a.revision.Load()} // first, so that the record is no older than its revision
	if r.Revision == 0 {
		return nil
	}
	a.server.table.mu.Lock()
	r.Path, r.Next, r.Tickets = a.at().describePath(), a.next.Load().describePath(), a.tickets
	a.server.table.mu.Unlock()
	r.ID, r.Bound, r.Relayed, r.Origin = a.id, a.rel.local, a.rel.public, cmp.Or(a.origin.Addr(), netip.IPv6Loopback()) // which has no share
	r.Realm, r.User, r.Meeting, r.MediaOnly = a.user.realm.name, a.user.name, a.charge.meeting, a.rel.mediaOnly
	r.Tx, r.DontFragment, r.Mobile, r.Created = a.tx, a.rel.dontFragment, a.mobile, a.created

	a.mu.Lock()
	defer a.mu.Unlock()
	if a.rel.ended.Load() {
		return nil
	}
	r.Credential, r.Expires, r.KeepUntil = string(a.credential), a.expires, a.expires.Add(a.shortenedBy)
	r.Up, r.Down = addUsage(a.up.read(), a.offUp), addUsage(a.down.read(), a.offDown)
	r.Permissions, r.Channels = make([]records.Permission, 0, len(a.permissions)), make([]records.Channel, 0, len(a.channels))
	for peer, expires := range a.permissions {
		r.Permissions = append(r.Permissions, records.Permission{Peer: peer, Expires: expires})
	}
	for number, c := range a.channels {
		r.Channels = append(r.Channels, records.Channel{Number: number, Peer: c.peer, Expires: c.expires})
	}
	return r
}

func addUsage(a, b Counters) records.Usage {
	return records.Usage{Packets: a.Packets + b.Packets, Bytes: a.Bytes + b.Bytes}
}

// describePath returns the zero value for nil, and for a transport other than UDP.
func (from *source) describePath() records.Path {
	if from == nil || from.transport != UDP {
		return records.Path{}
	}
	return records.Path{Client: from.client, Server: from.server, Called: from.calledAddress()}
}

// handOverRecord tells the store what becomes of an allocation that is about to be removed, and reports
// whether the store holds it for a replay. s.control is held.
func (s *Server) handOverRecord(a *allocation, reason endReason) (held bool) {
	store, r := s.cfg.Records, a.makeRecord()
	switch {
	case r == nil:
	case reason == endByOperator:
		store.Terminate(a.id)
	case reason == endExpired:
		// This is no end, because another relay may have the address and the client's refreshes. The record
		// must only supersede earlier ones that expire later.
		if r.KeepUntil.After(time.Now()) {
			store.Put(r)
		}
	case reason.isInterruption() && r.Path.Client.IsValid():
		if old := store.Find(a.id); old == nil || old.Revision < r.Revision { // otherwise its replay was incomplete
			store.Put(r)
		}
		return true
	default:
		store.Put(&records.Record{ID: a.id, State: records.Ended, KeepUntil: r.KeepUntil})
	}
	return false
}

// hasAddress reports whether the machine has an address.
func (t *topology) hasAddress(a netip.Addr) bool {
	return t.Local == nil || a.IsLoopback() || slices.Contains(t.Local, a)
}
