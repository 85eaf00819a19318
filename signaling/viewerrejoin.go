package signaling

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// viewerRejoins issues and reads the rejoin tokens of viewers (docs/reference/whip.md#the-viewers-feed). With
// one, a viewer is no newcomer after a reload, a restart or a stay on the stage. It never replaces the link or
// the viewer token. The room's lock is held unless a method says otherwise.
type viewerRejoins struct{ room *room }

// getAdmission also covers a viewer that a node of release 1.3.0 has admitted.
func (v *viewer) getAdmission() credential.Admission {
	return cmp.Or(v.credential.Admission, credential.Admission{Person: string(v.id)})
}

// getLinkID returns "" for a plaintext broadcast.
func (a *audience) getLinkID() string {
	if a.isEncrypted() {
		return string(a.session.participant)
	}
	return ""
}

// issueToken returns a token for the present audience. It does not reveal the room ID.
func (j viewerRejoins) issueToken(admission credential.Admission) string {
	r := j.room
	c := credential.Credential{Meeting: credential.Meeting{Epoch: r.admission.getRestrictions().getViewerEpoch()}}
	text, err := r.svc.cfg.Tokens.Signer.Sign(c.AddTo(token.Claims{
		Audience: token.ViewerRejoin, Room: id.FormatReference(r.id), Subject: r.broadcast.audience.getLinkID(), Name: admission.Format(),
		Expires: time.Now().Add(removal.MaxAge), // it ends with the meeting
	}))
	if err != nil {
		_ = r.svc.public(err, "issue a rejoin token")
	}
	return text
}

// readToken returns the claims of a token for a link of the room, or nil. It does not need the room's lock.
func (j viewerRejoins) readToken(text, link string) *credential.Credential {
	if text == "" {
		return nil
	}
	claims, err := j.room.svc.cfg.Tokens.Signer.Verifier().Verify(text, token.ViewerRejoin, time.Now())
	if err != nil || claims.Room != id.FormatReference(j.room.id) || claims.Subject != link {
		return nil
	}
	c := credential.FromClaims(claims)
	c.Admission = credential.ParseAdmission(claims.Name)
	return &c
}

// sendToViewer queues a token if the viewer's feed has not had a current one.
func (j viewerRejoins) sendToViewer(v *viewer) {
	b := &j.room.broadcast
	if epoch := j.room.admission.getRestrictions().getViewerEpoch(); v.feed.rejoinEpoch != epoch && v.audience == b.audience {
		v.feed.rejoinEpoch = epoch
		b.sendToViewer(v, &wire.ViewerRejoin{Token: j.issueToken(v.getAdmission())})
	}
}

// sendToGuest gives a guest on the stage the token with which it returns to the audience.
func (j viewerRejoins) sendToGuest(g *stageGuest, sess *Session) {
	r := j.room
	if g.Terms.Link == r.stage.readTerms().Link && r.admission.decide(r.admission.sweeper.newStayRequest(sess)).refusal == nil {
		admission := cmp.Or(g.ViewerAdmission, credential.Admission{Person: g.Viewer})
		sess.sendEvent(&wire.StageRejoin{Token: j.issueToken(admission)})
	}
}

// renewTokens sends new tokens to those who are present. Each feed signs its own, so that a large audience does
// not hold the room's lock for long.
func (j viewerRejoins) renewTokens() {
	stage := &j.room.stage
	for _, v := range j.room.broadcast.audience.viewers {
		v.feed.wakeReader()
	}
	for i := range stage.guests {
		if sess := stage.findSession(&stage.guests[i]); sess != nil {
			j.sendToGuest(&stage.guests[i], sess)
		}
	}
}

// isWatching reports whether a viewer has a session under the admission of that person.
func (j viewerRejoins) isWatching(person string) bool {
	if a := j.room.broadcast.audience; a != nil {
		for _, v := range a.viewers {
			if !v.ended && v.getAdmission().Person == person {
				return true
			}
		}
	}
	return false
}
