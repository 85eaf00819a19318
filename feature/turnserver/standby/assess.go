package standby

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/control/admin"
)

// The codes of admin.RelayProblem.
const (
	NoFloatingAddress = "no_floating_address"
	FixedAddress      = "fixed_address"
	LocalPeer         = "local_peer"
	NoStandby         = "no_standby"
	Unreachable       = "unreachable"
	NotCaughtUp       = "not_caught_up"
	OtherCredentials  = "other_credentials"
	OtherRules        = "other_rules"
	OtherCertificate  = "other_certificate"
	NoRenewal         = "no_renewal"
	TooLittleCapacity = "too_little_capacity"
	KeepalivedStopped = "keepalived_stopped"
	AddressUnheld     = "address_unheld"
	AddressDuplicated = "address_duplicated"
	Removed           = "removed"
)

// RenewalRemedy is the remedy for NoRenewal if no relay has a certificate of its own.
const RenewalRemedy = "run `sotto-turn setup HOST` on the relay whose own floating address HOST leads to, or give a relay a certificate with --cert and --key"

func newProblem(code, remedy, format string, args ...any) admin.RelayProblem {
	return admin.RelayProblem{Code: code, Found: fmt.Sprintf(format, args...), Remedy: remedy}
}

// Assess says whether the calls at this relay's floating addresses would survive the loss of the machine
// that has them.
func (r *Replicator) Assess() admin.RelayRedundancy {
	self, connected, members := r.describe(), r.listConnected(), r.cfg.ListPeers()
	out := admin.RelayRedundancy{Survives: len(self.Addresses) > 0 && !r.isRankingStale(), Problems: []admin.RelayProblem{}, Addresses: []admin.RelayAddress{}, Relays: []admin.RelayMember{}}
	add := func(problems ...admin.RelayProblem) {
		for _, p := range problems {
			if !slices.Contains(out.Problems, p) {
				out.Problems = append(out.Problems, p)
			}
		}
	}
	if len(members) > 0 {
		out.Relays = append(out.Relays, admin.RelayMember{Name: r.cfg.Name, Self: true, Reachable: true})
	}
	for _, name := range members {
		reachable := slices.ContainsFunc(connected, func(p peerState) bool { return p.name == name })
		if out.Relays = append(out.Relays, admin.RelayMember{Name: name, Reachable: reachable}); !reachable {
			add(newProblem(Unreachable, "start it, and open the port of cluster.listen between the relays; if it is gone for good, run `sotto ctl turn remove-relay "+name+"`",
				"relay %s is not reachable", name))
		}
	}
	renews := func(p peerState) bool { return len(p.CertificateNames) > 0 && !p.CopiesCertificate }
	if self.CopiesCertificate && len(connected) >= len(members) && !slices.ContainsFunc(connected, renews) {
		add(newProblem(NoRenewal, RenewalRemedy, "no relay renews the certificate, because the one that it came from has left or no longer has its own"))
	}
	if len(self.Addresses) == 0 {
		add(newProblem(NoFloatingAddress, "run `sotto-turn setup HOST --floating-address ADDRESS`, or give clients a URL for each relay", "this relay has no floating address"))
		return out
	}
	add(listRenewalProblems(self, connected)...)
	fixed := self.Allocations
	for _, own := range self.Addresses {
		address, problems := r.assessAddress(own, self, connected)
		isCovered := len(address.Standbys)+len(address.Draining) > 0
		switch {
		case len(problems) > 0 || isCovered || len(connected) < len(members):
		case self.Draining && !own.Held:
			problems = append(problems, newProblem(NoStandby, "see the status on "+address.Holder, "this relay is draining, and so is no standby for %s", own.Floating))
		default:
			problems = append(problems, newProblem(NoStandby, "on another machine, run `ssh THIS-RELAY sotto-turn setup invite | sotto-turn setup join`", "%s has no standby", own.Floating))
		}
		add(slices.Concat(problems, listPinningProblems(address))...)
		out.Addresses, out.Survives = append(out.Addresses, address), out.Survives && isCovered && address.LocalPeers+address.FixedRelays == 0
		fixed -= own.Movable + own.Pinned + own.Idle
	}
	if fixed > 0 {
		out.Survives = false
		add(newProblem(FixedAddress, "point the DNS name and the clients' URLs at the floating address", "this machine's own address, which cannot move, has %s", formatAllocations(fixed)))
	}
	return out
}

