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
	cutOffKey     = "cut-off"
	credentialKey = "credential/" // followed by the ID of a participant, viewer or knock
	subjectKey    = "subject/"    // likewise
)

func (a *accessRecord) code(c *plain.Coder) {
	plain.Int(c, &a.links)
	plain.Int(c, &a.meeting.firstEpoch)
	plain.Int(c, &a.meeting.lastEpoch)
	plain.Int(c, &a.meeting.phase)
	plain.Int(c, &a.meeting.endsAtMs)
}

// visitCredentials calls visit for every session, viewer and knock. It may change the credential.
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
}

// capture adds the state to the extensions of a checkpoint.
func (a *roomAccess) capture(extensions map[string]string) {
	write := func(key string, code func(*plain.Coder)) {
		w := plain.NewWriter(nil)
		code(w)
		extensions[key] = string(w.Bytes())
	}
	if a.wasCutOff.Load() {
		extensions[cutOffKey] = "1"
	}
	if a.loaded {
		write(accessKey, a.code)
	}
	a.visitCredentials(func(id string, c *credential.Credential) {
		if *c != (credential.Credential{}) {
			write(credentialKey+id, c.Code)
		}
		if c.Subject != "" {
			extensions[subjectKey+id] = c.Subject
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
	a.wasCutOff.Store(extensions[cutOffKey] != "")
	a.loaded = read(accessKey, a.code)
	a.visitCredentials(func(id string, c *credential.Credential) {
		read(credentialKey+id, c.Code)
		c.Subject = extensions[subjectKey+id]
	})
	for _, sess := range a.room.seated {
		sess.principal.deriveLineage(sess.since)
	}
}

// deriveLineage makes a token or session of an earlier release, which has no lineage, end with its account.
func (p *Principal) deriveLineage(issued time.Time) {
	if p.Account != "" && p.credential.Lineages[0] == (grant.Lineage{}) {
		p.credential.Lineages[0] = grant.Lineage{Account: p.Account, IssuedAt: issued.UnixMilli(), Binding: grant.BindSignIns}
	}
}
