// Package signaling implements meetings (create, join, publish, subscribe, moderate, chat, leave)
// and the resumable protocol session that carries them (docs/reference/signaling.md).
//
// Call New first. A frontend (package ws or whip) passes client requests to the Service. The
// Service drives package sfu through Media and Endpoint, and receives its events as an
// sfu.Observer. Rosters and chat are held in memory only.
//
// Guarantees:
//   - A session's events have no gaps and no duplicates, even across a reconnect.
//   - A request that is resent with the same id is not executed twice.
//   - Exceeding a limit returns that limit's error code.
//   - No interface of Config is called while a room's lock is held.
//   - Close returns after all goroutines of the Service have stopped.
package signaling

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Media makes endpoints of conferences. NodeMedia is the real one.
//
// Errors of it and of Endpoint that are a *wire.Error go to the client as they are; others are logged and called internal.
type Media interface {
	Join(ctx context.Context, conference string, o sfu.JoinOptions) (Endpoint, error)
	// JoinOffered is for clients that offer; it returns the answer.
	JoinOffered(ctx context.Context, conference string, o sfu.OfferedJoin) (Endpoint, *sfu.Offer, error)
}

// Endpoint is one participant's media: what *sfu.Endpoint does. Methods may be called from any goroutine.
type Endpoint interface {
	Tracks(ctx context.Context) (map[sfu.Source]sfu.TrackID, error)
	Publish(ctx context.Context, p sfu.Publish) (sfu.TrackID, error)
	Unpublish(ctx context.Context, t sfu.TrackID) error
	Subscribe(ctx context.Context, t []sfu.TrackID) error
	Unsubscribe(ctx context.Context, t []sfu.TrackID) error
	SetViews(ctx context.Context, v []sfu.View) error
	SetVideos(ctx context.Context, n int) error
	SetCircle(ctx context.Context, name string) error
	SetMuted(ctx context.Context, t sfu.TrackID, muted bool) error
	OpenData(ctx context.Context) error
	MuteData(ctx context.Context, muted bool) error
	Answer(ctx context.Context, number int, a sfu.Answer) error
	Restart(ctx context.Context) error
	RestartOffered(ctx context.Context, p sfu.ICEParams) (sfu.ICEParams, error)
	Close() error
}

// Recorder records conferences. NodeMedia is the real one, of a node that has a recorder. That a recording has begun or ended is
// heard as an event. Refusals that are meant for clients are a *wire.Error.
type Recorder interface {
	// StartRecording begins to record; by says who wants it, "" is the administrator.
	StartRecording(ctx context.Context, conference, by string) error
	// StopRecording ends it, and returns when it is on disk.
	StopRecording(ctx context.Context, conference string) error
}

// Principal is who somebody is, as an Authenticator vouches for.
type Principal struct {
	Room string
	Role wire.Role
	Name string // empty: the one that join asks for
	ID   string // for logs

	Account  string // its opaque id; empty: a guest
	Domain   string // mail domain of the account; empty: a guest
	Metadata string // said of them by who made the token, for programs

	admitted bool // neither the lobby nor a lock concerns them
	pass     Pass // to come back with
}

// Person is the same for all seats that somebody takes in the room one after the other, and another one for everybody: many may show one
// token.
func (p Principal) Person() string { return p.pass.Holder }

// Caller is who asks for a meeting.
type Caller struct {
	Loopback bool   // from this machine, by the real address of the peer
	Bearer   string // the token shown; empty: none
	Remote   string // address of the peer; empty: it is the appliance itself
}

// Authenticator says who somebody is, and vouches for it in tokens. Tokens is the first implementation.
type Authenticator interface {
	// Seat returns whom a join token names.
	Seat(ctx context.Context, token string) (Principal, error)
	// Host checks that a host token is for the room.
	Host(ctx context.Context, token, room string) error
	// Opener checks that a token allows its bearer to open meetings.
	Opener(ctx context.Context, token string) error
	// IssueSeat returns a join token and when it ends.
	IssueSeat(ctx context.Context, p Principal) (string, time.Time, error)
	// IssueHost returns a host token for a room, which is good until then, and for HostLife at least.
	IssueHost(ctx context.Context, room string, until time.Time) (string, error)
}

// Policy says what somebody may do. OpenHouse is the first implementation.
type Policy interface {
	// Open says whether a meeting may be opened. authorised: the caller has shown a good token.
	Open(ctx context.Context, c Caller, authorised bool) error
	// Join says whether a seat may be taken.
	Join(ctx context.Context, p Principal) error
	// Moderate says whether others may be muted or removed.
	Moderate(ctx context.Context, p Principal) error
	// Record says whether the meeting may be recorded.
	Record(ctx context.Context, p Principal) error
	// Data says whether the participant may have data channels. One who may not has none, and is told so by the limits.
	Data(ctx context.Context, p Principal) error
}

// Directory knows which rooms there are. Rooms is the first implementation.
type Directory interface {
	// Create returns the id of a new room.
	Create(ctx context.Context) (string, error)
	// Lookup returns the proper spelling of a room's id, or an error with the code not_found or room_closed.
	Lookup(ctx context.Context, room string) (string, error)
	// Close closes a room for good.
	Close(ctx context.Context, room string) error
	// Door returns who may come into a room; open to everybody if nothing was kept.
	Door(ctx context.Context, room string) (Door, error)
	// SetDoor keeps who may come into a room.
	SetDoor(ctx context.Context, room string, d Door) error
}

