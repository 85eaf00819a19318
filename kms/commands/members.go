package commands

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The commands on the members of a resource.
const (
	ListMembers      = "list-members"
	AppointModerator = "appoint-moderator"
)

// MembersQuery is the input of ListMembers.
type MembersQuery struct {
	Resource wire.URI `json:"resource"`
	After    string   `json:"after"`
}

// MembersPage is the output of ListMembers.
type MembersPage struct {
	Members []keyring.RosterEntry `json:"members"`
	Next    string                `json:"next,omitempty"` // the After of the next page
}

// Appointment is the input of AppointModerator.
type Appointment struct {
	Resource wire.URI `json:"resource"`
	Account  string   `json:"account"`
}

func listMembers(ctx context.Context, c call, in MembersQuery) (MembersPage, error) {
	members, err := keyring.Roster{Keyring: c.Keyring, Actor: c.actor}.ListMembers(ctx, in.Resource)
	members = slices.DeleteFunc(members, func(m keyring.RosterEntry) bool { return m.Account <= in.After })
	if len(members) > maxItems {
		return MembersPage{members[:maxItems], members[maxItems-1].Account}, err
	}
	return MembersPage{Members: append([]keyring.RosterEntry{}, members...)}, err
}

func appointModerator(ctx context.Context, c call, in Appointment) (none, error) {
	return none{}, keyring.Roster{Keyring: c.Keyring, Actor: c.actor}.AppointModerator(ctx, in.Resource, in.Account)
}
