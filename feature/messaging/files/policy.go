package files

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Client types.
const (
	ClientBrowser = "browser" // on a desktop system
	ClientMobile  = "mobile"  // a browser or an application on a phone or a tablet
	ClientApp     = "app"     // any other program that a user has signed in to
	ClientBot     = "bot"     // a service account
)

// Rule allows a request that matches each list that is not empty.
type Rule struct {
	Allow    bool     `json:"allow" doc:"If false, all requests are refused."`
	Clients  []string `json:"clients" maxItems:"4" doc:"Allowed client types: browser, mobile, app, bot. Empty: all."`
	Networks []string `json:"networks" maxItems:"200" doc:"Allowed networks in CIDR notation. Empty: all."`
	Groups   []string `json:"groups" maxItems:"200" doc:"IDs of the allowed groups. Empty: all accounts."`
}

// The settings of an organization.
var (
	Uploads   = settings.Section[Rule]{Name: "uploads", Summary: "the policy for file uploads", Default: allowAll, Validate: validateRule}
	Downloads = settings.Section[Rule]{Name: "downloads", Summary: "the policy for file downloads", Default: allowAll, Validate: validateRule}
)

func allowAll() Rule {
	return Rule{Allow: true, Clients: []string{}, Networks: []string{}, Groups: []string{}}
}

func validateRule(r *Rule) error {
	for _, client := range r.Clients {
		if !slices.Contains([]string{ClientBrowser, ClientMobile, ClientApp, ClientBot}, client) {
			return fmt.Errorf("client type %q: want browser, mobile, app or bot", client)
		}
	}
	for _, network := range r.Networks {
		if prefix, err := netip.ParsePrefix(network); err != nil || prefix.Addr().Is4In6() {
			return fmt.Errorf("network %q: want CIDR notation, such as 192.0.2.0/24", network)
		}
	}
	for _, group := range r.Groups {
		if !groupSyntax().MatchString(group) {
			return fmt.Errorf("group %q: want an ID that `sotto ctl groups` lists", group)
		}
	}
	return nil
}

var groupSyntax = lazyregexp.New(`^[a-z0-9_]{1,64}$`)

// Requester is the sender of a request, as a policy sees it.
type Requester struct {
	api.Caller
	Client  string // one of the client types
	Address netip.Addr
}

// NewRequester classifies an authenticated request. Only the type "bot" is authenticated. A page
// cannot remove its browser's Sec-Fetch-Mode header, but another program can send any headers.
func NewRequester(caller api.Caller, r *http.Request) Requester {
	source, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is in no network
	who := Requester{Caller: caller, Client: ClientApp, Address: source.Addr().Unmap().WithZone("")}
	namesSystem := func(word string) bool { return strings.Contains(r.UserAgent(), word) }
	switch {
	case caller.Claims.Service != "" || wire.IsBot(caller.Account) || caller.Claims.IsIntegration():
		who.Client = ClientBot
	case r.Header.Get("Sec-CH-UA-Mobile") == "?1" || slices.ContainsFunc([]string{"Mobi", "Android", "iPhone", "iPad"}, namesSystem):
		who.Client = ClientMobile
	case r.Header.Get("Sec-Fetch-Mode") != "" && strings.HasPrefix(r.UserAgent(), "Mozilla/"):
		who.Client = ClientBrowser
	}
	return who
}

// checkAccess refuses a requester that is not a member of the space, or that the policy of its own
// organization or of the space's excludes.
func (s *Service) checkAccess(tx *store.Tx, who Requester, id string, policy settings.Section[Rule]) error {
	if err := who.RequireFeature(featureswitch.Files); err != nil {
		return err
	}
	space, err := spaces.ReadSpace(tx, who.Account, id)
	if err != nil {
		return err
	}
	for _, domain := range slices.Compact([]string{wire.DomainOf(who.Account), space.Domain}) {
		if policy.Name == Uploads.Name && s.cfg.CheckRegion != nil {
			if err := s.cfg.CheckRegion(domain); err != nil {
				return wire.Errorf(wire.CodeNoFileStorage, "%s: %v", domain, err)
			}
		}
		rule, err := policy.Read(tx, domain)
		if err != nil {
			return err
		}
		if scope := findViolation(rule, who); scope != "" {
			s.policyRefused.Add(1)
			return wire.Errorf(wire.CodeFilePolicy, "%s does not allow file %s %s", domain, policy.Name, scope)
		}
	}
	return nil
}

// Allows reports whether a requester has the feature and matches the rule.
func (r Rule) Allows(who Requester) bool {
	return who.RequireFeature(featureswitch.Files) == nil && findViolation(r, who) == ""
}

// findViolation describes the condition that the requester fails, or returns "".
func findViolation(rule Rule, who Requester) string {
	containsAddress := func(network string) bool {
		prefix, err := netip.ParsePrefix(network)
		return err == nil && prefix.Contains(who.Address)
	}
	switch {
	case !rule.Allow:
		return "for anyone"
	case len(rule.Clients) > 0 && !slices.Contains(rule.Clients, who.Client):
		return "for the client type " + who.Client
	case len(rule.Networks) > 0 && !slices.ContainsFunc(rule.Networks, containsAddress):
		return "from the address " + who.Address.String()
	case len(rule.Groups) > 0 && !slices.ContainsFunc(rule.Groups, who.Claims.InGroup):
		return "for this account"
	}
	return ""
}
