package config

import (
	"net/netip"
	"net/url"
)

// MessagingPush configures Web Push notifications of messages.
type MessagingPush struct {
	PushEnabled         bool     `toml:"push_enabled" doc:"Notify subscribed browsers of new messages through their vendors' push services. A notification has no content. Needs outbound HTTPS without a proxy."`
	PushContact         string   `toml:"push_contact" doc:"mailto: or https: URI at which a push service can contact the operator (RFC 8292). Empty: server.url."`
	PushAllowedNetworks []string `toml:"push_allowed_networks" doc:"Private, loopback or link-local networks in which a push service may be. Any user can make the appliance post to any HTTPS port in them. Empty: public addresses only."`
}

func defaultMessagingPush() MessagingPush {
	return MessagingPush{PushEnabled: true, PushAllowedNetworks: []string{}}
}

// PushNetworks returns PushAllowedNetworks as prefixes.
func (p MessagingPush) PushNetworks() []netip.Prefix { return parseNetworks(p.PushAllowedNetworks) }

func (p MessagingPush) validate(wrong func(key, format string, args ...any)) {
	if u, err := url.Parse(p.PushContact); p.PushContact != "" && (err != nil || (u.Scheme != "mailto" || u.Opaque == "") && (u.Scheme != "https" || u.Host == "")) {
		wrong("messaging.push_contact", "%q: want mailto:ADDRESS or an https URL", p.PushContact)
	}
	for _, text := range p.PushAllowedNetworks {
		if _, ok := parseNetwork(text); !ok {
			wrong("messaging.push_allowed_networks", "%q: want an address such as 10.0.0.5 or a network such as 10.0.0.0/24", text)
		}
	}
}
