package doctor

import (
	"net/netip"
	"slices"
	"testing"
)

func TestExamineRelayListsAFloatingAddressOnce(t *testing.T) {
	own, floating := netip.MustParseAddr("198.18.1.1"), netip.MustParseAddr("198.18.1.10")
	for role, addresses := range map[string][]netip.Addr{"holder": {own, floating}, "standby": {own}} {
		machine := newHealthy()
		machine.addresses = addresses
		cfg := Config{Machine: machine}
		cfg.Config.TURN.FloatingAddress = floating.String()
		const want = "198.18.1.1, 198.18.1.10 (floating)"
		if lines := ExamineRelay(cfg); !slices.ContainsFunc(lines, func(l Line) bool { return l.Found == want }) {
			t.Errorf("%s: got %+v, want %q", role, lines, want)
		}
	}
}
