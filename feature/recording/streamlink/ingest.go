package streamlink

import "github.com/sotto-edge/sotto/signaling/whiprelay"

// The calls for encoders. The appliance serves the first, and a connector the others.
const (
	EncoderPath = Pattern + "encoder" // Credentials to Encoder
	PublishPath = "/publish"          // Publish to the SDP answer
	SessionPath = "/session"          // SessionQuery to whether the session exists
)

// Credentials are what an encoder has presented to a connector.
type Credentials struct {
	Room  string `json:"room"`
	Token string `json:"token"`
	Name  string `json:"name,omitempty"` // unless the token has one
}

// Encoder is an authorized encoder.
type Encoder struct {
	Ticket Ticket `json:"ticket"`
	Name   string `json:"name"`
	Screen bool   `json:"screen,omitempty"` // its video is a screen share
	KeyID  string `json:"keyId,omitempty"`  // grant ID of its stream key, if it has one
}

// Publish is the offer of a WHIP encoder.
type Publish struct {
	Encoder Encoder           `json:"encoder"`
	Offer   string            `json:"offer"`
	Session whiprelay.Session `json:"session"`
}

// SessionQuery finds the session of a WHIP encoder.
type SessionQuery struct {
	Session whiprelay.Session `json:"session"`
	End     bool              `json:"end,omitempty"`
}
