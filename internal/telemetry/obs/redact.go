package obs

import (
	"io"
	"regexp"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

var (
	codePattern = regexp.MustCompile(`\b\d{3}-\d{3}-\d{4}\b`)
	// The claims of a token contain its room ID, so they are secret even without the signature.
	tokenPattern = regexp.MustCompile(`eyJ[\w-]{16,}(?:\.[\w-]+)*`)
)

// redactingWriter removes from log records whatever admits to a meeting. It works on the encoded
// record, which slog writes in one call, so it also covers errors, paths and nested values.
type redactingWriter struct{ next io.Writer }

func (w redactingWriter) Write(record []byte) (int, error) {
	text := tokenPattern.ReplaceAllLiteral(id.RedactRooms(record), []byte("redacted"))
	text = codePattern.ReplaceAllFunc(text, func(match []byte) []byte {
		if _, isCode := id.ParseCode(string(match)); isCode {
			return []byte("meeting-code")
		}
		return match
	})
	if _, err := w.next.Write(text); err != nil {
		return 0, err
	}
	return len(record), nil
}
