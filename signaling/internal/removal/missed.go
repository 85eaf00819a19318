package removal

import (
	"strconv"
	"strings"
)

// MissedToken is the claims of a rejoin token that was sent to a client while it may have been offline.
type MissedToken struct {
	Holder, Role string
	Links        int64 // the generation of the room's links
}

func formatMissedPrefix(person string) string { return StayedKey(person) + ":" }

// NewMissedRecord returns the record that makes a token the latest that a person may have missed. Its loss
// admits nobody.
func (l List) NewMissedRecord(person string, t MissedToken, nowMs int64) Record {
	_, latestMs := l.findMissed(person)
	key := formatMissedPrefix(person) + t.Holder + ":" + t.Role + ":" + strconv.FormatInt(t.Links, 10)
	return Record{Key: key, Cause: Stayed, AtMs: max(nowMs, latestMs+1)}
}

// FindMissedToken returns the latest token that a person may have missed.
func (l List) FindMissedToken(person string) (MissedToken, bool) {
	t, atMs := l.findMissed(person)
	return t, atMs != 0
}

func (l List) findMissed(person string) (latest MissedToken, atMs int64) {
	prefix := formatMissedPrefix(person)
	for key, r := range l.records {
		rest, ok := strings.CutPrefix(key, prefix)
		if !ok || r.AtMs <= atMs {
			continue
		}
		if fields := strings.Split(rest, ":"); len(fields) == 3 {
			links, _ := strconv.ParseInt(fields[2], 10, 64) // without a generation, the token follows no reset
			latest, atMs = MissedToken{fields[0], fields[1], links}, r.AtMs
		}
	}
	return latest, atMs
}
