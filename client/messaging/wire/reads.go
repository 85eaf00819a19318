package wire

// MaxUnread is the number of threads, and of mentions, that Unread lists.
const MaxUnread = 200

// Group mentions, which the server replaces by members unless the space is large. They have the form
// of accounts.
const (
	MentionAll  = "all@mention.invalid"
	MentionHere = "here@mention.invalid"
)

// Unread is what a member has not read in a space. It excludes deleted messages and the member's own.
type Unread struct {
	Threads  []UnreadThread  `json:"threads" nullable:"false" doc:"The 200 most recently active threads, the followed ones, and those of the mentions."`
	Mentions []UnreadMention `json:"mentions" nullable:"false" doc:"The latest 200."`
	Followed []int64         `json:"followed,omitzero" required:"false" nullable:"false" doc:"The 200 most recently active threads that you follow. If absent, as in a direct space, you follow all."`
}

// UnreadThread summarizes the unread messages of a thread.
type UnreadThread struct {
	Thread int64 `json:"thread" doc:"0 stands for the messages that are not replies."`
	First  int64 `json:"first" doc:"Sequence number of the first unread message."`
	Last   int64 `json:"last" doc:"Sequence number of the last one."`
	Count  int64 `json:"count" doc:"For thread 0, counting stops at 100."`
}

// UnreadMention is an unread message that mentions the member.
type UnreadMention struct {
	Thread   int64 `json:"thread"`
	Sequence int64 `json:"sequence"`
}

// ReadMark changes a member's read state in one thread.
type ReadMark struct {
	Thread   int64   `json:"thread,omitempty" minimum:"0" doc:"0 stands for the messages that are not replies."`
	Read     int64   `json:"read,omitempty" minimum:"0" doc:"Marks the thread as read up to this sequence number."`
	Unread   int64   `json:"unread,omitempty" minimum:"0" doc:"Marks the thread as unread from this sequence number on."`
	Mentions []int64 `json:"mentions,omitempty" maxItems:"200" doc:"Marks these mentions as read, without the messages before them."`
	Follow   *bool   `json:"follow,omitempty" doc:"Starts or stops following a thread of a group."`
}
