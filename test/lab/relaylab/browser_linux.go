package relaylab

import (
	"cmp"
	_ "embed"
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

//go:embed call.html
var callPage []byte

// Site is where browsers run.
type Site struct {
	// Network is nil for the test's own.
	Network lab.Namespace
	// Address serves the page. It must be on the way to the relays, because Firefox gathers candidates on the
	// route to the page.
	Address string
	// With a Certificate, the browsers trust it, and resolve its host name to RelayAddress.
	Certificate  Certificate
	RelayAddress string
}

// Browser shows call.html, which places relay-only calls.
type Browser struct {
	Name string

	t        *testing.T
	commands chan []any
	replies  chan pageReply
}

type pageReply struct {
	Result json.RawMessage
	Error  string
}

// StartChromium returns when the page has loaded.
func (s Site) StartChromium(t *testing.T) *Browser {
	suite.RequireTool(t, "chromium")
	args := []string{"--headless", "--no-sandbox", "--no-proxy-server", "--autoplay-policy=no-user-gesture-required", "--remote-debugging-port=0", "--user-data-dir=" + t.TempDir()}
	if c := s.Certificate; c.File != "" {
		// For UDP, Chromium looks the name up with a final dot, which /etc/hosts does not match.
		args = append(args, "--ignore-certificate-errors-spki-list="+c.keyHash, "--host-resolver-rules=MAP "+c.host+"* "+s.RelayAddress)
	}
	return s.startBrowser(t, "Chromium", cmp.Or(os.Getenv("SOTTO_CHROMIUM"), "chromium-headless-shell"), args...)
}

// StartFirefox returns when the page has loaded.
func (s Site) StartFirefox(t *testing.T) *Browser {
	profile := t.TempDir()
	if c := s.Certificate; c.File != "" {
		must.Succeed(t, exec.Command(suite.RequireTool(t, "certutil"), "-N", "--empty-password", "-d", profile).Run(),
			exec.Command("certutil", "-A", "-n", "lab", "-t", "C,,", "-i", c.rootFile, "-d", profile).Run())
	}
	must.Succeed(t, os.WriteFile(filepath.Join(profile, "user.js"), []byte(firefoxPreferences), 0o600))
	return s.startBrowser(t, "Firefox", suite.RequireTool(t, "firefox-esr"), "--headless", "--no-remote", "--profile", profile)
}

func (s Site) startBrowser(t *testing.T, name, program string, args ...string) *Browser {
	b, mux := &Browser{name, t, make(chan []any), make(chan pageReply, 1)}, http.NewServeMux()
	var listener net.Listener
	var err error
	if listen := func() { listener, err = net.Listen("tcp", s.Address+":0") }; s.Network != nil {
		s.Network.Do(listen)
	} else {
		listen()
	}
	must.Succeed(t, err)
	mux.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(callPage) })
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
	if host := s.Certificate.host; host != "" {
		hosts := filepath.Join(t.TempDir(), "hosts")
		must.Succeed(t, os.WriteFile(hosts, []byte("127.0.0.1 localhost\n"+s.RelayAddress+" "+host+"\n"), 0o644))
		program, args = "unshare", append([]string{"--mount", "sh", "-ec", `mount --bind "$0" /etc/hosts; exec "$@"`, hosts, program}, args...)
	}
	lab.StartProcess(t, s.Network, exec.Command(program, append(args, "http://"+listener.Addr().String())...))
	b.awaitReply()
	return b
}

// Do runs a command of the page, and decodes its result unless that is nil.
func (b *Browser) Do(result any, command ...any) {
	b.t.Helper()
	b.commands <- command
	if reply := b.awaitReply(); result != nil {
		must.Succeed(b.t, json.Unmarshal(reply.Result, result))
	}
}

func (b *Browser) awaitReply() (reply pageReply) {
	b.t.Helper()
	select {
	case reply = <-b.replies:
	case <-must.Context(b.t).Done():
		reply.Error = "the page does not reply"
	}
	if reply.Error != "" {
		b.t.Fatalf("%s: %s", b.Name, reply.Error)
	}
	return reply
}
