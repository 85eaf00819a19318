// Package relaylab runs several sotto-turn relays in network namespaces, for tests of a takeover.
//
// Call [New], [Lab.AddRelay] for each machine, [Relay.Configure] and [Relay.Start] on the first, and [Relay.Join]
// on the others. [Relay.TakeAddress] moves an address as a cloud does, and [Relay.StartKeepalived] leaves that
// to keepalived. The relays share 198.18.0.0/24, and a router connects them to a host of clients and peers.
package relaylab

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The addresses of the lab.
const (
	ClientIP = "198.18.1.2"
	PeerIP   = "198.18.2.2"
	// FloatingIP and OtherFloatingIP are spare addresses in the relays' subnet.
	FloatingIP, OtherFloatingIP = "198.18.0.100", "198.18.0.101"
)

// Lab is the network.
type Lab struct {
	Router, Clients *netlab.Namespace

	t      testing.TB
	relays int
}

// New returns a network without relays.
func New(t testing.TB) *Lab {
	l := &Lab{t: t, Router: netlab.New(t), Clients: netlab.New(t)}
	netlab.Join(netlab.End{Namespace: l.Clients, Device: "eth0", Addresses: []string{ClientIP + "/24", PeerIP + "/24"}},
		netlab.End{Namespace: l.Router, Device: "outside", Addresses: []string{"198.18.1.1/24", "198.18.2.1/24"}})
	l.Router.IP("link add inside type bridge")
	l.Router.IP("addr add 198.18.0.1/24 dev inside")
	l.Router.IP("link set inside up")
	l.Clients.IP("route add default via 198.18.1.1")
	l.Run(l.Router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding")
	return l
}

// Run runs a program on a host, and returns its output. It ends the test if the program fails.
func (l *Lab) Run(host *netlab.Namespace, program string, args ...string) string {
	l.t.Helper()
	code, stdout, stderr := lab.RunCommand(l.t, host, exec.Command(program, args...))
	if code != 0 {
		l.t.Fatalf("%s %v: exit code %d\n%s%s", program, args, code, stdout, stderr)
	}
	return stdout + stderr
}

// Relay is a machine with sotto-turn.
type Relay struct {
	*netlab.Namespace
	Name, IP      string
	File, DataDir string
	// Process and Keepalived are nil until they are started.
	Process, Keepalived *lab.Process

	lab *Lab
	t   testing.TB
}

// AddRelay adds a machine on which nothing runs yet. The name has at most 15 characters.
func (l *Lab) AddRelay(name string) *Relay {
	l.relays++
	dir := l.t.TempDir()
	r := &Relay{
		Namespace: netlab.New(l.t), Name: name, IP: fmt.Sprint("198.18.0.", l.relays+1),
		File: filepath.Join(dir, "sotto-turn.toml"), DataDir: filepath.Join(dir, "data"), lab: l, t: l.t,
	}
	netlab.Join(netlab.End{Namespace: r.Namespace, Device: "eth0", Addresses: []string{r.IP + "/24"}}, netlab.End{Namespace: l.Router, Device: name})
	l.Router.IP("link set " + name + " master inside")
	r.Namespace.IP("route add default via 198.18.0.1")
	return r
}

// Configure sets keys in the relay's file, from pairs such as "turn.realm", "example.org". Nil removes a key.
func (r *Relay) Configure(pairs ...any) {
	r.t.Helper()
	text, _ := os.ReadFile(r.File) // absent at first
	file := must.Get(tomledit.Parse(text))(r.t)
	for pair := range slices.Chunk(append([]any{"cluster.name", r.Name, "server.data_dir", r.DataDir}, pairs...), 2) {
		must.Succeed(r.t, file.Set(pair[0].(string), pair[1]))
	}
	must.Succeed(r.t, os.WriteFile(r.File, file.Bytes(), 0o600))
}

// Start starts the relay, and waits until it serves.
func (r *Relay) Start() {
	r.t.Helper()
	r.StartProgram(lab.Program(r.t, "sotto-turn"))
}

// StartProgram is Start for another build of sotto-turn.
func (r *Relay) StartProgram(program string) {
	r.t.Helper()
	r.Process = lab.StartProcess(r.t, r.Namespace, exec.Command(program, "serve", "--admin", "--config", r.File))
	r.Process.AwaitOutput(r.t, "msg=serving")
}

// Reload makes the relay read its file again.
func (r *Relay) Reload() {
	r.t.Helper()
	count := func() int { return strings.Count(r.Process.Output(), "configuration reloaded") }
	before := count()
	must.Succeed(r.t, r.Process.Signal(syscall.SIGHUP))
	must.WaitFor(r.t, "the reload", func() bool { return count() > before })
}

// Try runs sotto-turn on the machine, and returns its exit code and its output.
func (r *Relay) Try(stdin string, args ...string) (code int, output string) {
	r.t.Helper()
	cmd := exec.Command(lab.Program(r.t, "sotto-turn"), args...)
	cmd.Stdin = strings.NewReader(stdin)
	code, stdout, stderr := lab.RunCommand(r.t, r.Namespace, cmd)
	return code, stdout + stderr
}

// Ctl runs a command of `sotto-turn ctl`, which must succeed.
func (r *Relay) Ctl(args ...string) string {
	r.t.Helper()
	return r.lab.Run(r.Namespace, lab.Program(r.t, "sotto-turn"), append([]string{"ctl", "--config", r.File}, args...)...)
}

// Invite returns the output of `sotto-turn setup invite`.
func (r *Relay) Invite(flags ...string) string {
	r.t.Helper()
	return r.lab.Run(r.Namespace, lab.Program(r.t, "sotto-turn"), append([]string{"setup", "invite", "--config", r.File}, flags...)...)
}

// TryJoin runs `sotto-turn setup join`, which starts nothing.
func (r *Relay) TryJoin(invitation string) (code int, output string) {
	r.t.Helper()
	return r.Try(invitation, "setup", "join", "--file", r.File, "--data", r.DataDir, "--set", "cluster.name="+r.Name)
}

// Join is TryJoin for an invitation that must be accepted.
func (r *Relay) Join(invitation string) {
	r.t.Helper()
	if code, output := r.TryJoin(invitation); code != 0 {
		r.t.Fatalf("setup join on %s: exit code %d\n%s", r.Name, code, output)
	}
}

// ReadStatus returns the result of `ctl turn status`.
func (r *Relay) ReadStatus() (status admin.RelayRedundancy) {
	r.t.Helper()
	must.Succeed(r.t, json.Unmarshal([]byte(r.Ctl("--json", "turn", "status")), &status))
	return status
}

// AwaitProblems waits until the status has exactly the problems with these codes. Without any, a loss
// would be survived.
func (r *Relay) AwaitProblems(codes ...string) {
	r.t.Helper()
	must.Eventually(r.t, func() error {
		status, found := r.ReadStatus(), []string{}
		for _, p := range status.Problems {
			found = append(found, p.Code)
		}
		if !slices.Equal(found, codes) || len(codes) == 0 && !status.Survives {
			return fmt.Errorf("%s has the status %+v, want the problems %q", r.Name, status, codes)
		}
		return nil
	})
}

// FetchPage requests a path of the admin interface that needs no token.
func (r *Relay) FetchPage(path string) (status int, body string) {
	r.t.Helper()
	client := http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (conn net.Conn, err error) {
			r.Do(func() { conn, err = net.Dial(network, address) })
			return conn, err
		},
	}}
	response := must.Get(client.Get("https://127.0.0.1:8444" + path))(r.t)
	defer response.Body.Close()
	return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(r.t))
}

