package wire

// PollCreate starts a poll in the sender's room or breakout room.
type PollCreate struct {
	// A JSON object with question and options. The server does not interpret it.
	Text string `json:"text" limit:"4096 bytes"`
	// The end-to-end encrypted poll, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty" limit:"8192 bytes"`
}

// PollCreateOK confirms the request.
type PollCreateOK struct {
	// Poll id.
	Poll string `json:"poll"`
}

// PollVote casts the participant's only vote in a poll.
type PollVote struct {
	// Poll id.
	Poll string `json:"poll" limit:"64 bytes"`
	// A JSON object with the index of the option. The server does not interpret it.
	Text string `json:"text" limit:"128 bytes"`
	// The end-to-end encrypted vote, in base64url; text is then empty.
	Sealed string `json:"sealed,omitempty" limit:"128 bytes"`
}

// PollVoteOK confirms the request.
type PollVoteOK struct{}

// PollEnd ends the voting in one of the client's own polls. Hosts may end any poll.
type PollEnd struct {
	// Poll id.
	Poll string `json:"poll" limit:"64 bytes"`
	// Also delete the poll and its votes.
	Delete bool `json:"delete,omitempty"`
}

// PollEndOK confirms the request.
type PollEndOK struct{}

// PollList requests the polls of the client's room or breakout room.
type PollList struct{}

// PollListOK returns the polls.
type PollListOK struct {
	// Oldest first.
	Polls []Poll `json:"polls"`
}

// Poll is a poll with its votes.
type Poll struct {
	ID string `json:"id"`
	// The creator's name at the time of creation.
	Name   string `json:"name"`
	Text   string `json:"text"`
	Sealed string `json:"sealed,omitempty"`
	// Whether the receiver created it.
	Own   bool `json:"own,omitempty"`
	Ended bool `json:"ended,omitempty"`
	// In the order of arrival.
	Votes []Vote `json:"votes"`
}

// Vote is a vote in a poll. It does not name the voter.
type Vote struct {
	Text   string `json:"text"`
	Sealed string `json:"sealed,omitempty"`
	// Whether the receiver cast it.
	Own bool `json:"own,omitempty"`
}

// PollCreated reports a new poll.
type PollCreated struct {
	Poll Poll `json:"poll"`
}

// PollVoted reports a new vote.
type PollVoted struct {
	// Poll id.
	Poll string `json:"poll"`
	// Position among the poll's votes, from 0.
	Index int  `json:"index"`
	Vote  Vote `json:"vote"`
}

// PollEnded reports that a poll accepts no more votes.
type PollEnded struct {
	// Poll id.
	Poll    string `json:"poll"`
	Deleted bool   `json:"deleted,omitempty"`
}

// Kind implements Request.
func (*PollCreate) Kind() string { return "poll.create" }

// Kind implements Request.
func (*PollVote) Kind() string { return "poll.vote" }

// Kind implements Request.
func (*PollEnd) Kind() string { return "poll.end" }

// Kind implements Request.
func (*PollList) Kind() string { return "poll.list" }

// Kind implements Reply.
func (*PollCreateOK) Kind() string { return "poll.create.ok" }

// Kind implements Reply.
func (*PollVoteOK) Kind() string { return "poll.vote.ok" }

// Kind implements Reply.
func (*PollEndOK) Kind() string { return "poll.end.ok" }

// Kind implements Reply.
func (*PollListOK) Kind() string { return "poll.list.ok" }

// Kind implements Event.
func (*PollCreated) Kind() string { return "pollCreated" }

// Kind implements Event.
func (*PollVoted) Kind() string { return "pollVoted" }

// Kind implements Event.
func (*PollEnded) Kind() string { return "pollEnded" }

func (*PollCreateOK) reply() {}
func (*PollVoteOK) reply()   {}
func (*PollEndOK) reply()    {}
func (*PollListOK) reply()   {}
func (*PollCreated) event()  {}
func (*PollVoted) event()    {}
func (*PollEnded) event()    {}
