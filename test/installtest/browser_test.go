//go:build linux

package installtest

import (
	"cmp"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// firefoxPreferences let a page play audio without a sound card, and keep Firefox from calling its vendor.
const firefoxPreferences = `
user_pref("media.cubeb.force_mock_context", true);
user_pref("media.autoplay.default", 0);
user_pref("media.autoplay.blocking_policy", 0);
user_pref("media.gmp-manager.url", "");
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("network.notify.changed", false); // a new interface would close the idle request of the page
user_pref("network.proxy.type", 0);
user_pref("app.update.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("toolkit.telemetry.enabled", false);
`

// browser shows testdata/call.html.
type browser struct {
	t        *testing.T
	name     string
	commands chan []any
	replies  chan pageReply
}

type pageReply struct {
	Result json.RawMessage
	Error  string
}

func startChromium(t *testing.T) *browser {
	suite.RequireTool(t, "chromium")
	return startBrowser(t, "Chromium", cmp.Or(os.Getenv("SOTTO_CHROMIUM"), "chromium-headless-shell"), "--headless", "--no-sandbox", "--no-proxy-server",
		"--autoplay-policy=no-user-gesture-required", "--remote-debugging-port=0", "--user-data-dir="+t.TempDir())
}

func startFirefox(t *testing.T) *browser {
	profile := t.TempDir()
	writeFile(t, filepath.Join(profile, "user.js"), firefoxPreferences, 0o600)
	return startBrowser(t, "Firefox", suite.RequireTool(t, "firefox-esr"), "--headless", "--no-remote", "--profile", profile)
}

// startBrowser serves the page on the bridge, because Firefox gathers candidates on the route to the page.
func startBrowser(t *testing.T, name, program string, args ...string) *browser {
	b := &browser{t, name, make(chan []any), make(chan pageReply, 1)}
	listener, mux := must.Get(net.Listen("tcp", bridgeAddress+":0"))(t), http.NewServeMux()
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/call.html") })
	mux.HandleFunc("POST /next", func(w http.ResponseWriter, r *http.Request) {
		var reply pageReply
		if err := json.NewDecoder(r.Body).Decode(&reply); err != nil {
			reply.Error = err.Error()
		}
		b.replies <- reply
		select {
		case command := <-b.commands:
			_ = json.NewEncoder(w).Encode(command) // the reply will be missing
		case <-t.Context().Done():
		}
	})
	site := &http.Server{Handler: mux}
	go func() { _ = site.Serve(listener) }()
	t.Cleanup(func() { _ = site.Close() })
	lab.StartProcess(t, nil, exec.Command(program, append(args, "http://"+listener.Addr().String())...))
	b.awaitReply()
	return b
}

// do runs a command of the page, and decodes its result unless that is nil.
func (b *browser) do(result any, command ...any) {
	b.t.Helper()
	b.commands <- command
	if reply := b.awaitReply(); result != nil {
		must.Succeed(b.t, json.Unmarshal(reply.Result, result))
	}
}

func (b *browser) awaitReply() (reply pageReply) {
	b.t.Helper()
	select {
	case reply = <-b.replies:
	case <-must.Context(b.t).Done():
		reply.Error = "the page does not reply"
	}
	if reply.Error != "" {
		b.t.Fatalf("%s: %s", b.name, reply.Error)
	}
	return reply
}