// TakeAddress assigns an address to the machine, and makes the router send its packets there.
func (r *Relay) TakeAddress(address string) {
	r.t.Helper()
	if strings.Contains(address, ":") {
		r.Namespace.IP("addr add " + address + " dev eth0 nodad")
	} else {
		r.Namespace.IP("addr add " + address + " dev eth0")
	}
	r.Attract(address)
}

// Attract makes the router send the packets for an address to this machine, even if another has it too.
func (r *Relay) Attract(address string) {
	r.t.Helper()
	var eth0 *net.Interface
	var err error
	r.Do(func() { eth0, err = net.InterfaceByName("eth0") })
	must.Succeed(r.t, err)
	r.lab.Router.IP(fmt.Sprintf("neighbor replace %s lladdr %s dev inside", address, eth0.HardwareAddr))
}

// DropAddress removes an address from the machine.
func (r *Relay) DropAddress(address string) {
	r.t.Helper()
	r.Namespace.IP("addr del " + netip.PrefixFrom(netip.MustParseAddr(address), netip.MustParseAddr(address).BitLen()).String() + " dev eth0")
}

// HasAddress reports whether the machine has an address.
func (r *Relay) HasAddress(address string) bool {
	var local []netip.Prefix
	r.Do(func() { local, _ = hostaddr.ListAssigned() }) // a failure shows as a missing address
	return hostaddr.Contains(local, netip.MustParseAddr(address))
}

