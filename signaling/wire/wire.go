// Package wire defines version 1 of Sotto's signaling protocol: JSON text frames over a WebSocket,
// and the JSON bodies of the related HTTP calls.
//
// Servers use Decode, EncodeReply and EncodeEvent; clients use EncodeRequest and DecodeServer. The
// TypeScript types (web/src/lib/wire.ts) are generated from this package, and docs/reference/signaling.md
// specifies the protocol.
//
// Guarantees:
//   - A decoded request has all required fields, with the right types, within their limits and with
//     known enumeration values. An error names the offending field.
//   - Unknown fields are ignored, so that a newer client works with an older server.
package wire

//go:generate go run ./tsgen -o ../../web/src/lib/wire.ts -causes ../../docs/reference/causes.md

// Version is the protocol version that join and resume must specify.
const Version = 1

// Subprotocol is the WebSocket subprotocol of this protocol (RFC 6455 §1.9).
const Subprotocol = "sotto.v1"

// KeepaliveSubprotocol, offered in addition to Subprotocol, asks a cluster node for keepalive frames.
const KeepaliveSubprotocol = "sotto.keepalive"

// TransferSubprotocol, offered in addition to Subprotocol, asks for a notice before each large frame.
const TransferSubprotocol = "sotto.transfer"

// Fixed limits of protocol version 1. Limits has those that depend on the server.
const (
	MaxFrameBytes   = 64 << 10 // one frame from a client; an SDP answer is the largest
	MaxChatBytes    = 2 << 10
	MaxNameChars    = 64
	MaxPublications = 8       // tracks of one participant
	MaxTracks       = 64      // track ids in one request
	MaxPixels       = 1 << 14 // width or height of a view
	MaxSafeInteger  = 1<<53 - 1
)

// WebSocket close codes (RFC 6455 §7.4) that this protocol uses.
const (
	CloseNormal    = 1000 // after leave
	CloseGoingAway = 1001 // the server is shutting down; preceded by the closing event
	CloseViolation = 1008 // too many malformed or refused requests, or the join timed out
	CloseTooBig    = 1009 // a frame far exceeded the size limit
	CloseTakenOver = 4001 // another connection resumed this session; do not reconnect
	CloseSlow      = 4002 // the client read too slowly; resume
	CloseRemoved   = 4003 // removed, or the meeting was ended or the room closed; preceded by the removed event
	CloseExpired   = 4004 // the session ended on the server; join again
	CloseMoved     = 4005 // the meeting moved to another server; resume or knock again at once
)

// Request is a message from a client: one of the types of Requests.
type Request interface {
	// Kind returns the message type, such as "join".
	Kind() string
}

// Reply is the server's response to one request: one of the types of Replies.
type Reply interface {
	// Kind returns the message type, such as "join.ok".
	Kind() string
	reply()
}

// Event is an unsolicited message from the server: one of the types of Events.
type Event interface {
	// Kind returns the message type, such as "offer".
	Kind() string
	event()
}

// Requests returns one empty value of each request type, in the order of the documentation.
func Requests() []Request {
	return []Request{
		&Join{}, &Resume{}, &Knock{}, &Publish{}, &Unpublish{}, &Subscribe{}, &Unsubscribe{}, &View{}, &Data{}, &Answer{}, &Mute{}, &Moderate{},
		&Admit{}, &SetDoor{}, &SetGuard{}, &SetMetadata{}, &BreakoutOpen{}, &BreakoutClose{}, &BreakoutMove{}, &RecordStart{}, &RecordStop{}, &RecordKey{}, &Chat{},
		&ChatEdit{}, &ChatDelete{}, &History{}, &Hand{}, &React{}, &Rename{}, &Caption{}, &Captions{}, &OwnCaptions{}, &Restart{}, &Leave{}, &EndMeeting{}, &Ping{},
		&SetEncryption{}, &E2EEKey{}, &E2EECommit{}, &E2EEReady{}, &E2EEReset{}, &E2EEAlarm{}, &Withhold{}, &Archive{}, &Dial{}, &CancelDial{},
		&ListenDial{}, &TelephoneCommand{}, &TelephoneVideo{}, &ViewerLink{}, &Stage{}, &PollCreate{}, &PollVote{}, &PollEnd{}, &PollList{},
		&WhiteboardRead{}, &WhiteboardWrite{}, &Attendance{},
		&QuestionsKey{}, &QuestionsGrant{}, &QuestionsAllow{}, &QuestionsList{}, &QuestionsRead{}, &QuestionsShare{}, &QuestionsPublish{}, &QuestionsDismiss{}, &QuestionsPublished{},
		&SetRules{}, &DeclineUnmute{},
		&CaptionerQuery{}, &CaptionerStart{}, &CaptionerReport{},
	}
}

