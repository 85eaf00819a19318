package admin

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// ErrNotFound is what implementations wrap when a room or a participant is
// not there.
var ErrNotFound = errors.New("not found")

// Conference is a meeting that goes on.
type Conference struct {
	Room         string            `json:"room" doc:"Room ID, as in the meeting link. A caller without meetings:create gets the reference instead." example:"k3j5d-aaq2w-m7x4c-pz6tn-bbhe2a"`
	Reference    string            `json:"reference,omitempty" doc:"Names the room in logs, and does not admit to it. Every parameter room accepts it."`
	Title        string            `json:"title,omitempty" doc:"Title of the meeting that is scheduled in the room; omitted for the room of another organization, and while the database is unavailable."`
	Recording    bool              `json:"recording,omitempty" doc:"The meeting is being recorded."`
	Participants []Participant     `json:"participants" nullable:"false"`
	Encryption   MeetingEncryption `json:"encryption,omitzero" required:"false"`
	Node         string            `json:"node,omitempty" doc:"In a cluster, the node that owns the meeting."`
	Standby      string            `json:"standby,omitempty" doc:"In a cluster, the node that takes the meeting over if its owner fails; omitted if there is none."`
}

// Participant is somebody in a meeting.
type Participant struct {
	ID        string    `json:"id"`
	Name      string    `json:"name" doc:"Display name as supplied by the participant; not verified."`
	Role      string    `json:"role" enum:"host,participant"`
	Connected bool      `json:"connected" doc:"False while the session is waiting for the client to reconnect."`
	Client    string    `json:"client" doc:"Client software, as reported by the client."`
	Remote    string    `json:"remote" doc:"Remote address of the most recent connection."`
	Joined    time.Time `json:"joined"`
	Tracks    []Track   `json:"tracks" nullable:"false"`
	Media     Media     `json:"media"`
	Telephone bool      `json:"telephone,omitempty" doc:"The participant is a caller of a SIP gateway."`
	Account   string    `json:"account,omitempty" doc:"ID of the account with which the participant is signed in."`
	Guest     bool      `json:"guest,omitempty" doc:"The participant is a person whom neither an account nor an application has identified."`
}

// Media is how a participant's one media session fares.
type Media struct {
	State            string  `json:"state" enum:"none,connecting,connected,disconnected,failed,closed"`
	Cipher           string  `json:"cipher" doc:"SRTP protection profile; empty before the handshake."`
	RoundTripSeconds float64 `json:"roundTripSeconds" doc:"Round-trip time; 0 until it has been measured."`
	Slots            []Slot  `json:"slots" nullable:"false" doc:"Slots in which the participant receives tracks."`
	Node             string  `json:"node,omitempty" doc:"In a cluster, the node that serves the participant's media."`
}

// Slot is one stream to a participant.
type Slot struct {
	MID     string `json:"mid"`
	Track   string `json:"track"`
	Packets uint32 `json:"packets"`
	Lost    int32  `json:"lost" doc:"Packets lost, as reported by the receiver. Duplicates can make it negative."`
	Sends   *Sent  `json:"sends,omitempty" doc:"The layer being forwarded, for a video track."`
}

// Sent says which of a picture's layers are sent.
type Sent struct {
	Stream   int `json:"stream" doc:"Index into the track's layers."`
	Spatial  int `json:"spatial" doc:"Highest spatial layer forwarded from that stream, counted from 0."`
	Temporal int `json:"temporal" doc:"Highest temporal layer forwarded from that stream, counted from 0."`
}

// Track is something a participant publishes.
type Track struct {
	ID     string `json:"id"`
	Source string `json:"source" enum:"microphone,camera,screen,screen-audio"`
	Codec  string `json:"codec"`
	Muted  bool   `json:"muted"`

	Live      bool    `json:"live" doc:"Whether a packet has been received."`
	Receivers int     `json:"receivers"`
	Packets   uint64  `json:"packets" doc:"Packets received from the participant."`
	Bytes     uint64  `json:"bytes"`
	Forwarded uint64  `json:"forwarded" doc:"Packets forwarded, summed over all subscribers."`
	Layers    []Layer `json:"layers" nullable:"false" doc:"Simulcast layers, lowest resolution first."`
}

