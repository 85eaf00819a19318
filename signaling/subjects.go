package signaling

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// subjectPrefix marks the entries of Door.Barred that end the earlier tokens of an application's
	// user. The hash of the subject, a colon and the time of the removal in Unix milliseconds follow.
	subjectPrefix = "subject:"
	// maxRemovedSubjects limits those entries, which every checkpoint carries. They do not count toward
	// maxBarred, and stay until the tokens have expired.
	maxRemovedSubjects = 2000
)

func parseSubjectEntry(entry string) (hash string, removedAtMs int64, ok bool) {
	rest, ok := strings.CutPrefix(entry, subjectPrefix)
	if !ok {
		return "", 0, false
	}
	hash, number, _ := strings.Cut(rest, ":")
	removedAtMs, err := strconv.ParseInt(number, 10, 64)
	return hash, removedAtMs, err == nil
}

// splitBarred separates the entries of subjects from the others, and drops those that have expired.
func splitBarred(barred []string) (subjects, others []string) {
	for _, entry := range barred {
		if _, at, ok := parseSubjectEntry(entry); !ok {
			others = append(others, entry)
		} else if time.Since(time.UnixMilli(at)) <= apptoken.MaxLifetime+apptoken.MaxSkew {
			subjects = append(subjects, entry)
		}
	}
	return subjects, others
}

// barSubject ends the subject's tokens that were issued until a time. It reports false at the limit.
func (d *Door) barSubject(hash string, untilMs int64) bool {
	subjects, others := splitBarred(d.Barred)
	subjects = slices.DeleteFunc(subjects, func(entry string) bool {
		removed, at, _ := parseSubjectEntry(entry)
		if removed == hash {
			untilMs = max(untilMs, at)
		}
		return removed == hash
	})
	if len(subjects) >= maxRemovedSubjects {
		return false
	}
	d.Barred = slices.Concat(subjects, []string{subjectPrefix + hash + ":" + strconv.FormatInt(untilMs, 10)}, others)
	return true
}

// checkRemoval refuses an application's token whose participant or subject was removed. s may be nil.
func (d Door) checkRemoval(s *apptoken.Session) *wire.Error {
	if s == nil {
		return nil
	}
	hash := apptoken.HashSubject(s.Subject)
	subjects, others := splitBarred(d.Barred)
	if slices.Contains(others, s.TokenID) {
		return refuseApplicationToken(wire.Unauthorized, "its participant was removed")
	}
	for _, entry := range subjects {
		if removed, at, _ := parseSubjectEntry(entry); removed == hash && s.IssuedAtMs <= at {
			return refuseApplicationToken(wire.Unauthorized, "its subject was removed, and the claim iat is missing or not later than the removal")
		}
	}
	return nil
}

// removeSubject ends the sessions, viewers and knocks of a subject, and its tokens that were issued
// until a time. It disconnects them even if it fails. It takes the room's lock.
func (a *roomAdmission) removeSubject(ctx context.Context, subject string, untilMs int64) *wire.Error {
	r, hash := a.room, apptoken.HashSubject(subject)
	var holders []string
	r.mu.Lock()
	for _, sess := range r.listSubjectSessions(subject) {
		holders, untilMs = append(holders, sess.principal.Person()), max(untilMs, sess.principal.application.IssuedAtMs)
	}
	r.mu.Unlock()
	var fits bool
	bar := func(d *Door) {
		d.Barred = appendBarred(d.Barred, holders...)
		fits = d.barSubject(hash, untilMs)
	}
	refusal := a.updatePolicy(ctx, bar)
	r.mu.Lock()
	if refusal != nil { // without the database, the running meeting still remembers the removal
		bar(&a.policy)
	}
	sessions, uses := r.listSubjectSessions(subject), a.access.listUses()
	r.mu.Unlock()
	for _, sess := range sessions {
		sess.end(ending{reason: wire.LeftRemoved, final: &wire.Removed{Reason: wire.RemovedByAdmin}, code: wire.CloseRemoved, text: "removed"})
	}
	for _, use := range uses {
		if use.credential.Subject == hash {
			use.end(grant.Revoked)
		}
	}
	if !fits {
		return refuse(wire.Conflict, "the subject was disconnected, but its tokens still work, because "+strconv.Itoa(maxRemovedSubjects)+
			" subjects were removed from the room within a day", "close the room, or replace its link")
	}
	return refusal
}

// listSubjectSessions includes the sessions that are joining. The lock is held.
func (r *room) listSubjectSessions(subject string) (sessions []*Session) {
	for _, sess := range r.members {
		if sess.principal.getSubject() == subject {
			sessions = append(sessions, sess)
		}
	}
	return sessions
}
