//go:build linux

package installtest

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

const (
	relayAddress        = "198.18.1.2"
	relayPrivateAddress = "198.18.2.2" // behind the NAT
	relayConfig         = "/etc/sotto-turn/sotto-turn.toml"
	relaySetup          = "sotto-turn setup " + hostName
)

// relayMachine has the package sotto-turn in /mnt/test. The test's own network plays the Internet.
type relayMachine struct {
	*machine
	network   *netns.Machine
	behindNAT bool
}

func bootRelayMachine(t *testing.T, behindNAT bool, programs ...string) relayMachine {
	shared := t.TempDir()
	run(t, "cp", findArtifact(t, "sotto-turn_*"+runtime.GOARCH+".deb", append(programs, "systemd-nspawn", "nsenter", "iptables")...), shared)
	createBridge(t)
	run(t, "ip", "route", "prepend", "default", "dev", "br0") // Chromium gathers candidates on the default route
	network := attachNetwork(t, relayAddress)
	if behindNAT {
		network = createNetworkBehindNAT(t, network)
	}
	m := relayMachine{bootMachine(t, shared, network), network, behindNAT}
	m.run("echo 'hosts: files' > /etc/nsswitch.conf; echo " + relayAddress + " " + hostName + " >> /etc/hosts")
	return m
}

// createNetworkBehindNAT makes router a 1:1 NAT without hairpinning.
func createNetworkBehindNAT(t *testing.T, router *netns.Machine) *netns.Machine {
	inner := must.Get(netns.NewMachine())(t)
	t.Cleanup(inner.Close)
	must.Succeed(t, netns.Join(netns.End{Machine: router, Device: "inside", Addresses: []string{"198.18.2.1/24"}},
		netns.End{Machine: inner, Device: "eth0", Addresses: []string{relayPrivateAddress + "/24"}}, true), inner.IP("route add default via 198.18.2.1"))
	if code, _, stderr := lab.RunCommand(t, router, exec.Command("sh", "-ec", `echo 1 > /proc/sys/net/ipv4/ip_forward
		iptables -w -t nat -A PREROUTING -i eth0 -j DNAT --to-destination $1
		iptables -w -t nat -A POSTROUTING -o eth0 -j SNAT --to-source $2`, "-", relayPrivateAddress, relayAddress)); code != 0 {
		t.Fatal(stderr)
	}
	return inner
}

func runInBothLayouts(t *testing.T, test func(t *testing.T, behindNAT bool)) {
	t.Run("direct", func(t *testing.T) { test(t, false) })
	t.Run("NAT", func(t *testing.T) { test(t, true) })
}

// adaptCommands returns a block of the manual for this machine.
func adaptCommands(block string) string {
	return "cd /mnt/test\n" + strings.NewReplacer("turn.example.org", hostName, "meet.example.org", hostName, "you@example.org", email, "apt install", "apt-get -y install", "apt remove", "apt-get -y remove").Replace(strings.TrimSpace(block))
}

// copyFromHost copies files and their libraries to a machine, which has no Debian mirror.
func (m *machine) copyFromHost(patterns string) {
	run(m.t, "sh", "-ec", `for file in $1 $(ldd $1 2>/dev/null | awk '$3 ~ /^\// { print $3 }'); do
		[ -e "$2$file" ] || { mkdir -p "$2${file%/*}"; cp -Lp "$file" "$2$file"; }; done`, "-", patterns, m.locateFile(""))
}

func (m *machine) locateFile(path string) string { return "/proc/" + m.pid + "/root" + path }

// trustCA adds a root certificate to the system's.
func (m *machine) trustCA(pem string) {
	m.run("echo '" + pem + "' >> /etc/ssl/certs/ca-certificates.crt")
}

