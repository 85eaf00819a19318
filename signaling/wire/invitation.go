package wire

// ScheduleSettings is what an organizer can edit, in GET and PUT /api/v1/meetings/{room}/schedule/settings.
type ScheduleSettings struct {
	// Without guarded and admitColleagues, which belong to the room.
	Meeting ScheduleRequest `json:"meeting"`
	// IDs of users of the organizer's organization.
	Invitees []string `json:"invitees" limit:"100 items"`
}

// Invitation is a scheduled meeting as an invitee sees it.
type Invitation struct {
	Meeting ScheduledMeeting `json:"meeting"`
	// ID of the organizer's account.
	Organizer string `json:"organizer"`
	// Increases when the meeting changes.
	Revision int64 `json:"revision"`
	// "invited", "changed" or "cancelled". Omitted once the invitee has acknowledged it.
	Notice string `json:"notice,omitempty"`
}

// Invitations is the response to GET /api/v1/schedule/invitations.
type Invitations struct {
	Invitations []Invitation `json:"invitations"`
}

// InvitationReply is the body of POST /api/v1/meetings/{room}/schedule/reply.
type InvitationReply struct {
	// The revision that the invitee has seen.
	Revision int64 `json:"revision"`
	// Decline the invitation, or dismiss a cancelled one.
	Remove bool `json:"remove,omitempty"`
}
