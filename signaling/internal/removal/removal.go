// Package removal keeps what a room remembers about the people who may not simply come back: removals,
// revocations, replaced rejoin tokens, and the rules of both sides of a partition.
//
// Read a room's entries with [Parse], and store the result of [List.Format].
//
// Guarantees:
//   - The entries are bounded in number and age.
//   - Dropping a record admits nobody: [List.IsForgotten] then covers every token that it could have ended.
package removal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
)

const (
	// MaxRecords bounds the records other than those of users.
	MaxRecords = 2000
	// MaxUsers bounds the records of accounts and subjects that must knock.
	MaxUsers = 500
	// maxStayed bounds the records with the cause Stayed, whose loss admits nobody.
	maxStayed = 2000
	// MaxAge is how long a removal is remembered.
	MaxAge = 30 * 24 * time.Hour
	// tokenAge exceeds the lifetime of rejoin tokens and of applications' tokens.
	tokenAge = apptoken.MaxLifetime + time.Hour
)

// Cause is why a record exists: one of the constants, or a grant.Cause. It is stored.
type Cause string

// The causes of this package.
const (
	ByHost  Cause = "host"
	ByAdmin Cause = "admin"
	// Unknown marks an entry of an earlier release, which has no time either.
	Unknown Cause = "unknown"
	// Ended marks the end of a meeting, or a token of it that has no admission.
	Ended Cause = "ended"
	// RoleChanged marks a holder that was replaced by one with another role.
	RoleChanged Cause = "role"
	// Stayed marks a person who was present, and so not meant by an earlier record of its user or by one that
	// was dropped.
	Stayed Cause = "stayed"
)

// IsRemoval reports whether the cause excludes the person, rather than replacing or ending a token.
func (c Cause) IsRemoval() bool { return c != Ended && c != RoleChanged && c != Stayed }

// Record is one event. Its key is the ID of a person, holder, token or session, or comes from one of
// the functions that end in Key.
type Record struct {
	Key   string
	Cause Cause
	AtMs  int64
}

const (
	subjectPrefix = "subject:"
	userPrefix    = "removed:"
	stayedPrefix  = "stayed:"
	// allUsersKey stands for the records of users that did not fit.
	allUsersKey = userPrefix + "*"
)

// EndKey is the key that ends all earlier admissions. No ID has a colon.
const EndKey = "meeting:"

// SubjectKey is the key that ends the tokens and admissions of an application's user, by its hash.
func SubjectKey(hash string) string { return subjectPrefix + hash }

// AccountKey is the key that makes an account knock, and voids its earlier admissions.
func AccountKey(account string) string { return userPrefix + account }

// UserKey is AccountKey for the hash of an application's user.
func UserKey(hash string) string { return userPrefix + "#" + hash }

// StayedKey is the key that exempts a person from the records of its user until then.
func StayedKey(person string) string { return stayedPrefix + person }

// InvitationKey is the key that marks a person's invitation to the stage as used, by a request with that nonce.
func InvitationKey(person, nonce string) string { return "invitation:" + person + ":" + nonce }

// List is the records of one room. The zero value is empty.
type List struct {
	records map[string]Record
	users   map[string]int64 // the time of the records with userPrefix, by hash
	sides   []Side
	// successions has the state of the rejoin tokens, by person.
	successions map[string]Succession
	// restrictions has the consequences of removals for the room's link and host tokens, by name.
	restrictions map[string]Restriction
	// overrides has the rules that hosts have set for single persons.
	overrides map[string]Override
	// forgottenMs is the time of the latest record that was dropped.
	forgottenMs int64
}

// Add adds a record. Of two with one key, a removal prevails, and otherwise the later one.
func (l *List) Add(r Record) {
	if old, ok := l.records[r.Key]; r.Key == "" || ok && !r.replaces(old) {
		return
	}
	if l.records == nil {
		l.records, l.users = map[string]Record{}, map[string]int64{}
	}
	l.records[r.Key] = r
	if user, ok := strings.CutPrefix(r.Key, userPrefix); ok && r.Cause != Unknown && r.Key != allUsersKey {
		l.users[hashUser(user)] = r.AtMs
	}
}

func (r Record) replaces(old Record) bool {
	switch {
	case (r.Cause == Unknown) != (old.Cause == Unknown):
		return old.Cause == Unknown
	case r.Cause.IsRemoval() != old.Cause.IsRemoval():
		return r.Cause.IsRemoval()
	}
	return r.AtMs > old.AtMs && r.Cause != Unknown
}

func hashUser(user string) string {
	if hash, ok := strings.CutPrefix(user, "#"); ok {
		return hash
	}
	return credential.HashAccount(user)
}

// ClearAccount deletes the record of an account.
func (l *List) ClearAccount(account string) {
	delete(l.records, AccountKey(account))
	delete(l.users, credential.HashAccount(account))
}

// Merge adds another list, except its records of users that are also in base. Those were in this list
// once, and a host has cleared them since.
func (l *List) Merge(other, base List) {
	for key, r := range other.records {
		if old, ok := base.records[key]; !ok || !isUser(r) || r.replaces(old) {
			l.Add(r)
		}
	}
	for _, s := range other.sides {
		l.AddSide(s)
	}
	for person, s := range other.successions {
		l.AddSuccession(person, s)
	}
	for name, r := range other.restrictions {
		l.Restrict(name, r)
	}
	for person, o := range other.overrides {
		l.SetOverride(person, o)
	}
	l.forgottenMs = max(l.forgottenMs, other.forgottenMs)
}

