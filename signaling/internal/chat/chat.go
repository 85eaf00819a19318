// Package chat holds the chat state of one room: the recent messages, and the participants whose
// chat a host has disabled.
//
// An author is the holder id of a rejoin token, which stays the same when a participant rejoins.
// The types hold plain data, their zero values are empty, and the caller does the locking.
package chat

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Limits of a Log. Beyond either, the oldest messages are dropped.
const (
	MaxMessages = 500
	MaxBytes    = 256 << 10
)

// Errors of Edit and Delete.
var (
	ErrNotFound  = errors.New("chat: message not found")
	ErrNotAuthor = errors.New("chat: message belongs to another author")
)

// Message is a chat message with its author and audience.
type Message struct {
	wire.ChatLine
	Author   string
	Breakout string // id of the breakout it was sent in
}

func (m *Message) visibleIn(breakout string) bool { return m.Everywhere || m.Breakout == breakout }

func (m *Message) size() int { return len(m.Text) + len(m.Sealed) }

// Editor is a participant who edits or deletes a message.
type Editor struct {
	Author    string
	Breakout  string // only messages visible in this breakout are found
	Moderator bool   // may delete the messages of other authors
}

// Log is the most recent messages of a room.
type Log struct {
	messages  []Message
	textBytes int
	lastID    int64
	truncated bool
}

// Append stores a message and returns it with its id and timestamp. Ids follow the clock, so that
// they keep increasing from one meeting in a room to the next.
func (l *Log) Append(m Message, now time.Time) Message {
	m.At = now.UnixMilli()
	l.lastID = max(l.lastID+1, m.At)
	m.ID = "c" + strconv.FormatInt(l.lastID, 10)
	l.messages = append(l.messages, m)
	l.textBytes += m.size()
	l.trim()
	return m
}

// MarkPosition returns a number above those of all earlier messages and marks, and below those of
// all later ones.
func (l *Log) MarkPosition() int64 {
	l.lastID++
	return l.lastID
}

// ParsePosition returns the number in a message ID.
func ParsePosition(id string) int64 {
	position, _ := strconv.ParseInt(strings.TrimPrefix(id, "c"), 10, 64) // Append has made the ID
	return position
}

// Edit replaces the text or ciphertext of a message and returns the result. Only its author may edit a message.
func (l *Log) Edit(id, text, sealed string, by Editor, now time.Time) (Message, error) {
	by.Moderator = false
	i, err := l.findEditable(id, by)
	if err != nil {
		return Message{}, err
	}
	m := l.messages[i]
	l.textBytes += len(text) + len(sealed) - m.size()
	m.Text, m.Sealed, m.Edited = text, sealed, now.UnixMilli()
	l.messages[i] = m
	l.trim()
	return m, nil
}

// Delete removes a message and returns it.
func (l *Log) Delete(id string, by Editor) (Message, error) {
	i, err := l.findEditable(id, by)
	if err != nil {
		return Message{}, err
	}
	m := l.messages[i]
	l.removeAt(i)
	return m, nil
}

// History returns the messages visible in a breakout, oldest first, with those of one author marked as
// own. It reports whether the limits have dropped any message.
func (l *Log) History(breakout, author string) (lines []wire.ChatLine, truncated bool) {
	for i := range l.messages {
		if m := &l.messages[i]; m.visibleIn(breakout) {
			line := m.ChatLine
			line.Own = m.Author == author
			lines = append(lines, line)
		}
	}
	return lines, l.truncated
}

// IsEmpty reports whether the log has no message.
func (l *Log) IsEmpty() bool { return len(l.messages) == 0 }

// DeleteBefore removes the messages that precede a result of MarkPosition.
func (l *Log) DeleteBefore(position int64) {
	for len(l.messages) > 0 && ParsePosition(l.messages[0].ID) < position {
		l.removeAt(0)
		l.truncated = false
	}
}

// DeleteBreakouts removes the messages that were visible only in a breakout.
func (l *Log) DeleteBreakouts() {
	for i := len(l.messages) - 1; i >= 0; i-- {
		if !l.messages[i].visibleIn("") {
			l.removeAt(i)
		}
	}
}

// ReplaceAuthor transfers all messages of one author to another.
func (l *Log) ReplaceAuthor(from, to string) {
	for i := range l.messages {
		if l.messages[i].Author == from {
			l.messages[i].Author = to
		}
	}
}

func (l *Log) findEditable(id string, by Editor) (int, error) {
	i := slices.IndexFunc(l.messages, func(m Message) bool { return m.ID == id })
	switch {
	case i < 0 || !l.messages[i].visibleIn(by.Breakout):
		return 0, ErrNotFound
	case !by.Moderator && l.messages[i].Author != by.Author:
		return 0, ErrNotAuthor
	}
	return i, nil
}

func (l *Log) trim() {
	for len(l.messages) > MaxMessages || l.textBytes > MaxBytes {
		l.removeAt(0)
		l.truncated = true
	}
}

func (l *Log) removeAt(i int) {
	l.textBytes -= l.messages[i].size()
	l.messages = slices.Delete(l.messages, i, i+1)
}
