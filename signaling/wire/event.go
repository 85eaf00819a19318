package wire

// Offer is an SDP offer from the server. The server sends the next one only after the answer.
type Offer struct {
	// Offer version, to be repeated in the answer.
	Number int `json:"number"`
	// The SDP for setRemoteDescription.
	SDP string `json:"sdp"`
	// The purpose of each m-section, in SDP order.
	Sections []OfferSection `json:"sections"`
	// In a cluster, with new ICE credentials: the servers to set before the offer is applied.
	ICEServers []ICEServer `json:"iceServers,omitempty"`
}

// OfferSection describes the purpose of one m-section.
type OfferSection struct {
	// The mid, as in RTCRtpTransceiver.mid.
	MID string `json:"mid"`
	// The source that the client should send on this m-section; omitted if it does not send here.
	Source Source `json:"source,omitempty"`
	// Id of the track that the client sends on this m-section; omitted for slots and unused
	// m-sections.
	Track string `json:"track,omitempty"`
	// Whether this is the m-section for data channels.
	Data bool `json:"data,omitempty"`
}

// Slots maps the m-sections on which the server sends to tracks. Every event lists all slots.
type Slots struct {
	Slots []Slot `json:"slots"`
}

// Slot binds an m-section on which the server sends to a track.
type Slot struct {
	// The mid of the m-section.
	MID string `json:"mid"`
	// Track id; "" while the slot is free.
	Track string `json:"track"`
	// Participant id of the track's publisher; "" while the slot is free.
	Participant string `json:"participant"`
}

// Demand reports how many layers of a published track the subscribers can use. The client need not
// encode the higher ones. Until the first such event, all layers are needed, without a limit.
type Demand struct {
	// Id of one of the client's tracks.
	Track string `json:"track"`
	// Number of layers, counted from the lowest; at least 1.
	Layers int `json:"layers"`
	// The bit/s that suit the link of a camera's only viewer. Each layer above the full ones should
	// stay within them. Absent if there is no limit.
	MaxBitrate int `json:"maxBitrate,omitempty"`
	// Number of layers, counted from the lowest, that fit that link and keep their bitrate and size. It
	// is at least 1 if there is a limit.
	FullLayers int `json:"fullLayers,omitempty"`
}

// Quality reports changes in reception quality: at the server for the client's own tracks, at the
// client for subscribed tracks. A track's initial grade is good.
type Quality struct {
	// The tracks whose grade has changed.
	Tracks []TrackQuality `json:"tracks"`
}

// TrackQuality is the reception quality of one track.
type TrackQuality struct {
	// Track id.
	Track string `json:"track"`
	Grade Grade  `json:"grade"`
}

// DataClosed reports that the server has closed or refused one of the client's data channels, or
// has lost all of them.
type DataClosed struct {
	// The channel's label; "" for the reason moved, which affects all channels.
	Label string `json:"label"`
	// Participant id of the channel's sender, which is the client itself for a channel that it
	// opened; "" for the reason moved. If a receiver was too slow, the sender is notified too, and
	// this field then names the receiver.
	From   string     `json:"from"`
	Reason DataReason `json:"reason"`
	// With the reason moved: the channels continue on a restarted SCTP association, and messages may
	// have been lost.
	Restarted bool `json:"restarted,omitempty"`
}

// Media reports the state of the client's media transport, as seen by the server.
type Media struct {
	State MediaState `json:"state"`
}

// Joined reports that another participant has joined.
type Joined struct {
	Participant Participant `json:"participant"`
	// Whether the participant is a telephone that continues its call under a new id.
	Resumed bool `json:"resumed,omitempty"`
	// Whether the participant comes from a breakout room or from the main room.
	Moved bool `json:"moved,omitempty"`
}

// Left reports that a participant has left. All of the participant's tracks have ended.
type Left struct {
	// Participant id.
	Participant string     `json:"participant"`
	Reason      LeftReason `json:"reason"`
	// Whether the participant is a connector whose work another one continues, under a new id.
	Replaced bool `json:"replaced,omitempty"`
	// Whether the participant is a telephone whose call is about to continue under a new id.
	Resuming bool `json:"resuming,omitempty"`
	// With the reason removed: whether a host has sent this guest of the stage back to the audience.
	SentBack bool `json:"sentBack,omitempty"`
}

// Updated reports the new state of a participant, possibly the client itself, after a change that
// has no event of its own.
type Updated struct {
	Participant Participant `json:"participant"`
}

// TrackAdded reports that a participant, possibly the client itself, has published a track.
type TrackAdded struct {
	// Participant id.
	Participant string `json:"participant"`
	Track       Track  `json:"track"`
}

// TrackRemoved reports that a track has ended. Slots that carried it are free.
type TrackRemoved struct {
	// Participant id.
	Participant string `json:"participant"`
	// Track id.
	Track string `json:"track"`
}

