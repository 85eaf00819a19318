package gateway

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/internal/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/feature/sip/ua"
)

// applyPrivacyPrefix returns what the party has dialed without a prefix that withholds its number.
func (p *party) applyPrivacyPrefix(settings *store.Snapshot, dialed string) string {
	if route, routed := settings.InboundRoute("", dialed); routed && route.Number != "*" {
		return dialed
	}
	dialed, withheld := dialplan.CutPrivacyPrefix(dialed, settings.Policy.Region, settings.Calling.OutsidePrefix)
	p.withheld = p.withheld || withheld
	return dialed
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
