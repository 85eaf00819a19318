package client

import "github.com/sotto-edge/sotto/signaling/wire"

// Event is a value delivered by Client.Events: either a signaling event from the server
// (*wire.Joined, *wire.TrackAdded, *wire.ChatLine, …) or one of the client events *Dropped,
// *Resumed, *Transport, *EncryptionStatus and *Alarm. Offers and the messages of the end-to-end
// encryption protocol are handled internally and are not delivered.
type Event interface {
	// Kind returns the event's name. Names of client events start with "client.".
	Kind() string
}

// Dropped reports that the WebSocket was lost and the client is reconnecting. Media continues.
type Dropped struct{ Err error }

// Resumed reports that the WebSocket has reconnected. All missed events follow.
type Resumed struct{ Attempts int }

// Transport reports the state of the media transport as the client sees it. *wire.Media is the
// server's view.
type Transport struct{ State wire.MediaState }

// Kind implements Event.
func (*Dropped) Kind() string { return "client.dropped" }

// Kind implements Event.
func (*Resumed) Kind() string { return "client.resumed" }

// Kind implements Event.
func (*Transport) Kind() string { return "client.transport" }