// TrackMuted reports that a track was muted or unmuted.
type TrackMuted struct {
	// Participant id of the owner.
	Participant string `json:"participant"`
	// Track id.
	Track string `json:"track"`
	Muted bool   `json:"muted"`
	// Participant id of the owner or host who made the change; "" for the administrator or a rule.
	By string `json:"by"`
}

// TrackLive reports that the server has received the first packet of a track.
type TrackLive struct {
	// Participant id of the owner.
	Participant string `json:"participant"`
	// Track id.
	Track string `json:"track"`
}

// Speaker reports the active speaker.
type Speaker struct {
	// Participant id; "" if there is no active speaker.
	Participant string `json:"participant"`
}

// Recording reports that a recording has started or ended.
type Recording struct {
	Recording RecordingState `json:"recording"`
	// The recording was stopped because the host that started it was removed or revoked.
	StarterRemoved bool `json:"starterRemoved,omitempty"`
}

// RecordingState is the recording status of a meeting. Clients must show an indicator while it is
// active.
type RecordingState struct {
	Active bool `json:"active"`
	// Start time in Unix milliseconds; 0 if no recording was started.
	Since int64 `json:"since"`
	// Participant id of the host who started it; "" for the administrator.
	By string `json:"by"`
	// Why the recording ended; omitted while it is active or if none was started.
	Ended RecordingEnd `json:"ended,omitempty"`
}

// Unrecorded lists all tracks that the active recording is missing now, because their media is
// still encrypted, is damaged or does not arrive. Hosts only. The end of the recording empties the list.
type Unrecorded struct {
	Tracks []UnrecordedTrack `json:"tracks"`
	// Whether the recording may have gaps, because the recording connector gets no new keys.
	Connector bool `json:"connector,omitempty"`
}

// UnrecordedTrack is a track that is not being recorded.
type UnrecordedTrack struct {
	// Track id.
	Track string `json:"track"`
	// Participant id of the publisher, who may be in another breakout room.
	Participant string `json:"participant"`
	// The publisher's display name.
	Name   string `json:"name"`
	Source Source `json:"source"`
}

// Removed reports that the client was removed from the meeting. The WebSocket then closes with code
// 4003.
type Removed struct {
	Reason RemovedReason `json:"reason"`
	// With the reason admin, why the client's credential ended, if it did: account-ended,
	// device-wiped, signed-out, revoked, links-reset or membership-ended. With the reason room_closed,
	// link-replaced if the room has a new link.
	Cause string `json:"cause,omitempty"`
}

// Closing reports that the server is shutting down. The WebSocket then closes with code 1001. The
// session cannot be resumed; join again.
type Closing struct {
	// Human-readable reason.
	Reason string `json:"reason"`
	// Milliseconds to wait before reconnecting.
	RetryAfterMs int `json:"retryAfterMs"`
}

