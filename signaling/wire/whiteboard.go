package wire

// WhiteboardEntry is a state of one element of a whiteboard. The server does not interpret it.
type WhiteboardEntry struct {
	// Random id of the entry.
	ID string `json:"id" limit:"32 bytes"`
	// Id of the element.
	Element string `json:"element" limit:"32 bytes"`
	// Ids of the element's entries that this state includes. The server deletes them.
	Replaces []string `json:"replaces,omitempty" limit:"16 items"`
	// A JSON object in base64url, in a meeting without end-to-end encryption.
	Text string `json:"text" limit:"61440 bytes"`
	// The end-to-end encrypted object, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty" limit:"61440 bytes"`
}

// WhiteboardRead requests entries of the whiteboard of the client's room or breakout room, and
// subscribes the session to its changes.
type WhiteboardRead struct {
	// Id of the client's breakout room; empty for the main room.
	Breakout string `json:"breakout,omitempty" limit:"64 bytes"`
	// The log of the previous reply. If it is not the current one, after is ignored.
	Log string `json:"log,omitempty" limit:"64 bytes"`
	// The position of the previous reply.
	After int64 `json:"after,omitempty"`
	// Request no entries, and only an empty event when the whiteboard is first written.
	Peek bool `json:"peek,omitempty"`
}

// WhiteboardReadOK returns a page of entries.
type WhiteboardReadOK struct {
	// Changes when the meeting moves to another server, which starts with an empty whiteboard.
	Log      string            `json:"log"`
	Entries  []WhiteboardEntry `json:"entries"`
	Position int64             `json:"position"`
	// Whether entries follow the position.
	More bool `json:"more"`
	// Whether images may be added. Absent with peek.
	Images bool `json:"images,omitempty"`
}

// WhiteboardWrite stores entries and relays them to the other subscribers. It can be repeated.
type WhiteboardWrite struct {
	// Id of the client's breakout room; empty for the main room.
	Breakout string            `json:"breakout,omitempty" limit:"64 bytes"`
	Entries  []WhiteboardEntry `json:"entries" limit:"64 items"`
	// Relay one entry without storing it, as for a cursor. The server may drop it.
	Transient bool `json:"transient,omitempty"`
}

// WhiteboardWriteOK confirms the request.
type WhiteboardWriteOK struct{}

// WhiteboardChanged relays a write. Its seq is 0, and it is not repeated after a resume.
type WhiteboardChanged struct {
	// Participant id of the writer.
	From string `json:"from"`
	// Id of the breakout room; empty for the main room.
	Breakout  string            `json:"breakout"`
	Entries   []WhiteboardEntry `json:"entries"`
	Transient bool              `json:"transient,omitempty"`
}

// Kind implements Request.
func (*WhiteboardRead) Kind() string { return "whiteboard.read" }

// Kind implements Request.
func (*WhiteboardWrite) Kind() string { return "whiteboard.write" }

// Kind implements Reply.
func (*WhiteboardReadOK) Kind() string { return "whiteboard.read.ok" }

// Kind implements Reply.
func (*WhiteboardWriteOK) Kind() string { return "whiteboard.write.ok" }

// Kind implements Event.
func (*WhiteboardChanged) Kind() string { return "whiteboard" }

func (*WhiteboardReadOK) reply()  {}
func (*WhiteboardWriteOK) reply() {}
func (*WhiteboardChanged) event() {}
