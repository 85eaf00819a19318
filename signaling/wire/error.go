package wire

import "strings"

// Code is the stable identifier of an error. Programs should match the code, not the message or
// hint.
type Code string

// The error codes. A code is never renamed or reused.
const (
	BadRequest         Code = "bad_request"         // malformed JSON, a missing or mistyped field, or an unknown type or value
	UnsupportedVersion Code = "unsupported_version" // the server does not support the requested protocol version
	Unauthorized       Code = "unauthorized"        // the token is missing or invalid
	TokenExpired       Code = "token_expired"       // the token has expired; get a new one
	Forbidden          Code = "forbidden"           // authenticated, but not permitted
	RoomClosed         Code = "room_closed"         // the room was closed permanently
	RoomFull           Code = "room_full"           // the limit of participants, viewers or waiting clients is reached
	NotFound           Code = "not_found"           // no such room, participant or track
	TooLarge           Code = "too_large"           // a frame, body or text exceeds its size limit
	RateLimited        Code = "rate_limited"        // too many requests; see retryAfterMs
	TooMany            Code = "too_many"            // a list or count exceeds its limit
	Conflict           Code = "conflict"            // not valid in the current state, such as a second join or a reused id
	StaleOffer         Code = "stale_offer"         // the answer is not for the outstanding offer
	SessionGone        Code = "session_gone"        // no such session, or it cannot be resumed without a gap; join again
	Internal           Code = "internal"            // a server error; see the server log
	UnsupportedCodec   Code = "unsupported_codec"   // the codec is unknown or does not match the media kind
	InLobby            Code = "lobby"               // a host must admit the client; send knock
	RoomLocked         Code = "room_locked"         // a host has locked the room
	Misdirected        Code = "misdirected"         // accounts are served at another address of this appliance
	Unavailable        Code = "unavailable"         // the server is overloaded, or its database or the meeting's node is unreachable; see retryAfterMs
	ParticipantRemoved Code = "removed"             // an automatic rejoin of a participant that was removed or revoked
	MeetingEnded       Code = "meeting_ended"       // an automatic rejoin of a meeting that has ended
)

// CauseReplaced is the cause of a conflict for an automatic rejoin that another has overtaken.
// It is causes.Replaced, for programs outside this module.
const CauseReplaced = "replaced"

// Values returns the known codes.
func (Code) Values() []string {
	return []string{
		string(BadRequest), string(UnsupportedVersion), string(Unauthorized), string(TokenExpired), string(Forbidden),
		string(RoomClosed), string(RoomFull), string(NotFound), string(TooLarge), string(RateLimited), string(TooMany),
		string(Conflict), string(StaleOffer), string(SessionGone), string(Internal), string(UnsupportedCodec),
		string(InLobby), string(RoomLocked), string(Misdirected), string(Unavailable), string(ParticipantRemoved), string(MeetingEnded),
	}
}

// Error describes why a request failed.
type Error struct {
	Code Code `json:"code"`
	// Human-readable description, in English.
	Message string `json:"message"`
	// Human-readable remedy, in English; may be "".
	Hint string `json:"hint"`
	// Milliseconds to wait before retrying; 0 if a retry is pointless or needs no delay.
	RetryAfterMs int `json:"retryAfterMs"`
	// Tells apart refusals that share a code. If it is missing or unknown, go by the code.
	Cause string `json:"cause,omitempty"`
	// What the cause concerns, such as an address; see docs/reference/causes.md.
	Subject string `json:"subject,omitempty"`
}

// WithCause returns a copy of the error with a cause and, optionally, what it concerns.
func (e *Error) WithCause(cause string, subjects ...string) *Error {
	refined := *e
	refined.Cause, refined.Subject = cause, strings.Join(subjects, ",")
	return &refined
}

// Error implements error.
func (e *Error) Error() string { return "wire: " + string(e.Code) + ": " + e.Message }

// Is makes errors.Is match by code, so that callers need not compare messages.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}
