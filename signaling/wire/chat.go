package wire

// Chat sends a chat message to all participants in the sender's room or breakout room.
type Chat struct {
	// Must contain a visible character, and no control characters except line breaks and tabs.
	Text string `json:"text" limit:"2048 bytes"`
	// Send to the main room and all breakout rooms. Hosts only.
	Everywhere bool `json:"everywhere,omitempty"`
	// The end-to-end encrypted message, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty" limit:"8192 bytes"`
	// The client shows its user that the chat is saved to a space. Only such messages are saved.
	Archivable bool `json:"archivable,omitempty"`
}

// ChatOK confirms that the message was sent. The sender also receives the chat event, with the same
// id.
type ChatOK struct {
	// Message id, unique in the room.
	ID string `json:"id"`
	// Server time in Unix milliseconds.
	At int64 `json:"at"`
}

// ChatEdit replaces the text of one of the client's own messages.
type ChatEdit struct {
	// Message id.
	Line string `json:"line" limit:"64 bytes"`
	// The new text; same rules as in chat.
	Text string `json:"text" limit:"2048 bytes"`
	// The end-to-end encrypted message, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty" limit:"8192 bytes"`
}

// ChatEditOK confirms the request.
type ChatEditOK struct{}

// ChatDelete deletes one of the client's own messages. Hosts may delete any message.
type ChatDelete struct {
	// Message id.
	Line string `json:"line" limit:"64 bytes"`
}

// ChatDeleteOK confirms the request.
type ChatDeleteOK struct{}

// History requests the chat messages that the server retains, including those sent before the
// client joined.
type History struct{}

// HistoryOK returns the retained chat messages.
type HistoryOK struct {
	// Oldest first.
	Lines []ChatLine `json:"lines"`
	// Whether older messages were dropped.
	Cut bool `json:"cut"`
}

// ChatLine is a chat message from any participant, including the client itself.
type ChatLine struct {
	// Message id, unique in the room: "c" followed by a number that increases with every message.
	ID string `json:"id"`
	// Participant id of the sender.
	From string `json:"from"`
	// The sender's name at the time of sending.
	Name string `json:"name"`
	Text string `json:"text"`
	// Server time in Unix milliseconds.
	At int64 `json:"at"`
	// Time of the last edit in Unix milliseconds; omitted if never edited.
	Edited int64 `json:"edited,omitempty"`
	// Whether the message is visible in the main room and all breakout rooms.
	Everywhere bool `json:"everywhere,omitempty"`
	// The end-to-end encrypted message, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty"`
	// Whether the sender was shown that the chat is saved to a space.
	Archivable bool `json:"archivable,omitempty"`
	// With archivable: the user ID of the sender's account, or else its callMember.
	User string `json:"user,omitempty"`
	// Only in history: the receiver sent it, possibly under an earlier participant id, and may edit it.
	Own bool `json:"own,omitempty"`
}

// ChatEdited reports that a message was edited.
type ChatEdited struct {
	// Message id.
	ID   string `json:"id"`
	Text string `json:"text"`
	// Server time in Unix milliseconds.
	Edited int64 `json:"edited"`
	// The end-to-end encrypted message, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty"`
}

// ChatDeleted reports that a message was deleted.
type ChatDeleted struct {
	// Message id.
	ID string `json:"id"`
	// Participant id of the sender or host who deleted it.
	By string `json:"by"`
}

// Kind implements Request.
func (*Chat) Kind() string { return "chat" }

// Kind implements Request.
func (*ChatEdit) Kind() string { return "chat.edit" }

// Kind implements Request.
func (*ChatDelete) Kind() string { return "chat.delete" }

// Kind implements Request.
func (*History) Kind() string { return "history" }

// Kind implements Reply.
func (*ChatOK) Kind() string { return "chat.ok" }

// Kind implements Reply.
func (*ChatEditOK) Kind() string { return "chat.edit.ok" }

// Kind implements Reply.
func (*ChatDeleteOK) Kind() string { return "chat.delete.ok" }

// Kind implements Reply.
func (*HistoryOK) Kind() string { return "history.ok" }

// Kind implements Event.
func (*ChatLine) Kind() string { return "chat" }

// Kind implements Event.
func (*ChatEdited) Kind() string { return "chatEdited" }

// Kind implements Event.
func (*ChatDeleted) Kind() string { return "chatDeleted" }

func (*ChatOK) reply()       {}
func (*ChatEditOK) reply()   {}
func (*ChatDeleteOK) reply() {}
func (*HistoryOK) reply()    {}
func (*ChatLine) event()     {}
func (*ChatEdited) event()   {}
func (*ChatDeleted) event()  {}
