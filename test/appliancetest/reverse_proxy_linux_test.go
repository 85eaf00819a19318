package appliancetest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// nginxConfig takes a directory, the upstream address, the data directory and the Host to send.
// Like nginx by default, it adds no X-Forwarded-For.
const nginxConfig = `daemon off;
master_process off;
pid %[1]s/pid;
error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
	server {
		listen unix:%[1]s/nginx.sock ssl;
		ssl_certificate %[3]s/tls/cert.pem;
		ssl_certificate_key %[3]s/tls/key.pem;
		location / {
			proxy_pass https://%[2]s;
			proxy_http_version 1.1;
			proxy_set_header Host %[4]s;
			proxy_set_header Upgrade $http_upgrade;
			proxy_set_header Connection $http_connection;
		}
	}
}
`

// startNginx puts nginx in front of upstream and returns a client whose requests all go to it.
func startNginx(t *testing.T, upstream, dataDir, host string) appliancelab.Client {
	t.Helper()
	nginx := suite.RequireTool(t, "nginx")
	dir := lab.TempDir(t)
	config := lab.WriteFile(t, filepath.Join(dir, "nginx.conf"), fmt.Sprintf(nginxConfig, dir, upstream, dataDir, host))
	lab.StartProcess(t, nil, exec.Command(nginx, "-e", "stderr", "-c", config))
	dial := func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", filepath.Join(dir, "nginx.sock"))
	}
	must.WaitFor(t, "nginx to start", func() bool {
		conn, err := dial(t.Context(), "", "")
		return err == nil && conn.Close() == nil
	})
	return appliancelab.NewClient(dial)
}

// streamOffer is a minimal WHIP or WHEP offer; it takes the direction.
const streamOffer = `v=0
o=- 1 1 IN IP4 0.0.0.0
s=-
t=0 0
a=group:BUNDLE 0
m=audio 9 UDP/TLS/RTP/SAVPF 111
c=IN IP4 0.0.0.0
a=mid:0
a=%s
a=ice-ufrag:abcd
a=ice-pwd:abcdefghijklmnopqrstuvwx
a=fingerprint:sha-256 00:01:02:03:04:05:06:07:08:09:0A:0B:0C:0D:0E:0F:10:11:12:13:14:15:16:17:18:19:1A:1B:1C:1D:1E:1F
a=setup:actpass
a=rtcp-mux
a=rtpmap:111 opus/48000/2
`

// With a public server.url, visitors behind nginx on the same host are not local. Where they still
// are, the banner and doctor say so.
func TestReverseProxyGrantsNothing(t *testing.T) {
	t.Parallel()
	const site = "https://meet.example.org"
	for _, c := range []struct {
		name, keys string
		hosts      []string // that nginx sends
		trusted    bool
	}{
		{"public URL", "url = \"" + site + "\"\n", []string{"$host", "$proxy_host"}, false},
		{"embedder", "embedders = [\"" + site + "\"]\n", []string{"$proxy_host"}, false},
		{"trust_loopback", "url = \"" + site + "\"\ntrust_loopback = true\n", []string{"$host"}, true},
		{"no URL", "", []string{"$proxy_host"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := appliancelab.Start(t, lab.Config{TOML: "[server]\n" + c.keys})
			want := http.StatusUnauthorized
			if c.trusted {
				want = http.StatusCreated
			}
			for _, host := range c.hosts {
				visitor := startNginx(t, s.HTTPS().String(), s.DataDir, host)
				if status, text := visitor.Send(t, "POST", site+"/api/v1/meetings", "{}"); status != want {
					t.Errorf("Host %s: creating a meeting without a token: got %d %s, want %d", host, status, text, want)
				}
				room, _ := visitor.CreateAndJoin(t, site, s.ReadOwnerToken(t))
				for path, direction := range map[string]string{"/whip/": "sendonly", "/whep/": "recvonly"} {
					offer := strings.ReplaceAll(fmt.Sprintf(streamOffer, direction), "\n", "\r\n")
					if status, text := visitor.Send(t, "POST", site+path+room, offer, "Content-Type", "application/sdp"); status != want {
						t.Errorf("Host %s: %s without a token: got %d %s, want %d", host, path, status, text, want)
					}
				}
			}
			if out, err := lab.RunCombined(t, "ctl", "conferences", "open", "-config", s.ConfigFile); err != nil {
				t.Errorf("creating a meeting through the admin API: %v: %s", err, out)
			}
			doctor, _ := lab.RunCombined(t, "doctor", "-config", s.ConfigFile)
			for name, text := range map[string]string{"banner": s.Log(), "doctor": doctor} {
				if strings.Contains(text, "reverse proxy") != c.trusted {
					t.Errorf("%s: want a warning about reverse proxies: %v, got:\n%s", name, c.trusted, text)
				}
			}
		})
	}
}

// A server without server.url notices a proxy from the first visitor, and names the remedy.
func TestUnconfiguredProxyEndsLocalAccess(t *testing.T) {
	t.Parallel()
	const site = "https://meet.example.org"
	for host, browser := range map[string]int{"$proxy_host": http.StatusForbidden, "$http_host": http.StatusUnauthorized} {
		s := appliancelab.Start(t, lab.Config{})
		visitor := startNginx(t, s.HTTPS().String(), s.DataDir, host)
		status, text := visitor.Send(t, "POST", site+"/api/v1/meetings", "{}", "Origin", site, "Sec-Fetch-Site", "same-origin")
		if status != browser || status == http.StatusForbidden && !strings.Contains(text, "server.url") {
			t.Errorf("Host %s, a browser: %d %s", host, status, text)
		}
		if status, text := visitor.Send(t, "POST", "https://localhost/api/v1/meetings", "{}"); status != http.StatusUnauthorized {
			t.Errorf("Host %s, a visitor who names localhost: %d %s", host, status, text)
		}
		must.WaitFor(t, "the warning", func() bool { return strings.Contains(s.Log(), "set server.url to the proxy's address") })
	}
}