// Participant is one entry in a room's roster.
type Participant struct {
	ID     string  `json:"id"`
	Name   string  `json:"name"`
	Role   Role    `json:"role"`
	Tracks []Track `json:"tracks"`
	// False while the participant is disconnected and the session can still be resumed.
	Connected bool `json:"connected"`
	// Whether this entry represents the viewers of the broadcast. It exists while there are
	// viewers.
	Broadcast bool `json:"broadcast,omitempty"`
	// For the entry of a broadcast, the number of viewers whose media has connected. It lags by a second,
	// and by one more for every 100 participants.
	Viewers int `json:"viewers,omitempty"`
	// For the entry of a viewer link, why it admits no new viewers; omitted if it does.
	ClosedBy LinkClosure `json:"closedBy,omitempty"`
	// Kind of connector, if this entry is one: a service that a host admitted to the meeting's keys.
	// A "recorder" is listed in every breakout room and cannot be moderated. A "telephone" is
	// otherwise an ordinary participant.
	Connector string `json:"connector,omitempty"`
	// Where the meeting is streamed to, if this entry is a stream out. Its connector is "streaming",
	// or it is a broadcast if it receives plaintext.
	Destination string `json:"destination,omitempty"`
	// Whether the participant is a caller of a SIP gateway.
	Telephone bool `json:"telephone,omitempty"`
	// Whether the participant is a WHIP or RTMP publisher, which cannot be asked to unmute.
	Encoder bool `json:"encoder,omitempty"`
	// Whether the caller has proved the password of a SIP account, whose name an administrator has set.
	// The name of any other caller is a claim.
	Authenticated bool `json:"authenticated,omitempty"`
	// The video of a caller that has offered or accepted any.
	Video *CallerVideo `json:"video,omitempty"`
	// State of the participant's data channels; omitted if there are none.
	Data DataState `json:"data,omitempty"`
	// Time at which the hand was raised, in Unix milliseconds; omitted while it is down. Values are
	// unique and give the speaking order.
	Hand int64 `json:"hand,omitempty"`
	// Whether a host has set the name.
	NameAssigned bool `json:"nameAssigned,omitempty"`
	// Whether a host has spotlighted the participant.
	Spotlight bool `json:"spotlight,omitempty"`
	// Whether a host has disabled the participant's chat. In a meeting of more than 100, only the
	// participant itself gets an update if a rule of the room changes this.
	Quiet bool `json:"quiet,omitempty"`
	// The participant's own rules, which replace those of the room.
	Rules *Rules `json:"rules,omitempty"`
	// Whether the participant sends nothing because it has not agreed to weaker protection.
	Withheld bool `json:"withheld,omitempty"`
	// For a captions connector whose recognizer has a problem: "slow" or "unavailable".
	Recognizer string `json:"recognizer,omitempty"`
	// Time since which the participant saves the chat to a space, in Unix milliseconds.
	ArchivesSince int64 `json:"archivesSince,omitempty"`
	// The callMember of the join request. It is not verified.
	CallMember string `json:"callMember,omitempty"`
	// Languages of the captions that the participant sends.
	Captions []string `json:"captions,omitempty"`
	// Whether its captions do not reach the viewers of an encrypted link, because its client is older.
	LacksViewerCaptions bool `json:"lacksViewerCaptions,omitempty"`
	// Whether the participant has subscribed to captions. For a broadcast, whether any viewer has.
	ReadsCaptions bool `json:"readsCaptions,omitempty"`
	// Email domain of the participant's account; omitted for guests.
	Domain string `json:"domain,omitempty"`
	// Whether the participant is a signed-in user of the room's organization. A bot is not.
	Colleague bool `json:"colleague,omitempty"`
	// In the room of a space: the participant is not signed in as one of its members.
	NonMember bool `json:"nonMember,omitempty"`
	// Whether the participant is a viewer whom a host has invited to the stage.
	OnStage bool `json:"onStage,omitempty"`
	// Whether the client has declared the feature "av1".
	DecodesAV1 bool `json:"decodesAv1,omitempty"`
	// Application-defined metadata from the join token.
	Metadata string `json:"metadata,omitempty"`
	// The user's ID in the application that signed the join token.
	Subject string `json:"subject,omitempty"`
}

// Track is a published audio or video track.
type Track struct {
	ID     string `json:"id"`
	Source Source `json:"source"`
	Kind   Kind   `json:"kind"`
	// "opus", "vp8", "vp9", "h264" or "av1".
	Codec     string `json:"codec"`
	Muted     bool   `json:"muted"`
	Simulcast bool   `json:"simulcast"`
	// Whether the server has received a packet of the track.
	Live bool `json:"live"`
	// Whether the publisher declared the track end-to-end encrypted.
	Encrypted bool `json:"encrypted,omitempty"`
}

// Role determines a participant's permissions.
type Role string

// The roles.
const (
	RoleHost        Role = "host"
	RoleParticipant Role = "participant"
	RoleCaptioner   Role = "captioner" // a participant who may send captions
)

// Values returns the known roles.
func (Role) Values() []string {
	return []string{string(RoleHost), string(RoleParticipant), string(RoleCaptioner)}
}

// Kind is the kind of media.
type Kind string

// The kinds of media.
const (
	KindAudio Kind = "audio"
	KindVideo Kind = "video"
)

// Values returns the known kinds.
func (Kind) Values() []string { return []string{string(KindAudio), string(KindVideo)} }

// MediaState is the state of a media transport.
type MediaState string

// The states of a media transport.
const (
	MediaConnecting   MediaState = "connecting"
	MediaConnected    MediaState = "connected"
	MediaDisconnected MediaState = "disconnected"
	MediaFailed       MediaState = "failed"
	MediaClosed       MediaState = "closed"
)

// Values returns the known states.
func (MediaState) Values() []string {
	return []string{string(MediaConnecting), string(MediaConnected), string(MediaDisconnected), string(MediaFailed), string(MediaClosed)}
}

// Grade is a level of reception quality.
type Grade string

// The grades.
const (
	GradeGood Grade = "good"
	GradeFair Grade = "fair" // noticeably degraded
	GradePoor Grade = "poor" // severely degraded
)

// Values returns the known grades.
func (Grade) Values() []string {
	return []string{string(GradeGood), string(GradeFair), string(GradePoor)}
}

// DataState is the state of a participant's data channels.
type DataState string

// The states of data channels.
const (
	DataOpen  DataState = "open"
	DataMuted DataState = "muted" // muted by a host: messages are not forwarded
)

// Values returns the known states.
func (DataState) Values() []string { return []string{string(DataOpen), string(DataMuted)} }

