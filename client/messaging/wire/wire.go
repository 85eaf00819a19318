// Package wire defines the objects of the messaging API (docs/reference/messaging-api.md), which
// the server and the Go client share. All content in them is ciphertext.
package wire

import (
	"time"

	"github.com/sotto-edge/sotto/internal/auth/membership"
)

// BasePath is the prefix of all routes.
const BasePath = "/api/v1/messaging"

// Limits that the server enforces.
const (
	MaxMembers        = membership.MaxMembers // of a space
	MaxMemberChanges  = 1000                  // additions, and removals, of one request
	MaxMentions       = 100                   // of a message
	MaxMessageBytes   = 64 << 10              // ciphertext
	MaxTitleBytes     = 2 << 10               // ciphertext
	MaxReactionsBytes = 1 << 10               // ciphertext of one member's reactions to one message
	MaxPageSize       = 200                   // messages or spaces
	MaxPins           = 50                    // of a space
)

// Kinds of spaces.
const (
	Direct = "direct"
	Group  = "group"
)

// Roles of members, as in the KMS.
const (
	Participant = "participant"
	Moderator   = "moderator"
)

// Kinds of messages. The server writes Joined and Left, which have no content.
const (
	Text   = "text"
	Joined = "joined"
	Left   = "left"
)

// Notification settings of a member.
const (
	NotifyAll      = "all"
	NotifyMentions = "mentions"
	NotifyNone     = "none"
)

// Sealed is content encrypted under a key of a space.
type Sealed struct {
	Key  string `json:"key" maxLength:"320" doc:"URI of the KMS key."`
	Data []byte `json:"data" doc:"Nonce, ciphertext and tag."`
}

// Title is the encrypted title of a space.
type Title struct {
	Sender  string `json:"sender" doc:"Account that set the title."`
	Content Sealed `json:"content"`
}

// Space is a conversation as one of its members sees it.
type Space struct {
	ID        string    `json:"id" doc:"UUID of the KMS resource."`
	Domain    string    `json:"domain" doc:"Organization whose KMS holds the resource."`
	Kind      string    `json:"kind" enum:"direct,group"`
	Moderated bool      `json:"moderated" doc:"Only moderators change the title and the members."`
	Peer      string    `json:"peer,omitempty" doc:"The other account of a direct space."`
	Title     *Title    `json:"title,omitempty"`
	Members   int       `json:"members" doc:"Number of members."`
	External  bool      `json:"external" doc:"A member belongs to another organization."`
	Epoch     int64     `json:"epoch" doc:"Increases with each change of the members."`
	Sequence  int64     `json:"sequence" doc:"Sequence number of the last message."`
	Version   int64     `json:"version" doc:"Increases by one with each change of a message, and by more when the installation moves to another site."`
	Updated   time.Time `json:"updated" doc:"Time of the last message."`
	Expired   int64     `json:"expired" doc:"Sequence number up to which messages have expired."`

	Pinned   []int64 `json:"pinned,omitempty" doc:"Sequence numbers of the pinned messages, the latest pin first."`
	Favorite bool    `json:"favorite,omitempty" doc:"You have marked the space as a favorite."`

	HiddenUntil int64 `json:"hiddenUntil,omitempty" doc:"You have hidden the space from your list while its sequence number is below this one."`

	Archived    bool `json:"archived,omitempty" doc:"An administrator has made the space read-only."`
	PeerGone    bool `json:"peerGone,omitempty" doc:"The other account of a direct space is disabled or deleted, so nothing can be sent."`
	Unreachable bool `json:"unreachable,omitempty" doc:"The installation that hosts the space does not respond, and this is its last known state."`

	Retention *Retention `json:"retention,omitempty"`

	Unread *Unread `json:"unread,omitempty" doc:"Your read state per thread. Absent for a bot."`

	Role string `json:"role" enum:"participant,moderator"`
	JoinPosition
	Read      int64  `json:"read" doc:"Sequence number up to which you have read."`
	Mentioned int64  `json:"mentioned" doc:"Sequence number of the last message that mentions you."`
	Notify    string `json:"notify" enum:"all,mentions,none"`
}

// JoinPosition is the state of a space before a member joined it.
type JoinPosition struct {
	JoinedVersion  int64 `json:"joinedVersion" doc:"Version of the space before you joined."`
	JoinedSequence int64 `json:"joinedSequence" doc:"Sequence number of the last message before you joined."`
}

// Resource returns the URI of the space's KMS resource.
func (s Space) Resource() string { return "kms://" + s.Domain + "/resources/" + s.ID }

// Spaces is a page of spaces, ordered by ID.
type Spaces struct {
	Spaces []Space `json:"spaces" nullable:"false"`
	More   bool    `json:"more"`

	RetentionDays int `json:"retentionDays,omitempty" doc:"Age at which messages expire in your organization's spaces, unless a space has its own retention. Discard older copies. Absent if they never do."`

	Whiteboards bool `json:"whiteboards,omitempty" doc:"Whether your organization has turned whiteboards on."`
}

// Member is an account in a space.
type Member struct {
	Account string `json:"account" maxLength:"320" doc:"USER@DOMAIN, with the opaque user ID."`
	Role    string `json:"role" enum:"participant,moderator"`
	Read    int64  `json:"read,omitempty" readOnly:"true" doc:"Sequence number up to which the member has read."`
}

