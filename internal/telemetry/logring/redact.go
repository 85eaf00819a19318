package logring

import (
	"log/slog"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

const (
	maxMessageBytes = 200
	maxDetailBytes  = 1000
)

// serviceKeys are the attributes of a service's records that may leave it. The others can name
// accounts, spaces and sessions, which belong in the service's own audit log.
var serviceKeys = strings.Fields(`address after bytes cause count direction doing domain err error expires fault found hint line listen
	listening op operation outcome pause_seconds peer pid problem procedure protocol reason registrar relay remedy service state status
	task trunk until version why`)

var (
	secretKey = lazyregexp.New(`(?i)secret|password|token|credential|authorization|cookie|claim|link|(^|_)(code|pin)$`)
	// Any part of a URL but its scheme and host can be a credential.
	urlPattern = lazyregexp.New(`([a-zA-Z][a-zA-Z0-9+]*://)(?:[^\s"/]*@)?([^\s"/?#]*)[^\s"]*`)
	// Assignments, codes of accounts, meeting codes, JWTs and email addresses.
	secretPattern = lazyregexp.New(`(?i)(?:(?:password|secret|token|code)=|bearer )[^\s"&]+|\b(?:[a-z2-7]{5}-){3}[a-z2-7]{5}\b|` +
		`\b\d{3}-\d{3}-\d{4}\b|eyJ[\w.-]{16,}|[\w.+-]+@[\w-]+\.[\w.-]+`)
	longWord = lazyregexp.New(`[\w+/-]{20,}=*`)
	// Paths, configuration keys, UUIDs and IDs consist of short parts in lower case.
	harmlessWord = lazyregexp.New(`^(?:[a-z0-9]{0,19}[_/-])*[a-z0-9]{0,19}$`)
)

// RedactText removes whatever has the form of a credential.
func RedactText(text string) string {
	if strings.Contains(text, "://") {
		text = urlPattern().ReplaceAllString(text, "$1$2")
	}
	text = secretPattern().ReplaceAllLiteralString(string(id.RedactRooms([]byte(text))), redact.Text)
	return longWord().ReplaceAllStringFunc(text, func(word string) string {
		if harmlessWord().MatchString(word) {
			return word
		}
		return redact.Text
	})
}

// isRawOutput reports whether a record is a line that a service wrote outside its log, other than the
// reason for its exit. A stack trace has the values of arguments.
func isRawOutput(message string, attrs []slog.Attr) bool {
	return message == "unstructured child output" && !slices.ContainsFunc(attrs, func(a slog.Attr) bool {
		prefix, _, _ := strings.Cut(a.Value.String(), ": ")
		return a.Key == "line" && (prefix == "sotto" || prefix == "panic" || prefix == "fatal error")
	})
}

func formatDetails(attrs []slog.Attr, ofService bool) string {
	var parts []string
	for _, a := range attrs {
		if ofService && !slices.Contains(serviceKeys, a.Key) {
			continue
		}
		value := redact.Text
		if !secretKey().MatchString(a.Key) {
			value = RedactText(truncate(a.Value.Resolve().String(), 4*maxDetailBytes))
		}
		if strings.ContainsAny(value, " \"\n") {
			value = strconv.Quote(value)
		}
		if value != "" {
			parts = append(parts, a.Key+"="+value)
		}
	}
	return truncate(strings.Join(parts, " "), maxDetailBytes)
}

func truncate(text string, size int) string {
	if len(text) <= size {
		return text
	}
	return strings.ToValidUTF8(text[:size], "") + "…"
}
