// Package causes lists the values of the field cause in the errors of signaling and of the HTTP APIs.
// A cause tells apart refusals that share a code, so that no client has to read the English message.
//
// To add one, declare it here with a comment that starts with its codes, and run
// "go generate ./signaling/wire". That writes the type Cause of the web client and
// docs/reference/causes.md. The web client shows the text whose key is the cause, with underscores.
//
// A cause is never renamed or reused. The constants are untyped, because the fields that carry them
// are released as strings.
package causes

// Rooms and meetings.
const (
	LinkReplaced  = "link-replaced"   // room_closed: The room has a new link.
	RoomCanceled  = "room-canceled"   // room_closed: The organizer has canceled the scheduled meeting.
	RoomSuspended = "room-suspended"  // room_closed: The account of the room's owner is disabled or deleted.
	Replaced      = "replaced"        // conflict: A later automatic rejoin has used the same rejoin token.
	E2EERequired  = "e2ee-required"   // forbidden: The meeting or the API key requires end-to-end encryption.
	E2EEZeroTrust = "e2ee-zero-trust" // forbidden: The encryption of the meeting admits no connector.
	NoViewers     = "no-viewers"      // forbidden: The organization allows no guests, and so no viewers.
	LinkClosed    = "link-closed"     // room_locked: A participant was removed, so the viewer link admits no new viewers.
)

// Requests during a meeting.
const (
	ParticipantGone = "participant-gone"  // not_found: The participant is no longer in the meeting.
	BreakoutClosed  = "breakout-closed"   // not_found, conflict: The breakout rooms have closed.
	BreakoutsOpen   = "breakouts-open"    // conflict: Breakout rooms are open already.
	ChatDisabled    = "chat-disabled"     // forbidden: A host has disabled the participant's chat.
	HostRule        = "host-rule"         // forbidden: The rules of the room, or a host's rule for this participant, forbid it.
	ChatMessageGone = "chat-message-gone" // not_found: The chat message was deleted.
	PollDeleted     = "poll-deleted"      // not_found: The poll was deleted.
)

// Questions of viewers.
const (
	QuestionsOff        = "questions-off"         // forbidden: The hosts do not allow questions.
	QuestionUnreadable  = "question-unreadable"   // conflict: The question is encrypted to no host that is in the meeting.
	QuestionTooSoon     = "question-too-soon"     // rate_limited: The viewer has asked within the last 10 seconds.
	QuestionAddressRate = "question-address-rate" // rate_limited: The viewer's address has sent too many questions.
	QuestionViewerLimit = "question-viewer-limit" // too_many: The viewer has 3 unpublished questions.
	QuestionsFull       = "questions-full"        // too_many: The link has 500 questions, and the new one cannot displace any of them.
	QuestionGone        = "question-gone"         // not_found: The question was dismissed or displaced.
	PublishedLimit      = "published-limit"       // too_many: The link has 50 published questions.
	QuestionHostLimit   = "question-host-limit"   // too_many: The link has 16 hosts that read questions.
)

// Names in a meeting.
const (
	NameAssigned = "name-assigned" // forbidden: A host has set the participant's name, so only a host can change it.
	NameAttested = "name-attested" // forbidden: An account or a token fixes the participant's name.
	NameVerified = "name-verified" // conflict: A signed-in participant has the name.
)

// The stage.
const (
	InvitationEnded  = "invitation-ended"  // not_found: The invitation to the stage has ended or was used.
	ViewerGone       = "viewer-gone"       // not_found: The viewer is no longer watching.
	StageFull        = "stage-full"        // too_many: The stage has 32 guests and invitations.
	StageUnavailable = "stage-unavailable" // conflict: The nodes of the cluster have different versions, or this site is cut off.
	StageHistory     = "stage-history"     // conflict: The chat history stays hidden, because a viewer has been on the stage of this meeting.
)

// Scheduled meetings.
const (
	MeetingInPast = "meeting-in-past" // bad_request: The meeting, or the last one of its series, would be over.
	MeetingTooFar = "meeting-too-far" // bad_request: The meeting, or the end of its series, is more than 400 days ahead.
	SeriesEmpty   = "series-empty"    // bad_request: The series would end before its first meeting.
)

// Rooms of applications.
const (
	ApplicationOnly  = "application-only"  // forbidden: The room admits only the tokens of its application.
	ApplicationToken = "application-token" // unauthorized, token_expired: The application's token is not valid.
	NotPermitted     = "not-permitted"     // forbidden: The application's token does not allow this.
	KeyTelephones    = "key-telephones"    // forbidden: The API key does not allow telephones.
	RoomTelephones   = "room-telephones"   // forbidden: The room was not created with telephones.
	NoMeeting        = "no-meeting"        // conflict: A call or a code needs a running meeting, and nobody is in the room.
	CallIDUsed       = "call-id-used"      // conflict: The meeting has another call with this ID.
	CallLimit        = "call-limit"        // conflict, too_many: The meeting has reached a limit on its calls and codes.
	NoGateway        = "no-gateway"        // unavailable: No SIP gateway that serves applications is connected.
)

// Credentials that have ended. The values are those of grant.Cause.
const (
	Revoked         = "revoked"          // removed: The credential, or one from which it derives, was revoked.
	AccountEnded    = "account-ended"    // removed: The account was disabled or deleted.
	DeviceWiped     = "device-wiped"     // removed: The device was wiped.
	SignedOut       = "signed-out"       // removed: The device was signed out.
	LinksReset      = "links-reset"      // removed: The room's links were reset.
	MembershipEnded = "membership-ended" // removed: The user is no longer a member of the space that owns the room.
)

// Messaging.
const (
	ContactRule     = "contact-rule"     // forbidden: A contact rule separates users. The subject lists their accounts, with commas between them.
	GroupsUnknown   = "groups-unknown"   // forbidden: A contact rule depends on the groups of the account in `subject`, which are not known yet. Repeat the request later.
	ExternalBlocked = "external-blocked" // forbidden: The field `subject` names two organizations, and the first allows no communication with the second.
	ReturnDeferred  = "return-deferred"  // not_found: The account is active again, but a contact rule keeps it from returning to the space.
	CallActive      = "call-active"      // conflict: The caller cannot delete the card of a call during the call.
	TooManyMembers  = "too-many-members" // too_large: The space would have more members than its limit.
)

// Accounts.
const (
	PasswordUnchanged = "password-unchanged" // password_weak: The new password is the current one.
)

// The appliance.
const (
	Misdirected         = "misdirected"          // misdirected, unauthorized: Accounts are served at another address, which is the subject.
	DatabaseUnavailable = "database-unavailable" // unavailable: The database cannot be reached.
)
