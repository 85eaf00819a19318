package wire

// BreakoutOpen opens breakout rooms and moves the listed participants immediately. All others stay
// in the main room. Hosts only.
type BreakoutOpen struct {
	// The breakout rooms to open; at least one.
	Rooms []BreakoutPlan `json:"rooms" limit:"50 items"`
	// Seconds until the breakout rooms close, at most one day. If omitted, they stay open until a
	// host closes them.
	Seconds int `json:"seconds,omitempty"`
}

// BreakoutPlan describes a breakout room to open.
type BreakoutPlan struct {
	// Same rules as for a participant's name.
	Name string `json:"name" limit:"64 characters"`
	// Ids of the participants to move there. More can be moved later.
	Participants []string `json:"participants" limit:"64 items"`
}

// BreakoutOpenOK confirms the request.
type BreakoutOpenOK struct {
	// Participant ids of the request that are no longer in the meeting.
	Missing []string `json:"missing"`
}

// BreakoutClose closes the breakout rooms and returns all participants to the main room. Hosts
// only.
type BreakoutClose struct {
	// Delay in seconds, at most one day. If omitted, the rooms close immediately.
	Seconds int `json:"seconds,omitempty"`
}

// BreakoutCloseOK confirms the request.
type BreakoutCloseOK struct{}

// BreakoutMove moves a participant to a breakout room or to the main room. Hosts may move anyone to
// any room. Other participants may move only themselves, between the main room and their assigned
// breakout room.
type BreakoutMove struct {
	// Participant id; if omitted, the client itself.
	Participant string `json:"participant,omitempty" limit:"64 bytes"`
	// Breakout room id; if omitted, the main room.
	Room string `json:"room,omitempty" limit:"64 bytes"`
}

// BreakoutMoveOK confirms the request.
type BreakoutMoveOK struct{}

// Breakouts reports the current breakout rooms.
type Breakouts struct {
	Breakouts BreakoutState `json:"breakouts"`
}

// BreakoutState is the state of a meeting's breakout rooms.
type BreakoutState struct {
	// The open breakout rooms. If empty, all participants are in the main room.
	Rooms []Breakout `json:"rooms"`
	// Time at which they close, in Unix milliseconds; 0 if no timer is set.
	EndsAt int64 `json:"endsAt"`
	// Id of the breakout room to which the client may return by itself. A host gets it only in join.ok.
	Assigned string `json:"assigned,omitempty"`
	// For a host, while breakout rooms are open: the participants in the main room.
	Main []BreakoutMember `json:"main,omitempty"`
}

// Breakout is a breakout room.
type Breakout struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// The current members. Empty unless the client is a host.
	Members []BreakoutMember `json:"members"`
}

// BreakoutMember is a participant in a breakout room or in the main room, as the hosts in all rooms see it.
type BreakoutMember struct {
	// Participant id.
	Participant string `json:"participant"`
	Name        string `json:"name"`
	// Time at which the participant raised the hand, in Unix milliseconds; omitted if it is lowered.
	Hand int64 `json:"hand,omitempty"`
	// Whether the participant has a microphone or shared audio that is not muted.
	Unmuted bool `json:"unmuted,omitempty"`
}

// BreakoutMemberChanged reports one change of the members in BreakoutState. Only hosts receive it.
type BreakoutMemberChanged struct {
	// Breakout room id; "" for the main room.
	Room string `json:"room"`
	// Replaces the entry with the same participant id, or is added.
	Member BreakoutMember `json:"member"`
	// The member has left the meeting.
	Left bool `json:"left,omitempty"`
	// With left: whether the member was removed, or has lost its access to the meeting.
	Removed bool `json:"removed,omitempty"`
}

// Moved reports that the client is now in another breakout room or in the main room, and exchanges
// media and chat only with the participants there. The session, its published tracks and the
// connection remain; all subscriptions have ended.
type Moved struct {
	// Breakout room id; "" for the main room.
	Room string `json:"room"`
	// All participants in that room, including the client.
	Roster []Participant `json:"roster"`
}

// Kind implements Request.
func (*BreakoutOpen) Kind() string { return "breakout.open" }

// Kind implements Request.
func (*BreakoutClose) Kind() string { return "breakout.close" }

// Kind implements Request.
func (*BreakoutMove) Kind() string { return "breakout.move" }

// Kind implements Reply.
func (*BreakoutOpenOK) Kind() string { return "breakout.open.ok" }

// Kind implements Reply.
func (*BreakoutCloseOK) Kind() string { return "breakout.close.ok" }

// Kind implements Reply.
func (*BreakoutMoveOK) Kind() string { return "breakout.move.ok" }

// Kind implements Event.
func (*Breakouts) Kind() string { return "breakouts" }

// Kind implements Event.
func (*BreakoutMemberChanged) Kind() string { return "breakoutMember" }

// Kind implements Event.
func (*Moved) Kind() string { return "moved" }

func (*BreakoutOpenOK) reply()        {}
func (*BreakoutCloseOK) reply()       {}
func (*BreakoutMoveOK) reply()        {}
func (*Breakouts) event()             {}
func (*Moved) event()                 {}
func (*BreakoutMemberChanged) event() {}
