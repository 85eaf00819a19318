package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/membership"
)

// Accounts applies the accounts and the policies of an identity service. Package auth implements it.
type Accounts interface {
	// AllowsJoining reports whether the caller may join meetings by link.
	AllowsJoining(caller Caller) bool
	// IdentifyCaller adds the caller's identity to the principal of a new join token, or refuses a guest.
	IdentifyCaller(caller Caller, p Principal) (Principal, error)

	// AuthorizeFeature applies a feature switch to a participant.
	AuthorizeFeature(ctx context.Context, p Principal, feature string) error
	// AuthorizeCaller applies a feature switch to the caller.
	AuthorizeCaller(ctx context.Context, caller Caller, feature string) error
	// AllowsViewers reports whether people without an account may watch. It does not block.
	AllowsViewers() bool
	// HasOptedIn reports whether an organization has turned an opt-in feature on.
	HasOptedIn(organization, feature string) bool
	// AllowsWhiteboardImages reports whether an organization allows images on whiteboards.
	AllowsWhiteboardImages(ctx context.Context, organization string) (bool, error)

	// MinimumEncryption returns the weakest policy that an organization allows in the rooms that its members
	// create or host; the zero value if it has none.
	MinimumEncryption(ctx context.Context, domain string) EncryptionPolicy
	// RoomMinimum returns the weakest policy of an organization's rooms. An empty domain stands for
	// the organization that runs the server. It fails if the minimum is not known.
	RoomMinimum(ctx context.Context, domain string) (EncryptionPolicy, error)

	// IsLeaver reports whether an account is disabled or deleted. It does not block.
	IsLeaver(account string) bool
	// GetSpaces returns nil without messaging.
	GetSpaces() Spaces

	// CheckInvitees refuses the accounts that an organizer may not invite.
	CheckInvitees(ctx context.Context, organizer string, invitees []string) error
	// CheckTransfer refuses an account that may not receive another's meeting.
	CheckTransfer(ctx context.Context, from, to string) error
	// FilterContacts returns the accounts that the caller may have contact with.
	FilterContacts(ctx context.Context, caller Caller, accounts []string) ([]string, error)
	// NotifyInvitees announces a change of a meeting to the connected clients of accounts.
	NotifyInvitees(ctx context.Context, caller Caller, invitees []string) error
	// MailInvitation has a calendar invitation mailed to accounts.
	MailInvitation(ctx context.Context, m ical.MeetingMail) error
	// GetHostName returns the host name that mailed invitations use.
	GetHostName() string
}

// Spaces has the members of the spaces that own rooms. Messaging implements it. It is safe for concurrent use.
type Spaces interface {
	// ListMembers returns the present members, and an empty map for an unknown space. It is cheap while
	// they do not change. The caller must not modify the result.
	ListMembers(ctx context.Context, space string) (membership.Members, error)
	// HasMembers reports whether a result of ListMembers was still right a moment ago. False may also mean
	// that this is not known. The calls for all spaces share their reads of the database.
	HasMembers(ctx context.Context, space string, members membership.Members) bool
	// FindAnnouncement returns the space in which a room's meeting is announced, or "".
	FindAnnouncement(tx *store.Tx, room string) (string, error)
	// MoveAnnouncement keeps a meeting in its space's calendar when it gets a new room.
	MoveAnnouncement(tx *store.Tx, from, to string) error
}
