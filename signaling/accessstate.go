package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/plain"
	"github.com/sotto-edge/sotto/internal/signaling/credential"
)

// The keys of roomAccess among the extensions of a checkpoint.
const (
	accessKey     = "access"
	credentialKey = "credential/" // followed by the ID of a participant, viewer or knock
	subjectKey    = "subject/"    // likewise
	admissionKey  = "admission/"  // likewise
)

func (a *accessRecord) code(c *plain.Coder) {
	plain.Int(c, &a.links)
	plain.Int(c, &a.meeting.firstEpoch)
	plain.Int(c, &a.meeting.lastEpoch)
	plain.Int(c, &a.meeting.phase)
	plain.Int(c, &a.meeting.endsAtMs)
}

// visitCredentials calls visit for every session, viewer and knock, and for the recording. It may change the credential.
func (a *roomAccess) visitCredentials(visit func(id string, c *credential.Credential)) {
	r := a.room
	for _, sess := range r.seated {
		visit(string(sess.participant), &sess.principal.credential)
	}
	if audience := r.broadcast.audience; audience != nil {
		for id, v := range audience.viewers {
			visit(string(id), &v.credential)
		}
	}
	for _, k := range r.lobby.queue.Knockers() {
		c := a.knocks[k.Knock]
		visit(k.Knock, &c)
		a.knocks[k.Knock] = c
	}
	if starter := r.starter.principal; starter != nil {
		visit(starterExtension, &starter.credential)
	}
}

// capture adds the state to the extensions of a checkpoint.
func (a *roomAccess) capture(extensions map[string]string) {
	write := func(key string, code func(*plain.Coder)) {
		w := plain.NewWriter(nil)
		code(w)
		extensions[key] = string(w.Bytes())
	}
	if a.loaded {
		write(accessKey, a.code)
	}
	a.visitCredentials(func(id string, c *credential.Credential) {
		if *c != (credential.Credential{Admission: c.Admission}) {
			write(credentialKey+id, c.Code)
		}
		if c.Subject != "" {
			extensions[subjectKey+id] = c.Subject
		}
		if admission := c.Admission.Format(); admission != "" {
			extensions[admissionKey+id] = admission
		}
	})
}

// restore reads what capture wrote. The sessions, viewers and knocks are restored already.
func (a *roomAccess) restore(extensions map[string]string) {
	read := func(key string, code func(*plain.Coder)) bool {
		state, ok := extensions[key]
		r := plain.NewReader([]byte(state))
		if ok {
			code(r)
		}
		return ok && r.End() == nil
	}
	a.loaded = read(accessKey, a.code)
	a.visitCredentials(func(id string, c *credential.Credential) {
		read(credentialKey+id, c.Code)
		c.Subject, c.Admission = extensions[subjectKey+id], credential.ParseAdmission(extensions[admissionKey+id])
	})
	for _, sess := range a.room.seated {
		p := &sess.principal
		if p.deriveLineage(sess.since); p.credential.Admission.AtMs == 0 && sess.broadcast == nil {
			p.credential.Admission = deriveAdmission(p.pass.Holder, sess.since.UnixMilli())
			p.credential.Admission.User = p.findUser()
		}
	}
	a.visitCredentials(func(_ string, c *credential.Credential) {
		if c.Subject != "" && c.Admission.AtMs == 0 { // a viewer or knock of release 1.1.0
			c.Admission = credential.Admission{User: c.Subject, AtMs: a.room.admission.removals.GetNextTime(c.Subject, time.Now())}
		}
	})
}

// deriveLineage makes a token or session of an earlier release, which has no lineage, end with its account.
func (p *Principal) deriveLineage(issued time.Time) {
	if p.Account != "" && p.credential.Lineages[0] == (grant.Lineage{}) {
		p.credential.Lineages[0] = grant.Lineage{Account: p.Account, IssuedAt: issued.UnixMilli(), Binding: grant.BindSignIns}
	}
}
