package wire

import "time"

// TypeCall is the event that announces a change of the call whose card is Event.Sequence.
const TypeCall = "call"

// States of a CallParty.
const (
	PartyRinging  = "ringing"
	PartyMissed   = "missed"
	PartyDeclined = "declined"
	PartyJoined   = "joined"
	PartyLeft     = "left"
)

// Actions of a CallChange.
const (
	CallJoin        = "join"
	CallRenew       = "renew"
	CallLeave       = "leave"
	CallDecline     = "decline"
	CallAcknowledge = "acknowledge"
)

// CallState is the state of a call. The link to its meeting is in the card, an encrypted message.
// Deadlines are relative, so that they do not depend on a client's clock.
type CallState struct {
	Space      string      `json:"space"`
	Sequence   int64       `json:"sequence" doc:"Sequence number of the card."`
	Caller     string      `json:"caller"`
	Started    time.Time   `json:"started"`
	Active     bool        `json:"active" doc:"A member is in the call."`
	Answered   bool        `json:"answered" doc:"A second participant has joined."`
	Seconds    int64       `json:"seconds" doc:"Time from the answer until a member was last in the call."`
	Parties    []CallParty `json:"parties" nullable:"false" doc:"The members that were rung or have joined."`
	Unseen     bool        `json:"unseen,omitempty" doc:"You have missed the call, and have not acknowledged that."`
	ValidForMs int64       `json:"validForMs,omitempty" doc:"After this time the state can change without an event."`
	RenewInMs  int64       `json:"renewInMs,omitempty" doc:"Interval at which a member in the call sends renew."`
}

// CallParty is a member's part in a call.
type CallParty struct {
	Account string `json:"account"`
	State   string `json:"state" enum:"ringing,missed,declined,joined,left"`
}

// CallStates lists calls, the newest first.
type CallStates struct {
	Calls []CallState `json:"calls" nullable:"false"`
}

// CallChange changes the sender's part in a call.
type CallChange struct {
	Action   string `json:"action" enum:"join,renew,leave,decline,acknowledge"`
	Answered bool   `json:"answered,omitempty" doc:"With renew: the meeting has another participant, such as a guest."`
	Account  string `json:"account,omitempty" maxLength:"320" doc:"With renew or leave: acts for this member of another organization, who has joined the meeting as a guest."`
}

// ChatCopy is a reply to a card with a copy of the meeting's chat.
type ChatCopy struct {
	ID      string   `json:"id" pattern:"^[A-Za-z0-9_-]{16,64}$"`
	Epoch   int64    `json:"epoch"`
	Content Sealed   `json:"content"`
	Authors []string `json:"authors,omitempty" maxItems:"1000" doc:"User IDs of the authors. Erasing one of their accounts deletes the copy."`
	Until   int64    `json:"until" minimum:"0" doc:"Time of the last chat message in Unix milliseconds. The copy is not unread for members who stayed until then."`
}
