package signaling

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"log/slog"
	"math"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var resumeFields = []checkpointField{
	declareSessionField("resume/", omitZero(asDecimal), func(s *Session) *int64 { return &s.resumeID }),
}

// issueResumeToken returns a secret that is followed by signed claims, by which any node can
// tell a client what became of a session that no longer exists.
func (c *Config) issueResumeToken(session string, bound credential.Credential) string {
	text := id.Secret() + "~" + strconv.FormatInt(bound.Meeting.Epoch, 36) + "~" + bound.Admission.Format()
	return text + "~" + computeResumeTag(c.Tokens.Signer, session, text)
}

// computeResumeTag hashes a signature that is never disclosed; Ed25519 is deterministic (RFC 8032 §5.1.6).
func computeResumeTag(signer *token.Signer, session, text string) string {
	sum := sha256.Sum256([]byte(signer.SignDocument("resume1", []byte(session+" "+text))))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// readResumeToken returns the claims of a resume token.
func (c *Config) readResumeToken(session, text string) (claims credential.Credential, ok bool) {
	claims.Links = math.MaxInt64
	fields := strings.Split(text, "~")
	if len(fields) != 4 {
		return claims, false
	}
	tag := computeResumeTag(c.Tokens.Signer, session, strings.Join(fields[:3], "~"))
	claims.Meeting.Epoch, _ = strconv.ParseInt(fields[1], 36, 64) // the tag covers it
	claims.Admission = credential.ParseAdmission(fields[2])
	return claims, subtle.ConstantTimeCompare([]byte(tag), []byte(fields[3])) == 1
}

// resume continues a session on a new link. On success the reply and the missed events are queued.
func (s *Service) resume(ctx context.Context, l *Link, reqID int64, r *wire.Resume) *wire.Error {
	if r.Version != wire.Version {
		return wrongVersion()
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	cutOff := s.cfg.getRoomCopy().IsCutOff()
	s.mu.Lock()
	sess := s.sessions[r.Session]
	room, _ := RoomOfSession(r.Session)
	moving := s.transfers.isMoving(room, cutOff)
	s.mu.Unlock()
	if sess == nil && moving {
		return refuseMoved()
	}
	sum := sha256.Sum256([]byte(r.ResumeToken))
	switch {
	case sess == nil:
		return s.explainLoss(ctx, l, reqID, r)
	case subtle.ConstantTimeCompare(sum[:], sess.resume[:]) != 1:
		return sessionGone()
	}
	if v := sess.room.admission.sweeper.checkSession(ctx, sess); v.final != nil {
		l.dismiss(reqID, r, v.final)
		return nil
	}
	old, missed, refusal := sess.takeOver(l, reqID, r.LastSeq)
	if refusal != nil && refusal.Code == wire.SessionGone { // the client joins again: do not leave its session in the room
		sess.end(ending{reason: wire.LeftExpired, code: wire.CloseExpired, text: "cannot be resumed"})
		return s.explainLoss(ctx, l, reqID, r)
	} else if refusal != nil {
		return refusal
	}
	if old != nil {
		old.supersede("resumed by another connection")
	}
	l.session = sess
	s.joined(l)
	s.counters.resumes.Add(1)
	s.log.Info("signaling: session resumed", slog.String("room", sess.room.id), slog.String("participant", string(sess.participant)),
		slog.Int("missed", missed), slog.Bool("takeover", old != nil), slog.String("remote", l.remote))
	return nil
}

// explainLoss answers the resume of a session that no longer exists. It dismisses a client that was removed or
// whose meeting has ended, and tells any other to join again.
func (s *Service) explainLoss(ctx context.Context, l *Link, reqID int64, q *wire.Resume) *wire.Error {
	roomID, named := RoomOfSession(q.Session)
	claims, valid := s.cfg.readResumeToken(q.Session, q.ResumeToken)
	if !named || !valid {
		return sessionGone()
	}
	a, err := s.readAdmission(ctx, roomID)
	if errors.Is(err, ErrDatabaseUnavailable) { // a join would fail too
		return s.public(err, "load the admission policy")
	} else if err != nil {
		return sessionGone()
	}
	v := a.ask(admissionRequest{way: wayReturn, principal: &Principal{credential: claims}, issuedAtMs: claims.Admission.AtMs})
	if v.final == nil {
		return sessionGone()
	}
	l.dismiss(reqID, q, v.final)
	return nil
}

// readAdmission returns the state of a room for a decision, without starting a meeting in it.
func (s *Service) readAdmission(ctx context.Context, roomID string) (*roomAdmission, error) {
	if r := s.room(roomID); r != nil {
		r.mu.Lock()
		loaded := r.admission.loaded && r.admission.access.loaded
		r.mu.Unlock()
		if loaded {
			return &r.admission, r.admission.merge.refresh(ctx, nil)
		}
	}
	roomID, err := s.cfg.Rooms.Lookup(ctx, roomID)
	if err != nil {
		return nil, err
	}
	a := &newRoom(s, roomID).admission
	if err := a.loadPolicy(ctx, nil); err != nil {
		return nil, err
	}
	a.access.accessRecord, err = s.access.load(ctx, roomID, nil)
	return a, err
}

// dismiss gives a resuming client the final event that it has missed. Clients take only that
// event and its close code as final, whereas they join again after any error.
func (l *Link) dismiss(reqID int64, q *wire.Resume, final *wire.Removed) {
	seq := min(max(q.LastSeq, 0), wire.MaxSafeInteger-1) + 1
	if body, err := wire.EncodeEvent(final); err == nil {
		l.reply(reqID, &wire.ResumeOK{Session: q.Session, Seq: seq})
		l.push(body.Frame(nil, seq))
	}
	l.shut(wire.CloseRemoved, describeClose(final))
	l.svc.log.Info("signaling: resume refused", slog.String("reason", describeClose(final)), slog.String("remote", l.remote))
}

func sessionGone() *wire.Error {
	return refuse(wire.SessionGone, "the session does not exist or can no longer be resumed", "join again")
}
