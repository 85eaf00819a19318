package keepalived

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	relayUnit = "sotto-turn-keepalived.service"
	relayDir  = "/etc/sotto-turn-keepalived"
	// holdFailures checks take at least 4 s, so a restart of the relay leaves its addresses where they are.
	holdFailures = 3
)

// Relay describes the floating addresses of a machine that runs sotto-turn.
type Relay struct {
	// Own is the address that the relay takes back from its standby, or the zero value.
	Own hostaddr.Floating
	// StandbyFor are the addresses that it takes only when no other machine has them.
	StandbyFor []hostaddr.Floating
	// DataDir is that of the relay, and User the owner of that.
	DataDir, User string
}

// NewRelay returns the machine of a relay with valid settings.
func NewRelay(cfg config.TURN, dataDir, user string) Relay {
	r := Relay{StandbyFor: cfg.ListFloating(), DataDir: dataDir, User: user}
	if cfg.FloatingAddress != "" {
		r.Own, r.StandbyFor = r.StandbyFor[0], r.StandbyFor[1:]
	}
	return r
}

// The parts of a relay's keepalived.conf.
const (
	relayGlobals = `global_defs {
    vrrp_version 3
    enable_script_security
    script_user %s
    # Repeat the gratuitous ARP, in case a router missed it.
    vrrp_garp_master_refresh 30
}
`
	// A check must end within its interval. Otherwise keepalived skips the next, and a hang is noticed late.
	relayScript = `
vrrp_script %[1]s_%[2]d {
    script "%[3]s ?%[1]s=%[4]s 1.5"
    interval 2
    timeout 5
    fall %[5]d
    rise 1
    init_fail
}
`
	// Without a subnet, an address is never the source of the machine's own connections.
	relayInstance = `
vrrp_instance relay_%[1]d {
    interface %[2]s
    virtual_router_id %[1]d
    advert_int 1
    state BACKUP
    virtual_ipaddress {
        %[3]s
    }
%[4]s}
`
	otherFamily = `    virtual_ipaddress_excluded {
        %s dev %s preferred_lft 0
    }
`
	ownerRole = `    # The priority exceeds that of a standby with the address only when this relay should take that back.
    priority 50
    track_script {
        hold_%[1]d
        ready_%[1]d weight 50
        prefer_%[1]d weight 100
    }
`
	standbyRole = `    # A standby that can serve the calls takes a free address before one that cannot.
    priority 60
    nopreempt
    track_script {
        hold_%[1]d
        ready_%[1]d weight 80
    }
`
)

// Check returns an error if keepalived cannot hold the addresses on this machine, or if one that it does not
// hold yet is the machine's own.
func (r Relay) Check() error {
	local, err := hostaddr.ListAssigned()
	for _, addr := range hostaddr.ListLocal(r.listAddresses()) {
		err = errors.Join(err, checkUnicast(addr))
		if hostaddr.Contains(local, addr) && !HoldsForRelay(addr) {
			return fmt.Errorf("%s is this machine's own address: the floating address must be a spare one", addr)
		}
	}
	if err == nil {
		_, err = r.FormatFiles(relayDir)
	}
	return err
}

// HoldsForRelay reports whether an address is in the installed configuration.
func HoldsForRelay(addr netip.Addr) bool {
	text, _ := os.ReadFile(relayDir + "/keepalived.conf") // absent before the first setup
	return slices.Contains(strings.Fields(string(text)), formatPrefix(addr))
}

// IsInstalledForRelay reports whether setup has configured keepalived for the relay.
func IsInstalledForRelay() bool {
	_, err := os.Stat(relayDir + "/keepalived.conf")
	return err == nil
}

// IsStoppedForRelay reports whether keepalived is configured for the relay but does not run. It needs no privileges.
func IsStoppedForRelay() bool {
	_, err := os.Stat("/run/sotto-turn-keepalived/vrrp.pid") // systemd removes the directory when the unit stops
	return err != nil && IsInstalledForRelay()
}

// Install writes the files and starts keepalived. One that is running keeps the addresses that it has.
func (r Relay) Install(ctx context.Context) error {
	files, err := r.FormatFiles(relayDir)
	if err != nil {
		return err
	}
	text := strings.NewReplacer("sotto-keepalived", "sotto-turn-keepalived", "sotto.service sotto-edge.service", systemd.RelayUnit,
		"Sotto's virtual address", "the floating addresses of Sotto's relay", "Restart=always", "ExecReload=/bin/sh -c 'kill -HUP $MAINPID'\nRestart=always").Replace(unitFile)
	if _, err := systemd.PutFiles(append(files, systemd.File{Path: systemd.UnitDir + "/" + relayUnit, Content: header + text})...); err != nil {
		return err
	}
	wasActive := systemd.Control(ctx, "is-active", relayUnit) == nil
	if err := systemd.EnableUnit(ctx, relayUnit, false); err != nil || !wasActive {
		return err
	}
	// Even unchanged files may be new to keepalived, if the setup that wrote them was killed.
	return systemd.AddUnitLog(ctx, systemd.Control(ctx, "reload", relayUnit), relayUnit)
}

// RemoveForRelay stops keepalived, which gives up its addresses, and deletes its files.
func RemoveForRelay(ctx context.Context) error {
	unitPath := systemd.UnitDir + "/" + relayUnit
	if _, err := os.Stat(unitPath); err == nil {
		if err := systemd.Control(ctx, "disable", "--now", relayUnit); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(unitPath), os.RemoveAll(relayDir))
}

// FormatFiles returns the check script and keepalived.conf, for a directory.
func (r Relay) FormatFiles(dir string) ([]systemd.File, error) {
	script := formatScript(dir, r.DataDir)
	text := header + fmt.Sprintf(relayGlobals, r.User)
	owners := map[int]netip.Addr{}
	for _, f := range r.listAddresses() {
		var addrs []netip.Addr
		var interfaces []string
		for _, m := range f.ListMappings() {
			name, err := findInterface(m.Local, m.Local)
			if err != nil {
				return nil, fmt.Errorf("the floating address %s is in no subnet of this machine: the relays must share its subnet; if the cloud moves the address, pass --no-keepalived", m.Local)
			}
			addrs, interfaces = append(addrs, m.Local), append(interfaces, name)
		}
		id := deriveRouterID(addrs[0])
		if other, taken := owners[id]; taken {
			return nil, fmt.Errorf("the floating addresses %s and %s need different last bytes, which are their VRRP router IDs", other, addrs[0])
		}
		owners[id] = addrs[0]
		text += fmt.Sprintf(relayScript, "hold", id, script.Path, addrs[0], holdFailures)
		text += fmt.Sprintf(relayScript, "ready", id, script.Path, addrs[0], 1)
		rest := fmt.Sprintf(standbyRole, id)
		if f == r.Own {
			text += fmt.Sprintf(relayScript, "prefer", id, script.Path, addrs[0], 1)
			rest = fmt.Sprintf(ownerRole, id)
		}
		if len(addrs) > 1 { // an advertisement has addresses of one family
			rest = fmt.Sprintf(otherFamily, formatPrefix(addrs[1]), interfaces[1]) + rest
		}
		text += fmt.Sprintf(relayInstance, id, interfaces[0], formatPrefix(addrs[0]), rest)
	}
	return []systemd.File{script, {Path: dir + "/keepalived.conf", Content: text}}, nil
}

func (r Relay) listAddresses() []hostaddr.Floating {
	if r.Own == (hostaddr.Floating{}) {
		return r.StandbyFor
	}
	return append([]hostaddr.Floating{r.Own}, r.StandbyFor...)
}
