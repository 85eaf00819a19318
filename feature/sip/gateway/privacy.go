package gateway

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// applyPrivacyPrefix returns what the party has dialed without a prefix that withholds or shows its number.
func (p *party) applyPrivacyPrefix(settings *store.Snapshot, dialed string) string {
	if route, routed := settings.InboundRoute("", dialed); routed && route.Number != "*" {
		return dialed
	}
	rest, withheld := dialplan.CutPrivacyPrefix(dialed, settings.Policy.Region, settings.Calling.OutsidePrefix)
	if rest == dialed {
		return dialed
	}
	p.withheld = withheld
	// At a phone, the prefix marks a public number. The dial pad adds it to meeting codes too.
	if digits := dialplan.TrimKeys(rest); p.account != "" && settings.Calling.OutsidePrefix == "" && resemblesCode(settings, digits) {
		if number, err := dialplan.Parse(digits, settings.Policy.Region); err == nil {
			return number.E164 + rest[len(digits):]
		}
	}
	return rest
}

var (
	identityHeaders = []string{"P-Asserted-Identity", "P-Preferred-Identity", "Remote-Party-ID"}
	privacyParam    = regexp.MustCompile(`(?i);\s*privacy\s*=[^;]*`)
)

// removePrivacySettings returns a trunk without the settings that withhold the caller ID.
func removePrivacySettings(t store.Trunk, region string) store.Trunk {
	t.DialPrefix = dialplan.RemovePrivacyCode(t.DialPrefix, region)
	if isAnonymous(t.FromUser) {
		t.FromUser = ""
	}
	if strings.EqualFold(t.FromDomain, "anonymous.invalid") {
		t.FromDomain = ""
	}
	headers := parseExtraHeaders(t)
	t.Headers = nil
	for _, h := range headers {
		switch strings.ToLower(h.Name) {
		case "privacy", "rpid-privacy", "anonymity":
			continue
		case "p-asserted-identity", "p-preferred-identity", "remote-party-id":
			if strings.Contains(strings.ToLower(h.Value), ":anonymous@") {
				continue
			}
			h.Value = privacyParam.ReplaceAllString(h.Value, ";privacy=off")
		}
		t.Headers = append(t.Headers, h.Name+": "+h.Value)
	}
	return t
}

// ensureCallerID adds an identity header if nothing else carries the number. From and the trunk's own
// headers stay, because the carrier may find the trunk by them.
func ensureCallerID(options *ua.DialOptions, t store.Trunk, callerID string) {
	if options.From.User == callerID || cmp.Or(t.IdentityHeader, store.IdentityNone) != store.IdentityNone {
		return
	}
	for _, name := range identityHeaders {
		if !slices.ContainsFunc(options.Headers, func(h ua.Header) bool { return strings.EqualFold(h.Name, name) }) {
			options.Headers = append(options.Headers, ua.Header{Name: name, Value: formatIdentity(t, callerID)})
			return
		}
	}
}

// withholdCallerID leaves the number only in the identity header, which the carrier removes before the
// call leaves its network (RFC 3323 §4.1.1.3, RFC 3325 §7). An account name stays in From, because the
// carrier finds the trunk by it.
func withholdCallerID(options *ua.DialOptions, t store.Trunk, callerID, region string) {
	from := options.From.User
	if options.From.Name = "Anonymous"; from != t.Username && from != t.FromUser || strings.HasPrefix(dialplan.Normalize(from, region), "+") {
		options.From.User, options.From.Host, options.FromPhone = "anonymous", "anonymous.invalid", false
	}
	if !t.Register {
		options.ContactUser = options.From.User
	}
	options.Headers = slices.DeleteFunc(options.Headers, func(h ua.Header) bool { return strings.EqualFold(h.Name, "Privacy") })
	identified := false
	for i, h := range options.Headers {
		switch strings.ToLower(h.Name) {
		case "remote-party-id":
			options.Headers[i].Value, identified = strings.ReplaceAll(h.Value, ";privacy=off", "")+";privacy=full", true
		case "p-asserted-identity", "p-preferred-identity":
			identified = true
		}
	}
	if !identified {
		options.Headers = append(options.Headers, ua.Header{Name: "P-Asserted-Identity", Value: formatIdentity(t, callerID)})
	}
	options.Headers = append(options.Headers, ua.Header{Name: "Privacy", Value: "id"})
}
