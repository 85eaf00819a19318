package config

import "net/url"

// MessagingPush configures Web Push notifications of messages.
type MessagingPush struct {
	PushEnabled bool   `toml:"push_enabled" doc:"Notify subscribed browsers of new messages through their vendors' push services. A notification has no content. Needs outbound HTTPS, directly or through HTTPS_PROXY."`
	PushContact string `toml:"push_contact" doc:"mailto: or https: URI at which a push service can contact the operator (RFC 8292). Empty: server.url, or the certificate's name."`
}

func defaultMessagingPush() MessagingPush {
	return MessagingPush{PushEnabled: true}
}

func (p MessagingPush) validate(wrong func(key, format string, args ...any)) {
	if u, err := url.Parse(p.PushContact); p.PushContact != "" && (err != nil || (u.Scheme != "mailto" || u.Opaque == "") && (u.Scheme != "https" || u.Host == "")) {
		wrong("messaging.push_contact", "%q: want mailto:ADDRESS or an https URL", p.PushContact)
	}
}
