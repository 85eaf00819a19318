package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/lobby"
)

var accessFields = []checkpointField{
	declareRoomField("access", asAccessRecord, func(r *room) *roomAccess { return &r.admission.access }),
	declareField("credential/", asCredential, visitCredentials, locateSelf),
	declareField("subject/", asText[string](), visitCredentials, func(c *credential.Credential) *string { return &c.Subject }),
	declareField("admission/", asAdmission, visitCredentials, func(c *credential.Credential) *credential.Admission { return &c.Admission }),
	declareField("host-token/", omitZero(asText[string]()), visitCredentials, func(c *credential.Credential) *string { return &c.HostToken }),
}

// visitCredentials calls visit for every session, viewer and knock, and for the recording. It may change the credential.
func visitCredentials(r *room, visit func(id string, c *credential.Credential)) {
	for _, sess := range r.seated {
		visit(string(sess.participant), &sess.principal.credential)
	}
	if audience := r.broadcast.audience; audience != nil {
		for id, v := range audience.viewers {
			visit(string(id), &v.credential)
		}
	}
	var c credential.Credential
	r.lobby.queue.Visit(func(knock string, _ *lobby.Entry) {
		c = r.admission.access.knocks[knock]
		visit(knock, &c)
		r.admission.access.knocks[knock] = c
	})
	if starter := r.starter.principal; starter != nil {
		visit("recording-starter", &starter.credential)
	}
}

// deriveLineage makes a token of an earlier release, which has no lineage, end with its account.
func (p *Principal) deriveLineage(issued time.Time) {
	if p.Account != "" && p.credential.Lineages[0] == (grant.Lineage{}) {
		p.credential.Lineages[0] = grant.Lineage{Account: p.Account, IssuedAt: issued.UnixMilli(), Binding: grant.BindSignIns}
	}
}
