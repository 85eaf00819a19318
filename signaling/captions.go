package signaling

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxCaptionLanguages = 16  // of one captioner
	anyLanguage         = "*" // RFC 4647 §2.1
)

// sessionCaptions is what a session sends and receives of captions, under the room's lock.
type sessionCaptions struct {
	sess      *Session
	languages []string // of the captions that it sends
	reads     string   // language of the captions that it receives; "" for none
}

// hasOwnCaptions reports whether a participant captions its own speech. The room's lock is held.
func (c *sessionCaptions) hasOwnCaptions() bool {
	return c.sess.principal.Role != wire.RoleCaptioner && len(c.languages) > 0
}

func (c *sessionCaptions) sendCaption(ctx context.Context, op *roomgate.Operation, q *wire.Caption) (wire.Reply, *wire.Error) {
	sess := c.sess
	language, refusal := languageTag(q.Language)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := sess.room.encryption.validateMessage(sess, q.Text, q.Sealed); refusal != nil {
		return nil, refusal
	}
	if refusal := validateViewerCaption(q); refusal != nil {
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
			if refusal := authorizeFeature(ctx, op, sess, featureswitch.Captions); refusal != nil && refusal.Code == wire.Forbidden {
				c.setLanguages(nil)
				return nil, refusal
			}
		}
	}
	line := wire.CaptionLine{
		From: string(sess.participant), Speaker: q.Speaker, Language: language, Passage: q.Passage, Text: q.Text, Final: q.Final,
		Sealed: q.Sealed,
	}
	delivered, refusal := c.deliverCaption(&line, q.ViewerSealed)
	if refusal != nil {
		return nil, refusal
	}
	if delivered && q.Final {
		recordCaption(ctx, op, sess, line, q.AgeMs)
	}
	return &wire.CaptionOK{}, nil
}

// deliverCaption sends a caption to its subscribers and to the viewers, unless it is a connector's for a
// speaker that makes its own. It takes the room's lock.
func (c *sessionCaptions) deliverCaption(line *wire.CaptionLine, viewerSealed string) (delivered bool, _ *wire.Error) {
	sess, r := c.sess, c.sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	speaker, announced := r.find(line.Speaker), slices.Contains(c.languages, line.Language)
	switch {
	case sess.ended:
		return false, sessionGone()
	case sess.principal.Role != wire.RoleCaptioner && (speaker != sess || !announced):
		return false, refuse(wire.Forbidden, "only a captioner may send this caption", "send captions.own to caption your own speech, or ask a host for the captioner role")
	case line.Speaker != "" && (speaker == nil || speaker.breakoutID != sess.breakoutID):
		return false, refuse(wire.NotFound, "participant not found", "omit the speaker field")
	case speaker != nil && speaker != sess && speaker.captions.hasOwnCaptions() && sess.describe().Connector != "":
		return false, nil
	}
	endsTurn := line.Final && sess.rules.invitation.allowsFinalCaptions()
	if sess.principal.Role != wire.RoleCaptioner && !endsTurn {
		if refusal := sess.checkSource(wire.Microphone); refusal != nil {
			return false, refusal
		}
	}
	if !announced {
		if len(c.languages) >= maxCaptionLanguages {
			return false, refuse(wire.TooMany, "too many caption languages", "")
		}
		c.languages = append(c.languages, line.Language)
		sess.report(&wire.Updated{Participant: sess.describe()})
	}
	body, ok := r.encode(line)
	for _, m := range r.seated {
		if ok && (m.captions.reads == line.Language || m.captions.reads == anyLanguage) && m.breakoutID == sess.breakoutID && m.broadcast == nil && r.encryption.canRead(m, line.Sealed) {
			m.enqueueEvent(body, true)
		}
	}
	r.broadcast.forwardCaption(sess, speaker, line, viewerSealed)
	return ok, nil
}

func (c *sessionCaptions) subscribeCaptions(q *wire.Captions) (_ wire.Reply, refusal *wire.Error) {
	sess := c.sess
	language, refusal := parseLanguageChoice(q.Language)
	if refusal != nil {
		return nil, refusal
	}
	sess.update(func() bool {
		changed := (c.reads == "") != (language == "")
		if changed && language != "" { // limiting these bounds the roster updates
			if refusal = sess.limitRoomEvents(); refusal != nil {
				return false
			}
		}
		c.reads = language
		return changed
	})
	if refusal != nil {
		return nil, refusal
	}
	return &wire.CaptionsOK{}, nil
}

// setOwnCaptions executes captions.own. Stopping is never refused.
func (c *sessionCaptions) setOwnCaptions(ctx context.Context, op *roomgate.Operation, q *wire.OwnCaptions) (wire.Reply, *wire.Error) {
	sess := c.sess
	var languages []string
	if q.Language != "" {
		language, refusal := languageTag(q.Language)
		if refusal == nil {
			refusal = sess.limitRoomEvents()
		}
		if refusal == nil {
			refusal = authorizeFeature(ctx, op, sess, featureswitch.Captions)
		}
		if refusal != nil {
			return nil, refusal
		}
		languages = []string{language}
	}
	c.setLanguages(languages)
	return &wire.OwnCaptionsOK{}, nil
}

func (c *sessionCaptions) setLanguages(languages []string) {
	c.sess.update(func() bool {
		changed := !slices.Equal(c.languages, languages)
		c.languages = languages
		return changed
	})
}

// parseLanguageChoice is languageTag, but also accepts "*" for all languages and "" for none.
func parseLanguageChoice(language string) (string, *wire.Error) {
	if language == "" || language == anyLanguage {
		return language, nil
	}
	return languageTag(language)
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
