package wire

import "time"

// TypeStatus is the type of the event that carries statuses.
const TypeStatus = "status"

// Activities of a socket. Each shows its account as active, but does not suppress Web Push.
const (
	InBackground = "background" // the user is probably working in another window
	InMeeting    = "meeting"
)

// Status is what a user tells the organization about their availability. It is not encrypted.
type Status struct {
	Text          string    `json:"text,omitempty" maxLength:"100"`
	SilencedUntil time.Time `json:"silencedUntil,omitzero" required:"false" doc:"End of do not disturb, at most 366 days ahead."`
}

// AccountStatus is the stored status of an account.
type AccountStatus struct {
	Status
	Account  string `json:"account"`
	Revision int64  `json:"revision" doc:"Increases with each change."`
}
