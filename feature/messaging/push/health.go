package push

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// vendorTrackers tracks the push services of the browser vendors, by domain. Any other endpoint is a
// user's own choice. So is the path, which is why a failure is only advice.
type vendorTrackers map[string]*dependency.Tracker

func trackVendors(set *dependency.Set) vendorTrackers {
	trackers := vendorTrackers{}
	for _, domain := range []string{"fcm.googleapis.com", "push.apple.com", "push.services.mozilla.com", "notify.windows.com"} {
		trackers[domain] = set.Track(dependency.Service{
			Name: "push service " + domain, Finding: dependency.Warning,
			Remedy: "let this node reach it on port 443, or set messaging.push_enabled = false",
		})
	}
	return trackers
}

// recordOutcome counts a refusal of one subscription as a success of the service.
func (v vendorTrackers) recordOutcome(endpoint string, status int, err error) {
	u, parseErr := url.Parse(endpoint)
	if parseErr != nil {
		return
	}
	if err == nil && status >= http.StatusInternalServerError {
		err = fmt.Errorf("the push service answered with status %d", status)
	}
	for domain, tracker := range v {
		if strings.HasSuffix("."+u.Host, "."+domain) {
			tracker.Record(err)
		}
	}
}
