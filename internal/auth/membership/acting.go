package membership

import (
	"cmp"
	"errors"
	"slices"
	"strings"
)

// findActingModerator returns the member who moderates a space in place of a disabled or deleted
// moderator, or "" if a moderator who is as suitable remains. It prefers the persons of the space's
// organization, and then the lowest account ID. The order of joining would not do: for older spaces,
// the KMS and the appliance have stored different ones.
func findActingModerator(domain string, members []Member) string {
	rank := func(m Member) (rank int) {
		if IsBot(m.Account) || !strings.HasSuffix(m.Account, "@"+domain) {
			rank = 2
		}
		if !m.Moderator {
			rank++
		}
		return rank
	}
	if len(members) == 0 {
		return ""
	}
	best := slices.MinFunc(members, func(a, b Member) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Account, b.Account)) })
	if best.Moderator {
		return ""
	}
	return best.Account
}

// CheckAppointment decides whether an administrator may make a member a moderator.
func (s Space) CheckAppointment(account string) error {
	switch {
	case s.Fixed:
		return ErrFixed
	case IsBot(account) || !strings.HasSuffix(account, "@"+s.Domain):
		return errors.New("only a person of the space's organization can be appointed")
	}
	return nil
}
