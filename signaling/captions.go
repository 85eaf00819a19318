package signaling

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/featureswitch"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxCaptionLanguages = 16  // of one captioner
	anyLanguage         = "*" // RFC 4647 §2.1
)

// hasOwnCaptions reports whether a participant captions its own speech. The room's lock is held.
func hasOwnCaptions(sess *Session) bool {
	return sess.principal.Role != wire.RoleCaptioner && len(sess.languages) > 0
}

func (sess *Session) sendCaption(ctx context.Context, q *wire.Caption) (wire.Reply, *wire.Error) {
	language, refusal := languageTag(q.Language)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := sess.room.encryption.validateMessage(sess, q.Text, q.Sealed); refusal != nil {
		return nil, refusal
	}
	if sess.currentPrincipal().Role != wire.RoleCaptioner {
		if !q.Final && sess.roomEventLimiter.Tokens() < roomEventBurst/2 { // the rest is for final captions and chat
			return &wire.CaptionOK{}, nil
		}
		if refusal := sess.limitRoomEvents(); refusal != nil {
			return nil, refusal
		}
		if q.Final {
			// An outage of the identity service does not interrupt captions that have been allowed.
			if refusal := authorizeFeature(ctx, sess, featureswitch.Captions); refusal != nil && refusal.Code == wire.Forbidden {
				setCaptionLanguages(sess, nil)
				return nil, refusal
			}
		}
	}
	line := wire.CaptionLine{
		From: string(sess.participant), Speaker: q.Speaker, Language: language, Passage: q.Passage, Text: q.Text, Final: q.Final,
		Sealed: q.Sealed,
	}
	delivered, refusal := deliverCaption(sess, &line)
	if refusal != nil {
		return nil, refusal
	}
	if delivered && q.Final {
		recordCaption(ctx, sess, line, q.AgeMs)
	}
	return &wire.CaptionOK{}, nil
}

// deliverCaption sends a caption to its subscribers, unless it is a connector's for a speaker that
// makes its own. It takes the room's lock.
func deliverCaption(sess *Session, line *wire.CaptionLine) (delivered bool, _ *wire.Error) {
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	speaker, announced := r.find(line.Speaker), slices.Contains(sess.languages, line.Language)
	switch {
	case sess.ended:
		return false, sessionGone()
	case sess.principal.Role != wire.RoleCaptioner && (speaker != sess || !announced):
		return false, refuse(wire.Forbidden, "only a captioner may send this caption", "send captions.own to caption your own speech, or ask a host for the captioner role")
	case line.Speaker != "" && (speaker == nil || speaker.breakoutID != sess.breakoutID):
		return false, refuse(wire.NotFound, "participant not found", "omit the speaker field")
	case speaker != nil && speaker != sess && hasOwnCaptions(speaker) && sess.describe().Connector != "":
		return false, nil
	}
	if !announced {
		if len(sess.languages) >= maxCaptionLanguages {
			return false, refuse(wire.TooMany, "too many caption languages", "")
		}
		sess.languages = append(sess.languages, line.Language)
		sess.report(&wire.Updated{Participant: sess.describe()})
	}
	body, ok := r.encode(line)
	for _, m := range r.seated {
		if ok && (m.reads == line.Language || m.reads == anyLanguage) && m.breakoutID == sess.breakoutID && r.encryption.canRead(m, line.Sealed) {
			m.enqueueEvent(body, true)
		}
	}
	return ok, nil
}

func (sess *Session) subscribeCaptions(q *wire.Captions) (_ wire.Reply, refusal *wire.Error) {
	language := q.Language
	if language != "" && language != anyLanguage {
		if language, refusal = languageTag(language); refusal != nil {
			return nil, refusal
		}
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	sess.update(func() bool {
		changed := (sess.reads == "") != (language == "")
		sess.reads = language
		return changed
	})
	return &wire.CaptionsOK{}, nil
}

// setOwnCaptions executes captions.own. Stopping is never refused.
func setOwnCaptions(ctx context.Context, sess *Session, q *wire.OwnCaptions) (wire.Reply, *wire.Error) {
	var languages []string
	if q.Language != "" {
		language, refusal := languageTag(q.Language)
		if refusal == nil {
			refusal = sess.limitRoomEvents()
		}
		if refusal == nil {
			refusal = authorizeFeature(ctx, sess, featureswitch.Captions)
		}
		if refusal != nil {
			return nil, refusal
		}
		languages = []string{language}
	}
	setCaptionLanguages(sess, languages)
	return &wire.OwnCaptionsOK{}, nil
}

func setCaptionLanguages(sess *Session, languages []string) {
	sess.update(func() bool {
		changed := !slices.Equal(sess.languages, languages)
		sess.languages = languages
		return changed
	})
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