// SelectUsers returns the records that do not depend on the room's ID.
func (l List) SelectUsers() (users List) {
	for _, r := range l.records {
		if isUser(r) {
			users.Add(r)
		}
	}
	return users
}

func isUser(r Record) bool { return strings.HasPrefix(r.Key, userPrefix) }

// Find returns the record of one of the keys, a removal if there is one.
func (l List) Find(keys ...string) (found Record, ok bool) {
	for _, key := range keys {
		if r, known := l.records[key]; known && (!ok || !found.Cause.IsRemoval()) {
			found, ok = r, true
		}
	}
	return found, ok
}

// EndsSubject reports whether an application's user was removed at or after a time.
func (l List) EndsSubject(hash string, sinceMs int64) bool {
	if len(l.records) == 0 || hash == "" {
		return false
	}
	r, ok := l.records[SubjectKey(hash)]
	return ok && sinceMs <= r.AtMs
}

// EndsMeeting reports whether the meeting was ended at or after a time.
func (l List) EndsMeeting(sinceMs int64) bool {
	r, ok := l.records[EndKey]
	return ok && sinceMs <= r.AtMs
}

// EndsLaterThan reports whether the list has an end of a meeting that another list lacks.
func (l List) EndsLaterThan(other List) bool {
	return l.records[EndKey].AtMs > other.records[EndKey].AtMs
}

// VoidsAdmission reports whether another session of a person's user was removed at or after a time,
// while the person was not present.
func (l List) VoidsAdmission(person, user string, sinceMs int64) bool {
	if len(l.records) == 0 || user == "" {
		return false
	}
	at := max(l.users[user], l.records[allUsersKey].AtMs)
	return at != 0 && sinceMs <= at && l.records[StayedKey(person)].AtMs < at
}

// MustKnock reports whether an account may have been removed, and no host has admitted it since.
func (l List) MustKnock(account string) bool {
	_, ok := l.Find(AccountKey(account), allUsersKey)
	return ok
}

// IsForgotten reports whether a dropped record may have ended a token that was issued at a time.
func (l List) IsForgotten(issuedAtMs int64) bool {
	return l.forgottenMs != 0 && issuedAtMs <= l.forgottenMs
}

// IsPersonForgotten is IsForgotten for the token of a person who may have been present since.
func (l List) IsPersonForgotten(person string, issuedAtMs int64) bool {
	return l.IsForgotten(issuedAtMs) && l.IsForgotten(l.records[StayedKey(person)].AtMs)
}

// IsApplicationTokenForgotten is IsForgotten for a token whose time may be missing.
func (l List) IsApplicationTokenForgotten(issuedAtMs int64, now time.Time) bool {
	return l.IsForgotten(issuedAtMs) && now.Sub(time.UnixMilli(l.forgottenMs)) <= apptoken.MaxLifetime+apptoken.MaxSkew
}

// GetNextTime returns the present time, or the first that follows the records that concern a user. Those
// may have the time of another clock.
func (l List) GetNextTime(user string, now time.Time) int64 {
	return max(now.UnixMilli(), l.records[SubjectKey(user)].AtMs+1, l.users[user]+1, l.records[allUsersKey].AtMs+1,
		l.records[EndKey].AtMs+1, l.forgottenMs+1, l.restrictions[Newcomers].AtMs+1, l.restrictions[ClosedLinks].AtMs+1)
}

// prune applies the bounds, and returns the records from the oldest to the newest.
func (l *List) prune(now time.Time) (kept []Record) {
	all := slices.SortedFunc(maps.Values(l.records), func(a, b Record) int {
		return cmp.Or(cmp.Compare(b.AtMs, a.AtMs), cmp.Compare(b.Key, a.Key))
	})
	var users, stayed, links, others int
	allUsers := Record{Key: allUsersKey, Cause: ByAdmin}
	for _, r := range all {
		age := now.Sub(time.UnixMilli(r.AtMs))
		switch {
		case r.Key == EndKey && age <= MaxAge:
			kept = append(kept, r)
		case r.Cause == Stayed && age <= MaxAge && isLink(r) && links < maxLinkRecords:
			links, kept = links+1, append(kept, r)
		case r.Cause == Stayed && age <= MaxAge && stayed < maxStayed:
			stayed, kept = stayed+1, append(kept, r)
		case isUser(r) && age > MaxAge, r.Cause == Stayed, (r.Cause == Ended || r.Cause == RoleChanged) && age > tokenAge:
		case isUser(r) && (users == MaxUsers || r.Key == allUsersKey):
			allUsers.AtMs = max(allUsers.AtMs, r.AtMs)
		case isUser(r):
			users, kept = users+1, append(kept, r)
		case others == MaxRecords || age > MaxAge:
			l.forgottenMs = max(l.forgottenMs, r.AtMs)
		default:
			others, kept = others+1, append(kept, r)
		}
	}
	if allUsers.AtMs != 0 {
		kept = append(kept, allUsers)
	}
	slices.Reverse(kept)
	return kept
}
