// Package credential describes what ends a room's token, or a session that was opened with one,
// before its expiry: the accounts, devices and grants from which it derives, a reset of the room's
// links, and the end of a meeting.
//
// Read it with [FromClaims], and put it into a derived token with [Credential.AddTo].
package credential

import (
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/plain"
)

// These prefixes of a join token's ID say who requested it. Package signaling issues such a token for a
// Principal that has the prefix as its ID.
const (
	GuestPrefix = "j_guest_" // valid only while guests are allowed
	OAuthPrefix = "j_oauth_" // lacks the rights of its account as a room's owner
)

// Credential is comparable. The zero value, which the tokens of earlier releases have, ends with
// the first reset of its room's links.
type Credential struct {
	Lineages [4]grant.Lineage `json:"lin,omitzero"` // the unused ones are last
	// Links is the generation of the room's links: the Unix time of their last reset in milliseconds.
	Links   int64   `json:"lnk,omitempty"`
	Meeting Meeting `json:"-"`
	// Subject is the hash of the subject of an application's token. Neither derived tokens nor Code have it.
	Subject string `json:"-"`
	// HostToken is the ID of the host token from which it derives. Neither AddTo nor Code has it.
	HostToken string `json:"host,omitempty"`
	// Admission is set once a room has decided. Neither AddTo nor Code has it.
	Admission Admission `json:"-"`
}

// Meeting ties a token to one meeting of its room.
type Meeting struct {
	Epoch   int64 // of the room when the token was issued; 0: the token belongs to no meeting
	Durable bool  // the token outlives the meeting
	Locked  bool  // the room was locked when the token was issued
}

// formatClaim returns the epoch, followed by a letter for each flag.
func (m Meeting) formatClaim() string {
	if m.Epoch == 0 {
		return ""
	}
	claim := strconv.FormatInt(m.Epoch, 10)
	if m.Durable {
		claim += "d"
	}
	if m.Locked {
		claim += "l"
	}
	return claim
}

// FromClaims returns the credential of a verified token.
func FromClaims(claims token.Claims) Credential {
	c := Credential{Lineages: [4]grant.Lineage{claims.Lineage}, Links: claims.Links}
	copy(c.Lineages[1:], claims.Inherited[:])
	switch claims.Audience {
	case token.Host:
		c.HostToken = claims.ID
	case token.Join:
		c.HostToken = FindHostToken(claims.ID)
	}
	rest, locked := strings.CutSuffix(claims.Meeting, "l")
	rest, durable := strings.CutSuffix(rest, "d")
	if epoch, err := strconv.ParseInt(rest, 10, 64); err == nil {
		c.Meeting = Meeting{epoch, durable, locked}
	}
	return c
}

// AddTo returns the claims with the credential.
func (c Credential) AddTo(claims token.Claims) token.Claims {
	claims.Lineage, claims.Links, claims.Meeting = c.Lineages[0], c.Links, c.Meeting.formatClaim()
	copy(claims.Inherited[:], c.Lineages[1:])
	return claims
}

// Inherit returns a credential that also ends with the lineages. It reports false if they do not fit.
func (c Credential) Inherit(lineages ...grant.Lineage) (_ Credential, ok bool) {
	for _, l := range lineages {
		if l != (grant.Lineage{}) && !c.add(l) {
			return Credential{}, false
		}
	}
	return c, true
}

func (c *Credential) add(l grant.Lineage) bool {
	for i, known := range c.Lineages {
		if known == (grant.Lineage{}) {
			c.Lineages[i] = l
			return true
		}
		if known.IssuedAt = l.IssuedAt; known == l {
			c.Lineages[i].IssuedAt = min(c.Lineages[i].IssuedAt, l.IssuedAt)
			return true
		}
	}
	return false
}

// New returns a credential with one lineage.
func New(l grant.Lineage, links int64) Credential {
	return Credential{Lineages: [4]grant.Lineage{l}, Links: links}
}

// Code reads or writes the credential in a checkpoint. The format must not change.
func (c *Credential) Code(coder *plain.Coder) {
	coder.UseVarints()
	for i := range c.Lineages {
		l := &c.Lineages[i]
		plain.Text(coder, &l.Account)
		plain.Text(coder, &l.Device)
		plain.Text(coder, &l.Grant)
		plain.Int(coder, &l.IssuedAt)
		plain.Int(coder, &l.Binding)
	}
	plain.Int(coder, &c.Links)
	plain.Int(coder, &c.Meeting.Epoch)
	coder.Bool(&c.Meeting.Durable)
	coder.Bool(&c.Meeting.Locked)
}
