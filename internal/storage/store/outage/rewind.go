package outage

import "time"

// Rewind records that a database went back in time, and so lost writes that it had acknowledged.
type Rewind struct {
	// Epoch orders the rewinds of one database.
	Epoch int64 `json:"epoch"`
	// KeptUntil is the time of the last write that remains. It is zero if that is unknown.
	KeptUntil time.Time `json:"keptUntil,omitzero"`
	Noticed   time.Time `json:"noticed"`
}