// startCA returns a CA that the machine reaches on its own loopback, and the flags that select it.
func (m relayMachine) startCA() (ca *acmetest.CA, flags string) {
	t := m.t
	ca = acmetest.Start(t, acmetest.Config{Address: netip.MustParseAddr(relayAddress), TLSPort: 443, HTTPPort: 80})
	address := must.Get(url.Parse(ca.Directory))(t).Host
	var listener net.Listener
	var err error
	m.network.Do(func() { listener, err = net.Listen("tcp", address) })
	must.Succeed(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			if out, err := net.Dial("tcp", address); err == nil {
				go func() { _, _ = io.Copy(out, in); _ = out.Close() }()
				go func() { _, _ = io.Copy(in, out); _ = in.Close() }()
			}
		}
	}()
	m.trustCA(run(t, "cat", ca.DirectoryRootFile, ca.RootFile))
	return ca, " --set acme.directory=" + ca.Directory
}

// startJanus runs Debian's configuration. Behind the NAT, it also sets the public address and a port range.
func (m relayMachine) startJanus() {
	m.copyFromHost(`/usr/bin/janus /lib/systemd/system/janus.service /etc/janus/janus.jcfg /etc/janus/*websockets.jcfg
		/usr/lib/*/janus/plugins/libjanus_echotest.so /usr/lib/*/janus/transports/libjanus_websockets.so`)
	m.copyFromHost("/usr/lib/*-gnu/libsoftokn3.so /usr/lib/*-gnu/libfreebl*3.so") // NSS loads them for libsrtp
	m.run("sed -i 's/#rtp_port_range/rtp_port_range/' /etc/janus/janus.jcfg")
	if m.behindNAT {
		m.run(`sed -i 's/#nat_1_1_mapping = .*/nat_1_1_mapping = "` + relayAddress + `"/' /etc/janus/janus.jcfg`)
	}
	m.run("systemctl start janus || { journalctl -u janus; false; }")
	m.await(": < /dev/tcp/127.0.0.1/8188")
}

// synapseSettings is what an application knows of the relay.
type synapseSettings struct {
	URLs   []string `yaml:"turn_uris"`
	Secret string   `yaml:"turn_shared_secret"`
}

// parseSettings reads the output of setup, which must have a number of URLs.
func parseSettings(t *testing.T, output string, urls int) (s synapseSettings) {
	t.Helper()
	_, text, _ := strings.Cut(output, "# Synapse")
	text, _, _ = strings.Cut(text, "\n\n")
	if err := yaml.Unmarshal([]byte("#"+text), &s); err != nil || len(s.URLs) != urls {
		t.Fatalf("want %d URLs (%v):\n%s", urls, err, output)
	}
	return s
}

// callJanus checks that Chromium gets its video back through each URL. It does not verify certificates.
func callJanus(t *testing.T, s synapseSettings) {
	t.Helper()
	username, mac := fmt.Sprint(time.Now().Add(time.Hour).Unix(), ":@ann:"+domain), hmac.New(sha1.New, []byte(s.Secret))
	mac.Write([]byte(username))
	results := make(chan string, 1)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/settings":
			_ = json.NewEncoder(w).Encode(map[string]any{
				"janus": "ws://" + relayAddress + ":8188", "urls": s.URLs, "username": username, "credential": base64.StdEncoding.EncodeToString(mac.Sum(nil)),
			})
		case "/results":
			body, _ := io.ReadAll(r.Body)
			results <- string(body)
		default:
			http.ServeFile(w, r, "testdata/janus.html")
		}
	}))
	defer site.Close()
	lab.StartProcess(t, nil, exec.Command(cmp.Or(os.Getenv("SOTTO_CHROMIUM"), "chromium-headless-shell"), "--headless", "--no-sandbox", "--no-proxy-server",
		"--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream", "--ignore-certificate-errors",
		"--host-resolver-rules=MAP "+hostName+"* "+relayAddress, "--remote-debugging-port=0", "--user-data-dir="+t.TempDir(), site.URL))
	select {
	case got := <-results:
		if strings.Count(got, ": video through "+relayAddress+"\n") != len(s.URLs) {
			t.Fatalf("calls to Janus:\n%s", got)
		}
	case <-must.Context(t).Done():
		t.Fatal("the page reported nothing")
	}
}
