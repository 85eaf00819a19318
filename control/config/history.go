package config

import (
	"net/url"

	"github.com/sotto-edge/sotto/control/webhook"
)

// History configures the meeting history and the export of its quality data.
type History struct {
	KeepDays      int    `toml:"keep_days" console:"live" doc:"Days to keep a meeting after its end. 0 records nothing, and deletes the existing history."`
	ShareQuality  bool   `toml:"share_quality" console:"live" doc:"Send each participant's time in a meeting and network quality to partner_url. Names, accounts, addresses and room IDs are never sent."`
	PartnerURL    string `toml:"partner_url" console:"live" doc:"HTTPS URL of the partner's webhook receiver: port 443 of a public address, or within messaging.egress_networks."`
	PartnerSecret string `toml:"partner_secret" console:"live" secret:"true" doc:"Secret that signs those webhooks: whsec_ followed by 24 to 64 bytes in base64."`
}

func (h History) validate(wrong func(key, format string, args ...any)) {
	if h.KeepDays < 0 || h.KeepDays > 3650 {
		wrong("history.keep_days", "%d: want 0 to 3650", h.KeepDays)
	}
	if h.ShareQuality && h.KeepDays == 0 {
		wrong("history.share_quality", "there is nothing to share while history.keep_days is 0")
	}
	if h.ShareQuality || h.PartnerURL != "" {
		if u, err := url.Parse(h.PartnerURL); err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
			wrong("history.partner_url", "want https://HOST/PATH without credentials")
		}
	}
	if _, err := webhook.ParseSecret(h.PartnerSecret); err != nil && (h.ShareQuality || h.PartnerSecret != "") {
		wrong("history.partner_secret", "want whsec_ followed by 24 to 64 bytes in base64 (openssl rand -base64 32)")
	}
}
