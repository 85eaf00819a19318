package config

import (
	"net/url"

	"golang.org/x/crypto/ssh"

	"github.com/sotto-edge/sotto/internal/format/maintenance"
)

// Update configures the update feed and automatic upgrades.
type Update struct {
	Feed   string   `toml:"feed" doc:"HTTP or HTTPS URL of a release's feed.json, which is checked every hour. Empty disables the check and automatic upgrades."`
	Keys   []string `toml:"keys" doc:"SSH public keys, such as a release's release-key.pub. The feed must be signed with one of them."`
	Window string   `toml:"window" console:"live" doc:"Maintenance window in which nodes upgrade themselves, one at a time, such as \"Sat,Sun 02:00-04:00 Asia/Tokyo\". The days default to all, and the time zone to UTC. If empty, a new version is only reported."`
}

func (u Update) validate(wrong func(key, format string, args ...any)) {
	if u.Feed != "" {
		feed, err := url.Parse(u.Feed)
		if err != nil || feed.Hostname() == "" || feed.User != nil || feed.RawQuery != "" || feed.Scheme != "http" && feed.Scheme != "https" {
			wrong("update.feed", "want a URL such as https://HOST/PATH/feed.json, without credentials or a query")
		}
		if len(u.Keys) == 0 {
			wrong("update.keys", "update.feed needs the public key that signs it")
		}
	}
	for i, key := range u.Keys {
		if _, _, _, _, err := ssh.ParseAuthorizedKey([]byte(key)); err != nil {
			wrong("update.keys", "entry %d: want an SSH public key, such as \"ssh-ed25519 AAAA…\"", i+1)
		}
	}
	if _, err := maintenance.Parse(u.Window); err != nil {
		wrong("update.window", "%q: %v", u.Window, err)
	}
}
