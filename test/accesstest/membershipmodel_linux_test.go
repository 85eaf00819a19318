package accesstest

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// modelSpace restates the rules of docs/reference/messaging.md. It shares no code with the servers.
type modelSpace struct {
	resource          kmswire.Resource // as last read
	firstKey          kmswire.URI
	direct, moderated bool
	creator           *spaceUser
	members           []*modelMember // longest-standing first, including the suspended
	mustRotate        bool           // a member has gone since resource was read

	incumbent *spaceUser   // an acting moderator who has kept the role through a member change
	beside    []*spaceUser // the permanent moderators at that time
}

type modelMember struct {
	user                         *spaceUser
	moderator, acting, suspended bool
	authorizedIn                 kmswire.Resource // as last read before the suspension
}

func (m *modelMember) isPerson() bool    { return !strings.HasPrefix(m.user.name, "Bot") }
func (m *modelMember) isModerator() bool { return m.moderator || m.acting }

// listPresent returns the present members. If some of them are preferred, it returns only those.
func (s *modelSpace) listPresent(isPreferred func(*modelMember) bool) []*modelMember {
	present := slices.DeleteFunc(slices.Clone(s.members), func(m *modelMember) bool { return m.suspended })
	if isPreferred != nil && slices.ContainsFunc(present, isPreferred) {
		return slices.DeleteFunc(present, func(m *modelMember) bool { return !isPreferred(m) })
	}
	return present
}

func (s *modelSpace) findMember(user *spaceUser) *modelMember {
	if i := slices.IndexFunc(s.members, func(m *modelMember) bool { return m.user == user }); i >= 0 {
		return s.members[i]
	}
	return nil
}

func (s *modelSpace) canRead(user *spaceUser) bool {
	m := s.findMember(user)
	return m != nil && !m.suspended
}

func (s *modelSpace) allowsChange(actor, target *spaceUser, role string) bool {
	if s.direct || !s.canRead(actor) {
		return false
	}
	m := s.findMember(actor)
	if other := s.findMember(target); s.moderated && m.acting && other != nil && other.suspended && other.moderator {
		return false
	}
	if m.acting && role == wire.Moderator || role == roleRemoved && !m.isModerator() && s.isLastModerator(target) {
		return false
	}
	return role == roleRemoved && actor == target ||
		(m.isPerson() || actor == s.creator) && (m.isModerator() || !s.moderated && role != wire.Moderator)
}

// isLastModerator reports whether a present member moderates the space, and no other person does.
func (s *modelSpace) isLastModerator(user *spaceUser) bool {
	return s.canRead(user) && s.findMember(user).isModerator() &&
		!slices.ContainsFunc(s.listPresent(nil), func(m *modelMember) bool { return m.user != user && m.isPerson() && m.isModerator() })
}

func (s *modelSpace) applyChange(target *spaceUser, role string) {
	hadActing := slices.ContainsFunc(s.members, (*modelMember).isActing)
	switch m := s.findMember(target); {
	case role == roleRemoved && m.suspended:
		s.members = slices.DeleteFunc(s.members, func(other *modelMember) bool { return other == m })
	case role == roleRemoved:
		s.members, s.mustRotate = slices.DeleteFunc(s.members, func(other *modelMember) bool { return other == m }), true
		candidates := s.listPresent(func(m *modelMember) bool { return m.isPerson() || m.user == s.creator })
		if !hadActing && len(candidates) > 0 && !slices.ContainsFunc(candidates, (*modelMember).isModerator) {
			candidates[0].moderator = true
		}
	case m == nil:
		s.members = append(s.members, &modelMember{user: target, moderator: role == wire.Moderator})
	case role == wire.Moderator && !m.isModerator():
		m.moderator = true
	default:
		return
	}
	replaced := slices.ContainsFunc(s.listPresent((*modelMember).isPerson), (*modelMember).isPermanent)
	if i := slices.IndexFunc(s.members, (*modelMember).isActing); i >= 0 && !replaced && s.members[i] != s.findFirstInLine() {
		s.incumbent, s.beside = s.members[i].user, nil
		for _, m := range s.listPresent(nil) {
			if m.moderator {
				s.beside = append(s.beside, m.user)
			}
		}
	} else if s.hasIncumbent() {
		s.incumbent = nil
	}
	s.electActing()
}

func (s *modelSpace) setSuspended(user *spaceUser, suspended bool) {
	m := s.findMember(user)
	if m == nil {
		return
	}
	m.authorizedIn = s.resource
	if m.suspended, m.acting = suspended, false; s.direct {
		return
	}
	s.mustRotate = s.mustRotate || suspended
	s.electActing()
}

func (m *modelMember) isPermanent() bool { return m.moderator }
func (m *modelMember) isActing() bool    { return m.acting }

func (s *modelSpace) findFirstInLine() *modelMember {
	managers := s.listPresent(func(m *modelMember) bool { return m.isPerson() || m.user == s.creator })
	needed := slices.ContainsFunc(s.members, func(m *modelMember) bool { return m.suspended && m.moderator }) ||
		!slices.ContainsFunc(managers, (*modelMember).isPermanent)
	candidates := s.listPresent((*modelMember).isPerson)
	if !needed || len(candidates) == 0 || slices.ContainsFunc(candidates, (*modelMember).isPermanent) {
		return nil
	}
	return slices.MinFunc(candidates, func(a, b *modelMember) int { return strings.Compare(a.user.Account(), b.user.Account()) })
}

func (s *modelSpace) hasIncumbent() bool {
	return s.canRead(s.incumbent) &&
		!slices.ContainsFunc(s.listPresent(nil), func(m *modelMember) bool { return m.moderator && !slices.Contains(s.beside, m.user) })
}

func (s *modelSpace) electActing() {
	elected := s.findFirstInLine()
	if s.hasIncumbent() {
		elected = s.findMember(s.incumbent)
	}
	for _, m := range s.members {
		m.acting = m == elected
	}
}
