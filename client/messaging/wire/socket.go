package wire

import "encoding/json"

// The event socket.
const (
	SocketPath  = BasePath + "/events"
	Subprotocol = "sotto.messaging.v1"

	// SendSocketPath serves a socket that receives no events.
	SendSocketPath = BasePath + "/sends"
	// MaxCommandBytes holds a watch command with the longest names.
	MaxCommandBytes = 80 << 10

	MaxWatched = 200 // accounts whose presence one socket follows
)

// Types of commands and events.
const (
	TypeAuthenticate = "authenticate" // command
	TypeWatch        = "watch"        // command
	TypeSend         = "send"         // command of the send socket
	TypeSent         = "sent"         // the reply to send
	TypeTyping       = "typing"       // both
	TypePresence     = "presence"     // both
	TypeReady        = "ready"
	TypeRefused      = "refused" // the reply to a failed authenticate
	TypeError        = "error"
	TypeMessage      = "message"
	TypeSpace        = "space"
	TypeRead         = "read"
	TypeResync       = "resync"
	TypeInvitations  = "invitations"
	TypePerson       = "person"
)

// Presence states.
const (
	Active  = "active"
	Away    = "away"
	Offline = "offline"
)

// Command is a frame from a client.
type Command struct {
	Type string `json:"type"`

	Authorization string `json:"authorization,omitempty"` // as the HTTP header
	Proof         string `json:"proof,omitempty"`         // as the DPoP header

	Space    string   `json:"space,omitempty"`
	Thread   int64    `json:"thread,omitempty"`
	State    string   `json:"state,omitempty"`
	Accounts []string `json:"accounts,omitempty"`
	Activity string   `json:"activity,omitempty"`
	Details  bool     `json:"details,omitempty"`

	Request int64           `json:"request,omitempty"` // returned in the reply to send
	Body    json.RawMessage `json:"body,omitempty"`    // a NewMessage
}

// Event is a frame from the server.
type Event struct {
	Type string `json:"type"`

	Space    string   `json:"space,omitempty"`
	Message  *Message `json:"message,omitempty"`
	Account  string   `json:"account,omitempty"`
	Sequence int64    `json:"sequence,omitempty"`
	Thread   int64    `json:"thread,omitempty"`
	State    string   `json:"state,omitempty"`

	Activity string          `json:"activity,omitempty"`
	Statuses []AccountStatus `json:"statuses,omitempty"`

	Whiteboard *WhiteboardWrite `json:"whiteboard,omitempty"`
	Reactions  *ReactionEvent   `json:"reactions,omitempty"`

	Request int64 `json:"request,omitempty"` // of the send command

	// Appended tells the publishers of this node that Message is new. It is not sent.
	Appended bool `json:"-"`

	ExpiresIn int64    `json:"expiresIn,omitempty"` // seconds until the socket closes, unless it authenticates again
	Error     *Problem `json:"error,omitempty"`
	Nonce     string   `json:"nonce,omitempty"`
}
