package standby

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/control/admin"
)

// HasReadyStandby reports whether another relay could serve the calls at a floating address. It does not call
// Config.Describe, so the TURN server may ask while it serves a request.
//
// Whether the address can move does not matter: while it stays, this relay is the only one that clients reach.
func (r *Replicator) HasReadyStandby(local netip.Addr) bool {
	r.mu.Lock()
	self := r.self // every session renews it
	r.mu.Unlock()
	own, err := findLocal(self, local)
	return err == nil && slices.ContainsFunc(r.listConnected(), func(peer peerState) bool {
		_, isShared := peer.findAddress(own.Floating)
		return isShared && !peer.Draining && len(r.compare(own, self, peer, thisRelay).listCallObstacles()) == 0
	})
}

// ListHandovers returns the floating addresses that this relay still has during a drain.
func (r *Replicator) ListHandovers() (handovers []admin.RelayHandover) {
	self, connected := r.describe(), r.listConnected()
	for _, a := range self.Addresses {
		if a.Held && self.Draining {
			handovers = append(handovers, admin.RelayHandover{
				Address: a.Floating.String(), Accepting: r.HasReadyStandby(a.Floating.ListMappings()[0].Local), Late: a.Late, Delay: r.explainDelay(a, self, connected),
			})
		}
	}
	return handovers
}

// planHandover returns the relay to which this draining one should give an address now, or else why it keeps it.
//
// It waits only for the pinned calls that are older than the drain. Later ones keep arriving, so the drain of a
// busy relay would never finish.
func (r *Replicator) planHandover(own Address, self Profile, connected []peerState) (successor string, delay admin.RelayDelay) {
	delay = admin.RelayDelay{Found: "no standby is connected", Remedy: "start one, or wait until the last allocation has ended"}
	for _, peer := range connected {
		if _, isShared := peer.findAddress(own.Floating); !isShared {
			continue
		}
		switch obstacles := r.compare(own, self, peer, thisRelay).listObstacles(); {
		case peer.Draining:
			delay = admin.RelayDelay{Found: peer.name + " is draining too", Remedy: "run `sotto ctl turn drain --cancel` on " + peer.name}
		case len(obstacles) > 0:
			delay = admin.RelayDelay{Found: obstacles[0].Found, Remedy: obstacles[0].Remedy}
		case own.Pinned > own.Late:
			return "", describePinnedDelay(r.cfg.Name, own.Pinned-own.Late)
		case r.isRankingStale():
			return "", admin.RelayDelay{Found: "a relay that has just lost contact could win the address with outdated allocations", Remedy: "wait 20 seconds"}
		default:
			return peer.name, admin.RelayDelay{}
		}
	}
	return "", delay
}

func describePinnedDelay(holder string, count int) admin.RelayDelay {
	return admin.RelayDelay{
		Found:  fmt.Sprintf("%s has %s that the move would end", holder, formatCalls(count)),
		Remedy: "wait, or move the address at once: with keepalived, run `systemctl restart sotto-turn-keepalived` on " + holder,
	}
}

// explainDelay returns why an address has not moved, if this relay drains and has it, or is its owner and lacks it.
func (r *Replicator) explainDelay(own Address, self Profile, connected []peerState) (delay admin.RelayDelay) {
	var successor string
	switch {
	case own.Held && self.Draining:
		successor, delay = r.planHandover(own, self, connected)
	case own.Own && !own.Held && !self.Draining:
		for _, peer := range connected {
			if theirs, _ := peer.findAddress(own.Floating); theirs.Held && !peer.Draining && delay.Found == "" {
				successor, delay = r.cfg.Name, r.compare(theirs, self, peer, otherRelay).findFailbackDelay()
			}
		}
	}
	switch {
	case successor == "" || delay.Found != "":
		return delay
	case own.Probed:
		return admin.RelayDelay{Found: "it is about to move to " + successor, Remedy: "wait a few seconds"}
	}
	return admin.RelayDelay{
		Found:  fmt.Sprintf("%s is ready for it, but neither keepalived nor other automation polls %s", successor, r.cfg.Name),
		Remedy: "run `systemctl start sotto-turn-keepalived` on " + r.cfg.Name + ", or move the address yourself",
	}
}

// describeWithDelays returns the profile for other relays, whose status then shows this one's reasons too.
func (r *Replicator) describeWithDelays() Profile {
	self, connected := r.describe(), r.listConnected()
	self.Addresses = slices.Clone(self.Addresses)
	for i, a := range self.Addresses {
		self.Addresses[i].Delay = r.explainDelay(a, self, connected)
	}
	return self
}
