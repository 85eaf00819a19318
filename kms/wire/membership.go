package wire

import "time"

// MaxChanges is the number of member changes in a full response, which fits the longest IDs.
const MaxChanges = 64

// Mark is a member's statement about the kind of space that a resource protects.
type Mark string

// The marks.
const (
	MarkDirect Mark = "direct" // the two members are fixed
	MarkGroup  Mark = "group"  // the members can change

	// MarkRecording says that the resource is no space, so that no participant succeeds its moderator.
	MarkRecording Mark = "recording"

	MarkOpen   Mark = "open"   // any person of the organization can join the group
	MarkClosed Mark = "closed" // undoes MarkOpen

	MarkConfirmed Mark = "confirmed" // the caller has confirmed the members after a restore
)

func (m *Mark) parse(c *cursor) {
	switch *m = Mark(c.text("mark", 16)); *m {
	case MarkDirect, MarkGroup, MarkRecording, MarkOpen, MarkClosed, MarkConfirmed:
	default:
		c.fail("mark: want direct, group, recording, open, closed or confirmed")
	}
}

// MemberChange is the KMS's record that a user was added to a resource or removed from it.
type MemberChange struct {
	AuthID  string // USER@DOMAIN
	Actor   string // USER@DOMAIN of the member who made the change; empty if no member did
	Removed bool
	Time    time.Time

	// Suspended is set on the removals of an account that is disabled or deleted. It is the
	// authorization that the account gets back, unless a member deletes it.
	Suspended URI
}

// maxSubject bounds a user's ID with its domain.
const maxSubject = 2 * MaxName

func (m *MemberChange) append(w *writer) {
	w.begin("{")
	w.member("authId", m.AuthID)
	w.member("actorId", m.Actor)
	if m.Removed {
		w.name("removed")
		w.raw("true")
	}
	w.uri("suspendedUri", m.Suspended)
	w.time("date", m.Time)
	w.end("}")
}

func (m *MemberChange) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "authId":
			m.AuthID = c.text(name, maxSubject)
		case "actorId":
			m.Actor = c.text(name, maxSubject)
		case "removed":
			m.Removed = c.boolean(name)
		case "suspendedUri":
			m.Suspended = c.uri(name, Authorizations)
		case "date":
			m.Time = c.time(name)
		default:
			c.skip(0)
		}
	})
	if c.ok() && m.AuthID == "" {
		c.fail("change: authId is missing")
	}
}