// listPinningProblems returns why a move of an address would end calls over UDP.
func listPinningProblems(a admin.RelayAddress) (problems []admin.RelayProblem) {
	if a.LocalPeers > 0 {
		problems = append(problems, newProblem(LocalPeer,
			"in turn.allow_peers of all relays, name the media server's address instead of self, and let the server offer no floating address",
			"a move of %s would end %s to a media server on the machine of %s", a.Address, formatCalls(a.LocalPeers), a.Holder))
	}
	if a.FixedRelays > 0 {
		problems = append(problems, newProblem(FixedAddress, "put an IPv4 and an IPv6 address in turn.floating_address",
			"a move of %s would end %s that %s relays from its own address", a.Address, formatCalls(a.FixedRelays), a.Holder))
	}
	return problems
}

// listRenewalProblems returns a problem if this relay's ACME orders fail while another relay gets the challenges.
func listRenewalProblems(self Profile, connected []peerState) []admin.RelayProblem {
	own := self.Addresses[0]
	if self.Renewal == RenewalWorking || own.Held {
		return nil
	}
	for _, peer := range connected {
		if theirs, _ := peer.findAddress(own.Floating); theirs.Held {
			return []admin.RelayProblem{newProblem(NoRenewal,
				"move the address to this relay, which ends its calls over TCP, TLS and DTLS; with keepalived, run `systemctl restart sotto-turn-keepalived` on "+peer.name+
					"; then run `systemctl reload sotto-turn` here, which renews the certificate at once",
				"this relay cannot renew the certificate while %s has %s", peer.name, own.Floating)}
		}
	}
	return nil
}

// assessAddress considers the pairs of relays that include this one, because it knows only of those whether
// they are caught up.
func (r *Replicator) assessAddress(own Address, self Profile, connected []peerState) (out admin.RelayAddress, problems []admin.RelayProblem) {
	out = admin.RelayAddress{Address: own.Floating.String(), Standbys: []string{}}
	setHolder := func(name string, a Address) {
		out.Holder, out.Movable, out.Pinned, out.Idle = name, a.Movable, a.Pinned, a.Idle
		out.FixedRelays, out.LocalPeers, out.Late = a.FixedRelays, a.LocalPeers, a.Late
	}
	if own.Held {
		setHolder(r.cfg.Name, own)
	}
	out.Delay = r.explainDelay(own, self, connected)
	// A draining relay does not go first in an election, so it counts only if no unready one could win.
	var draining []string
	hasUnready := r.hasUnreachableSharer(connected)
	consider := func(t takeover) {
		obstacles := t.listObstacles()
		problems = slices.Concat(problems, obstacles, t.compareSettings(), t.compareCertificates())
		switch {
		case len(obstacles) > 0:
			hasUnready = true
		case t.candidate.Draining:
			draining = append(draining, t.candidateName)
		default:
			out.Standbys = append(out.Standbys, t.candidateName)
		}
	}
	for _, peer := range connected {
		theirs, isShared := peer.findAddress(own.Floating)
		out.Delay = cmp.Or(out.Delay, theirs.Delay)
		switch {
		case theirs.Held && out.Holder != "":
			problems = append(problems, newProblem(AddressDuplicated, "let VRRP (IP protocol 112) pass between the relays, or remove the address from one",
				"both %s and %s have %s", out.Holder, peer.name, own.Floating))
		case theirs.Held:
			setHolder(peer.name, theirs)
			consider(r.compare(theirs, self, peer, otherRelay))
		case isShared && own.Held:
			consider(r.compare(own, self, peer, thisRelay))
		case isShared && self.Draining:
			hasUnready = true // for all that this relay knows
		}
	}
	if !hasUnready {
		out.Draining = draining
	}
	if out.Holder == "" {
		problems = append(problems, newProblem(AddressUnheld, "see `journalctl -u sotto-turn-keepalived`, or have the cloud assign the address", "no reachable relay has %s", own.Floating))
	}
	return out, problems
}

// hasUnreachableSharer reports whether a member without a session may share an address with this relay.
func (r *Replicator) hasUnreachableSharer(connected []peerState) bool {
	members := r.cfg.ListPeers()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(members, func(name string) bool {
		return !r.unrelated[name] && !slices.ContainsFunc(connected, func(p peerState) bool { return p.name == name })
	})
}

func formatAllocations(count int) string {
	if count == 1 {
		return "1 allocation"
	}
	return fmt.Sprint(count, " allocations")
}

func formatCalls(count int) string {
	if count == 1 {
		return "1 call"
	}
	return fmt.Sprint(count, " calls")
}
