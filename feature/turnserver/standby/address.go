package standby

import (
	"errors"
	"fmt"
	"net/netip"
	"time"
)

// activityWindow is how long a relay counts as in use after a client's last packet.
const activityWindow = 10 * time.Second

func findLocal(self Profile, local netip.Addr) (Address, error) {
	for _, a := range self.Addresses {
		if a.Floating.HasLocal(local) {
			return a, nil
		}
	}
	return Address{}, fmt.Errorf("%s is in neither turn.floating_address nor turn.standby_for", local)
}

// CheckHold returns an error if this relay should give up a floating address. A draining relay does so only
// when another one is ready for every call at the address.
func (r *Replicator) CheckHold(local netip.Addr) error {
	self := r.cfg.Describe()
	own, err := findLocal(self, local)
	if err != nil || !self.Draining || !own.Held || own.Pinned > 0 {
		return err
	}
	for _, peer := range r.listConnected() {
		if _, ok := peer.findAddress(own.Floating); ok && !peer.Draining && len(listObstacles(own, self, peer.Profile, "", "", peer.follows)) == 0 {
			return fmt.Errorf("this relay is draining, and %s is ready for its calls", peer.name)
		}
	}
	return nil
}

// CheckPreference returns an error if this relay should leave a floating address to another one that has it.
// It takes an address back only if that ends no call.
func (r *Replicator) CheckPreference(local netip.Addr) error {
	self := r.cfg.Describe()
	own, err := findLocal(self, local)
	if err != nil {
		return err
	}
	var sharers, holders int
	for _, peer := range r.listConnected() {
		theirs, ok := peer.findAddress(own.Floating)
		if ok {
			sharers++
		}
		if !theirs.Held || own.Held {
			continue
		}
		if obstacles := listObstacles(theirs, peer.Profile, self, peer.name, r.cfg.Name, peer.isFollowed); len(obstacles) > 0 {
			return errors.New(obstacles[0].Found)
		} else if theirs.Pinned > 0 {
			return fmt.Errorf("%s has %d allocations that cannot move", peer.name, theirs.Pinned)
		}
		holders++
	}
	switch {
	case own.Held && sharers == 0 && len(r.cfg.ListPeers()) > 0 && !r.isActive():
		// Both sides of a partition may have the address. When it heals, the side that clients reach must win.
		return errors.New("neither clients nor another relay reach this one")
	case own.Held:
		return nil
	case self.Draining:
		return errors.New("this relay is draining")
	case holders == 0:
		return errors.New("the relay that has the address is not reachable")
	}
	return nil
}

// isActive reports whether clients have used this relay lately. It takes a sample with each call.
func (r *Replicator) isActive() bool {
	received := r.cfg.CountReceived()
	r.mu.Lock()
	defer r.mu.Unlock()
	if received != r.received {
		r.received, r.activeAt = received, time.Now()
	}
	return time.Since(r.activeAt) < activityWindow
}
