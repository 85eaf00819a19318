// Package signaling implements meetings (create, join, publish, subscribe, moderate, chat, leave)
// and the resumable protocol session that carries them (docs/reference/signaling.md).
//
// Call New first. A frontend (package ws or whip) passes client requests to the Service. The
// Service drives package sfu through Media and Endpoint, and receives its events as an
// sfu.Observer. Rosters and chat are held in memory only; Handovers copies them to other nodes.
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

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Media creates the endpoints of conferences. NodeMedia implements it.
//
// A *wire.Error from Media or Endpoint is sent to the client unchanged; any other error is logged
// and reported as internal.
type Media interface {
	MovableMedia
	// Join creates an endpoint. entryNode is the node that proxies the client's connection, or empty.
	// It waits for another node in op.Yield.
	Join(ctx context.Context, op *roomgate.Operation, conference, entryNode string, o sfu.JoinOptions) (Endpoint, error)
	// JoinOffered is for clients that offer; it returns the answer.
	JoinOffered(ctx context.Context, conference string, o sfu.OfferedJoin) (Endpoint, *sfu.Offer, error)
	// FindOverload returns the stage of overload of the node that would serve a new endpoint. ownerOnly
	// means that the endpoint cannot be on another node.
	FindOverload(ctx context.Context, conference, entryNode string, ownerOnly bool) sfu.Overload
	// GetLoad returns the load of this node.
	GetLoad() sfu.Load
}

// Endpoint is one participant's media, as in *sfu.Endpoint. It is safe for concurrent use.
//
// A method that may wait for another node takes the caller's operation, and waits in its Yield.
type Endpoint interface {
	Tracks(ctx context.Context) (map[sfu.Source]sfu.TrackID, error)
	Publish(ctx context.Context, op *roomgate.Operation, p sfu.Publish) (sfu.TrackID, error)
	Unpublish(ctx context.Context, op *roomgate.Operation, t sfu.TrackID) error
	Subscribe(ctx context.Context, op *roomgate.Operation, t []sfu.TrackID) error
	Unsubscribe(ctx context.Context, op *roomgate.Operation, t []sfu.TrackID) error
	SetViews(ctx context.Context, op *roomgate.Operation, v []sfu.View) error
	SetVideos(ctx context.Context, op *roomgate.Operation, n int) error
	SetCircle(ctx context.Context, op *roomgate.Operation, name string) error
	SetMuted(ctx context.Context, op *roomgate.Operation, t sfu.TrackID, muted bool) error
	OpenData(ctx context.Context) error
	MuteData(ctx context.Context, muted bool) error
	Answer(ctx context.Context, op *roomgate.Operation, number int, a sfu.Answer) error
	Restart(ctx context.Context, op *roomgate.Operation) error
	RestartOffered(ctx context.Context, p sfu.ICEParams) (sfu.ICEParams, error)
	Close() error
}

// Recorder records conferences. NodeMedia implements it if its node has a recorder. The start and
// the end of a recording arrive as SFU events. Errors meant for clients are a *wire.Error.
type Recorder interface {
	// StartRecording starts a recording for the participant by; "" is the administrator.
	StartRecording(ctx context.Context, conference, by string) error
	// StopRecording ends the recording, and returns when it is on disk.
	StopRecording(ctx context.Context, conference string) error
}

// Principal is a client's identity, as verified by Tokens.
type Principal struct {
	Room string
	Role wire.Role
	Name string // empty: the name in the join request
	ID   string // for logs

	Account  string // its opaque id; empty: a guest
	Domain   string // mail domain of the account; empty: a guest
	Metadata string // application data set by the token's issuer

	admitted  bool // exempt from the lobby and the lock
	pass      Pass // claims of the rejoin token
	telephone telephone

	resumption callResumption
	decodesAV1 bool // the client has declared that it decodes encrypted AV1
	wrapsV2    bool // the client can wrap keys for a viewer link of version 2

	lacksViewerCaptions bool // the client encrypts its captions only for the members

	callMember string // see wire.Join.CallMember

	resumesRecording bool // the client can bring its connector back after a reload

	application *apptoken.Session // nil unless an application signed the token; never changes

	credential credential.Credential

	// Used only during the join.
	rejoined        bool  // it presented a valid rejoin token
	presentedSerial int64 // of that token
}

// Person returns an id that is the same for all consecutive sessions of one person in the room, and
// differs between people who share a join token.
func (p Principal) Person() string { return p.pass.Holder }

