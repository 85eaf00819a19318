package wire

// Canceled reports that the organizer has canceled the scheduled meeting. Those who are present can
// stay, but the room admits nobody any more, and its lobby is closed. It may be sent more than once.
type Canceled struct{}

// Kind implements Event.
func (*Canceled) Kind() string { return "canceled" }

func (*Canceled) event() {}

// MeetingProgress is the response to POST /api/v1/meetings/{room}/schedule/progress.
type MeetingProgress struct {
	// Whether anyone is in the meeting or in its lobby.
	InProgress bool `json:"inProgress"`
}