// AwaitAddress waits until the machine has an address.
func (r *Relay) AwaitAddress(address string) {
	r.t.Helper()
	must.WaitFor(r.t, address+" on "+r.Name, func() bool { return r.HasAddress(address) })
}

// SetConnected plugs or unplugs the machine at the switch. Its own link stays up.
func (r *Relay) SetConnected(connected bool) {
	r.t.Helper()
	r.lab.Router.IP("link set " + r.Name + map[bool]string{true: " master inside", false: " nomaster"}[connected])
}

// SetPartitioned cuts or restores the traffic between this machine and another, VRRP included. Both keep
// their clients.
func (r *Relay) SetPartitioned(other *Relay, partitioned bool) {
	r.t.Helper()
	action := map[bool]string{true: "-A", false: "-D"}[partitioned]
	for _, pair := range [][2]*Relay{{r, other}, {other, r}} {
		r.lab.Run(pair[0].Namespace, suite.RequireTool(r.t, "iptables"), "-w", action, "INPUT", "-s", pair[1].IP, "-j", "DROP")
	}
}

// PowerOff ends everything on the machine without a last packet, and removes its floating addresses. To boot it,
// call SetConnected and Start.
func (r *Relay) PowerOff() {
	r.t.Helper()
	r.SetConnected(false)
	r.Process.Kill()
	if r.Keepalived != nil {
		r.Keepalived.Kill()
	}
	for _, addr := range hostaddr.ListLocal(r.readSettings().ListFloating()) {
		if r.HasAddress(addr.String()) {
			r.DropAddress(addr.String())
		}
	}
}

func (r *Relay) readSettings() config.TURN {
	return must.Get(config.Load(r.File, must.Get(os.ReadFile(r.File))(r.t)))(r.t).TURN
}

// StartKeepalived runs keepalived with the files that setup would install for the relay's settings.
func (r *Relay) StartKeepalived() {
	r.t.Helper()
	program, dir := suite.RequireTool(r.t, "keepalived"), r.t.TempDir()
	suite.RequireTool(r.t, "curl")
	var files []systemd.File
	var err error
	machine := keepalived.NewRelay(r.readSettings(), r.DataDir, "root")
	r.Do(func() { files, err = machine.FormatFiles(dir) })
	must.Succeed(r.t, err)
	for _, f := range files { // keepalived does not trust a script below a temporary directory
		must.Succeed(r.t, os.WriteFile(f.Path, []byte(strings.Replace(f.Content, "enable_script_security", "", 1)), cmp.Or(f.Mode, 0o600)))
	}
	r.Keepalived = lab.StartProcess(r.t, r.Namespace, exec.Command(program, "--dont-fork", "--vrrp", "--log-console", "--no-syslog",
		"--use-file="+dir+"/keepalived.conf", "--pid="+dir+"/main.pid", "--vrrp_pid="+dir+"/vrrp.pid"))
}