// Members lists the members of a space.
type Members struct {
	Epoch    int64    `json:"epoch"`
	Members  []Member `json:"members" nullable:"false"`
	Departed []string `json:"departed,omitempty" doc:"Accounts of other organizations that have left, or leavers that were removed, and that a member must still remove at the KMS."`

	Group   string `json:"group,omitempty" doc:"ID of the directory group that the appliance follows."`
	Readers int    `json:"readers,omitempty" doc:"Number of other members who have read up to the requested sequence number."`
	Digest  string `json:"digest,omitempty" doc:"With summary, up to 1000 members or on request: identifies the members and their roles, like the KMS's memberDigest."`
	ReadSum int64  `json:"readSum,omitempty" doc:"With digest: the sum of the members' read positions."`

	Parts []int `json:"parts,omitzero" required:"false" nullable:"false" doc:"With known: the parts that differ, from 0. Replace them with members. If absent, the list is whole."`
}

// MemberTimes says when accounts last joined or left a space.
type MemberTimes struct {
	Changed map[string]time.Time `json:"changed" doc:"By account, from the latest 1000 notices."`
}

// NewSpace registers a KMS resource as a space.
type NewSpace struct {
	ID        string   `json:"id" maxLength:"36" doc:"UUID of a resource at your organization's KMS."`
	Kind      string   `json:"kind" enum:"direct,group"`
	Moderated bool     `json:"moderated,omitempty"`
	Title     *Sealed  `json:"title,omitempty"`
	Members   []Member `json:"members,omitempty" maxItems:"999" doc:"Members besides you."`
}

// MemberChange repeats a change that has been made at the KMS.
type MemberChange struct {
	Add    []Member `json:"add,omitempty" maxItems:"1000" doc:"A present member can only be promoted."`
	Remove []string `json:"remove,omitempty" maxItems:"1000"`
	Epoch  int64    `json:"epoch,omitempty" doc:"If set, the change applies only in this epoch."`
}

// IsRepair reports whether the change copies a difference from the KMS, whoever caused it.
func (c MemberChange) IsRepair() bool { return c.Epoch != 0 }

// NameUnknownSender returns the sender of a repair's notices, which is no account. Only the KMS knows
// who made the change, and a repairer who could name the author could frame any member.
func NameUnknownSender(domain string) string { return AccountName("unknown", domain) }

// IsLeave reports whether the change does nothing but remove the actor.
func (c MemberChange) IsLeave(actor string) bool {
	return len(c.Add) == 0 && len(c.Remove) == 1 && c.Remove[0] == actor
}

// Settings are a member's own settings for a space. Omitted fields keep their value.
type Settings struct {
	Read   int64  `json:"read,omitempty" minimum:"0" doc:"Marks all threads as read up to this sequence number. Never moves backwards."`
	Notify string `json:"notify,omitempty" enum:"all,mentions,none"`
}

// Message is the current state of a message.
type Message struct {
	Sequence  int64       `json:"sequence" doc:"Position in the space, from 1."`
	Version   int64       `json:"version" doc:"Version of the space at the last change of the message."`
	ID        string      `json:"id"`
	Kind      string      `json:"kind" enum:"text,joined,left"`
	Sender    string      `json:"sender"`
	Thread    int64       `json:"thread,omitempty" doc:"Sequence number of the message that this one replies to."`
	Replies   int64       `json:"replies,omitempty" doc:"Number of replies, including deleted ones."`
	Revision  int64       `json:"revision,omitempty" doc:"Number of edits."`
	Created   time.Time   `json:"created"`
	Content   *Sealed     `json:"content,omitempty"`
	Accounts  []string    `json:"accounts,omitempty" doc:"Accounts that are mentioned, or that joined or left."`
	Reactions []Reactions `json:"reactions,omitempty"`
	DeletedBy string      `json:"deletedBy,omitempty"`

	DeletedByRule bool `json:"deletedByRule,omitempty" doc:"A rule of data loss prevention has deleted the message. deletedBy is then policy."`

	Omitted int `json:"omitted,omitempty" doc:"Number of further accounts that joined or left, in a space of over 1000 members."`

	ReactionsVersion int64 `json:"reactionsVersion,omitempty" doc:"Set if the message does not carry all its reactions: the version of the last change of the further ones."`
}

// Reactions are all reactions of one member to one message.
type Reactions struct {
	Sender  string `json:"sender"`
	Content Sealed `json:"content"`
}

// Messages is a page of messages in ascending order.
type Messages struct {
	Messages []Message `json:"messages" nullable:"false"`
	Version  int64     `json:"version" doc:"Pass it as after to list later changes."`
	More     bool      `json:"more"`

	ReusedFrom int64 `json:"reusedFrom,omitempty" doc:"Only in changes. The installation was restored or has moved to another site since the requested version: discard your copies, and treat messages from this sequence number on as new."`
}

// NewMessage is a message to send.
type NewMessage struct {
	ID       string   `json:"id" pattern:"^[A-Za-z0-9_-]{16,64}$" doc:"Random. Repeating it returns the stored message."`
	Epoch    int64    `json:"epoch" doc:"Epoch of the space, read before the current key was fetched."`
	Thread   int64    `json:"thread,omitempty" minimum:"0"`
	Content  Sealed   `json:"content"`
	Mentions []string `json:"mentions,omitempty" maxItems:"100"`
	Files    []string `json:"files,omitempty" maxItems:"20" doc:"IDs of your complete uploads to this space: the files and their previews."`
}

// Edit replaces the content of a message.
type Edit struct {
	Epoch    int64    `json:"epoch"`
	Revision int64    `json:"revision" minimum:"1" doc:"The current revision plus one."`
	Content  Sealed   `json:"content"`
	Mentions []string `json:"mentions,omitempty" maxItems:"100"`
}

// Replacement sets a title or a member's reactions.
type Replacement struct {
	Epoch   int64   `json:"epoch"`
	Content *Sealed `json:"content,omitempty" doc:"Omit it to remove the title or the reactions."`
}
