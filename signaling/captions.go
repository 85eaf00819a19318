package signaling

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// mostLanguages is how many languages one captioner may write in.
const mostLanguages = 16

func (sess *Session) caption(q *wire.Caption) (wire.Reply, *wire.Error) {
	language, refusal := languageTag(q.Language)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := sess.room.encryption.validateMessage(sess, q.Text, q.Sealed); refusal != nil {
		return nil, refusal
	}
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	speaker := r.find(q.Speaker)
	switch {
	case sess.ended:
		return nil, sessionGone()
	case sess.principal.Role != wire.RoleCaptioner:
		return nil, refuse(wire.Forbidden, "only a captioner may send captions", "ask a host for the captioner role")
	case q.Speaker != "" && (speaker == nil || speaker.breakoutID != sess.breakoutID):
		return nil, refuse(wire.NotFound, "participant not found", "omit the speaker field")
	}
	if !slices.Contains(sess.languages, language) {
		if len(sess.languages) >= mostLanguages {
			return nil, refuse(wire.TooMany, "too many caption languages", "")
		}
		sess.languages = append(sess.languages, language)
		sess.report(&wire.Updated{Participant: sess.describe()})
	}
	body, ok := r.encode(&wire.CaptionLine{
		From: string(sess.participant), Speaker: q.Speaker, Language: language, Passage: q.Passage, Text: q.Text, Final: q.Final,
		Sealed: q.Sealed,
	})
	for _, m := range r.seated {
		if ok && m.reads == language && m.breakoutID == sess.breakoutID && r.encryption.canRead(m, q.Sealed) {
			m.enqueueEvent(body, true)
		}
	}
	return &wire.CaptionOK{}, nil
}

func (sess *Session) captions(q *wire.Captions) (wire.Reply, *wire.Error) {
	language := ""
	if q.Language != "" {
		var refusal *wire.Error
		if language, refusal = languageTag(q.Language); refusal != nil {
			return nil, refusal
		}
	}
	sess.room.mu.Lock()
	defer sess.room.mu.Unlock()
	sess.reads = language
	return &wire.CaptionsOK{}, nil
}

// languageTag checks the form of a tag (RFC 5646 §2.1) and returns it in lower case: tags are compared without regard to case.
func languageTag(tag string) (string, *wire.Error) {
	tag = strings.ToLower(tag)
	for i, part := range strings.Split(tag, "-") {
		letters := strings.Trim(part, "abcdefghijklmnopqrstuvwxyz") == ""
		if len(part) == 0 || len(part) > 8 || i == 0 && (len(part) < 2 || !letters) || strings.Trim(part, "abcdefghijklmnopqrstuvwxyz0123456789") != "" {
			return "", refuse(wire.BadRequest, "field language: want a tag such as en or pt-br", "")
		}
	}
	return tag, nil
}
