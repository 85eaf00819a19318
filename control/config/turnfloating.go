package config

import (
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// TURNFloating holds the keys of the [turn] table for addresses that move between relays.
type TURNFloating struct {
	FloatingAddress string   `toml:"floating_address" doc:"This relay's address that keepalived or the cloud moves to a standby, such as \"203.0.113.10\". Behind a 1:1 NAT, write the public and the local address as \"203.0.113.10/10.0.0.10\". An IPv6 address that moves with it follows after a space. The relay serves the address whenever the machine has it."`
	StandbyFor      []string `toml:"standby_for" doc:"The floating_address of each relay whose calls this one takes over."`
}

// ListFloating returns the valid entries of floating_address and standby_for, in that order.
func (t TURNFloating) ListFloating() (all []hostaddr.Floating) {
	for _, text := range append([]string{t.FloatingAddress}, t.StandbyFor...) {
		if f, err := hostaddr.ParseFloating(text); err == nil {
			all = append(all, f)
		}
	}
	return all
}

// IsFloating reports whether an address is the local or the public side of a floating address.
func (t TURNFloating) IsFloating(a netip.Addr) bool {
	a = a.Unmap()
	return slices.ContainsFunc(t.ListFloating(), func(f hostaddr.Floating) bool { return f.HasLocal(a) || f.HasPublic(a) })
}

// ListensOnFloating reports whether a listen address names a floating address, which the machine may lack.
func (t TURNFloating) ListensOnFloating(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return err == nil && slices.Contains(hostaddr.ListLocal(t.ListFloating()), at.Addr().Unmap())
}

func (t TURNFloating) validateFloating(wrong func(key, format string, args ...any)) {
	seen := map[netip.Addr]bool{}
	check := func(key, text string) {
		f, err := hostaddr.ParseFloating(text)
		if err != nil {
			wrong(key, "%v", err)
		}
		for _, m := range f.ListMappings() {
			if seen[m.Local] || seen[m.Public] {
				wrong(key, "%q: the address is listed twice", text)
			}
			seen[m.Local], seen[m.Public] = true, true
		}
	}
	if t.FloatingAddress != "" {
		check("turn.floating_address", t.FloatingAddress)
	}
	for _, text := range t.StandbyFor {
		check("turn.standby_for", text)
	}
}
