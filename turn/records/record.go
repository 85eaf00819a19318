// Package records keeps TURN allocations beyond the life of their server, for a restart and for a
// takeover by another machine.
//
// Call [Open], and give the [Store] to the server. The store holds the records of the allocations that
// this process does not serve, and asks the server for the others, so a live allocation has no second
// copy. Its file and each standby follow it through a [Subscription]. It guarantees that:
//   - records merge to the same result in any order;
//   - the server never waits for the disk or for a subscriber, except to confirm a termination;
//   - a record has no password, key or mobility ticket;
//   - decoding never extends a lifetime, even if the clock was set back;
//   - damage to a file or a stream loses only the records that it touches.
package records

import (
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// MaxLifetime is the longest lifetime of an allocation.
const MaxLifetime = time.Hour

// State says whether an allocation has ended. A higher state wins over a lower one.
type State uint8

// The states of a record.
const (
	Live       State = iota
	Refused          // by this relay's replay, which says nothing about the allocation at another relay
	Ended            // by its client or by the policy
	Terminated       // by the operator
)

// Record is the state of one relayed transport address. A dual-stack allocation has two records with
// the same 5-tuple and transaction ID. Unless State is Live, only ID, State and KeepUntil are set.
// A record does not change once the store has it.
type Record struct {
	ID    string
	State State
	// KeepUntil is the latest expiry that any copy of the record may have.
	KeepUntil time.Time
	// Revision orders the changes of all allocations. See [Store.NextRevision].
	Revision uint64

	// Path is zero while a mobile client uses a transport other than UDP.
	Path Path
	// Next is where a mobile client has announced to move (RFC 8016 §3.2.2), or zero.
	Next Path
	// Bound is the local transport address of the relayed socket, and Relayed the one that clients know.
	Bound, Relayed netip.AddrPort
	// Origin is the address from which the client allocated, for the fair share of its network.
	Origin netip.Addr

	Realm, User string
	Credential  string // the fingerprint of the shared secret or of the static user
	Meeting     string
	MediaOnly   bool

	Tx           stun.TxID // of the Allocate request
	DontFragment bool
	Mobile       bool
	Tickets      [2]TicketHash

	Created, Expires time.Time
	Permissions      []Permission
	Channels         []Channel
	Up, Down         Usage
}

// Path is a UDP 5-tuple.
type Path struct {
	Client netip.AddrPort
	Server netip.AddrPort // of the socket, which may be bound to all addresses
	Called netip.Addr     // to which the client sends
}

// TicketHash is the hash of a mobility ticket, or zero.
type TicketHash [16]byte

// Permission is a permission for a peer's address.
type Permission struct {
	Peer    netip.Addr
	Expires time.Time
}

// Channel is a channel binding.
type Channel struct {
	Number  uint16
	Peer    netip.AddrPort
	Expires time.Time
}

// Usage is the payload that was relayed in one direction.
type Usage struct{ Packets, Bytes uint64 }

// isNewer compares two live records of an allocation. Within a revision, only the usage grows.
func (r *Record) isNewer(than *Record) bool {
	if r.Revision != than.Revision {
		return r.Revision > than.Revision
	}
	return r.Up.Packets+r.Down.Packets > than.Up.Packets+than.Down.Packets
}

// removeClient returns what an expired record needs to supersede its earlier revisions.
func (r *Record) removeClient() *Record {
	return &Record{ID: r.ID, Revision: r.Revision, KeepUntil: r.KeepUntil, Bound: r.Bound, Relayed: r.Relayed, Created: r.Expires, Expires: r.Expires}
}

func chooseLater(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
