// Package membership defines who may change the members of a space. The KMS applies these rules to
// its resources and the appliance to its spaces, each with its own data.
//
// Accounts have the form USER@DOMAIN.
package membership

import (
	"errors"
	"slices"
	"strings"
)

// MaxMembers is the size limit of a space.
const MaxMembers = 10_000

// Reasons for which a change is refused.
var (
	ErrFixed     = errors.New("the members of a direct space cannot change")
	ErrBot       = errors.New("a bot can change the members only of a space that it created")
	ErrModerated = errors.New("only a moderator can change the members of this space")
	ErrActing    = errors.New("an acting moderator cannot remove a disabled or deleted moderator")
	ErrRemoval   = errors.New("only a moderator can remove a moderator of an open space")
	ErrPromotion = errors.New("only a moderator can appoint a moderator")

	// ErrLastModerator keeps a participant from becoming the successor by removing others.
	ErrLastModerator = errors.New("only a moderator can remove the last moderator")
	// ErrNoOtherModerator refuses a demotion that would leave a space without a moderator.
	ErrNoOtherModerator = errors.New("the space needs a moderator; appoint another one first")
	// ErrActingDemotion keeps a temporary role from ending a permanent one.
	ErrActingDemotion = errors.New("an acting moderator cannot change roles; ask an administrator")

	// ErrActingPromotion keeps a temporary role from creating a permanent one.
	ErrActingPromotion = errors.New("an acting moderator cannot appoint a moderator; ask an administrator")
	// ErrActingFollowing keeps a temporary role from disclosing the history to a directory group.
	ErrActingFollowing = errors.New("an acting moderator cannot change the group that a space follows; ask an administrator")
	// ErrActingOpening keeps a temporary role from disclosing the history to the organization.
	ErrActingOpening = errors.New("an acting moderator cannot open a space; ask an administrator")
)

// IsBot reports whether an account is a bot. The identity service gives only bots an ID with this
// prefix.
func IsBot(account string) bool { return strings.HasPrefix(account, "b_") }

// Change is a kind of change to the members.
type Change int

// The kinds of changes.
const (
	Leave           Change = iota // remove the actor
	Manage                        // add a participant, or remove another member
	Promote                       // appoint a moderator, or take the role back
	RemoveModerator               // remove another member who is a moderator
)

// Space holds the properties of a space on which the rules depend.
type Space struct {
	Domain, Creator        string
	Moderated, Fixed, Open bool
}

// ProtectsModerators reports whether only a permanent moderator can remove a moderator.
func (s Space) ProtectsModerators() bool { return s.Moderated || s.Open }

// Member is an account in a space.
type Member struct {
	Account   string
	Moderator bool
}

// CheckChange returns the reason for which a member may not make a change, or nil.
func (s Space) CheckChange(actor Member, change Change) error {
	switch {
	case s.Fixed:
		return ErrFixed
	case change == Leave:
		return nil
	case s.isInvitedBot(actor):
		return ErrBot
	case change == Promote && !actor.Moderator:
		return ErrPromotion
	case s.Moderated && !actor.Moderator:
		return ErrModerated
	case change == RemoveModerator && s.Open && !actor.Moderator: // or anyone could join and become the successor
		return ErrRemoval
	}
	return nil
}

// FindSuccessor returns the member to promote after a removal, or "" if there is no need. A space with
// members keeps a moderator, and one who can change its members if it has such a member.
func (s Space) FindSuccessor(bySeniority []Member) string {
	candidates := slices.DeleteFunc(slices.Clone(bySeniority), func(m Member) bool {
		return s.isInvitedBot(m) || !strings.HasSuffix(m.Account, "@"+s.Domain)
	})
	if len(candidates) == 0 {
		candidates = bySeniority
	}
	if len(candidates) == 0 || slices.ContainsFunc(candidates, func(m Member) bool { return m.Moderator }) {
		return ""
	}
	return candidates[0].Account
}

// CheckModeratorRemoval decides whether a participant can make a removal that includes a moderator. A
// person of the organization must remain a moderator, because only then is there neither a successor
// nor an election, whoever else leaves or joins.
func (s Space) CheckModeratorRemoval(members []Member, removed ...string) error {
	for _, m := range members {
		if m.Moderator && !IsBot(m.Account) && strings.HasSuffix(m.Account, "@"+s.Domain) && !slices.Contains(removed, m.Account) {
			return nil
		}
	}
	return ErrLastModerator
}

// CheckDemotion decides whether a moderator can become a participant. The members have their permanent
// roles.
func (s Space) CheckDemotion(members []Member, account string) error {
	members = slices.Clone(members)
	for i := range members {
		members[i].Moderator = members[i].Moderator && members[i].Account != account
	}
	if s.FindSuccessor(members) != "" {
		return ErrNoOtherModerator
	}
	return nil
}

func (s Space) isInvitedBot(m Member) bool { return IsBot(m.Account) && m.Account != s.Creator }
