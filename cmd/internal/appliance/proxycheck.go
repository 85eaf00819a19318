package appliance

import (
	"errors"
	"net/http"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const upgradeRemedy = "let the reverse proxy use HTTP/1.1 and pass the headers Upgrade and Connection (docs/operate/tls.md)"

var errUpgradeDropped = errors.New("WebSocket handshakes arrive without their upgrade headers, so nobody can join through the proxy")

// watchUpgrades reports a reverse proxy that drops WebSocket upgrades. It removes those hop-by-hop
// headers (RFC 9110 §7.6.1), but passes Sec-WebSocket-Key. Any client can send such a request too, so
// the finding is only advice, and is raised only if a proxy is configured.
func (h *Host) watchUpgrades(next http.Handler) http.Handler {
	var proxy *dependency.Tracker
	if len(h.Settings.Server.TrustedProxies) > 0 {
		proxy = h.Dependencies.Track(dependency.Service{Name: "reverse proxy", Finding: dependency.Warning, Grace: dependency.NoGrace, Remedy: upgradeRemedy})
	}
	warning := &rate.Sometimes{Interval: 10 * time.Minute}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header["Sec-Websocket-Key"] == nil:
		case httpguts.HeaderValuesContainsToken(r.Header["Upgrade"], "websocket") && httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade") && r.ProtoAtLeast(1, 1):
			proxy.Record(nil)
		default:
			proxy.Record(errUpgradeDropped)
			warning.Do(func() { h.Log.Warn("a proxy drops WebSocket upgrades", "remote", r.RemoteAddr, "hint", upgradeRemedy) })
		}
		next.ServeHTTP(w, r)
	})
}
