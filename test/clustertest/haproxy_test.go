//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A balancerMachine runs the files of deploy/haproxy.
type balancerMachine struct {
	*lab.Machine
	haproxy, keepalived *lab.Process
}

// startBalancedCluster starts three nodes behind two balancers. Only the addresses, the host name and
// the certificates' paths differ from the shipped files.
func startBalancedCluster(t *testing.T) (cluster *lab.Lab, active, backup *balancerMachine) {
	needNamespaces(t)
	haproxy, keepalived := suite.RequireTool(t, "haproxy"), suite.RequireTool(t, "keepalived")
	cluster = startCluster(t, lab.Config{Manual: true, NoBalancer: true})
	first := cluster.Nodes[2].Addr.Next()
	virtual := first.Next().Next()
	cluster.Front, cluster.URL = netip.AddrPortFrom(virtual, 443), "https://"+virtual.String()
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("server = {url = %q, admin_listen = '0.0.0.0:8444', trusted_proxies = [%q, %q]}", cluster.URL, first, first.Next())))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))

	readFile := func(name string) string { return string(must.Get(os.ReadFile(name))(t)) }
	site := strings.NewReplacer(
		"10.0.0.100", virtual.String(), "10.0.0.1", cluster.Nodes[0].Addr.String(),
		"10.0.0.2", cluster.Nodes[1].Addr.String(), "10.0.0.3", cluster.Nodes[2].Addr.String(),
		"meet.example.org", "localhost", "/etc/haproxy/sotto-ca.pem", cluster.CertFile,
		"/etc/haproxy/sotto.pem", lab.WriteFile(t, "sotto.pem", readFile(cluster.CertFile)+readFile(cluster.KeyFile)),
	)
	installFile := func(name string) string {
		return lab.WriteFile(t, name, site.Replace(readFile(filepath.Join(suite.Root(t), "deploy/haproxy", name))))
	}
	startBalancer := func() *balancerMachine {
		b, dir := &balancerMachine{Machine: &must.Get(cluster.AddNode(lab.NodeConfig{}))(t).Machine}, t.TempDir()
		b.haproxy = lab.StartProcess(t, b, exec.Command(haproxy, "-db", "-f", installFile("haproxy.cfg")))
		b.keepalived = lab.StartProcess(t, b, exec.Command(keepalived, "--dont-fork", "--log-console", "--no-syslog", "--vrrp",
			"-f", installFile("keepalived.conf"), "--pid", dir+"/main.pid", "--vrrp_pid", dir+"/vrrp.pid"))
		return b
	}
	active = startBalancer()
	active.keepalived.AwaitOutput(t, "Entering MASTER STATE")
	backup = startBalancer()
	backup.keepalived.AwaitOutput(t, "Entering BACKUP STATE")
	return cluster, active, backup
}

// awaitState waits until HAProxy's statistics show a node in a state.
func (b *balancerMachine) awaitState(t *testing.T, n *lab.Node, state string) {
	t.Helper()
	must.WaitFor(t, n.Name+" to be "+state, func() bool {
		_, stats, _ := lab.RunCommand(t, b, exec.Command("curl", "--silent", "--noproxy", "*", "http://127.0.0.1:8404/stats;csv"))
		return slices.ContainsFunc(strings.Split(stats, "\n"), func(line string) bool {
			return strings.HasPrefix(line, "nodes,node"+n.Name[1:]+",") && strings.Contains(line, ","+state+",")
		})
	})
}

// checkSignaling adds a participant, whose track the others receive only if their WebSockets work.
func checkSignaling(m *meeting) {
	m.t.Helper()
	p := m.join(id.New("p"), withoutVideo)
	m.waitForMedia()
	m.leave(p)
}

// postWrongCode sends a wrong meeting code from a machine, and returns the status.
func postWrongCode(t *testing.T, cluster *lab.Lab, from *lab.Machine, forwardedFor string) int {
	transport := &http.Transport{TLSClientConfig: cluster.TLS, DisableKeepAlives: true}
	transport.DialContext = func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		from.Do(func() { conn, err = new(net.Dialer).DialContext(ctx, network, address) })
		return conn, err
	}
	body := strings.NewReader(fmt.Sprintf("{%q:%q}", "code", id.NewCode()))
	r := must.Get(http.NewRequestWithContext(must.Context(t), "POST", cluster.URL+"/api/v1/codes", body))(t)
	r.Header = http.Header{"X-Forwarded-For": {forwardedFor}, "Content-Type": {"application/json"}}
	resp := must.Get(transport.RoundTrip(r))(t)
	must.Succeed(t, resp.Body.Close())
	return resp.StatusCode
}

// checkClientLimits checks that the limit on wrong codes applies to the client's address, not to its
// header or to the balancer.
func checkClientLimits(t *testing.T, cluster *lab.Lab) {
	nodes := cluster.Nodes
	for i := 0; postWrongCode(t, cluster, &nodes[0].Machine, fmt.Sprintf("192.0.2.%d", i)) != http.StatusTooManyRequests; i++ {
		if i == 50 {
			t.Fatal("wrong meeting codes are not limited")
		}
	}
	if got := postWrongCode(t, cluster, &nodes[1].Machine, nodes[0].Addr.String()); got != http.StatusNotFound {
		t.Errorf("another client: status %d, want 404", got)
	}
}

// AV8: clients resume through the remaining nodes.
func TestHAProxyAvoidsFailedNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster, active, _ := startBalancedCluster(t)
	nodes := cluster.Nodes[:3]
	checkClientLimits(t, cluster)

	m := startMeeting(t, cluster, 2, withoutVideo)
	owner := m.waitUntilProtected()
	for _, other := range cluster.Others(owner)[:2] { // the balancers still reach it
		must.Succeed(t, cluster.Separate(owner, other))
	}
	active.awaitState(t, owner, "DOWN")
	checkSignaling(m)
	must.Succeed(t, cluster.Heal(), cluster.WaitForMembers(must.Context(t), nodes...))
	active.awaitState(t, owner, "UP")

	owner = m.waitUntilProtected()
	must.Succeed(t, owner.Cut(), owner.Kill())
	active.awaitState(t, owner, "DOWN")
	checkSignaling(m)
}

// AV8: clients resume through the other balancer.
func TestBalancerPairFailsOver(t *testing.T) {
	suite.Require(t, suite.Cluster)
	for name, fail := range map[string]func(*testing.T, *balancerMachine){
		"power loss": func(t *testing.T, b *balancerMachine) {
			must.Succeed(t, b.Cut())
			b.haproxy.Kill()
			b.keepalived.Kill()
		},
		"crash of HAProxy": func(_ *testing.T, b *balancerMachine) { b.haproxy.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			cluster, active, backup := startBalancedCluster(t)
			m := startMeeting(t, cluster, 2, withoutVideo)
			fail(t, active)
			backup.keepalived.AwaitOutput(t, "Entering MASTER STATE")
			checkSignaling(m)
		})
	}
}