// Layer is one stream of a track.
type Layer struct {
	RID      string `json:"rid"`
	Packets  uint64 `json:"packets"`
	Bytes    uint64 `json:"bytes"`
	Spatial  int    `json:"spatial" doc:"Number of spatial layers in the stream: 1 without spatial scalability, 0 for audio or while unknown."`
	Temporal int    `json:"temporal" doc:"Number of temporal layers in the stream: 1 without temporal scalability, 0 for audio or while unknown."`
	Width    int    `json:"width" doc:"Width of the largest frames in pixels; 0 until a key frame has provided it."`
	Height   int    `json:"height"`
}

// Meeting is a room that somebody may now join.
type Meeting struct {
	Room      string `json:"room"`
	URL       string `json:"url" doc:"Meeting link to share with participants."`
	HostToken string `json:"hostToken" doc:"Grants the host role in the room. Keep it secret."`

	Encryption string `json:"encryption,omitempty" enum:"off,preferred,required,zero-trust" doc:"End-to-end encryption policy of the room."`
	Guarded    bool   `json:"guarded,omitempty" doc:"Whether only a host can make a meeting fall back to hop-by-hop encryption."`
}

// Grant says what a join token allows.
type Grant struct {
	Name     string // empty: the one that its holder gives
	Role     string // host or participant
	Metadata string // for the programs in the meeting; may be empty
}

// OpenerGrant says what a token for opening meetings allows.
type OpenerGrant struct {
	Name     string // in the list of grants
	Lifetime time.Duration
}

// StreamGrant says what a token for a stream allows.
type StreamGrant struct {
	Watch    bool   // or else publish
	Name     string // of who publishes; empty: the one that its holder gives
	Lifetime time.Duration
}

// IssuedStream is a token for a stream, and where to use it.
type IssuedStream struct {
	Issued
	URL  string `json:"url" doc:"WHIP or WHEP endpoint. Send the token as a bearer token."`
	Link string `json:"link,omitempty" doc:"For a viewer token, the link that opens the broadcast in a browser."`
}

// Issued is a token that has been made.
type Issued struct {
	Token     string    `json:"token"`
	ExpiresAt time.Time `json:"expiresAt"`
}

// None shows nothing and makes nothing: a node without meetings.
type None struct{}

// Conferences returns none.
func (None) Conferences(context.Context) ([]Conference, error) { return nil, nil }

// Conference finds none.
func (None) Conference(context.Context, string) (Conference, error) {
	return Conference{}, ErrNotFound
}

// CloseConference finds none.
func (None) CloseConference(context.Context, string) error { return ErrNotFound }

// RemoveParticipant finds none.
func (None) RemoveParticipant(context.Context, string, string) error { return ErrNotFound }

var errNoMeetings = errors.New("admin: this node does not host meetings")

// OpenMeeting refuses.
func (None) OpenMeeting(context.Context, grant.Caller) (Meeting, error) {
	return Meeting{}, errNoMeetings
}

// JoinToken refuses.
func (None) JoinToken(context.Context, grant.Caller, string, Grant) (Issued, error) {
	return Issued{}, errNoMeetings
}

// OpenerToken refuses.
func (None) OpenerToken(context.Context, grant.Caller, OpenerGrant) (Issued, error) {
	return Issued{}, errNoMeetings
}

// StreamToken refuses.
func (None) StreamToken(context.Context, grant.Caller, string, StreamGrant) (IssuedStream, error) {
	return IssuedStream{}, errNoMeetings
}

// ResetLinks implements Tokens.
func (None) ResetLinks(context.Context, grant.Caller, string) (Meeting, error) {
	return Meeting{}, ErrNotFound
}

// EndMeeting implements Tokens.
func (None) EndMeeting(context.Context, string) error { return ErrNotFound }