// ICEServers says which STUN and TURN servers a participant should use. A nil one means none.
type ICEServers interface {
	For(ctx context.Context, p Principal) ([]wire.ICEServer, error)
}

// Config is what a Service is made of. Fields left zero get the default in brackets; Media, Auth and Directory must be set.
type Config struct {
	Media              Media
	Auth               Authenticator
	Policy             Policy // OpenHouse
	Directory          Directory
	ICE                ICEServers         // none
	Recorder           Recorder           // nobody records
	Connector          Connector          // none: a recording makes the meeting fall back to plaintext
	Streams            Streams            // NoStreams
	Passes             Passes             // Auth, if it vouches for passes too; NoPasses
	Addresses          Addresses          // Directory, if it knows them too; NoAddresses
	Accounts           Accounts           // NoAccounts; it may also implement EncryptionMinimums
	EncryptionPolicies EncryptionPolicies // Directory, if it stores them too; otherwise in memory
	Witness            Witness            // nobody

	DefaultEncryption EncryptionPolicy // of rooms without a policy of their own [preferred]

	ResumeWindow time.Duration // how long a seat is kept without a connection [30 s]
	JoinTimeout  time.Duration // how long a connection may take to join or resume [15 s]
	Heartbeat    time.Duration // how often a front door checks its connections [10 s]

	DataBytes         int // of one message on a data channel; 0: Media has no data channels
	Participants      int // in one room [100]
	Viewers           int // of one room, without a seat [500]
	RequestsPerSecond int // sustained, of one session [50]
	RequestBurst      int // at once, of one session [100]
	QueuedEvents      int // that a connection may lag behind; as many again are kept for resume [1024]
	Links             int // connections at once [8192]
	WaitingLinks      int // connections that have not joined yet, at once [4096]; one address has no more than it leaves to others
}

// queuedBytes bounds the events that are kept for one session, beside their number: an offer of fifty sections has 60 KiB.
const queuedBytes = 4 << 20

func (c *Config) defaults() error {
	if c.Media == nil || c.Auth == nil || c.Directory == nil {
		return errors.New("signaling: Media, Auth and Directory must be set")
	}
	if c.Policy == nil {
		c.Policy = OpenHouse{}
	}
	if c.ICE == nil {
		c.ICE = NoICEServers{}
	}
	if c.Streams == nil {
		c.Streams = NoStreams{}
	}
	if c.Passes == nil {
		var is bool
		if c.Passes, is = c.Auth.(Passes); !is {
			c.Passes = NoPasses{}
		}
	}
	if c.Addresses == nil {
		var is bool
		if c.Addresses, is = c.Directory.(Addresses); !is {
			c.Addresses = NoAddresses{}
		}
	}
	if c.EncryptionPolicies == nil {
		var is bool
		if c.EncryptionPolicies, is = c.Directory.(EncryptionPolicies); !is {
			c.EncryptionPolicies = NewRooms(nil, nil)
		}
	}
	if c.Accounts == nil {
		c.Accounts = NoAccounts{}
	}
	if c.DefaultEncryption.Level == "" {
		c.DefaultEncryption.Level = wire.EncryptionPreferred
	}
	if c.DefaultEncryption.rank() < 0 {
		return errors.New("signaling: DefaultEncryption is invalid")
	}
	for _, d := range []struct {
		field *time.Duration
		value time.Duration
	}{{&c.ResumeWindow, 30 * time.Second}, {&c.JoinTimeout, 15 * time.Second}, {&c.Heartbeat, 10 * time.Second}} {
		if *d.field == 0 {
			*d.field = d.value
		}
	}
	for _, n := range []struct {
		field *int
		value int
	}{
		{&c.Participants, 100},
		{&c.Viewers, 500},
		{&c.RequestsPerSecond, 50},
		{&c.RequestBurst, 100},
		{&c.QueuedEvents, 1024},
		{&c.Links, 8192},
		{&c.WaitingLinks, 4096},
	} {
		if *n.field == 0 {
			*n.field = n.value
		}
	}
	return nil
}

func (c *Config) limits() wire.Limits {
	return wire.Limits{
		FrameBytes: wire.MaxFrameBytes, ChatBytes: wire.MaxChatBytes, NameChars: wire.MaxNameChars,
		RequestsPerSecond: c.RequestsPerSecond, RequestBurst: c.RequestBurst, QueuedEvents: c.QueuedEvents,
		Participants: c.Participants, Publications: wire.MaxPublications, DataBytes: c.DataBytes,
	}
}

func refuse(code wire.Code, message, hint string) *wire.Error {
	return &wire.Error{Code: code, Message: message, Hint: hint}
}

// public returns what a client may see of an error. What is not meant for clients is logged.
func (s *Service) public(err error, doing string) *wire.Error {
	var e *wire.Error
	if errors.As(err, &e) {
		return e
	}
	s.log.Error("signaling: "+doing+" failed", slog.Any("error", err))
	return refuse(wire.Internal, "the server could not "+doing, "try again; if the error persists, contact the server's operator")
}
