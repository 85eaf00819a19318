package wire

// TypeWhiteboard is the event that relays a write to the members who have a whiteboard open.
const TypeWhiteboard = "whiteboard"

// WhiteboardEntry is a state of one element of a whiteboard.
type WhiteboardEntry struct {
	ID       string   `json:"id" pattern:"^[A-Za-z0-9_-]{1,32}$" doc:"Random ID of the entry."`
	Element  string   `json:"element" pattern:"^[A-Za-z0-9_.-]{1,32}$"`
	Replaces []string `json:"replaces,omitempty" maxItems:"16" doc:"IDs of the element's entries that this state includes. They are deleted."`
	Sender   string   `json:"sender,omitempty" doc:"Set by the appliance."`
	Content  Sealed   `json:"content"`
}

// WhiteboardWrite adds entries to a whiteboard.
type WhiteboardWrite struct {
	Epoch     int64             `json:"epoch"`
	Entries   []WhiteboardEntry `json:"entries" minItems:"1" maxItems:"64" nullable:"false"`
	Transient bool              `json:"transient,omitempty" doc:"Relay the entries without storing them, as for a cursor."`
}

// WhiteboardPage has entries in the order of their arrival.
type WhiteboardPage struct {
	Entries  []WhiteboardEntry `json:"entries" nullable:"false"`
	Position int64             `json:"position" doc:"The value of after for the next request."`
	More     bool              `json:"more"`
	WhiteboardRestrictions
}

// WhiteboardRestrictions are the effects of the organizations' policies on one requester.
type WhiteboardRestrictions struct {
	NeedsInspection bool `json:"needsInspection,omitempty" doc:"Writes are refused, because DLP providers and archives would not get them."`
	NoUploads       bool `json:"noUploads,omitempty" doc:"The data of images is refused."`
	NoDownloads     bool `json:"noDownloads,omitempty" doc:"The data of images is left out."`
}
