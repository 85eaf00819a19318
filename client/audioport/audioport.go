// Package audioport gives the SIP gateway direct access to the audio of a client's session.
//
// A client that joins with a [Port] in its Config normally has no PeerConnection, Streams or data channels.
// It publishes one microphone track, and the gateway's media clock reads and writes its frames through
// a [Session].
package audioport

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// KeyID identifies the media keys of an MLS epoch. It is derived from the epoch's secret, so the
// server cannot make it equal for sessions that hold different keys. The zero value is no key.
type KeyID [16]byte

// Plaintext is the KeyID of audio that is not encrypted end to end.
var Plaintext = KeyID{15: 1}

// State is an immutable snapshot of a session. Each change of the roster also yields a new one.
type State struct {
	Session                     Session
	Room, Breakout, Participant string
	// InGroup reports that the session has joined the MLS group or applied to it.
	InGroup bool
	// Started reports that the session has keys, or accepts plaintext.
	Started bool
	// Signaling and Media report which of its connections are up.
	Signaling, Media bool
	// Muted reports that the server does not forward the session's microphone.
	Muted bool
}

// IsMuted reports whether a participant's microphone is muted or not published.
func IsMuted(p *wire.Participant) bool {
	return !slices.ContainsFunc(p.Tracks, func(t wire.Track) bool { return t.Source == wire.Microphone && !t.Muted })
}

// Session is one participant session of a client. Only the methods with a context wait for the network.
type Session interface {
	// ListParticipants returns the roster, or nil if the session has left the given breakout room.
	ListParticipants(breakout string) []wire.Participant
	// SetSubscriptions replaces the set of tracks that the session receives.
	SetSubscriptions(tracks []string)

	// SendKey returns the key with which WriteFrame would send, or zero if it would send nothing.
	SendKey() KeyID
	// HoldsKey reports whether the session would accept a frame under a key.
	HoldsKey(key KeyID, now time.Time) bool

	// WriteFrame encrypts and sends a frame. One goroutine calls it at a time.
	WriteFrame(OutgoingFrame) error
	// ReadFrames decrypts the waiting packets and appends the authentic frames. One goroutine calls
	// it at a time.
	ReadFrames([]IncomingFrame) []IncomingFrame
	// DiscardPackets drops the waiting packets that arrived before a time. It returns the number of
	// the others, and the time between the arrivals of their first and their last.
	DiscardPackets(before time.Time) (left int, span time.Duration)

	// SendCommand sends a keypad command of a host.
	SendCommand(context.Context, wire.TelephoneCommand) (*wire.TelephoneCommandOK, error)
	// ReportVideo describes the caller's video in the roster.
	ReportVideo(context.Context, wire.CallerVideo) error
}

// OutgoingFrame is an Opus packet of the microphone track.
type OutgoingFrame struct {
	Data      []byte
	Timestamp uint32 // at 48 kHz, from any origin
	Marker    bool   // the first packet after a pause (RFC 3551 §4.1)
	// Level and Voice are those of RFC 6464 §3.
	Level uint8
	Voice bool
}

// IncomingFrame is an Opus packet of another participant.
type IncomingFrame struct {
	Data      []byte
	Timestamp uint32 // continuous within the slot
	Arrived   time.Time
	// MID names the slot. Track is the one that the server last announced for it, and may lag.
	MID, Track  string
	Participant string
	Key         KeyID
	// KID and Counter are those of the SFrame header (RFC 9605 §4.3), unless Key is Plaintext.
	KID, Counter uint64
}

// Port holds the State of a client's current session, or nil while it has none. The client stores
// it, and the gateway loads it.
type Port struct {
	atomic.Pointer[State]
	// PeerConnection, if set before the join, gives the client one, for video. Audio still uses the Session.
	PeerConnection bool
}

// SendCommand sends a command in the port's current session.
func SendCommand(ctx context.Context, port *Port, command wire.TelephoneCommand) (*wire.TelephoneCommandOK, error) {
	if state := port.Load(); state != nil {
		return state.Session.SendCommand(ctx, command)
	}
	return nil, errors.New("audioport: send a command: the client has no session")
}

// ReportVideo sends a report in the port's current session.
func ReportVideo(ctx context.Context, port *Port, video wire.CallerVideo) error {
	if state := port.Load(); state != nil {
		return state.Session.ReportVideo(ctx, video)
	}
	return errors.New("audioport: report video: the client has no session")
}
