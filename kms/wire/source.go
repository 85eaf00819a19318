package wire

import (
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/mailaddress"
)

// SourcePrefix starts the ID of a source.
const SourcePrefix = "src_"

// Source writes to a resource without being a member, as an incoming webhook does. Its keys are bound
// to the resource, but never current. In them, Key.User is its ID@DOMAIN and Key.Client its name,
// followed by a space if it is a mail address.
type Source struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Secret Bearer `json:"-"` // only in requests
	// Mail tells a mail address from a webhook. A request concerns only sources of its own kind.
	Mail bool `json:"mail,omitempty"`
	// Senders may write to a mail address. Spaces separate the entries: an address, @DOMAIN, or *.
	Senders string `json:"senders,omitempty"`

	// The other fields are only in responses.
	Owner   string    `json:"ownerId"` // USER@DOMAIN of the member who set the secret
	Created time.Time `json:"createDate"`
	Used    time.Time `json:"useDate,omitzero"` // of the last release of a key to it; zero: never
	Paused  bool      `json:"paused,omitempty"` // the owner is not a member or the secret has ended, so it gets no key
}

// IsSource reports whether an ID, with or without its domain, is that of a source: the prefix and
// 16 characters of lowercase base32. A user's ID may have the prefix too.
func IsSource(id string) bool {
	id, _, _ = strings.Cut(id, "@")
	random, found := strings.CutPrefix(id, SourcePrefix)
	return found && len(random) == 16 && strings.TrimLeft(random, "abcdefghijklmnopqrstuvwxyz234567") == ""
}

func (s *Source) append(w *writer) {
	w.begin("{")
	w.member("id", s.ID)
	w.member("name", s.Name)
	w.member("secret", s.Secret.Expose())
	if s.Mail {
		w.name("mail")
		w.raw("true")
	}
	w.member("senders", s.Senders)
	w.member("ownerId", s.Owner)
	w.time("createDate", s.Created)
	w.time("useDate", s.Used)
	if s.Paused {
		w.name("paused")
		w.raw("true")
	}
	w.end("}")
}

func (s *Source) parseRequest(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "id":
			s.ID = c.text(name, MaxID)
		case "name":
			s.Name = c.text(name, MaxName)
		case "mail":
			s.Mail = c.boolean(name)
		case "senders":
			s.Senders = c.text(name, mailaddress.MaxSendersBytes)
		case "secret":
			s.Secret = NewBearer(c.text(name, MaxID))
		default:
			c.fail("source: unknown member")
		}
	})
}

func (s *Source) parseResponse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "id":
			s.ID = c.text(name, MaxID)
		case "name":
			s.Name = c.text(name, MaxName)
		case "mail":
			s.Mail = c.boolean(name)
		case "senders":
			s.Senders = c.text(name, mailaddress.MaxSendersBytes)
		case "ownerId":
			s.Owner = c.text(name, maxSubject)
		case "createDate":
			s.Created = c.time(name)
		case "useDate":
			s.Used = c.time(name)
		case "paused":
			s.Paused = c.boolean(name)
		default:
			c.skip(0)
		}
	})
}
