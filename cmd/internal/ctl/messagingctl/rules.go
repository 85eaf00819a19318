package messagingctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/messaging/contacts"
)

const contactsResource = "/settings/contacts"

type contactRuleCommands struct {
	List   contactRulesList   `cmd:"" default:"1" help:"List the rules. The first that matches a pair of accounts decides."`
	Add    contactRulesAdd    `cmd:"" help:"Add a rule, for example: add deny group:Research group:Trading."`
	Delete contactRulesDelete `cmd:"" help:"Delete a rule."`
}

type (
	contactRulesList struct{}
	contactRulesAdd  struct {
		Action   string `arg:"" enum:"allow,deny" help:"allow or deny."`
		Between  string `arg:"" help:"Selectors separated by commas: *, organization:DOMAIN, group:NAME or account:EMAIL. IDs work too."`
		And      string `arg:"" help:"Selectors of the other side."`
		Position int    `help:"Number that the rule gets (default: the last)."`
	}
	contactRulesDelete struct {
		Number int `arg:"" help:"Number of the rule."`
	}
)

func printContactRules(w io.Writer, policy contacts.Policy) {
	fmt.Fprintln(w, "NUMBER\tACTION\tBETWEEN\tAND")
	for i, rule := range policy.Rules {
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\n", i+1, rule.Action, strings.Join(rule.Between, ","), strings.Join(rule.And, ","))
	}
}

// Run lists the rules.
func (contactRulesList) Run(c *client) error {
	return callMessaging(c, http.MethodGet, contactsResource, nil, printContactRules)
}

// Run adds a rule.
func (v contactRulesAdd) Run(c *client) error {
	policy, err := fetchMessaging[contacts.Policy](c, contactsResource)
	if err != nil {
		return err
	}
	position := cmp.Or(v.Position, len(policy.Rules)+1)
	if position < 1 || position > len(policy.Rules)+1 {
		return fmt.Errorf("ctl: the position must be 1 to %d", len(policy.Rules)+1)
	}
	rule := contacts.Rule{Action: v.Action}
	if rule.Between, err = resolveSelectors(c, v.Between); err != nil {
		return err
	}
	if rule.And, err = resolveSelectors(c, v.And); err != nil {
		return err
	}
	policy.Rules = slices.Insert(policy.Rules, position-1, rule)
	return callMessaging(c, http.MethodPut, contactsResource, policy, printContactRules)
}

// Run deletes a rule.
func (v contactRulesDelete) Run(c *client) error {
	policy, err := fetchMessaging[contacts.Policy](c, contactsResource)
	if err != nil {
		return err
	}
	if v.Number < 1 || v.Number > len(policy.Rules) {
		return fmt.Errorf("ctl: there is no rule %d", v.Number)
	}
	policy.Rules = slices.Delete(policy.Rules, v.Number-1, v.Number)
	return callMessaging(c, http.MethodPut, contactsResource, policy, printContactRules)
}

// resolveSelectors replaces group names and email addresses with IDs.
func resolveSelectors(c *client, list string) (selectors []string, err error) {
	for selector := range strings.SplitSeq(list, ",") {
		kind, value, qualified := strings.Cut(strings.TrimSpace(selector), ":")
		switch kind {
		case "account":
			value, err = resolveMessagingAccount(c, value)
		case "group":
			value, err = resolveGroupID(c, value)
		case "organisation":
			kind = "organization"
		}
		if err != nil {
			return nil, err
		}
		if qualified {
			kind += ":" + value
		}
		selectors = append(selectors, kind)
	}
	return selectors, nil
}

func resolveGroupID(c *client, name string) (string, error) {
	if contacts.IsGroupID(name) {
		return name, nil
	}
	return c.FindGroupID(c.organization, name)
}
