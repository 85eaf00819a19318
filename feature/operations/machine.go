package operations

import (
	"log/slog"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu"
)

// MediaPort is what a running appliance knows about its own media port.
type MediaPort struct {
	Node   *sfu.Node
	Public *hostaddr.Public
}

// serverMachine shows doctor the machine as the server has it, which may have fewer privileges.
type serverMachine struct {
	doctor.Here
	port *MediaPort // nil in another process than the server's
}

// OpenMedia implements doctor.Machine.
func (m serverMachine) OpenMedia(cfg config.Media) (doctor.Media, error) {
	media, err := m.Here.OpenMedia(cfg)
	if m.port != nil {
		granted := m.port.Node.Features()
		media.ReceiveBuffer, media.SendBuffer = granted.ReceiveBuffer, granted.SendBuffer
	} else if receive, send := udp.ReadBufferLimits(); receive > 0 && send > 0 {
		media.ReceiveBuffer, media.SendBuffer = min(media.ReceiveBuffer, receive), min(media.SendBuffer, send)
	}
	return media, err
}

// Addresses implements doctor.Machine.
func (m serverMachine) Addresses() (addrs []netip.Addr, _ error) {
	if m.port == nil {
		return m.Here.Addresses()
	}
	public := m.port.Public.List()
	for _, c := range m.port.Node.Candidates() {
		if addr := c.Addr.Addr(); !slices.Contains(addrs, addr) && !slices.Contains(public, addr) {
			addrs = append(addrs, addr)
		}
	}
	return addrs, nil
}

// resolvePublicAddresses returns what media.public_addresses stands for, and a warning for each name that
// gives no address. Only the server asks STUN servers, so their entries stay in another process.
func (m serverMachine) resolvePublicAddresses(entries []string) (addresses []string, warnings []doctor.Line) {
	var public *hostaddr.Public
	if m.port != nil {
		public = m.port.Public
	} else {
		isSTUN := func(entry string) bool { _, ok := hostaddr.ParseSTUNEntry(entry); return ok }
		addresses = slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return !isSTUN(entry) })
		public = hostaddr.TrackPublic(slices.DeleteFunc(slices.Clone(entries), isSTUN), slog.New(slog.DiscardHandler))
		defer public.Close()
	}
	for _, at := range public.ListForMedia() {
		if at.Port() == 0 {
			addresses = append(addresses, at.Addr().String())
		} else {
			addresses = append(addresses, at.String())
		}
	}
	for _, name := range public.ListUnresolved() {
		warnings = append(warnings, doctor.Line{
			Status: doctor.Warn, Check: "addresses", Found: name + " in media.public_addresses has no address that other machines can reach",
			Do: "correct its DNS record and /etc/hosts, or replace it by the public address",
		})
	}
	return addresses, warnings
}

// examineMachine runs the checks of package doctor for the server.
func examineMachine(cfg doctor.Config, port *MediaPort) []doctor.Line {
	machine := serverMachine{Here: doctor.Here{ServerPID: cfg.RunningPID}, port: port}
	addresses, warnings := machine.resolvePublicAddresses(cfg.Config.Media.PublicAddresses)
	cfg.Machine, cfg.Config.Media.PublicAddresses = machine, addresses
	lines := doctor.Examine(cfg)
	return slices.Insert(lines, 1+slices.IndexFunc(lines, func(l doctor.Line) bool { return l.Check == "addresses" }), warnings...)
}
