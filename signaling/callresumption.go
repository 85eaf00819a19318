package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// callResumption lets a call that moves to another gateway keep its host's admission
// (docs/reference/e2ee-protocol.md#telephones).
type callResumption struct {
	// supported means that a telephone keeps its signature key, or that another client adds that key again.
	supported   bool
	predecessor string // the participant that a telephone replaces; used only during the join
	replacing   bool   // the join has ended the call's previous session
}

// resumeAdmission notes the client's support, and gives a telephone the sponsor of the session that it
// is about to replace. It takes the room's lock.
func (p *Principal) resumeAdmission(r *room, join *wire.Join) {
	if !p.telephone.is {
		p.resumption.supported = slices.Contains(join.Features, e2eeformat.FeatureCallResumption)
		return
	}
	if p.resumption.supported = slices.Contains(join.Features, e2eeformat.FeatureCallKey); !p.resumption.supported {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e := &r.encryption
	for _, previous := range r.admission.access.listSessions(p.Person()) {
		p.resumption.predecessor = string(previous.participant)
		t := previous.principal.telephone
		if sponsor := e.capable[t.sponsor]; sponsor != nil && sponsor.principal.resumption.supported && previous.principal.resumption.supported &&
			group.CanSponsor(e.group, t.sponsor) && e.group.HasLeaf(string(previous.participant)) {
			p.telephone = t
		}
	}
}

var callResumptionFields = []checkpointField{
	declareField("call-resumption ", asFlag, visitCapable, func(s *Session) *bool { return &s.principal.resumption.supported }),
}
