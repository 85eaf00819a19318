package id

import (
	"regexp"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// A reference names a room without admitting to it. It is the random part of the room ID, so any
// process can compute it, and only the holder of the room key can restore the ID.
const (
	referencePrefix = "r_"
	referenceChars  = roomRandom * 8 / 5
)

// FormatReference returns the reference of a room, or "" if the text is too short to be a room ID.
func FormatReference(room string) string {
	room = strings.ReplaceAll(strings.ToLower(room), "-", "")
	if len(room) < referenceChars {
		return ""
	}
	return referencePrefix + room[:referenceChars]
}

// Resolve returns the canonical room ID for a reference or a room ID. Only callers that may join any
// room may see the result.
func (r *Rooms) Resolve(s string) (string, bool) {
	text, isReference := strings.CutPrefix(s, referencePrefix)
	if !isReference {
		return r.Parse(s)
	}
	b, err := encoding.DecodeString(text)
	if err != nil || len(b) != roomRandom || len(text) != referenceChars {
		return "", false
	}
	return group(encoding.EncodeToString(append(b, r.mac(b)...))), true
}

var (
	// A truncated or mistyped ID matches too, because it is easily repaired.
	groupedPattern = regexp.MustCompile(`(?:[[:alnum:]]{5}-){4,}[[:alnum:]]{1,6}`)
	// Any spelling that Parse accepts, in the path of a request and anywhere.
	pathPattern  = regexp.MustCompile(`/(?:m|watch|embed|meetings|whip|whep|conferences)/ *(?:-*[A-Za-z2-7]){20,}`)
	loosePattern = lazyregexp.New(`\b(?:[A-Za-z2-7]-*){26}\b`)
)

// RedactRooms replaces everything that has the form of a room ID with its reference.
func RedactRooms(text []byte) []byte {
	text = groupedPattern.ReplaceAllFunc(text, func(match []byte) []byte {
		words := strings.SplitAfter(string(match), "-")
		first := len(words) - len(roomGroups) // earlier words are a prefix, as in a file name
		return []byte(strings.Join(words[:first], "") + FormatReference(strings.Join(words[first:], "")))
	})
	return pathPattern.ReplaceAllFunc(text, func(match []byte) []byte {
		path := string(match)
		start := strings.LastIndexAny(path, "/ ") + 1
		return []byte(path[:start] + FormatReference(path[start:]))
	})
}

// Redact is RedactRooms, and also finds this key's room IDs in any other spelling.
func (r *Rooms) Redact(text []byte) []byte {
	return loosePattern().ReplaceAllFunc(RedactRooms(text), func(match []byte) []byte {
		if room, ok := r.Parse(string(match)); ok {
			return []byte(FormatReference(room))
		}
		return match
	})
}
