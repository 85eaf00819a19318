package membership

import (
	"slices"
	"strings"
)

// Election determines the acting moderator of a space. The result depends on which accounts are
// active, and not on the order in which they left and returned, so a store that has missed some of
// those events agrees with one that has seen them all.
type Election struct {
	Space   Space
	Members []Member // the present ones, with their permanent roles
	Acting  []string // the members that are stored as acting moderators
	Vacant  bool     // a permanent moderator is suspended

	// Incumbency is stored with the space. It is empty, or names an acting moderator whom a member
	// change would have displaced, and then the permanent moderators at that time, separated by
	// spaces. It applies while that member is present and there is no further moderator.
	Incumbency string
}

// AddMember adds a present member with its stored role.
func (e *Election) AddMember(account string, moderator, acting bool) {
	e.Members = append(e.Members, Member{account, moderator && !acting})
	if acting {
		e.Acting = append(e.Acting, account)
	}
}

// KeepIncumbent updates Incumbency after a member change. An acting moderator who adds a member must
// keep the role, if only to undo the change when the appliance refuses it. The appointment of a
// suitable permanent moderator ends the role.
func (e *Election) KeepIncumbent() {
	if len(e.Acting) > 0 && !slices.Contains(e.Acting, e.findDefault()) && findActingModerator(e.Space.Domain, e.Members) != "" {
		e.Incumbency = slices.Max(e.Acting)
		for _, m := range e.Members {
			if m.Moderator {
				e.Incumbency += " " + m.Account
			}
		}
	} else if e.findIncumbent() != "" {
		e.Incumbency = ""
	}
}

// ListChanges returns the members that stop or start being the acting moderator.
func (e *Election) ListChanges() (changes []Member) {
	elected := e.findIncumbent()
	if elected == "" {
		elected = e.findDefault()
	}
	for _, account := range e.Acting {
		if account != elected {
			changes = append(changes, Member{account, false})
		}
	}
	if elected != "" && !slices.Contains(e.Acting, elected) {
		changes = append(changes, Member{elected, true})
	}
	return changes
}

func (e *Election) findDefault() string {
	if !e.Vacant && e.Space.FindSuccessor(e.Members) == "" {
		return ""
	}
	return findActingModerator(e.Space.Domain, e.Members)
}

func (e *Election) findIncumbent() string {
	accounts := strings.Fields(e.Incumbency)
	isFurtherModerator := func(m Member) bool { return m.Moderator && !slices.Contains(accounts, m.Account) }
	if len(accounts) == 0 || !slices.Contains(e.Members, Member{Account: accounts[0]}) || slices.ContainsFunc(e.Members, isFurtherModerator) {
		return ""
	}
	return accounts[0]
}
