// Package poll holds the polls of one room. Questions and votes are opaque: the package admits one
// vote for each voter, and the clients count them.
//
// The zero Set is empty, and the caller does the locking.
package poll

import (
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Limits of a Set, which bound its share of a checkpoint.
const (
	MaxPolls = 50
	MaxVotes = 5000 // in all polls together
)

// Errors of Add and AddVote.
var (
	ErrFull  = errors.New("the meeting has too many polls or votes")
	ErrEnded = errors.New("the poll has ended")
	ErrVoted = errors.New("the participant has already voted")
)

// Entry is a question or a vote, as plaintext or ciphertext.
type Entry struct{ Author, Text, Sealed string }

func codeEntry(c *plain.Coder, e *Entry) {
	plain.Text(c, &e.Author)
	plain.Text(c, &e.Text)
	plain.Text(c, &e.Sealed)
}

// Poll is a question and its votes.
type Poll struct {
	Entry
	ID       string
	Name     string // of the author
	Breakout string
	Ended    bool
	Votes    []Entry
}

// Describe returns the poll as a reader sees it.
func (p *Poll) Describe(reader string) wire.Poll {
	votes := make([]wire.Vote, len(p.Votes))
	for i := range votes {
		votes[i] = p.DescribeVote(i, reader)
	}
	return wire.Poll{ID: p.ID, Name: p.Name, Text: p.Text, Sealed: p.Sealed, Own: p.Author == reader, Ended: p.Ended, Votes: votes}
}

// DescribeVote returns a vote as a reader sees it.
func (p *Poll) DescribeVote(index int, reader string) wire.Vote {
	v := p.Votes[index]
	return wire.Vote{Text: v.Text, Sealed: v.Sealed, Own: v.Author == reader}
}

// Set is the polls of a room and its breakouts, oldest first.
type Set []Poll

// Add stores a poll.
func (s *Set) Add(p Poll) error {
	if len(*s) >= MaxPolls {
		return ErrFull
	}
	*s = append(*s, p)
	return nil
}

// Find returns a poll of a breakout, or nil. The result is valid until a poll is added or deleted.
func (s Set) Find(id, breakout string) *Poll {
	i := slices.IndexFunc(s, func(p Poll) bool { return p.ID == id && p.Breakout == breakout })
	if i < 0 {
		return nil
	}
	return &s[i]
}

// AddVote appends a vote to one of the set's polls.
func (s Set) AddVote(p *Poll, vote Entry) error {
	total := 0
	for i := range s {
		total += len(s[i].Votes)
	}
	switch {
	case p.Ended:
		return ErrEnded
	case slices.ContainsFunc(p.Votes, func(v Entry) bool { return v.Author == vote.Author }):
		return ErrVoted
	case total >= MaxVotes:
		return ErrFull
	}
	p.Votes = append(p.Votes, vote)
	return nil
}

// ReplaceAuthor transfers all polls and votes of one author to another.
func (s Set) ReplaceAuthor(from, to string) {
	replace := func(e *Entry) {
		if e.Author == from {
			e.Author = to
		}
	}
	for i := range s {
		replace(&s[i].Entry)
		for j := range s[i].Votes {
			replace(&s[i].Votes[j])
		}
	}
}

// Code writes the set to a checkpoint, or reads it into an empty Set.
func (s *Set) Code(c *plain.Coder) {
	c.UseVarints()
	plain.List(c, (*[]Poll)(s), func(c *plain.Coder, p *Poll) {
		codeEntry(c, &p.Entry)
		plain.Text(c, &p.ID)
		plain.Text(c, &p.Name)
		plain.Text(c, &p.Breakout)
		c.Bool(&p.Ended)
		plain.List(c, &p.Votes, codeEntry)
	})
}