// DataReason is the reason why the server closed a data channel.
type DataReason string

// The reasons to close a data channel.
const (
	DataSlow     DataReason = "slow"      // the receiver did not read its messages in time
	DataTooMany  DataReason = "too-many"  // the client has reached its channel limit
	DataRefused  DataReason = "refused"   // the label or protocol is too long or is not valid text
	DataTooLarge DataReason = "too-large" // a message exceeded the size limit
	DataMoved    DataReason = "moved"     // the meeting moved to another server
	DataEvicted  DataReason = "evicted"   // the server is short of memory, and all channels have ended
)

// Values returns the known reasons.
func (DataReason) Values() []string {
	return []string{string(DataSlow), string(DataTooMany), string(DataRefused), string(DataTooLarge), string(DataMoved), string(DataEvicted)}
}

// LeftReason is the reason why a participant left.
type LeftReason string

// The reasons for leaving.
const (
	LeftLeave   LeftReason = "leave"   // sent leave, or closed the peer connection
	LeftExpired LeftReason = "expired" // disconnected and did not resume in time
	LeftRemoved LeftReason = "removed" // removed by a host or an administrator, or its access has ended
	LeftError   LeftReason = "error"   // the server ended the session because of an error
	LeftMoved   LeftReason = "moved"   // moved to another breakout room or to the main room
)

// Values returns the known reasons.
func (LeftReason) Values() []string {
	return []string{string(LeftLeave), string(LeftExpired), string(LeftRemoved), string(LeftError), string(LeftMoved)}
}

// RemovedReason is the reason why the client was removed.
type RemovedReason string

// The reasons for removal.
const (
	RemovedByHost  RemovedReason = "host"
	RemovedByAdmin RemovedReason = "admin"
	RemovedClosed  RemovedReason = "room_closed"
	RemovedEnded   RemovedReason = "ended" // a host ended the meeting for all participants
)

// Values returns the known reasons.
func (RemovedReason) Values() []string {
	return []string{string(RemovedByHost), string(RemovedByAdmin), string(RemovedClosed), string(RemovedEnded)}
}

// RecordingEnd is the reason why a recording ended.
type RecordingEnd string

// The reasons for the end of a recording.
const (
	RecordingStopped RecordingEnd = "stopped" // stopped by a host or the administrator
	RecordingFull    RecordingEnd = "full"    // the storage limit was reached or the disk is full
	RecordingFailed  RecordingEnd = "failed"  // writing failed, or the meeting moved to another server
)

// Values returns the known reasons.
func (RecordingEnd) Values() []string {
	return []string{string(RecordingStopped), string(RecordingFull), string(RecordingFailed)}
}

// Kind implements Event.
func (*Offer) Kind() string { return "offer" }

// Kind implements Event.
func (*Slots) Kind() string { return "slots" }

// Kind implements Event.
func (*Demand) Kind() string { return "demand" }

// Kind implements Event.
func (*Quality) Kind() string { return "quality" }

// Kind implements Event.
func (*DataClosed) Kind() string { return "dataClosed" }

// Kind implements Event.
func (*Media) Kind() string { return "media" }

// Kind implements Event.
func (*Joined) Kind() string { return "joined" }

// Kind implements Event.
func (*Left) Kind() string { return "left" }

// Kind implements Event.
func (*Updated) Kind() string { return "updated" }

// Kind implements Event.
func (*TrackAdded) Kind() string { return "trackAdded" }

// Kind implements Event.
func (*TrackRemoved) Kind() string { return "trackRemoved" }

// Kind implements Event.
func (*TrackMuted) Kind() string { return "trackMuted" }

// Kind implements Event.
func (*TrackLive) Kind() string { return "trackLive" }

// Kind implements Event.
func (*Speaker) Kind() string { return "speaker" }

// Kind implements Event.
func (*Recording) Kind() string { return "recording" }

// Kind implements Event.
func (*Unrecorded) Kind() string { return "unrecorded" }

// Kind implements Event.
func (*Removed) Kind() string { return "removed" }

// Kind implements Event.
func (*Closing) Kind() string { return "closing" }

func (*Offer) event()        {}
func (*Slots) event()        {}
func (*Demand) event()       {}
func (*Quality) event()      {}
func (*DataClosed) event()   {}
func (*Media) event()        {}
func (*Joined) event()       {}
func (*Left) event()         {}
func (*Updated) event()      {}
func (*TrackAdded) event()   {}
func (*TrackRemoved) event() {}
func (*TrackMuted) event()   {}
func (*TrackLive) event()    {}
func (*Speaker) event()      {}
func (*Recording) event()    {}
func (*Unrecorded) event()   {}
func (*Removed) event()      {}
func (*Closing) event()      {}
