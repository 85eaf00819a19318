package contacts

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// admission checks accounts against the members of one space. Members that no rule can tell apart form a
// class, so the cost of a check grows with the number of classes and not of members.
type admission struct {
	check
	space wire.Space

	domains   map[string]bool // of the members and the checked account; nil until the members are read
	selectors map[string]bool // in the rules of those domains
	classes   map[string]int  // number of representatives
	// representatives has two members of each class, because one may be the checked account itself.
	representatives []party
}

// NewMemberCheck is spaces.Config.NewMemberCheck. The caller adds each account that passes before it checks the next.
func (c Checker) NewMemberCheck(tx *store.Tx, space wire.Space) func(account string) error {
	return (&admission{check: c.newCheck(tx), space: space}).admitAccount
}

func (a *admission) admitAccount(account string) error {
	domain := wire.DomainOf(account)
	if domain == xmppaddr.Organization && a.space.Kind != wire.Direct {
		return wire.Errorf(wire.CodeForbidden, "an XMPP contact can only be in a direct space")
	}
	if err := a.checkOrganizations(a.space.Domain, domain); err != nil {
		return err
	}
	if a.domains == nil && domain == a.space.Domain && !a.space.External && len(a.policies[domain].Rules) == 0 {
		return nil
	}
	self, err := readParty(a.tx, account)
	if err == nil && !a.domains[domain] {
		err = a.classifyMembers(self)
	}
	if err != nil {
		return err
	}
	for _, member := range a.representatives {
		if member.account == account {
			continue
		}
		if err := a.checkPair(self, member); err != nil {
			return err
		}
	}
	a.addRepresentative(self)
	return nil
}

// classifyMembers reads the members, and classifies them by the rules that apply to them and to a candidate.
func (a *admission) classifyMembers(candidate party) error {
	members, err := store.All(a.tx, listParties, []any{a.space.ID}, func(row store.Row) (party, error) {
		var account string
		var recorded snapshot
		err := row.Scan(&account, &recorded.groups, &recorded.expires)
		return newParty(account, recorded), err
	})
	if err != nil {
		return err
	}
	a.domains = map[string]bool{wire.DomainOf(candidate.account): true}
	a.selectors, a.classes, a.representatives = map[string]bool{}, map[string]int{}, nil
	for _, member := range members {
		a.domains[wire.DomainOf(member.account)] = true
	}
	for domain := range a.domains {
		policy, err := a.readPolicy(domain)
		if err != nil {
			return err
		}
		for _, rule := range policy.Rules {
			for _, selector := range slices.Concat(rule.Between, rule.And) {
				a.selectors[selector] = true
			}
		}
	}
	for _, member := range members {
		a.addRepresentative(member)
	}
	return nil
}

func (a *admission) addRepresentative(p party) {
	traits := []string{wire.DomainOf(p.account)}
	if !p.known {
		traits = append(traits, "unknown")
	}
	if a.selectors["account:"+p.account] {
		traits = append(traits, p.account)
	}
	for _, group := range p.groups {
		if a.selectors["group:"+group] || a.selectors[group] { // the latter for the owner of a bot
			traits = append(traits, group)
		}
	}
	if class := strings.Join(traits, " "); a.classes[class] < 2 {
		a.classes[class]++
		a.representatives = append(a.representatives, p)
	}
}
