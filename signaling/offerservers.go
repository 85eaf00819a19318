package signaling

import (
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// chooseOfferServers returns the ICE servers for an offer with new ICE credentials, or nil if the
// client keeps its own. The room's lock must not be held.
func chooseOfferServers(o *sfu.Offer, r *room, p sfu.ParticipantID) []wire.ICEServer {
	r.mu.Lock()
	sess := r.members[p]
	gathers := sess != nil && (sess.media.offer == nil || sess.media.offer.ICE.Ufrag != o.ICE.Ufrag)
	r.mu.Unlock()
	if !gathers {
		return nil
	}
	return r.svc.cfg.ICE.ForCandidates(sess.currentPrincipal(), o.ICE.Candidates)
}