// Policy authorizes requests: each method returns nil to allow one. OpenHouse implements it.
type Policy interface {
	// Open authorizes creating a meeting. authorised reports whether the caller has a valid token.
	Open(ctx context.Context, c Caller, authorised bool) error
	// Join authorizes joining a room.
	Join(ctx context.Context, p Principal) error
	// Moderate authorizes moderating other participants.
	Moderate(ctx context.Context, p Principal) error
	// Record authorizes recording the meeting.
	Record(ctx context.Context, p Principal) error
	// Data authorizes data channels. A refused participant still joins, and its limits show that it
	// has none.
	Data(ctx context.Context, p Principal) error
}

// ICEServers returns the STUN and TURN servers that a participant should use. Nil means none.
type ICEServers interface {
	For(ctx context.Context, p Principal) ([]wire.ICEServer, error)
	// ForCandidates returns the servers for an offer with these candidates, or nil if the client keeps
	// its own. It does not block.
	ForCandidates(p Principal, candidates []sfu.Candidate) []wire.ICEServer
}

// Config configures a Service. Media, Tokens and Rooms are required; the comments give the
// defaults of the other fields.
type Config struct {
	Media           Media
	Tokens          *Tokens
	Rooms           *Rooms
	Policy          Policy            // OpenHouse
	Accounts        Accounts          // none: every caller is a guest, and no organization's rules apply
	Grants          credential.Grants // none: there are no API keys or stream keys, and tokens do not end with their issuers
	Creators        CreationLog       // none: a room without a stored owner has no owner
	ICE             ICEServers        // none
	Recorder        Recorder          // none: recording is disabled
	RecordingHolder RecordingHolder   // none: a recording ends with the last participant's session
	Transcripts     Transcripts       // none: recordings have no transcript
	Connector       Connector         // none: a recording makes the meeting fall back to plaintext
	Witness         Witness           // none

	// KeepsHistory reports whether the attendance may list those who have left [always].
	KeepsHistory func() bool

	DefaultEncryption EncryptionPolicy // of rooms without a policy of their own [preferred]

	ResumeWindow time.Duration // how long a session is kept without a connection [30 s]
	JoinTimeout  time.Duration // how long a connection may take to join or resume [15 s]
	Heartbeat    time.Duration // interval at which a frontend checks its connections [10 s]

	DataBytes         int // maximum size of a data channel message; 0: Media has no data channels
	Participants      int // maximum per room [100]
	Viewers           int // maximum broadcast viewers per room [500]
	Videos            int // how many video tracks Media sends to one participant; 0: unknown
	RequestsPerSecond int // sustained rate per session [50]
	RequestBurst      int // burst per session [100]
	QueuedEvents      int // events that a connection may lag behind; as many again are kept for resume [1024]
	Links             int // maximum open connections [8192]
	WaitingLinks      int // maximum connections that have not joined, shared fairly between sources [4096]

	// Backlog bounds what the node holds for clients that do not read or acknowledge it [budget.GetBacklog].
	Backlog *budget.Budget

	// updateDoor is Rooms.updateDoor, unless a test simulates a database whose writes fail or wait.
	updateDoor func(ctx context.Context, room string, change func(*Door)) error
}

// queuedBytes bounds the events that are kept for one session, beside their number: an offer of fifty sections has 60 KiB.
const queuedBytes = 4 << 20

func (c *Config) defaults() error {
	if c.Media == nil || c.Tokens == nil || c.Rooms == nil {
		return errors.New("signaling: Media, Tokens and Rooms must be set")
	}
	if c.Backlog == nil {
		c.Backlog = budget.GetBacklog()
	}
	if c.Policy == nil {
		c.Policy = OpenHouse{}
	}
	if c.ICE == nil {
		c.ICE = NoICEServers{}
	}
	if c.updateDoor == nil {
		c.updateDoor = c.Rooms.updateDoor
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
		Participants: c.Participants, Publications: wire.MaxPublications, DataBytes: c.DataBytes, Videos: c.Videos,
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
	if errors.Is(err, context.Canceled) { // the client has left, or the server is stopping
		return refuse(wire.Unavailable, "the request to "+doing+" was canceled", "try again")
	}
	s.log.Error("signaling: "+doing+" failed", slog.Any("error", err))
	return refuse(wire.Internal, "the server could not "+doing, "try again; if the error persists, contact the server's operator")
}
