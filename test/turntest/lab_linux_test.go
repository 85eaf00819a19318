package turntest

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	serverIP = "198.18.0.2"
	publicIP = "198.19.0.9" // of the server, if the router translates it
	server   = serverIP + ":3478"
	clientIP = "198.18.1.2"
	peerIP   = "198.18.2.2"
)

// topology is a server host and a host of clients and peers, with a router between them.
type topology struct {
	t                       *testing.T
	server, router, clients *netlab.Namespace
	process                 *lab.Process // the server
	wrapper                 []string     // runs the server
	program                 string       // of the server; empty: sotto
}

func newTopology(t *testing.T) *topology {
	t.Parallel()
	l := &topology{t: t, server: netlab.New(t), router: netlab.New(t), clients: netlab.New(t)}
	netlab.Join(netlab.End{Namespace: l.server, Device: "eth0", Addresses: []string{serverIP + "/24"}},
		netlab.End{Namespace: l.router, Device: "inside", Addresses: []string{"198.18.0.1/24"}})
	netlab.Join(netlab.End{Namespace: l.clients, Device: "eth0", Addresses: []string{clientIP + "/24", peerIP + "/24"}},
		netlab.End{Namespace: l.router, Device: "outside", Addresses: []string{"198.18.1.1/24", "198.18.2.1/24"}})
	l.server.IP("route add default via 198.18.0.1")
	l.clients.IP("route add default via 198.18.1.1")
	l.run(l.router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding")
	return l
}

// addNAT maps publicIP to serverIP for packets from outside only, and makes serverIP unreachable.
func (l *topology) addNAT() {
	for _, rule := range []string{
		"-t nat -A PREROUTING -i outside -d " + publicIP + " -j DNAT --to-destination " + serverIP,
		"-t nat -A POSTROUTING -o outside -s " + serverIP + " -j SNAT --to-source " + publicIP,
		"-t raw -A PREROUTING -i outside -d " + serverIP + " -j DROP",
	} {
		l.run(l.router, "iptables", strings.Fields("-w "+rule)...)
	}
}

// run runs a program on a host and returns its output.
func (l *topology) run(host *netlab.Namespace, program string, args ...string) string {
	l.t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		suite.Missing(l.t, program, "run scripts/deps.sh")
	}
	code, stdout, stderr := lab.RunCommand(l.t, host, exec.Command(program, args...))
	if code != 0 {
		l.t.Fatalf("%s %v: exit code %d\n%s%s", program, args, code, stdout, stderr)
	}
	return stdout + stderr
}

// startServer runs the binary on the server host, and waits until it serves. The tests of this
// package are about complete configuration files, so they do not use the nodes of a lab.
func (l *topology) startServer(args ...string) {
	l.t.Helper()
	line := slices.Concat(l.wrapper, []string{cmp.Or(l.program, lab.Binary(l.t))}, args)
	l.process = lab.StartProcess(l.t, l.server, exec.Command(line[0], line[1:]...))
	l.waitForLog("msg=serving")
}

// serve starts the server with a file of testdata, and more keys of its [turn] table.
func (l *topology) serve(name string, keys ...string) {
	l.t.Helper()
	document := string(must.Get(os.ReadFile("testdata/"+name+".toml"))(l.t)) + strings.Join(keys, "\n") + "\n[kms]\ndomain = \"\"\n[identity]\ndomain = \"\"\n"
	l.startServer("serve", "-config", lab.WriteFile(l.t, "sotto.toml", document), "-data", l.t.TempDir())
}

func (l *topology) log() string { return l.process.Output() }

func (l *topology) waitForLog(pattern string) {
	l.t.Helper()
	must.Eventually(l.t, func() error {
		log := l.log()
		if strings.Contains(log, "not permitted to use eBPF") && strings.Contains(log, "turn.engine:") {
			suite.Missing(l.t, "CAP_BPF and CAP_NET_ADMIN", "run the tests as root")
		}
		if !regexp.MustCompile(pattern).MatchString(log) {
			return fmt.Errorf("the log lacks %q", pattern)
		}
		return nil
	})
}

func (l *topology) tryDial(host *netlab.Namespace, network, address string) (conn net.Conn, err error) {
	host.Do(func() { conn, err = net.DialTimeout(network, address, Timeout) })
	return conn, err
}

// dial returns a client of a user. The network is udp, tcp or tls.
func (l *topology) dial(network, address, user string) *Client {
	l.t.Helper()
	conn := must.Get(l.tryDial(l.clients, strings.Replace(network, "tls", "tcp", 1), address))(l.t)
	if network == "tls" {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	}
	return NewClient(l.t, conn, user)
}

func (l *topology) listenUDP(host *netlab.Namespace, address string) (conn *net.UDPConn) {
	l.t.Helper()
	var err error
	if host.Do(func() { conn, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.MustParseAddrPort(address))) }); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (l *topology) metrics() string {
	l.t.Helper()
	_, body := l.fetchPage("/metrics")
	return body
}

// runCoturnClient runs turnutils_uclient, which must lose nothing.
func (l *topology) runCoturnClient(host, flags string) {
	l.t.Helper()
	args := strings.Fields("-u ann -W " + Secret + " -n 20 -m 2 -z 10 -c " + flags + " " + host)
	out := l.run(l.clients, "turnutils_uclient", args...)
	if !strings.Contains(out, "Total lost packets 0 ") || !regexp.MustCompile(`tot_recv_msgs=[1-9]`).MatchString(out) {
		l.t.Errorf("turnutils_uclient %s:\n%s", flags, out)
	}
}

// expectSilence fails the test if a socket has received anything.
func expectSilence(t *testing.T, conn net.Conn) {
	t.Helper()
	_ = conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if n, err := conn.Read(make([]byte, 1500)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s received %d bytes, error %v", conn.LocalAddr(), n, err)
	}
}
