package group

import "github.com/sotto-edge/sotto/signaling/wire"

// A telephone is a connector that sends media. Like any connector it never commits, but steps wait
// for it, and it follows a fallback to plaintext.

// RefusesConnectors reports whether the policy is, or is becoming, Zero-Trust.
func RefusesConnectors(g *Group) bool { return g.policy.ZeroTrust || g.reserved.ZeroTrust }

// CanSponsor reports whether a participant's client can add a telephone.
func CanSponsor(g *Group, id string) bool {
	m := g.find(id)
	return m != nil && !m.isConnector() && g.policy.Level != wire.EncryptionOff
}

// JoinTelephone is Join for a telephone. Only the sponsor is asked to add its leaf.
func JoinTelephone(g *Group, id, sponsor, predecessor string) {
	g.Join(id)
	m := g.find(id)
	m.sponsor, m.telephone, m.predecessor = sponsor, true, predecessor
}

// HasLeaf reports whether a participant is in the current epoch.
func (r *roster) HasLeaf(id string) bool {
	m := r.find(id)
	return m != nil && m.hasLeaf
}

// ListStrandedTelephones returns the telephones without a leaf whose sponsor has left or refuses them.
func ListStrandedTelephones(g *Group) []string {
	return g.selectIDs(func(m *member) bool {
		return m.telephone && !m.hasLeaf && (m.refusals >= maxRefusals || g.find(m.sponsor) == nil)
	})
}

func (m *member) isRecorder() bool { return m.isConnector() && !m.telephone }
