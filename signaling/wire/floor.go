package wire

// Hand raises or lowers the client's hand. Participants see the change in the updated event.
type Hand struct {
	// The desired state.
	Raised bool `json:"raised"`
}

// HandOK confirms the request.
type HandOK struct{}

// React sends an emoji reaction to the participants.
type React struct {
	// Exactly one emoji.
	Emoji string `json:"emoji" limit:"64 bytes"`
}

// ReactOK confirms the request.
type ReactOK struct{}

// Rename changes the client's display name. Participants see the change in the updated event.
type Rename struct {
	// Same rules as in join.
	Name string `json:"name" limit:"64 characters"`
}

// RenameOK confirms the request.
type RenameOK struct{}

// Moderate applies an action to one participant or to all others. Hosts only.
type Moderate struct {
	Action Action `json:"action"`
	// Participant id of the target; if omitted, all other participants, for actions that allow it.
	Participant string `json:"participant,omitempty" limit:"64 bytes"`
	// For the action mute: the track to mute; if omitted, all audio tracks of the participant.
	Track string `json:"track,omitempty" limit:"64 bytes"`
	// For the action rename: the new name, with the same rules as in join.
	Name string `json:"name,omitempty" limit:"64 characters"`
	// For the action remove: what happens to the viewer links. If omitted, they admit no new viewers.
	Audience AudienceChoice `json:"audience,omitempty"`
}

// ModerateOK confirms the request.
type ModerateOK struct{}

// Reaction is a participant's emoji reaction. The server does not store it.
type Reaction struct {
	// Participant id.
	Participant string `json:"participant"`
	Emoji       string `json:"emoji"`
}

// RoleChanged reports that a host has changed the client's role. Other participants receive the
// updated event.
type RoleChanged struct {
	Role Role `json:"role"`
	// A new rejoin token. The previous one is revoked.
	Pass string `json:"pass"`
}

// Action is a moderation action.
type Action string

// The moderation actions.
const (
	ActionMute       Action = "mute" // mute until the owner unmutes; may target all
	ActionRemove     Action = "remove"
	ActionMuteData   Action = "mute-data"
	ActionUnmuteData Action = "unmute-data"
	ActionStopShare  Action = "stop-share" // end the screen share; may target all
	ActionLowerHand  Action = "lower-hand" // may target all
	ActionSpotlight  Action = "spotlight"
	ActionUnlight    Action = "unspotlight" // end the spotlight; may target all
	ActionQuiet      Action = "quiet"       // forbid chat, reactions, drawing and new polls in this meeting; may target all
	ActionUnquiet    Action = "unquiet"     // end quiet; may target all
	ActionAskUnmute  Action = "ask-unmute"  // invite the participant to unmute

	ActionMakeHost        Action = "make-host"
	ActionMakeParticipant Action = "make-participant"
	ActionMakeCaptioner   Action = "make-captioner"

	ActionRename Action = "rename" // set a guest's or a caller's name for the rest of the meeting
)

// Values returns the known actions.
func (Action) Values() []string {
	return []string{
		string(ActionMute), string(ActionRemove), string(ActionMuteData), string(ActionUnmuteData), string(ActionStopShare),
		string(ActionLowerHand), string(ActionSpotlight), string(ActionUnlight), string(ActionQuiet), string(ActionUnquiet),
		string(ActionMakeHost), string(ActionMakeParticipant), string(ActionMakeCaptioner), string(ActionRename), string(ActionAskUnmute),
	}
}

// Kind implements Request.
func (*Hand) Kind() string { return "hand" }

// Kind implements Request.
func (*React) Kind() string { return "react" }

// Kind implements Request.
func (*Rename) Kind() string { return "rename" }

// Kind implements Request.
func (*Moderate) Kind() string { return "moderate" }

// Kind implements Reply.
func (*HandOK) Kind() string { return "hand.ok" }

// Kind implements Reply.
func (*ReactOK) Kind() string { return "react.ok" }

// Kind implements Reply.
func (*RenameOK) Kind() string { return "rename.ok" }

// Kind implements Reply.
func (*ModerateOK) Kind() string { return "moderate.ok" }

// Kind implements Event.
func (*Reaction) Kind() string { return "reaction" }

// Kind implements Event.
func (*RoleChanged) Kind() string { return "role" }

func (*HandOK) reply()      {}
func (*ReactOK) reply()     {}
func (*RenameOK) reply()    {}
func (*ModerateOK) reply()  {}
func (*Reaction) event()    {}
func (*RoleChanged) event() {}
