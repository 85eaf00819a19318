package standby

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// activityWindow is how long a relay counts as in use after a client's last packet.
	activityWindow = 10 * time.Second
	// probeWindow is how long an address counts as probed. keepalived asks every 2 s.
	probeWindow = 6 * time.Second
	// readinessLifetime is how long a relay stays ready without news from the holder. It outlasts the election
	// after a hang of the holder. It must end, because only the link between the two may have failed.
	readinessLifetime = 12 * time.Second
	// rankingDelay is the time after a session until keepalived has noticed the end of that lifetime.
	rankingDelay = readinessLifetime + 3*time.Second
)

// describe returns this relay's complete profile.
func (r *Replicator) describe() Profile {
	self := r.cfg.Describe()
	self.Addresses = slices.Clone(self.Addresses)
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, a := range self.Addresses {
		self.Addresses[i].Probed = time.Since(r.probedAt[a.Floating]) < probeWindow
	}
	r.self = self
	return self
}

func findLocal(self Profile, local netip.Addr) (Address, error) {
	for _, a := range self.Addresses {
		if a.Floating.HasLocal(local) {
			return a, nil
		}
	}
	return Address{}, fmt.Errorf("%s is in neither turn.floating_address nor turn.standby_for", local)
}

// CheckHold returns an error if this relay should give up a floating address. See planHandover for a drain.
func (r *Replicator) CheckHold(local netip.Addr) error {
	self := r.describe()
	own, err := findLocal(self, local)
	if err != nil {
		return err
	}
	r.mu.Lock()
	r.probedAt[own.Floating], own.Probed = time.Now(), true
	r.mu.Unlock()
	if !self.Draining || !own.Held {
		return nil
	}
	if successor, _ := r.planHandover(own, self, r.listConnected()); successor != "" {
		return fmt.Errorf("this relay is draining, and %s is ready for its calls", successor)
	}
	return nil
}

// isRankingStale reports whether a relay has lost contact so recently that it may still count itself as ready,
// and so win an address without the latest records.
func (r *Replicator) isRankingStale() bool {
	peers := r.cfg.ListPeers()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(peers, func(peer string) bool {
		if s := r.sessions[peer]; s != nil && s.last != nil {
			return !r.unrelated[peer] && s.isSilent()
		}
		return !r.unrelated[peer] && time.Since(r.lostAt[peer]) < rankingDelay
	})
}

// CheckReadiness returns an error if this relay should let others go first when a floating address is free.
// The holder is gone by then, so the last result stays valid for a while. Call it every few seconds.
func (r *Replicator) CheckReadiness(local netip.Addr) error {
	self, connected := r.describe(), r.listConnected()
	own, err := findLocal(self, local)
	switch {
	case err != nil:
		return err
	case own.Held:
		return r.checkContact(own, connected)
	case self.Draining:
		return errors.New("this relay is draining")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, peer := range connected {
		theirs, _ := peer.findAddress(own.Floating)
		if !theirs.Held || peer.isSilent {
			continue
		}
		if obstacles := r.compare(theirs, self, peer, otherRelay).listCallObstacles(); len(obstacles) > 0 {
			delete(r.readyAt, own.Floating)
			return errors.New(obstacles[0].Found)
		}
		r.readyAt[own.Floating] = time.Now()
	}
	if time.Since(r.readyAt[own.Floating]) > readinessLifetime {
		return errors.New("this relay has no recent copy of the allocations")
	}
	return nil
}

// checkContact returns an error if the holder of an address is cut off. Both sides of a partition may have
// the address. When it heals, the side that clients reach must win.
func (r *Replicator) checkContact(own Address, connected []peerState) error {
	hasSharer := slices.ContainsFunc(connected, func(peer peerState) bool {
		_, ok := peer.findAddress(own.Floating)
		return ok
	})
	if !hasSharer && len(r.cfg.ListPeers()) > 0 && !r.isActive() {
		return errors.New("neither clients nor another relay reach this one")
	}
	return nil
}

// CheckPreference returns an error if this relay should leave a floating address to another one that has it.
func (r *Replicator) CheckPreference(local netip.Addr) error {
	self, connected := r.describe(), r.listConnected()
	own, err := findLocal(self, local)
	switch {
	case err != nil:
		return err
	case own.Held:
		return r.checkContact(own, connected)
	case self.Draining:
		return errors.New("this relay is draining")
	}
	err = errors.New("the relay that has the address is not reachable")
	for _, peer := range connected {
		if theirs, _ := peer.findAddress(own.Floating); theirs.Held {
			if delay := r.compare(theirs, self, peer, otherRelay).findFailbackDelay(); delay.Found != "" {
				return errors.New(delay.Found)
			}
			err = nil
		}
	}
	return err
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
