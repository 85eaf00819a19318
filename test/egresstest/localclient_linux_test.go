package egresstest

import (
	"crypto/md5"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const otherPin = "sha256/47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="

// desktop is a machine on which a user runs sotto-client for the appliance at a.example.net.
type desktop struct {
	binary, home string
	mounts       string // shell commands for its mount namespace
}

func newDesktop(t *testing.T, n *network, binary string) *desktop {
	node := lab.Start(t, lab.Config{TOML: "server.url = 'https://a.example.net'\nacme.mode = 'off'"}).Nodes[0]
	n.publish(t, "a.example.net", "https://"+node.HTTPS().String())
	d := &desktop{binary: binary, home: t.TempDir()}
	t.Setenv("XDG_CONFIG_HOME", d.home)
	return d
}

func (d *desktop) command(flags ...string) *exec.Cmd {
	return exec.Command("unshare", append([]string{"--mount", "sh", "-ec", d.mounts + `exec "$0" "$@"`, d.binary, "a.example.net", "--no-browser"}, flags...)...)
}

// expectService starts the client and opens the signaling WebSocket through it.
func (d *desktop) expectService(t *testing.T, flags ...string) {
	t.Helper()
	client := lab.StartProcess(t, nil, d.command(flags...))
	defer client.Kill()
	client.AwaitOutput(t, "serving")
	conn, _, err := websocket.Dial(t.Context(), "ws://localhost:8470/ws", &websocket.DialOptions{
		Subprotocols: []string{"sotto.v1"}, HTTPHeader: http.Header{"Origin": {"http://localhost:8470"}},
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, client.Output())
	}
	conn.CloseNow()
}

func (d *desktop) expectRefusal(t *testing.T, want string, flags ...string) {
	t.Helper()
	if code, _, stderr := lab.RunCommand(t, nil, d.command(flags...)); code == 0 || !strings.Contains(stderr, want) {
		t.Errorf("%v: exit status %d, %q; want %q", flags, code, stderr, want)
	}
}

// TR4, TR6: sotto-client finds the system's proxy, authenticates to it, and accepts its inspection
// only under a CA that an administrator has installed.
func TestLocalClient(t *testing.T) {
	suite.Require(t, suite.Operations)
	binary := filepath.Join(t.TempDir(), "sotto-client")
	runTool(t, "go", "build", "-o", binary, "github.com/sotto-edge/sotto/cmd/sotto-client")

	digests := lab.WriteFile(t, filepath.Join(lab.TempDir(t), "digests"), fmt.Sprintf("sotto:office:%x\n", md5.Sum([]byte("sotto:office:p@ss"))))
	must.Succeed(t, os.Chmod(digests, 0o644), os.Chmod(filepath.Dir(digests), 0o755))
	// Squid's Basic helper is always there. Samba's checks NTLM.
	for scheme, config := range map[string]string{
		"Basic":  "",
		"Digest": "auth_param digest program /usr/lib/squid/digest_file_auth -c " + digests + "\nauth_param digest realm office\n",
		"NTLM":   "auth_param ntlm program " + suite.RequireTool(t, "ntlm_auth") + " --helper-protocol=squid-2.5-ntlmssp --password=p@ss\n",
	} {
		t.Run(scheme, func(t *testing.T) {
			only := fmt.Sprintf("acl scheme req_header Proxy-Authorization ^%s\nacl any req_header Proxy-Authorization .\nhttp_access deny any !scheme\n", scheme)
			d := newDesktop(t, startNetwork(t, proxyKind{config: config + only + tunneling.config, trusted: tunneling.trusted}), binary)
			t.Setenv("HTTPS_PROXY", proxyAddress)
			d.expectRefusal(t, "it needs a user name and password")
			t.Setenv("SOTTO_PROXY_PASSWORD", "wrong")
			d.expectRefusal(t, "check the user name and password", "--proxy-user", "sotto")
			t.Setenv("SOTTO_PROXY_PASSWORD", "p@ss")
			d.expectService(t, "--proxy-user", "sotto")
		})
	}

	t.Run("desktop settings", func(t *testing.T) {
		suite.RequireTool(t, "gsettings")
		d := newDesktop(t, startNetwork(t, proxyKind{config: "http_port " + proxyAddress + "\nhttp_access allow all\n", trusted: tunneling.trusted}), binary)
		t.Setenv("HTTPS_PROXY", "")
		t.Setenv("GSETTINGS_BACKEND", "keyfile")
		d.expectRefusal(t, "connect to a.example.net")

		wpad := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `function FindProxyForURL(url, host) {
				return dnsDomainIs(host, ".example.net") ? "PROXY 127.0.0.1:1; PROXY `+proxyAddress+`" : "DIRECT"; }`)
		})}
		listener := must.Get(net.Listen("tcp", "127.0.0.1:80"))(t)
		go func() { _ = wpad.Serve(listener) }()
		defer wpad.Close()
		d.expectService(t, "--proxy-pac", "http://127.0.0.1/proxy.pac")

		runTool(t, "gsettings", "set", "org.gnome.system.proxy", "mode", "auto")
		d.mounts = "mount --bind " + lab.WriteFile(t, filepath.Join(d.home, "hosts"), "127.0.0.1 localhost wpad\n") + " /etc/hosts; "
		d.expectService(t)

		runTool(t, "gsettings", "set", "org.gnome.system.proxy", "mode", "manual")
		runTool(t, "gsettings", "set", "org.gnome.system.proxy.https", "host", "127.0.0.1")
		runTool(t, "gsettings", "set", "org.gnome.system.proxy.https", "port", "3128")
		d.expectService(t)
	})

	t.Run("inspection", func(t *testing.T) {
		n := startNetwork(t, inspecting)
		d := newDesktop(t, n, binary)
		d.expectRefusal(t, "matches no pin", "--pin", otherPin) // although the system trusts the CA
		anchors := t.TempDir()
		lab.WriteFile(t, filepath.Join(anchors, "proxy.crt"), string(must.Get(os.ReadFile(n.caFile))(t)))
		d.mounts = "mount --bind " + anchors + " /usr/local/share/ca-certificates; "
		d.expectService(t, "--pin", otherPin)
		d.expectRefusal(t, "matches no pin", "--pins-only")
	})
}
