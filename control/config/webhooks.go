package config

import (
	"net/url"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// WebhookEndpoint is a receiver that follows the Standard Webhooks specification.
type WebhookEndpoint struct {
	Name    string   `toml:"name"`
	URL     string   `toml:"url" secret:"true"`
	Secrets []string `toml:"secrets" secret:"true"`
	Events  []string `toml:"events"`
}

var webhookName = lazyregexp.New(`^[a-z0-9][a-z0-9_-]{0,63}$`)

func isWebhookURL(text string, withCredentials bool) bool {
	u, err := url.Parse(text)
	return err == nil && u.Hostname() != "" && (u.User == nil || withCredentials) && (u.Scheme == "https" || u.Scheme == "http" && isHere(u.Hostname()))
}

// validate names an entry by its position, because a URL may contain a token.
func (w Webhooks) validate(wrong func(key, format string, args ...any)) {
	for i, u := range w.URLs {
		if !isWebhookURL(u, false) {
			wrong("webhooks.urls", "entry %d: want https://HOST/PATH without credentials; http is allowed only for localhost", i+1)
		}
	}
	const key = "webhooks.endpoints"
	names := map[string]bool{}
	for i, e := range w.Endpoints {
		if !webhookName().MatchString(e.Name) || names[e.Name] {
			wrong(key, "entry %d: want a unique name of 1 to 64 lower-case letters, digits, - and _", i+1)
		}
		if names[e.Name] = true; !isWebhookURL(e.URL, true) {
			wrong(key, "entry %d: want url = \"https://HOST/PATH\"; http is allowed only for localhost", i+1)
		}
		valid := len(e.Secrets) > 0
		for _, secret := range e.Secrets {
			_, err := webhook.ParseSecret(secret)
			valid = valid && err == nil
		}
		if !valid {
			wrong(key, "entry %d: want secrets, each whsec_ followed by 24 to 64 bytes in base64 (openssl rand -base64 32)", i+1)
		}
	}
}
