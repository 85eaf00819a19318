package turnserver

import (
	"context"
	"net/netip"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// CheckRelayAddresses returns a fault if the machine lacks the first address of a family in
// turn.relay_addresses, unless that is a floating address. Further ones may be floating too.
func CheckRelayAddresses(cfg config.TURN) []health.Fault {
	if len(cfg.RelayAddresses) == 0 {
		return nil
	}
	local, err := hostaddr.ListUsable()
	if err != nil {
		return nil // nothing shows that an address is missing
	}
	var missing []string
	var v4, v6 netip.Addr
	hostaddr.Pick(&v4, &v6, parseAddrs(cfg.RelayAddresses), nil)
	for _, addr := range []netip.Addr{v4, v6} {
		// All of 127.0.0.0/8 is local, although the interface lists one address.
		if addr = addr.Unmap(); addr.IsValid() && !addr.IsLoopback() && !cfg.IsFloating(addr) && !hostaddr.Contains(local, addr) {
			missing = append(missing, addr.String())
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return []health.Fault{{
		Kind: health.RelayAddressMissing, Subject: "relay address",
		Found:  "this machine does not have " + strings.Join(missing, ", ") + ", so TURN cannot relay from there",
		Remedy: "assign the address, or correct turn.relay_addresses and restart; behind a NAT, the public address belongs in media.public_addresses",
	}}
}

// reportFailedStart raises a fault for the life of the process.
func (s *Server) reportFailedStart(err error) {
	s.health.AddCheck(health.Interval, func(context.Context) []health.Fault {
		return []health.Fault{{
			Kind: health.RelayNotRunning, Subject: "TURN server",
			Found: "the TURN server has failed to start: " + oneline.Format(err), Remedy: "correct that, and restart the server",
		}}
	})
}

// addHealthChecks adds the checks of a started server. An appliance stays ready, because its meetings
// work without TURN.
func (s *Server) addHealthChecks() {
	cfg := s.settings.TURN
	s.health.AddCheck(refreshInterval, func(context.Context) []health.Fault {
		faults := CheckRelayAddresses(cfg)
		for i := range faults {
			faults[i].Unready = s.alone
		}
		return faults
	})
}
