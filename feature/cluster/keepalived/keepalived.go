// Package keepalived runs the distribution's keepalived on a node, so that a virtual address is
// always on a node that is ready (RFC 9568). Call [Check], and then [Install]. [Relay] does the same for
// the floating addresses of relays.
package keepalived

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	unit = "sotto-keepalived.service"
	// probeTimeout is the wait for a machine that already has the address.
	probeTimeout = 1500 * time.Millisecond
	header       = "# Written by Sotto's setup, which replaces any change.\n"
)

var (
	//go:embed keepalived.conf
	configTemplate string
	//go:embed sotto-keepalived.service
	unitFile string
	//go:embed check-ready
	scriptTemplate string

	plainInterface = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
)

// Check returns an error if this machine cannot hold a virtual address.
func Check(addr netip.Addr) error {
	if err := checkUnicast(addr); err != nil {
		return err
	}
	_, err := findInterface(addr, hostaddr.ReadVirtual())
	return err
}

func checkUnicast(addr netip.Addr) error {
	if !addr.IsGlobalUnicast() || addr.Zone() != "" {
		return fmt.Errorf("the virtual address %s is no unicast address: give an IPv4 or IPv6 address that is not link-local", addr)
	}
	if hostaddr.CheckNotBroadcast(addr) != nil {
		return fmt.Errorf("%s is the broadcast address of its subnet: the virtual address must be a spare host address", addr)
	}
	return nil
}

// CheckPackages returns an error if there is a virtual address, and this machine lacks the programs for it.
func CheckPackages(addr netip.Addr) error {
	var missing []string
	for _, program := range []string{"/usr/sbin/keepalived", "/usr/bin/curl"} {
		if _, err := os.Stat(program); err != nil {
			missing = append(missing, filepath.Base(program))
		}
	}
	if addr.IsValid() && len(missing) > 0 {
		return fmt.Errorf("a virtual address needs packages that are missing: run `apt install %s`", strings.Join(missing, " "))
	}
	return nil
}

// findInterface returns the name of the interface whose subnet has the address. The machine may have the
// address itself only if it is held, which is keepalived's.
func findInterface(addr, held netip.Addr) (string, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return "", err
	}
	var name string
	for _, ifi := range interfaces {
		networks, _ := ifi.Addrs() // the interface may have just disappeared
		for _, network := range networks {
			switch own, _ := netip.ParsePrefix(network.String()); {
			case own.Addr() == addr && addr != held:
				return "", fmt.Errorf("%s is this machine's own address: the virtual address must be a spare one", addr)
			case own.Addr() != addr && own.Contains(addr) && own.Masked().Addr() != addr && name == "" && plainInterface().MatchString(ifi.Name):
				name = ifi.Name
			}
		}
	}
	if name == "" {
		return "", fmt.Errorf("the virtual address %s is no host address in a subnet of this machine: all nodes must share its subnet; in a cloud, use the provider's load balancer instead", addr)
	}
	return name, nil
}

// CheckUnused returns an error if another machine has an address that this cluster does not use yet.
func CheckUnused(ctx context.Context, addr netip.Addr) error {
	if addr == hostaddr.ReadVirtual() {
		return nil
	}
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", netip.AddrPortFrom(addr, 443).String())
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	// A machine behind a firewall still answers ARP and Neighbor Discovery. keepalived's package depends on ip.
	neighbor, _ := exec.CommandContext(ctx, "ip", "neighbor", "show", "to", addr.String()).Output()
	if err == nil || errors.Is(err, syscall.ECONNREFUSED) || strings.Contains(string(neighbor), " lladdr ") {
		return fmt.Errorf("another machine has the address %s: the virtual address must be a spare one", addr)
	}
	return nil
}

// IsRunning reports whether keepalived runs on this machine. It needs no privileges.
func IsRunning() bool {
	_, err := os.Stat("/run/sotto-keepalived/vrrp.pid") // systemd removes the directory when the unit stops
	return err == nil
}

// Install writes the files and starts keepalived. dataDir is that of the appliance.
func Install(ctx context.Context, addr netip.Addr, dataDir string) error {
	name, err := findInterface(addr, hostaddr.ReadVirtual())
	if err != nil {
		return err
	}
	if old := hostaddr.ReadVirtual(); old.IsValid() && old != addr { // it must be gone before the appliance stops avoiding it
		if err := systemd.Control(ctx, "stop", unit); err != nil {
			return err
		}
	}
	changed, err := systemd.PutFiles(formatFiles(addr, name, dataDir)...)
	if err != nil {
		return err
	}
	return systemd.EnableUnit(ctx, unit, changed)
}

func formatFiles(addr netip.Addr, ifName, dataDir string) []systemd.File {
	dir := filepath.Dir(hostaddr.VirtualFile)
	values := strings.NewReplacer("@INTERFACE@", ifName, "@ROUTER_ID@", fmt.Sprint(deriveRouterID(addr)), "@ADDRESS@", formatPrefix(addr))
	return []systemd.File{
		{Path: systemd.UnitDir + "/" + unit, Content: header + unitFile},
		formatScript(dir, dataDir),
		{Path: dir + "/keepalived.conf", Content: header + values.Replace(configTemplate)},
		{Path: hostaddr.VirtualFile, Content: addr.String() + "\n"},
	}
}

func formatScript(dir, dataDir string) systemd.File {
	instanceFile := "'" + strings.ReplaceAll(filepath.Join(dataDir, "node.json"), "'", `'\''`) + "'"
	return systemd.File{Path: dir + "/check-ready", Content: strings.Replace(scriptTemplate, "@INSTANCE_FILE@", instanceFile, 1), Mode: 0o755}
}

// deriveRouterID returns an ID from 1 to 255, which must be unique on the link. The last byte is so within a /24.
func deriveRouterID(addr netip.Addr) int { return int(max(addr.As16()[15], 1)) }

func formatPrefix(addr netip.Addr) string { return netip.PrefixFrom(addr, addr.BitLen()).String() }
