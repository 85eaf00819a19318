package wire

// OwnedRoom is the response to GET /api/v1/rooms/{room}.
type OwnedRoom struct {
	// Room id.
	Room string `json:"room"`
	// Whether it is the account's personal room.
	Personal bool `json:"personal,omitempty"`
	// ID of the space that owns the room.
	Space string `json:"space,omitempty"`
	// Title of the meeting that is scheduled in the room.
	Title string `json:"title,omitempty"`
	// When the room was last used, to within ten minutes, or else created, in Unix milliseconds.
	// Omitted if unknown.
	UsedAt int64 `json:"usedAt,omitempty"`
}

// OwnedRooms is the response to GET /api/v1/rooms.
type OwnedRooms struct {
	// At most 100 open rooms: the personal one, and then the most recently used.
	Rooms []OwnedRoom `json:"rooms"`
	// Whether there are more, which the query parameter offset selects.
	More bool `json:"more,omitempty"`
}

// ReplacedLink is the response to POST /api/v1/rooms/{room}/replace-link.
type ReplacedLink struct {
	// The new room id.
	Room string `json:"room"`
	// The new meeting link.
	URL string `json:"url"`
	// Grants the host role in the new room. Keep it secret.
	HostToken string `json:"hostToken"`
	// The new meeting code, if the room had one.
	Code string `json:"code,omitempty"`
}
