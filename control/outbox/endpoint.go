package outbox

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/webhook"
)

// Endpoint is a receiver of events.
type Endpoint struct {
	// Name identifies the endpoint's queue. An endpoint with a name follows the Standard Webhooks
	// specification. One without gets its events strictly in order, and can refuse one with a 4xx status.
	Name string
	URL  string
	// Secrets each sign every request.
	Secrets []webhook.Secret
	// Events selects event types, or prefixes that end in "*". Empty selects all.
	Events []string
}

func (e Endpoint) isOrdered() bool { return e.Name == "" }

func (e Endpoint) hashURL() string {
	sum := sha256.Sum256([]byte(e.URL))
	return hex.EncodeToString(sum[:8])
}

func (e Endpoint) id() string {
	if e.isOrdered() {
		return "url:" + e.hashURL()
	}
	return e.Name
}

// host is all of the URL that may be shown: its other parts can hold credentials.
func (e Endpoint) host() string {
	u, err := url.Parse(e.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

func (e Endpoint) wants(kind string) bool {
	return len(e.Events) == 0 || slices.ContainsFunc(e.Events, func(pattern string) bool {
		prefix, wildcard := strings.CutSuffix(pattern, "*")
		return pattern == kind || wildcard && strings.HasPrefix(kind, prefix)
	})
}
