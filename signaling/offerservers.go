package signaling

import (
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// offerICEServers is an ICEServers whose choice depends on the nodes that an offer names. Its method
// does not block.
type offerICEServers interface {
	ForCandidates(p Principal, candidates []sfu.Candidate) []wire.ICEServer
}

// chooseOfferServers returns the ICE servers for an offer with new ICE credentials, or nil if the
// client keeps its own. The room's lock must not be held.
func chooseOfferServers(o *sfu.Offer, r *room, p sfu.ParticipantID) []wire.ICEServer {
	ice, ok := r.svc.cfg.ICE.(offerICEServers)
	if !ok {
		return nil
	}
	r.mu.Lock()
	sess := r.members[p]
	gathers := sess != nil && (sess.media.offer == nil || sess.media.offer.ICE.Ufrag != o.ICE.Ufrag)
	r.mu.Unlock()
	if !gathers {
		return nil
	}
	return ice.ForCandidates(sess.currentPrincipal(), o.ICE.Candidates)
}
