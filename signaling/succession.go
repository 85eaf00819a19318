package signaling

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// serialMark separates a rejoin token's ID from its serial number.
	serialMark = "."
	// maxUnacknowledged bounds sessionTokens.Unacknowledged. Dropping the oldest only delays the end of its predecessor.
	maxUnacknowledged = 16
	// saveDelayPerEntry keeps a crowd that rejoins from having all of the room's records rewritten for each of them.
	saveDelayPerEntry = 100 * time.Microsecond
)

var successionFields = []checkpointField{
	declareRoomField("token-serial", omitZero(asDecimal), func(r *room) *int64 { return &r.admission.successions.lastSerial }),
	declareSessionField("token-oldest/", omitZero(asDecimal), func(s *Session) *int64 { return &s.tokens.oldest }),
	declareSessionField("token-sent/", omitEmpty(asJSON[[]sentToken]()), func(s *Session) *[]sentToken { return &s.tokens.unacknowledged }),
}

// roomSuccessions keeps one rule: a rejoin token ends when its successor is acknowledged or used, and until
// then grants its owner's current role. The room's lock guards it, and is held unless a method has a context.
type roomSuccessions struct {
	room       *room
	lastSerial int64
}

// rejoinToken is an issued token.
type rejoinToken struct {
	text   string
	serial int64
}

// sessionTokens is what is known of the rejoin tokens of a session's client. The room's lock guards it.
type sessionTokens struct {
	oldest         int64 // the serial number of the oldest token that the client may have
	unacknowledged []sentToken
}

// sentToken is a token that has a predecessor.
type sentToken struct {
	Serial int64 `json:"n"`
	Seq    int64 `json:"s"` // of its event; 0: it was in join.ok
}

// takeSerial returns a number above those of all tokens that the room has issued or seen.
func (t *roomSuccessions) takeSerial() int64 {
	t.lastSerial = nextGeneration(t.lastSerial)
	return t.lastSerial
}

// issueToken returns a token for the current meeting that keeps the lineages of c.
func (t *roomSuccessions) issueToken(ctx context.Context, pass Pass, c credential.Credential) (token rejoinToken, err error) {
	r := t.room
	r.mu.Lock()
	known, _ := r.admission.removals.FindSuccession(c.Admission.Person)
	t.lastSerial = max(t.lastSerial, known.Oldest, known.RoleSince) // which another clock may have given
	token.serial, pass.credential = t.takeSerial(), new(r.admission.access.bind(c))
	r.mu.Unlock()
	pass.ID += serialMark + strconv.FormatInt(token.serial, 36)
	token.text, err = r.svc.cfg.Tokens.IssuePass(ctx, pass)
	return token, err
}

// cutSerial splits the ID in a token. The serial number is 0 if it has none.
func cutSerial(text string) (id string, serial int64) {
	id, number, _ := strings.Cut(text, serialMark)
	serial, _ = strconv.ParseInt(number, 36, 64) // the token is signed
	return id, serial
}

// hasSuccessors reports whether a principal's tokens end. A gateway or connector keeps a call's first token, for
// whichever of its processes has the call next. That token is of no use without the service's own.
func (p Principal) hasSuccessors() bool { return !p.telephone.is }

// noteJoin starts the tokens of a session with the one in join.ok.
func (s *sessionTokens) noteJoin(p Principal, token rejoinToken) {
	if s.oldest = token.serial; p.rejoined {
		s.oldest, s.unacknowledged = p.presentedSerial, []sentToken{{Serial: token.serial}}
	}
}

// sendToken sends a session its role and a new rejoin token.
func (sess *Session) sendToken(token rejoinToken) {
	sess.sendEvent(&wire.RoleChanged{Role: sess.principal.Role, Pass: token.text})
	// The client keeps the token that it has received last, even if two were issued in the other order.
	sent := slices.DeleteFunc(sess.tokens.unacknowledged, func(other sentToken) bool { return other.Serial > token.serial })
	sess.tokens.unacknowledged = append(sent[max(0, len(sent)+1-maxUnacknowledged):], sentToken{token.serial, sess.events.last})
}

// acknowledge ends the predecessors of the tokens in join.ok and in the events up to seq.
func (t *roomSuccessions) acknowledge(sess *Session, seq int64) {
	s := &sess.tokens
	before := s.oldest
	for ; len(s.unacknowledged) > 0 && s.unacknowledged[0].Seq <= seq; s.unacknowledged = s.unacknowledged[1:] {
		s.oldest = max(s.oldest, s.unacknowledged[0].Serial)
	}
	if s.oldest != before && sess.principal.hasSuccessors() {
		t.recordSession(sess, removal.Succession{})
	}
}

// noteUse ends the predecessors of the token with which a principal joins.
func (t *roomSuccessions) noteUse(p *Principal, serial int64) {
	p.presentedSerial, t.lastSerial = serial, max(t.lastSerial, serial)
	person := p.credential.Admission.Person
	if known, _ := t.room.admission.removals.FindSuccession(person); known.Oldest < serial && p.hasSuccessors() {
		t.record(person, removal.Succession{Oldest: serial})
	}
}

// applyTo gives a token the role and the links of its latest successor. It reports false if the token has ended.
func (t *roomSuccessions) applyTo(e *earlierAdmission, bearer *Principal) bool {
	if bearer.isStreamOut() { // which has the admission of its host
		return true
	}
	s, _ := t.room.admission.removals.FindSuccession(e.credential.Admission.Person)
	if _, replaced := t.room.admission.removals.Find(e.pass.Holder); s.Holder != "" && (replaced || e.serial < s.RoleSince) {
		e.pass.Holder, e.pass.Role = s.Holder, wire.Role(s.Role)
	}
	e.credential.Links = max(e.credential.Links, s.Links)
	return e.serial >= s.Oldest || !bearer.hasSuccessors()
}

// recordPresence keeps the tokens of those who are in the meeting valid, after the room has dropped records.
func (t *roomSuccessions) recordPresence() {
	if len(t.room.seated) > removal.MaxSuccessions {
		return
	}
	for _, sess := range t.room.seated {
		p := &sess.principal
		if s, known := t.room.admission.removals.FindSuccession(p.credential.Admission.Person); !known && s.Oldest > sess.tokens.oldest && p.isPerson() {
			t.recordSession(sess, removal.Succession{Links: t.room.admission.access.links})
		}
	}
}

func (t *roomSuccessions) recordSession(sess *Session, s removal.Succession) {
	if p := &sess.principal; !p.isStreamOut() && !sess.ended {
		s.Oldest = sess.tokens.oldest
		t.record(p.credential.Admission.Person, s)
	}
}

// record puts a change in force at once, and has it replicated and stored.
func (t *roomSuccessions) record(person string, s removal.Succession) {
	a := &t.room.admission
	if person == "" || t.room.departed.Load() {
		return
	}
	s.AtMs = time.Now().UnixMilli()
	a.removals.AddSuccession(person, s)
	a.policy.Barred = append(slices.Clip(a.policy.Barred), removal.FormatSuccession(person, s))
	a.removals.saveAfter(time.Duration(len(a.policy.Barred)) * saveDelayPerEntry)
	t.room.output.requestCheckpoint()
}
