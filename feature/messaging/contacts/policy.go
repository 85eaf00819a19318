package contacts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
)

const (
	maxOrganizations = 1000
	maxRules         = 100
	maxSelectors     = 100 // on one side of a rule
)

// Actions of a rule.
const (
	Allow = "allow"
	Deny  = "deny"
)

// Any is the selector of all accounts, and the entry of Policy.External for all organizations.
const Any = "*"

// Policy says who may share a space with the accounts of an organization.
type Policy struct {
	External []string `json:"external" nullable:"false" doc:"Domains of the organizations that may share spaces with this one, or * for all. Empty: external communication is blocked."`
	Rules    []Rule   `json:"rules" nullable:"false" doc:"The first rule that matches a pair of accounts decides. A pair that matches none is allowed."`
}

// Rule allows or denies contact between two sets of accounts, in both directions.
type Rule struct {
	Action  string   `json:"action" enum:"allow,deny"`
	Between []string `json:"between" nullable:"false" doc:"Selectors: *, organization:DOMAIN, group:ID or account:USER@DOMAIN."`
	And     []string `json:"and" nullable:"false"`
}

// Settings stores the Policy.
var Settings = settings.Section[Policy]{
	Name: "contacts", Summary: "the policy on external communication and the contact rules",
	Default:  func() Policy { return Policy{External: []string{}, Rules: []Rule{}} },
	Validate: (*Policy).validate, ListAccounts: Policy.listAccounts,
}

func (p Policy) listAccounts() (accounts []string) {
	for _, rule := range p.Rules {
		for _, selector := range slices.Concat(rule.Between, rule.And) {
			if account, ok := strings.CutPrefix(selector, "account:"); ok && isSelector(selector) {
				accounts = append(accounts, account)
			}
		}
	}
	return accounts
}

func isDomain(s string) bool { return wire.IsAccount(wire.AccountName("u", s)) }

func (p *Policy) validate() error {
	if len(p.External) > maxOrganizations || len(p.Rules) > maxRules {
		return fmt.Errorf("the limits are %d organizations and %d rules", maxOrganizations, maxRules)
	}
	p.External, p.Rules = append([]string{}, p.External...), append([]Rule{}, p.Rules...)
	for i, domain := range p.External {
		if p.External[i] = strings.TrimSuffix(strings.ToLower(domain), "."); domain != Any && !isDomain(p.External[i]) {
			return fmt.Errorf("external: %q is not a domain or *", domain)
		}
	}
	for i, rule := range p.Rules {
		if err := rule.validate(); err != nil {
			return fmt.Errorf("rule %d: %w", i+1, err)
		}
	}
	return nil
}

func (r Rule) validate() error {
	if r.Action != Allow && r.Action != Deny {
		return fmt.Errorf("the action is %q: want allow or deny", r.Action)
	}
	for _, side := range [][]string{r.Between, r.And} {
		if len(side) == 0 || len(side) > maxSelectors {
			return fmt.Errorf("each side needs 1 to %d selectors", maxSelectors)
		}
		for _, selector := range side {
			if !isSelector(selector) {
				return fmt.Errorf("%q is not *, organization:DOMAIN, group:ID or account:USER@DOMAIN", selector)
			}
		}
	}
	return nil
}

// IsGroupID reports whether s has the form of the IDs that the identity service gives to groups.
func IsGroupID(s string) bool {
	random, ok := strings.CutPrefix(s, "g_")
	return ok && len(random) == 8 && strings.Trim(random, "abcdefghijklmnopqrstuvwxyz234567") == ""
}

func isSelector(s string) bool {
	switch kind, value, _ := strings.Cut(s, ":"); kind {
	case "organization":
		return isDomain(value)
	case "account":
		return wire.IsAccountWithID(value)
	case "group": // a name in place of the ID would silently match nobody
		return IsGroupID(value)
	}
	return s == Any
}

// party is an account with its groups.
type party struct {
	account string
	groups  []string // of a bot: also the selector of its owner
	known   bool     // a token or the identity service has recently named its groups
}

// match is the result of comparing an account with selectors.
type match int

const (
	never    match = iota
	possibly       // it depends on groups that are not known
	always
)

// matchSelectors takes group IDs to be those of the organization that owns the rule.
func (p party) matchSelectors(owner string, selectors []string) (result match) {
	domain := wire.DomainOf(p.account)
	for _, selector := range selectors {
		switch kind, value, _ := strings.Cut(selector, ":"); {
		case kind == Any, kind == "account" && value == p.account, kind == "organization" && value == domain:
			return always
		case kind == "account" && wire.IsBot(p.account) && !wire.IsBot(value) && wire.DomainOf(value) == domain:
			if isOwner := slices.Contains(p.groups, selector); isOwner && p.known {
				return always
			} else if isOwner || !p.known && domain == owner {
				result = possibly
			}
		case kind != "group" || domain != owner:
		case !p.known:
			result = possibly
		case slices.Contains(p.groups, value):
			return always
		}
	}
	return result
}

// allowsOrganization reports whether the owner's accounts may share spaces with an organization.
func (p Policy) allowsOrganization(owner, domain string) bool {
	return domain == owner || slices.Contains(p.External, domain) || slices.Contains(p.External, Any)
}

// matchDenial tells whether the rules separate two accounts.
func (p Policy) matchDenial(owner string, a, b party) match {
	mayBeAllowed := false
	for _, rule := range p.Rules {
		matched := max(
			min(a.matchSelectors(owner, rule.Between), b.matchSelectors(owner, rule.And)),
			min(b.matchSelectors(owner, rule.Between), a.matchSelectors(owner, rule.And)))
		switch {
		case matched == never:
		case rule.Action == Deny && mayBeAllowed:
			return possibly
		case rule.Action == Deny:
			return matched
		case matched == always:
			return never
		default:
			mayBeAllowed = true
		}
	}
	return never
}
