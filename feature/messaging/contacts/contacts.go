// Package contacts decides who may share a space: it implements the policy on external
// communication, and contact rules over organizations, groups and accounts.
//
// Set the methods of a [Checker] in spaces.Config, and pass each verified token to
// [Groups.Record]. A [Learner] finds and renews the groups of all accounts, present or not.
//
// Guarantees:
//   - An account joins a space only if it may have contact with every member.
//   - After a policy or a group has changed, a member adds no content while the space has a member
//     that it may not have contact with.
//   - Contact between organizations needs the consent of each one that this installation hosts.
//   - A decision that depends on unknown groups is a refusal. Groups count as unknown five minutes after
//     the identity service last named them, except in a [LocalCopy].
package contacts

import (
	"embed"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package. Its queries also read those of spaces.Domain.
var Domain = store.NewDomain("messaging_contacts", migrations)

var listParties = Domain.Query(`SELECT m.account, coalesce(g.group_ids, ''), coalesce(g.expires, 0)
	FROM msg_member m LEFT JOIN msg_account_groups g ON g.account = m.account WHERE m.space = ?`)

// Checker applies the policies of organizations.
type Checker struct {
	// IsForeign reports whether an organization belongs to another installation, which applies that
	// organization's policy itself. Any other domain has the policy stored here, by default a block.
	// Nil means that no organization is foreign.
	IsForeign func(domain string) bool
}

// CheckMember is spaces.Config.CheckMember.
func (c Checker) CheckMember(tx *store.Tx, space wire.Space, _, account string) error {
	return c.checkAccount(tx, space, account)
}

// CheckWrite is spaces.Config.CheckWrite.
func (c Checker) CheckWrite(tx *store.Tx, space wire.Space, actor string) error {
	return c.checkAccount(tx, space, actor)
}

// CheckOrganizations refuses contact between two organizations unless those hosted here allow it.
func (c Checker) CheckOrganizations(tx *store.Tx, a, b string) error {
	return c.newCheck(tx).checkOrganizations(a, b)
}

// check caches the policies during one decision.
type check struct {
	Checker
	tx       *store.Tx
	policies map[string]Policy
}

func (c Checker) newCheck(tx *store.Tx) check { return check{c, tx, map[string]Policy{}} }

func (c check) readPolicy(domain string) (policy Policy, err error) {
	policy, cached := c.policies[domain]
	switch {
	case cached:
	case c.IsForeign != nil && c.IsForeign(domain):
		policy.External = []string{Any}
	default:
		policy, err = Settings.Read(c.tx, domain)
	}
	c.policies[domain] = policy
	return policy, err
}

func (c check) checkOrganizations(a, b string) error {
	for _, pair := range [][2]string{{a, b}, {b, a}} {
		policy, err := c.readPolicy(pair[0])
		if err != nil {
			return err
		}
		if !policy.allowsOrganization(pair[0], pair[1]) {
			return wire.Errorf(wire.CodeForbidden, "%s does not allow external communication with %s", pair[0], pair[1]).WithCause(causes.ExternalBlocked, pair[0], pair[1])
		}
	}
	return nil
}

func (c Checker) checkAccount(tx *store.Tx, space wire.Space, account string) error {
	return c.NewMemberCheck(tx, space)(account)
}

func (c check) checkPair(a, b party) error {
	owners := []string{wire.DomainOf(a.account), wire.DomainOf(b.account)}
	if err := c.checkOrganizations(owners[0], owners[1]); err != nil {
		return err
	}
	if owners[0] == owners[1] {
		owners = owners[:1]
	}
	for _, owner := range owners {
		switch c.policies[owner].matchDenial(owner, a, b) {
		case always:
			return wire.Errorf(wire.CodeForbidden, "a contact rule of %s separates %s and %s", owner, a.account, b.account).WithCause(causes.ContactRule, a.account, b.account)
		case possibly:
			unknown := a
			if a.known || wire.DomainOf(a.account) != owner {
				unknown = b
			}
			return wire.Errorf(wire.CodeForbidden, "the contact rules of %s depend on the groups of %s, which are not known; repeat the request later", owner, unknown.account).
				WithCause(causes.GroupsUnknown, unknown.account)
		}
	}
	return nil
}
