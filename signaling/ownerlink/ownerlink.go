// Package ownerlink connects package signaling to the features that know the owners of rooms, without
// adding to its exported API. Signaling implements [Owners], and messaging implements [Spaces].
package ownerlink

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Owners keeps the owners of rooms. It is safe for concurrent use.
type Owners interface {
	// RecordRooms stores an account as the owner of those of its rooms that have no stored owner.
	RecordRooms(ctx context.Context, account string) error
	// RefreshMeetings makes the meetings on this node read their owners again.
	RefreshMeetings()
	// TransferRooms gives a leaver's rooms without an upcoming meeting to another account.
	TransferRooms(ctx context.Context, from, to string) (int, error)
}

// Spaces is safe for concurrent use.
type Spaces interface {
	// ListMembers returns the present members, and an empty map for an unknown space. It is cheap while
	// they do not change. The caller must not modify the result.
	ListMembers(ctx context.Context, space string) (Members, error)
	// HasMembers reports whether a result of ListMembers was still right a moment ago. False may also mean
	// that this is not known. The calls for all spaces share their reads of the database.
	HasMembers(ctx context.Context, space string, members Members) bool
	// FindAnnouncement returns the space in which a room's meeting is announced, or "".
	FindAnnouncement(tx *store.Tx, room string) (string, error)
	// MoveAnnouncement keeps a meeting in its space's calendar when it gets a new room.
	MoveAnnouncement(tx *store.Tx, from, to string) error
}

// Role is what a member may do with the rooms of a space. The zero value is that of a non-member.
type Role uint8

// The roles.
const (
	Member    Role = iota + 1 // joins without knocking
	Moderator                 // also closes rooms and replaces their links
)

// ForeignPrefix precedes the user ID of a member of another installation, who joins as a guest.
const ForeignPrefix = "foreign:"

// Members maps account IDs to roles.
type Members map[string]Role

// Includes reports whether an account is a member.
func (m Members) Includes(account string) bool { return m[account] != 0 }
