package wire

// Stage invites a viewer of the encrypted viewer link into the meeting, or ends that. Hosts only.
type Stage struct {
	Action StageAction `json:"action"`
	// With invite: the ID of the viewer's question.
	Question string `json:"question,omitempty" limit:"64 bytes"`
	// With end: the ID of a guest, or its participant ID.
	Guest string `json:"guest,omitempty" limit:"64 bytes"`
}

// StageAction is what a host does with the stage.
type StageAction string

// The actions on the stage.
const (
	StageList   StageAction = "list"   // changes nothing
	StageInvite StageAction = "invite" // sends the viewer an invitation
	StageEnd    StageAction = "end"    // withdraws the invitation, or sends the guest back to the audience
)

// Values returns the known actions.
func (StageAction) Values() []string {
	return []string{string(StageList), string(StageInvite), string(StageEnd)}
}

// StageOK confirms the request.
type StageOK struct {
	Guests []StageGuest `json:"guests"`
}

// StageChanged tells the hosts who is invited to the stage or is on it.
type StageChanged struct {
	Guests []StageGuest `json:"guests"`
}

// StageGuest is a viewer whom a host has invited to the stage.
type StageGuest struct {
	ID string `json:"id"`
	// ID of the question for which the viewer was invited.
	Question string     `json:"question"`
	State    StageState `json:"state"`
	// Participant ID, in the state joined.
	Participant string `json:"participant,omitempty"`
}

// StageState is how far a guest has come.
type StageState string

// The states of a guest.
const (
	StageInvited  StageState = "invited"  // the viewer has not answered
	StageAccepted StageState = "accepted" // the guest may join, or rejoin
	StageJoined   StageState = "joined"   // the guest is in the meeting
)

// Values returns the known states.
func (StageState) Values() []string {
	return []string{string(StageInvited), string(StageAccepted), string(StageJoined)}
}

// StageInvitation, on a viewer's feed, invites that viewer to the stage.
type StageInvitation struct {
	// Secret for POST /api/v1/meetings/{room}/stage; empty if the invitation has ended.
	Invitation string `json:"invitation"`
}

// StageRejoin gives a guest on the stage the rejoin token with which it returns to the audience.
type StageRejoin struct {
	// For the header Sotto-Rejoin of the guest's next WHEP offer.
	Token string `json:"token"`
}

// StageAnswer is the body of POST /api/v1/meetings/{room}/stage, in which the room may be a reference.
type StageAnswer struct {
	// From the viewer's feed.
	Invitation string `json:"invitation" limit:"64 bytes"`
	// A secret of at least 16 bytes that the viewer chooses. Only a request with the same one can be repeated.
	Nonce string `json:"nonce" limit:"64 bytes"`
	// End the invitation instead of accepting it.
	Decline bool `json:"decline,omitempty"`
}

// StageTokens is the response to POST /api/v1/meetings/{room}/stage. It is empty after decline.
type StageTokens struct {
	// Join token.
	Token string `json:"token,omitempty"`
	// Rejoin token for the first join. It is omitted once the guest has joined.
	Pass string `json:"pass,omitempty"`
}

// Kind implements Request.
func (*Stage) Kind() string { return "stage" }

// Kind implements Reply.
func (*StageOK) Kind() string { return "stage.ok" }

// Kind implements Event.
func (*StageChanged) Kind() string { return "stage" }

// Kind implements Event.
func (*StageInvitation) Kind() string { return "invitation" }

// Kind implements Event.
func (*StageRejoin) Kind() string { return "viewerRejoin" }

func (*StageRejoin) event()     {}
func (*StageOK) reply()         {}
func (*StageChanged) event()    {}
func (*StageInvitation) event() {}
