package dbcluster

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// VersionFile has the cluster's major version of PostgreSQL.
const VersionFile = ConfigDir + "/postgresql-version"

const (
	probeTimeout = 500 * time.Millisecond
	aptStateFile = "/var/lib/apt/extended_states"
)

// ListPackages returns the Debian packages that a server runs.
func ListPackages(version string) []string {
	return []string{"postgresql-" + version, "patroni", "etcd-server", "python3-etcd"}
}

// ExamineServer returns the lines of `doctor` for this machine's server, if it has one.
func ExamineServer() (lines []doctor.Line) {
	hosts, _ := pgconfig.ReadBuiltinHosts(pgconfig.BuiltinHostsFile) // the status reports a failure
	local, _ := hostaddr.ListAssigned()
	i := slices.IndexFunc(hosts, func(host netip.Addr) bool { return hostaddr.Contains(local, host) })
	if i < 0 {
		return nil
	}
	version, _ := os.ReadFile(VersionFile)
	state, _ := os.ReadFile(aptStateFile) // a system without apt removes nothing
	if packages := listAutomatic(string(state), ListPackages(strings.TrimSpace(string(version)))); len(packages) > 0 {
		names := strings.Join(packages, " ")
		lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "database packages", Found: "`apt autoremove` may remove " + names, Do: "run `apt-mark manual " + names + "`"})
	}
	return append(lines, examineFilter(hosts[i]))
}

// listAutomatic returns the packages that apt's state marks as automatically installed.
func listAutomatic(state string, packages []string) (automatic []string) {
	for stanza := range strings.SplitSeq(state, "\n\n") {
		fields := strings.Fields(stanza)
		if len(fields) > 1 && slices.Contains(packages, fields[1]) && strings.Contains(stanza, "Auto-Installed: 1") {
			automatic = append(automatic, fields[1])
		}
	}
	return automatic
}

// examineFilter connects to this machine's server from a loopback address that the filter does not allow.
func examineFilter(own netip.Addr) doctor.Line {
	stranger := netip.AddrFrom4([4]byte{127, 1, 0, 1})
	if own.Is6() {
		stranger = netip.IPv6Loopback()
	}
	line := doctor.Line{Status: doctor.Warn, Check: "database ports"}
	_, noFilter := os.Stat(AppliedAllowlistFile)
	switch open := listOpenPorts(stranger, own, PostgresPort, PatroniPort, EtcdClientPort, EtcdPeerPort); {
	case len(open) > 0:
		line.Found, line.Do = fmt.Sprintf("the TCP ports %v accept connections from machines outside the cluster", open), "run `sotto setup cluster`"
		if noFilter == nil {
			line.Do += "; if that does not help, this system lacks cgroup BPF, so let a firewall admit only the nodes"
		}
	case len(listOpenPorts(own, own, PostgresPort)) == 0: // Patroni and etcd would log the probe
		line.Found, line.Do = "not tested, because this machine's server of the database is not running", "run `sotto setup cluster`"
	case !isApplied(AllowlistFile, AppliedAllowlistFile):
		line.Found, line.Do = "the filter lacks the latest change of the cluster's nodes", "if this lasts, run `sotto setup cluster`"
	default:
		line.Status, line.Found = doctor.OK, "only the cluster's nodes can connect"
	}
	return line
}

func listOpenPorts(from, to netip.Addr, ports ...uint16) []uint16 {
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), Timeout: probeTimeout}
	var dialing sync.WaitGroup
	for i, port := range ports {
		dialing.Go(func() {
			if conn, err := dialer.Dial("tcp", netip.AddrPortFrom(to, port).String()); err == nil {
				_ = conn.Close() // nothing was sent
			} else {
				ports[i] = 0
			}
		})
	}
	dialing.Wait()
	return slices.DeleteFunc(ports, func(port uint16) bool { return port == 0 })
}
