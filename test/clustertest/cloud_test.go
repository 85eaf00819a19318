//go:build linux

package clustertest

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// changeNetwork runs a command with VERB replaced by add, and with remove when the test ends.
func changeNetwork(t *testing.T, command, add, remove string) {
	run := func(verb string) {
		args := strings.Fields(strings.Replace(command, "VERB", verb, 1))
		if output, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", args, err, output)
		}
	}
	run(add)
	t.Cleanup(func() { run(remove) })
}

// hideBehindNAT lets the test's clients reach each node's media only at an address that the node does
// not have. It returns the URI of a STUN server that reveals those addresses.
func hideBehindNAT(t *testing.T, nodes []*lab.Node) string {
	translate := func(a netip.Addr) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 201, a.As4()[3]}) }
	for _, n := range nodes {
		changeNetwork(t, fmt.Sprintf("ip route VERB %s via %s", translate(n.Addr), n.Addr), "add", "del")
		changeNetwork(t, fmt.Sprintf("iptables -t raw VERB OUTPUT -p udp -d %s --dport %d -j DROP", n.Addr, n.Ports.HTTPS), "-A", "-D")
		changeNetwork(t, fmt.Sprintf("iptables -t nat VERB OUTPUT -p udp -d %s -j DNAT --to %s", translate(n.Addr), n.Addr), "-A", "-D")
	}
	server := must.Get(net.ListenUDP("udp4", &net.UDPAddr{IP: netns.Address.AsSlice()}))(t)
	t.Cleanup(func() { _ = server.Close() })
	go func() {
		for buf := make([]byte, 1500); ; {
			var request stun.Message
			n, from, err := server.ReadFromUDPAddrPort(buf)
			if err != nil || request.Parse(buf[:n]) != nil {
				return
			}
			response := stun.Append(nil, stun.BindingSuccess, request.Tx)
			response.XORMappedAddress(netip.AddrPortFrom(translate(from.Addr()), from.Port()))
			_, _ = server.WriteToUDPAddrPort(response.End(nil, true), from)
		}
	}()
	return "stun:" + server.LocalAddr().String()
}

