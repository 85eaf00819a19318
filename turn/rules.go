package turn

import (
	"cmp"
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Rules are the part of the configuration that [Server.Reload] replaces.
type Rules struct {
	// Auth, Peers and Limits are those of the default realm. Limits.Allocations bounds all realms together.
	Auth   *auth.Authority
	Peers  *policy.Peers
	Limits Limits
	// Realms are the further realms.
	Realms []Realm
	// Sources says from where clients may come; nil: from everywhere.
	Sources *policy.Sources
	// Alternates are for clients over UDP and TCP, and TLSAlternates for those over TLS and DTLS.
	Alternates, TLSAlternates []Alternate
}

// validate also fills in the default limits.
func (r *Rules) validate() error {
	if r.Auth == nil || r.Peers == nil {
		return errors.New("turn: Auth and Peers must be set")
	}
	r.Limits.defaults()
	names := map[string]bool{r.Auth.Realm(): true}
	for _, realm := range r.Realms {
		if realm.Auth == nil || realm.Peers == nil || names[realm.Auth.Realm()] {
			return errors.New("turn: each realm needs a unique name and its own Auth and Peers")
		}
		names[realm.Auth.Realm()] = true
	}
	return nil
}

// listRealms returns all realms with their default limits, the default realm first.
func (r *Rules) listRealms() []Realm {
	all := append([]Realm{{Auth: r.Auth, Peers: r.Peers, Limits: r.Limits}}, r.Realms...)
	for i := 1; i < len(all); i++ {
		all[i].Limits.Allocations = cmp.Or(all[i].Limits.Allocations, -1)
		all[i].Limits.defaults()
	}
	return all
}

// getAllocationLimit returns the limit of all realms together.
func (s *Server) getAllocationLimit() int { return s.rules.Load().Limits.Allocations }

func (s *Server) isDenied(from *source) bool {
	return s.rules.Load().Sources.Denied(from.client.Addr())
}

// Reload replaces the rules. They must have the server's realms in the same order, or nothing changes.
// When it returns, neither the server nor the Offloader relays for a source or a peer that they deny.
// Allocations beyond a lowered quota go on.
//
// The server's first Authorities take over the new credentials, and what its first Peers learn about
// the machine applies to the new ones. Realm.Serves and the limits of requests and connections stay.
func (s *Server) Reload(rules Rules) error {
	if err := rules.validate(); err != nil {
		return err
	}
	realms := rules.listRealms()
	if !slices.EqualFunc(s.realms, realms, func(r *realm, next Realm) bool { return r.name == next.Auth.Realm() }) {
		return errors.New("turn: the realms cannot change while the server runs")
	}
	s.flows.readUnmeteredCounters() // so that a new limit is not charged with earlier traffic

	s.control.Lock()
	all := s.table.all()
	var revocations []func()
	for _, a := range all {
		revocations = append(revocations, a.prepareRevocation())
	}
	s.rules.Store(&rules)
	for i, r := range s.realms {
		r.replaceRules(realms[i])
	}
	s.table.updateUserRates()
	s.network.update(func(*topology) {}) // discards the cached routes
	for _, revoke := range revocations {
		revoke()
	}
	s.table.cancelMoves(s.isDenied)
	s.control.Unlock()

	for _, a := range all {
		if a.dormant.Store(false); s.isDenied(a.at()) { // it stays dormant forever if its limit is gone
			s.endAllocation(a, endSourceDenied)
		}
	}
	for _, st := range s.listStreams(func(st *stream) bool { return s.isDenied(&st.source) }) {
		_ = st.Close()
	}
	s.flows.reviewAll()
	s.flows.finishTasks()
	return nil
}

// prepareRevocation notes which peers the policy permits. After the policy has changed, the result
// removes the permissions, channels and connections that it has closed. Others stay, although their
// peer may be an allocation or a node that is gone. Server.control is held until then.
func (a *allocation) prepareRevocation() (revoke func()) {
	a.mu.Lock()
	addresses := slices.Collect(maps.Keys(a.permissions))
	var peers []netip.AddrPort
	for _, c := range a.channels {
		peers = append(peers, c.peer)
	}
	a.mu.Unlock()
	permitsPeer := func(peer netip.AddrPort) bool { return a.server.network.permitsPeer(a.rel, peer) }
	wasPermitted := map[netip.Addr]bool{}
	for _, addr := range addresses {
		wasPermitted[addr] = a.rel.permitsAddress(addr)
	}
	peers = slices.DeleteFunc(peers, func(peer netip.AddrPort) bool { return !permitsPeer(peer) })

	return func() {
		addresses = slices.DeleteFunc(addresses, func(addr netip.Addr) bool {
			return a.rel.permitsAddress(addr) || !wasPermitted[addr] && !a.user.realm.getPeers().Denied(addr)
		})
		a.removePeers(addresses, slices.DeleteFunc(peers, permitsPeer))
		if a.rel.tcp {
			a.rel.listener.closeForbidden()
		}
	}
}

// removePeers removes the permissions of addresses, and the channels to those addresses and to peers.
func (a *allocation) removePeers(addresses []netip.Addr, peers []netip.AddrPort) {
	if len(addresses)+len(peers) > 0 {
		defer a.server.noteChange(a)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, addr := range addresses {
		delete(a.permissions, addr)
	}
	for number, c := range a.channels {
		if slices.Contains(addresses, c.peer.Addr()) || slices.Contains(peers, c.peer) {
			a.removeChannel(number, c)
		}
	}
}
