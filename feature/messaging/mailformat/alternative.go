package mailformat

import (
	"strings"
	"unicode"
)

// maxComparedBytes bounds the cost of comparing alternatives. A longer one is posted or attached.
const maxComparedBytes = 256 << 10

// rendering is the text of an entity.
type rendering struct {
	text       string
	originals  []File // the parts that text was converted from
	structured bool   // it has a table, struck text or an exponent, which plain text garbles
}

func joinRenderings(parts []rendering) (joined rendering) {
	var texts []string
	for _, part := range parts {
		texts, joined.originals = append(texts, part.text), append(joined.originals, part.originals...)
		joined.structured = joined.structured || part.structured
	}
	joined.text = joinParagraphs(texts...)
	return joined
}

// chooseAlternative prefers the first part, which is the author's own plain text, unless it lacks the
// structure or a tenth of the words of a later one. A much shorter later part is a placeholder. It also
// returns the originals of the parts that have any word that the chosen one lacks.
func chooseAlternative(parts []rendering) (_ rendering, omitted []File) {
	chosen, counts := 0, make([]wordCounts, len(parts))
	for i, part := range parts {
		counts[i] = countWords(part.text)
		hasMore := part.structured || 10*countMissing(counts[i].prose, counts[chosen].all) > counts[i].proseTotal
		if parts[chosen].text == "" || hasMore && 4*counts[i].proseTotal > counts[chosen].proseTotal {
			chosen = i
		}
	}
	for i, part := range parts {
		if i != chosen && (part.structured || len(part.text) > maxComparedBytes || countMissing(counts[i].all, counts[chosen].all) > 0) {
			omitted = append(omitted, part.originals...)
		}
	}
	return parts[chosen], omitted
}

// wordCounts has the frequency of each word of a text, with and without those in URLs.
type wordCounts struct {
	all, prose map[string]int
	proseTotal int
}

// countWords takes each character of a script without spaces as a word, because a line can end after any.
func countWords(text string) wordCounts {
	c := wordCounts{all: map[string]int{}, prose: map[string]int{}}
	text = strings.ToLower(truncateText(text, maxComparedBytes)) + " "
	start, inURL := 0, false
	addWord := func(word string) {
		if word == "" {
			return
		}
		if c.all[word]++; !inURL {
			c.prose[word]++
			c.proseTotal++
		}
	}
	for i, r := range text {
		standsAlone := r > unicode.MaxASCII && unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai, unicode.So)
		isSign := r == '-' && i > 0 && text[i-1] <= ' ' && text[i+1] >= '0' && text[i+1] <= '9'
		if isSign || !standsAlone && (unicode.IsLetter(r) || unicode.IsNumber(r)) {
			continue
		}
		inURL = inURL || strings.HasPrefix(text[i:], "://")
		addWord(text[start:i])
		inURL = inURL && r > ' ' && r != ')' && r <= unicode.MaxASCII
		if start = i + len(string(r)); standsAlone {
			addWord(text[i:start])
		}
	}
	return c
}

func countMissing(wanted, present map[string]int) (missing int) {
	for word, count := range wanted {
		missing += max(0, count-present[word])
	}
	return missing
}
