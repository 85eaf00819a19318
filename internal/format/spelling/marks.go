package spelling

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// typedLetters lists characters, each followed by what people type in its place. The web client has
// the same table in lib/messaging/folding.ts.
const typedLetters = `
œoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг
ٱا ىي یي کك ةه ەه ہه
ךכ םמ ןנ ףפ ץצ
ँं ൺണ് ൻന് ർര് ൽല് ൾള്
`

var loadTypedLetters = sync.OnceValue(func() map[rune]string {
	letters := map[rune]string{}
	for entry := range strings.FieldsSeq(typedLetters) {
		r, size := utf8.DecodeRuneInString(entry)
		letters[r] = entry[size:]
	}
	return letters
})

// IsTransparent reports whether a word continues across a rune that is no letter (UAX #29): a format
// character such as the soft hyphen, or an Armenian intonation mark. The zero-width non-joiner is
// among the joiners instead, because people also type a space for it.
func IsTransparent(r rune) bool {
	return r >= 0xad && r != 0x200b && r != 0x200c && unicode.Is(unicode.Cf, r) || r == 0x55b || r == 0x55c || r == 0x55e
}

// isOptionalMark reports whether people omit a mark. The vowel signs and tone marks of Thaana and of
// the Brahmic scripts are not optional.
func isOptionalMark(r rune) bool {
	switch {
	case r < 0x780, r >= 0x7c0 && r < 0x900: // Cyrillic, Hebrew, Arabic, Syriac, N'Ko
		return r == 0x640 || unicode.Is(unicode.Mn, r) // with the tatweel
	case r >= 0x900 && r < 0xd00: // the nukta of each script, and Vedic accents
		return r&0x7f == 0x3c || r >= 0x951 && r <= 0x954
	}
	return r >= 0x135d && r <= 0x135f || r >= 0x1ab0 && r <= 0x1aff || r >= 0x1dc0 && r <= 0x1dff
}

// foldDigit returns the ASCII form of a digit. Unicode encodes digits in whole sets from 0 to 9.
func foldDigit(r rune) rune {
	zero := r
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return '0' + (r-zero)%10
}

// IsASCII reports whether a text has only ASCII characters.
func IsASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// Fold is FoldText that also removes optional marks, and folds digits and typedLetters.
func Fold(text string) string {
	if text = FoldText(text); IsASCII(text) {
		return text
	}
	var folded strings.Builder
	for _, r := range text {
		if unicode.In(r, unicode.Greek, unicode.Arabic, unicode.Devanagari) {
			r, _ = utf8.DecodeRuneInString(norm.NFD.String(string(r)))
		}
		switch typed := loadTypedLetters()[r]; {
		case typed != "":
			folded.WriteString(typed)
		case unicode.IsDigit(r):
			folded.WriteRune(foldDigit(r))
		case !IsTransparent(r) && !isOptionalMark(r):
			folded.WriteRune(r)
		}
	}
	return folded.String()
}