// Replies returns one empty value of each reply type.
func Replies() []Reply {
	return []Reply{
		&JoinOK{}, &ResumeOK{}, &KnockOK{}, &PublishOK{}, &UnpublishOK{}, &SubscribeOK{}, &UnsubscribeOK{}, &ViewOK{}, &DataOK{}, &AnswerOK{},
		&MuteOK{}, &ModerateOK{}, &AdmitOK{}, &SetDoorOK{}, &SetGuardOK{}, &SetMetadataOK{}, &BreakoutOpenOK{}, &BreakoutCloseOK{}, &BreakoutMoveOK{}, &RecordStartOK{}, &RecordStopOK{}, &RecordKeyOK{}, &ChatOK{},
		&ChatEditOK{}, &ChatDeleteOK{}, &HistoryOK{}, &HandOK{}, &ReactOK{}, &RenameOK{}, &CaptionOK{}, &CaptionsOK{}, &OwnCaptionsOK{}, &RestartOK{}, &LeaveOK{}, &EndMeetingOK{}, &PingOK{}, &Failure{},
		&SetEncryptionOK{}, &E2EEKeyOK{}, &E2EECommitOK{}, &E2EEReadyOK{}, &E2EEResetOK{}, &E2EEAlarmOK{}, &WithholdOK{}, &ArchiveOK{}, &DialOK{}, &CancelDialOK{},
		&ListenDialOK{}, &TelephoneCommandOK{}, &TelephoneVideoOK{}, &ViewerLinkOK{}, &StageOK{}, &PollCreateOK{}, &PollVoteOK{}, &PollEndOK{}, &PollListOK{},
		&WhiteboardReadOK{}, &WhiteboardWriteOK{}, &AttendanceOK{},
		&QuestionsKeyOK{}, &QuestionsGrantOK{}, &QuestionsAllowOK{}, &QuestionsListOK{}, &QuestionsReadOK{}, &QuestionsShareOK{}, &QuestionsPublishOK{}, &QuestionsDismissOK{}, &QuestionsPublishedOK{},
		&SetRulesOK{}, &DeclineUnmuteOK{},
		&CaptionerQueryOK{}, &CaptionerStartOK{}, &CaptionerReportOK{},
	}
}

// Events returns one empty value of each event type.
func Events() []Event {
	return []Event{
		&Offer{}, &Slots{}, &Demand{}, &Quality{}, &DataClosed{}, &Media{}, &Joined{}, &Left{}, &Updated{}, &TrackAdded{}, &TrackRemoved{}, &TrackMuted{},
		&TrackLive{}, &Speaker{}, &Recording{}, &Unrecorded{}, &ChatLine{}, &Removed{}, &Closing{}, &Canceled{},
		&Lobby{}, &Knocked{}, &KnockOver{}, &DoorChanged{}, &GuardChanged{}, &MetadataChanged{}, &ChatEdited{}, &ChatDeleted{}, &Reaction{}, &RoleChanged{}, &CaptionLine{}, &Breakouts{}, &BreakoutMemberChanged{}, &Moved{},
		&EncryptionChanged{}, &E2EETask{}, &E2EECommitted{}, &E2EEWelcome{}, &E2EEExcluded{}, &CallChanged{}, &StageChanged{}, &StageRejoin{},
		&PollCreated{}, &PollVoted{}, &PollEnded{}, &WhiteboardChanged{}, &Queued{}, &Roster{}, &QuestionsChanged{}, &QuestionPublished{},
		&RulesChanged{}, &UnmuteAsked{},
	}
}
