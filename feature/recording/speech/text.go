package speech

import (
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// maxTextBytes is the limit of a caption. Only a model that repeats itself reaches it.
const maxTextBytes = 2048

var (
	// marker matches what is never speech, such as [BLANK_AUDIO] and <|endoftext|>.
	marker = lazyregexp.New(`\[[^\[\]]*\]|<\|[^<>]*\|>`)
	// soundLine matches a line that only describes sounds, such as (wind blowing) or （音楽）.
	soundLine = lazyregexp.New(`(?m)^(?:[ \t]*(?:\([^()\n]*\)|（[^（）\n]*）|\*[^*\n]*\*))+[ \t]*$`)
)

// cleanText returns the words of a transcription as one line.
func cleanText(text string) string {
	// whisper.cpp ends each segment with a line break, even inside a word. A new word has its own space.
	isSegmented := strings.HasSuffix(text, "\n")
	text = soundLine().ReplaceAllString(marker().ReplaceAllString(e2eeformat.Sanitize(text), " "), "")
	if isSegmented {
		text = soundLine().ReplaceAllString(strings.ReplaceAll(text, "\n", ""), "")
	}
	text = strings.Join(strings.Fields(text), " ")
	text = strings.ToValidUTF8(text[:min(len(text), maxTextBytes)], "")
	if !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }) {
		return ""
	}
	return text
}
