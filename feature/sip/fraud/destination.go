package fraud

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

// maxNameDigits is the number of digits up to which a user part cannot be a public number.
const maxNameDigits = 4

// FormatDestination returns the callee as CDRs and alerts name it.
func (p Permit) FormatDestination() string {
	if p.Address.Host != "" {
		return p.Address.String()
	}
	return cmp.Or(p.Extension, p.Number.E164)
}

// classifyDestination reads what a host has typed. The finding says why the policy forbids it. A valid
// public number is never an extension, so an extension route cannot exempt it from the policy.
func classifyDestination(settings *store.Snapshot, target string) (permit Permit, forbidden *finding, refusal *Refusal) {
	policy := settings.Policy
	var err error
	if strings.Contains(target, "@") {
		if permit.Address, err = dialplan.ParseAddress(target, policy.Region); err != nil {
			return permit, nil, refuseInput(err)
		}
		if len(policy.SIPDomains) == 0 {
			return permit, nil, &Refusal{Code: CodeDisabled, Rule: RuleSIPDomains, Message: "the policy allows no SIP address", Status: 403}
		}
		return permit, checkAddress(policy, permit.Address), nil
	}
	if permit.Number, err = dialplan.Parse(target, policy.Region); errors.Is(err, dialplan.ErrInvalid) {
		if permit.Extension, permit.Trunks, err = routeExtension(settings, target); err == nil {
			return permit, nil, nil
		}
	}
	switch {
	case !errors.Is(err, dialplan.ErrEmergency) && len(policy.Countries)+len(policy.AllowPrefixes) == 0:
		return permit, nil, &Refusal{Code: CodeDisabled, Message: "dial-out is disabled: the policy allows no country", Status: 403}
	case err != nil:
		return permit, nil, refuseInput(err)
	}
	permit.Trunks = settings.OutboundTrunks(permit.Number.E164)
	return permit, checkDestination(policy, permit.Number), nil
}

// routeExtension fails with dialplan.ErrInvalid unless a route has the extension.
func routeExtension(settings *store.Snapshot, target string) (string, []store.Trunk, error) {
	if code, ok := dialplan.ParseStarCode(target); ok {
		_, isEmergency := settings.ParseEmergency(code) // after a privacy prefix
		if trunks, routed := settings.FindExtensionTrunks(code); routed && !isEmergency {
			return code, trunks, nil
		}
	}
	extension, err := dialplan.ParseExtension(target, settings.Policy.Region)
	trunks, routed := settings.FindExtensionTrunks(extension)
	for _, t := range trunks { // the PBX may be in another country
		if _, err := dialplan.ParseExtension(extension, t.Region); err != nil {
			return "", nil, err
		}
	}
	if err != nil || !routed {
		return "", nil, cmp.Or(err, dialplan.ErrInvalid)
	}
	if _, emergency := settings.ParseEmergency(extension); emergency { // includes those that libphonenumber lacks
		return "", nil, dialplan.ErrEmergency
	}
	return extension, trunks, nil
}

func refuseInput(err error) *Refusal {
	if errors.Is(err, dialplan.ErrEmergency) {
		return &Refusal{Code: CodeEmergency, Message: err.Error(), Status: 403}
	}
	return &Refusal{Code: CodeInvalid, Message: err.Error(), Status: 484}
}

// checkAddress returns the reason why the policy forbids a SIP address, or nil.
//
// A carrier may trust the gateway's source address at servers that no trunk names, so an address must
// not carry a telephone number past the policy. Only a listed domain may have numeric users, as
// conference services do, or a port.
func checkAddress(p store.Policy, uri sipmsg.URI) *finding {
	listed := slices.ContainsFunc(p.SIPDomains, func(domain string) bool {
		return domain == uri.Host || strings.HasPrefix(domain, "*.") && strings.HasSuffix(uri.Host, domain[1:])
	})
	digits := 0
	for _, r := range uri.Userinfo {
		if r >= '0' && r <= '9' {
			digits++
		}
	}
	var message string
	switch {
	case !listed && !slices.Contains(p.SIPDomains, "*"):
		message = "calls to the domain " + uri.Host + " are not allowed"
	case uri.Userinfo[0] == '+':
		message = "a telephone number cannot be called as a SIP address"
	case !listed && (uri.Port != 0 || digits > maxNameDigits || strings.Trim(uri.Userinfo, "0123456789.-") == ""):
		message = "a SIP address with a port or a numeric user needs its domain in sipDomains"
	default:
		return nil
	}
	return &finding{rule: RuleSIPDomains, message: message}
}
