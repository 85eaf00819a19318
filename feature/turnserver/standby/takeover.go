package standby

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
)

// mismatchGrace is the time that an operator has to copy added credentials to the holder of an address. After
// it, clients may be using them, and the holder would refuse those.
const mismatchGrace = 10 * time.Minute

// takeover is the move of an address between this relay and another, in either direction.
type takeover struct {
	address                   Address // as the holder describes it
	holder, candidate         Profile
	holderName, candidateName string
	isCurrent                 bool // the candidate has the holder's records

	ownName, peerName              string
	credentialsEditor, rulesEditor side

	agreed        agreement
	isMismatchOld bool
}

// compare returns the takeover of an address from its holder, which is thisRelay or otherRelay.
func (r *Replicator) compare(address Address, self Profile, peer peerState, holder side) takeover {
	t := takeover{
		address: address, holder: self, candidate: peer.Profile, holderName: r.cfg.Name, candidateName: peer.name, isCurrent: peer.follows,
		ownName: r.cfg.Name, peerName: peer.name, agreed: peer.agreed, isMismatchOld: peer.isMismatchOld,
		credentialsEditor: findEditor(peer.agreed.Credentials, self.Credentials, peer.Credentials),
		rulesEditor:       findEditor(peer.agreed.Rules, self.Rules, peer.Rules),
	}
	if holder == otherRelay {
		t.holder, t.candidate, t.holderName, t.candidateName, t.isCurrent = peer.Profile, self, peer.name, r.cfg.Name, peer.isFollowed
	}
	return t
}

// listObstacles returns why the calls at the address would not survive the loss of the holder.
func (t takeover) listObstacles() []admin.RelayProblem {
	problems := t.listCallObstacles()
	if theirs, _ := t.candidate.findAddress(t.address.Floating); t.candidate.KeepalivedStopped {
		problems = append(problems, newProblem(KeepalivedStopped, "run `systemctl start sotto-turn-keepalived` on "+t.candidateName,
			"keepalived is not running on %s", t.candidateName))
	} else if t.address.Probed && !theirs.Probed {
		problems = append(problems, newProblem(KeepalivedStopped, formatJoin(t.holderName, t.candidateName),
			"keepalived on %s does not watch %s", t.candidateName, t.address.Floating))
	}
	return problems
}

// listCallObstacles returns why the candidate could not serve the calls, if it had the address.
func (t takeover) listCallObstacles() (problems []admin.RelayProblem) {
	add := func(code, remedy, format string, args ...any) {
		problems = append(problems, newProblem(code, remedy, format, args...))
	}
	name := t.candidateName
	if t.credentialsEditor != neitherRelay {
		add(OtherCredentials, t.formatCopy(t.credentialsEditor), "%s and %s have different secrets, users or realms", t.holderName, name)
	}
	if t.rulesEditor != neitherRelay {
		add(OtherRules, t.formatCopy(t.rulesEditor), "%s and %s have different ports, access rules or quotas%s", t.holderName, name, t.formatKeys(" in "))
	}
	if room := t.candidate.Limit - t.candidate.Allocations; room < t.address.Movable {
		add(TooLittleCapacity, "raise turn.allocations on "+name, "%s has too little room for the allocations at %s", name, t.address.Floating)
	}
	if !t.isCurrent {
		add(NotCaughtUp, "if this lasts, check the network between them, and the log of "+name, "%s has not caught up with the allocations of %s", name, t.holderName)
	}
	return problems
}

// findFailbackDelay returns why this relay, the candidate, should not take its address back. It stays away to protect
// newer settings, and calls that it might refuse. Pinned calls yield only to an overdue renewal of its certificate,
// and to credentials that it has added, once the holder has lacked those for mismatchGrace.
func (t takeover) findFailbackDelay() admin.RelayDelay {
	isIdle, hasNewerCredentials := t.address.Movable+t.address.Pinned == 0, t.credentialsEditor == thisRelay
	hasOnlyAdded := hasNewerCredentials && t.agreed.isExtendedBy(t.candidate)
	for _, p := range t.listCallObstacles() {
		var isOutweighed bool
		switch p.Code {
		case OtherCredentials:
			isOutweighed = hasOnlyAdded || isIdle && t.credentialsEditor != otherRelay && !t.agreed.Credentials.isEarlier(t.candidate.Credentials)
		case OtherRules:
			isOutweighed = isIdle && (hasNewerCredentials || t.rulesEditor != otherRelay && !t.agreed.Rules.isEarlier(t.candidate.Rules))
		case TooLittleCapacity:
			isOutweighed = isIdle
		}
		if !isOutweighed {
			return admin.RelayDelay{Found: p.Found, Remedy: p.Remedy}
		}
	}
	if t.address.Pinned > 0 && !(hasOnlyAdded && t.isMismatchOld) && t.candidate.Renewal != RenewalOverdue {
		return describePinnedDelay(t.holderName, t.address.Pinned)
	}
	return admin.RelayDelay{}
}

// formatKeys returns the keys in which the two relays differ, after a prefix, or "" if it knows of none.
func (t takeover) formatKeys(prefix string) string {
	var keys []string
	for key, digest := range t.holder.Settings {
		if other, ok := t.candidate.Settings[key]; ok && other != digest {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return ""
	}
	slices.Sort(keys)
	return prefix + strings.Join(keys, ", ")
}

// compareSettings returns a problem if the relays differ only in keys on which no replay depends, such as a
// bandwidth limit. That is no obstacle, because the calls would go on.
func (t takeover) compareSettings() []admin.RelayProblem {
	found := t.formatKeys(t.holderName + " and " + t.candidateName + " have different values of ")
	if found == "" || t.rulesEditor != neitherRelay {
		return nil
	}
	return []admin.RelayProblem{{Code: OtherRules, Found: found, Remedy: t.formatCopy(bothRelays)}}
}

// compareCertificates returns a problem if the candidate would refuse new calls over TLS. That is no
// obstacle, because the running ones end anyway.
func (t takeover) compareCertificates() []admin.RelayProblem {
	for _, name := range t.holder.CertificateNames {
		_, parent, _ := strings.Cut(name, ".")
		if names := t.candidate.CertificateNames; !slices.Contains(names, name) && !slices.Contains(names, "*."+parent) {
			return []admin.RelayProblem{newProblem(OtherCertificate, formatJoin(t.holderName, t.candidateName)+", or give it a certificate with that name",
				"the certificate of %s is for %s, but that of %s is not", t.holderName, name, t.candidateName)}
		}
	}
	return nil
}

// formatCopy returns the remedy that copies settings from the relay that has changed them.
func (t takeover) formatCopy(editor side) string {
	switch editor {
	case thisRelay:
		return formatJoin(t.ownName, t.peerName)
	case otherRelay:
		return formatJoin(t.peerName, t.ownName)
	}
	return formatJoin("OTHER-RELAY", "the relay with the old settings")
}

func formatJoin(from, to string) string {
	return fmt.Sprintf("on %s, run `ssh %s sotto-turn setup invite | sotto-turn setup join`", to, from)
}
