package group

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A connector is a member that only follows the group, and is never named as a committer. A
// recorder counts as never connected, so no step waits for it.

func (m *member) isConnector() bool { return m.sponsor != "" }

// CheckConnector returns the error that JoinConnector would return.
func (g *Group) CheckConnector(sponsor string) *wire.Error {
	switch {
	case RefusesConnectors(g):
		return &wire.Error{Code: wire.Forbidden, Cause: causes.E2EEZeroTrust, Message: "a Zero-Trust meeting admits no connector, so it cannot be recorded"}
	case g.hasRecorder():
		return &wire.Error{Code: wire.Conflict, Message: "the meeting is already being recorded"}
	case len(g.listCauses()) > 0 || g.reserved.Level == wire.EncryptionOff || g.find(sponsor) == nil:
		return &wire.Error{Code: wire.Conflict, Message: "the meeting is not end-to-end encrypted"}
	}
	return nil
}

// JoinConnector adds a recorder at the request of a member, its sponsor. Only the sponsor is asked
// to add its leaf. Until it leaves, the meeting cannot fall back to plaintext.
func (g *Group) JoinConnector(id, sponsor string) *wire.Error {
	if err := g.CheckConnector(sponsor); err != nil {
		return err
	}
	g.members = append(g.members, &member{id: id, sponsor: sponsor})
	return nil
}

// SendersReached reports whether the senders have switched to that epoch or a later one.
func (g *Group) SendersReached(epoch int64) bool {
	t := &g.transition
	return t.settled && len(t.fallback) == 0 && t.epoch >= epoch
}

func (r *roster) hasRecorder() bool { return slices.ContainsFunc(r.members, (*member).isRecorder) }

// findSponsor returns the sponsor of a connector if it can commit, now or once it is added.
func (r *roster) findSponsor(connector *member) *member {
	if !connector.isConnector() {
		return nil
	}
	if m := r.find(connector.sponsor); m != nil && m.responsive() && (m.hasLeaf || m.keyPackage != "") {
		return m
	}
	return nil
}

// excludeConnectors takes the leaves of the connectors, after all other members have lost theirs.
func (g *Group) excludeConnectors() {
	for _, m := range g.members {
		if m.isConnector() && m.hasLeaf {
			m.hasLeaf = false
			g.out.Send(&wire.E2EEExcluded{Reason: wire.ResetRestart}, m.id)
		}
	}
}

// A recorder that is lost has stored the key of its last epoch, so the recording stays decryptable
// for as long as the senders keep that epoch.

// hasDueRemovals reports whether a leaf must be removed at once. That of a lost recorder waits until
// the sponsor can add the new one, or for any other commit.
func (s *sequencer) hasDueRemovals() bool {
	return slices.ContainsFunc(s.staleLeaves, func(id string) bool { return !s.isRecorder(id) })
}

// skipsEpoch reports whether the current epoch has only removed a recorder's old leaf, and the next
// one is about to add its new leaf.
func (s *sequencer) skipsEpoch() bool {
	return s.onlyRemovedRecorder && slices.ContainsFunc(s.members, func(m *member) bool { return m.isRecorder() && s.isJoiner(m) })
}

func (r *roster) isRecorder(id string) bool {
	m := r.find(id)
	return m != nil && m.isRecorder()
}

// ReplaceRecorder gives the place of a recorder to one with another ID, after ResetConnector. If its
// KeyPackage is offered before the next Advance, one commit exchanges their leaves.
func (r *roster) ReplaceRecorder(id, successor string) {
	if m := r.find(id); m != nil {
		*m = member{id: successor, sponsor: m.sponsor}
	}
}

// ReplaceSponsor gives a connector another sponsor. Its KeyPackage, which names the previous one, is void.
func ReplaceSponsor(g *Group, id, sponsor string) {
	ResetConnector(g, id)
	if m := g.find(id); m != nil {
		m.sponsor = sponsor
	}
}