// forwardTCP makes a loopback address of the test reachable on a node.
func forwardTCP(t *testing.T, n *lab.Node, address string) {
	var listener net.Listener
	var err error
	n.Do(func() { listener, err = net.Listen("tcp", address) })
	must.Succeed(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() {
		for {
			inner, err := listener.Accept()
			if err != nil {
				return
			}
			if outer, err := net.Dial("tcp", address); err == nil {
				go pipe(inner, outer)
				go pipe(outer, inner)
			}
		}
	}()
}

// readBalancerSettings returns the [server] table that the manual gives the nodes behind HAProxy.
func readBalancerSettings(t *testing.T) string {
	_, rest, _ := strings.Cut(string(must.Get(os.ReadFile(filepath.Join(suite.Root(t), "docs/operate/cluster.md")))(t)), "[server]\n")
	table, _, _ := strings.Cut(rest, "```")
	return "[server]\n" + table
}

func TestBalancerSettingsKeepACME(t *testing.T) {
	t.Parallel()
	cfg := must.Get(config.Load("cluster.md", []byte(readBalancerSettings(t)+"listen = ':443'\nurl = 'https://meet.sotto-example.org'")))(t)
	if decision := autocert.Decide(cfg, t.TempDir()); decision.Name == "" {
		t.Errorf("ACME is off: %s", decision.Reason)
	}
}

// Nodes behind NATs get their certificate through haproxy-tcp.cfg, and their addresses by STUN.
func TestClusterInCloud(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	const name = "meet.sotto.test"
	for challenge, ports := range map[string]acmetest.Config{"tls-alpn-01": {TLSPort: 443}, "http-01": {HTTPPort: 80}} {
		t.Run(challenge, func(t *testing.T) {
			cluster := startCluster(t, lab.Config{Manual: true, NoBalancer: true})
			nodes := cluster.Nodes
			balancer := &balancerMachine{Machine: &must.Get(cluster.AddNode(lab.NodeConfig{}))(t).Machine}
			site := strings.NewReplacer("10.0.0.11", balancer.Addr.String(), "10.0.0.12", balancer.Addr.Next().String(),
				"10.0.0.1", nodes[0].Addr.String(), "10.0.0.2", nodes[1].Addr.String(), "10.0.0.3", nodes[2].Addr.String())
			recipe := site.Replace(string(must.Get(os.ReadFile(filepath.Join(suite.Root(t), "deploy/haproxy/haproxy-tcp.cfg")))(t)))
			lab.StartProcess(t, balancer, exec.Command(suite.RequireTool(t, "haproxy"), "-db", "-f", lab.WriteFile(t, "haproxy.cfg", recipe)))

			ports.Address = balancer.Addr
			ca, server := acmetest.Start(t, ports), hideBehindNAT(t, nodes)
			ca.Unavailable.Store(true) // until the balancer has a node
			for _, n := range nodes {
				forwardTCP(t, n, must.Get(url.Parse(ca.Directory))(t).Host)
				must.Succeed(t, n.Configure(site.Replace(readBalancerSettings(t))), n.Configure(fmt.Sprintf(`
					server = {url = "https://%s", listen = ":443", admin_listen = "0.0.0.0:8444"}
					tls = {cert_file = "", key_file = ""}
					media = {public_addresses = [%q], tcp = false}`, name, server)+ca.TOML()))
			}
			ctl(t, nodes[0], "cluster", "init")
			must.Succeed(t, nodes[0].Start(must.Context(t)))
			balancer.awaitState(t, nodes[0], "UP")
			ca.Unavailable.Store(false)
			for i, n := range nodes {
				if i > 0 {
					must.Succeed(t, n.Join(must.Context(t), nodes[0]))
				}
				must.Eventually(t, func() error {
					_, err := ca.FetchCertificate(t.Context(), n.Addr.String()+":443", name)
					return err
				})
				balancer.awaitState(t, n, "UP")
			}
			cluster.URL, cluster.TLS = "https://"+balancer.Addr.String(), &tls.Config{RootCAs: ca.Roots, ServerName: name}
			checkClientLimits(t, cluster)

			// A connection from the balancer's address needs the header.
			lab.RunCommand(t, balancer, exec.Command("curl", "--silent", "--noproxy", "*", "https://"+nodes[0].Addr.String()))
			if got := readMetric(t, nodes[0], "sotto_http_proxy_refused_total"); got != 1 {
				t.Errorf("%v connections were refused, want 1", got)
			}

			awaitSinglePoints(t, nodes[0], "database has no standby")
			m := startMeeting(t, cluster, 2, withoutVideo)
			owner := m.waitUntilProtected()
			must.Succeed(t, owner.Cut(), owner.Kill())
			balancer.awaitState(t, owner, "DOWN")
			checkSignaling(m)
		})
	}
}

// awaitDoctorLine waits until `sotto doctor` prints a line with a status and a text.
func awaitDoctorLine(t *testing.T, n *lab.Node, status, text string) {
	t.Helper()
	must.Eventually(t, func() error {
		out, err := n.Run(t.Context(), "doctor", "--config", n.ConfigFile)
		for line := range strings.Lines(out) {
			if strings.HasPrefix(strings.ToLower(line), status) && strings.Contains(line, text) && (status != "fail" || err != nil) {
				return nil
			}
		}
		return fmt.Errorf("no %s with %q in:\n%s", status, text, out)
	})
}

func TestWrongMediaAddressIsAFault(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Manual: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, n1.Configure(fmt.Sprintf("media.public_addresses = [%q]", cluster.Front.Addr())),
		n2.Configure("media.public_addresses = ['stun:127.0.0.1:9']"), cluster.Form(must.Context(t)))
	awaitSinglePoints(t, cluster.Nodes[2], "no standby", "no STUN server has told node n2", "node n1 offers the cluster's address")
	if status := ctl(t, cluster.Nodes[2], "cluster", "status"); strings.Contains(status, "N+1 holds") {
		t.Error(status)
	}
	expectReadiness(t, n2, "fault media_address_wrong")
	awaitDoctorLine(t, n1, "fail", "offers the cluster's address")
	must.Succeed(t, n2.Stop(), n2.Configure("server.url = 'https://meet.sotto.test'\nmedia.public_addresses = ['meet.sotto.test']"))
	awaitDoctorLine(t, n2, "fail", "offers the cluster's address meet.sotto.test")
}

func TestSetupJoinFindsOwnAddresses(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 1})
	n1, n2 := cluster.Nodes[0], must.Get(cluster.AddNode(lab.NodeConfig{}))(t)
	must.Succeed(t, n1.Configure(fmt.Sprintf("server.admin_listen = '%s:8444'\nmedia.public_addresses = ['stun:127.0.0.1']", n1.Addr)))
	join := lab.Command(t, "setup", "--config", n2.ConfigFile, "join")
	join.Stdin = strings.NewReader(must.Get(n1.Run(must.Context(t), "setup", "--config", n1.ConfigFile, "invite"))(t))
	_, _, out := lab.RunCommand(t, n2, join)
	wantText(t, out+string(must.Get(os.ReadFile(n2.ConfigFile))(t)), "Node n2 joined", n2.Addr.String()+":8444", "stun:127.0.0.1")
}

func TestPodFindsExternalIP(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `{"status": {"addresses": [{"type": "InternalIP", "address": "10.0.0.1"}, {"type": %q, "address": "203.0.113.1"}]}}`, filepath.Base(r.URL.Path))
	}))
	defer api.Close()
	dir, address := t.TempDir(), must.Get(url.Parse(api.URL))(t)
	must.Succeed(t, os.WriteFile(dir+"/token", []byte("token"), 0o600),
		os.WriteFile(dir+"/ca.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw}), 0o600))
	for node, want := range map[string]string{"ExternalIP": "public_addresses = ['203.0.113.1']", "Hostname": "has no ExternalIP"} {
		cmd := lab.Command(t, "kube", "set-zone", os.DevNull, filepath.Join(dir, node), "--credentials="+dir, "--external-ip")
		cmd.Env = []string{"POD_ZONE=a", "NODE_NAME=" + node, "KUBERNETES_SERVICE_HOST=" + address.Hostname(), "KUBERNETES_SERVICE_PORT=" + address.Port()}
		_, _, out := lab.RunCommand(t, nil, cmd)
		written, _ := os.ReadFile(filepath.Join(dir, node))
		wantText(t, out+string(written), want)
	}
}
