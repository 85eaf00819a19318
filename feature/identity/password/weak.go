package password

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/feature/identity/strength"
)

// Length of a password, in characters.
const (
	MinLength = 10
	MaxLength = 256
)

// enough is how many guesses a password has to stand. At 64 MiB each, a machine makes some ten a second.
const enough = 1e8

// looked is how much of a password is looked at: the search for patterns grows with the square of it.
const looked = 64

// Errors for who chooses a password.
var (
	ErrShort  = errors.New("a password must have at least 10 characters: try three or four unrelated words")
	ErrLong   = errors.New("a password must have at most 256 characters")
	ErrCommon = errors.New("this password is easy to guess: it is common, a pattern, or your name; try three or four unrelated words")
)

// Check says why a password will not do. own is what others know of its owner. There are no rules about kinds of characters: they make
// passwords harder to remember, not to guess (NIST SP 800-63B §3.1.1.2).
func Check(password string, own ...string) error {
	n := utf8.RuneCountInString(password)
	switch {
	case n < MinLength:
		return ErrShort
	case n > MaxLength:
		return ErrLong
	}
	words := []string{"sotto"}
	for _, o := range own {
		words = append(words, strings.FieldsFunc(strings.ToLower(o), func(r rune) bool { return strings.ContainsRune(" @.-_+", r) })...)
	}
	if r := []rune(password); len(r) > looked {
		password = string(r[:looked])
	}
	if utf8.RuneCountInString(without(strings.ToLower(password), words)) < besides || strength.EstimateGuesses(password, words) < enough {
		return ErrCommon
	}
	return nil
}

// besides is how many characters a password has that are not its owner's names.
const besides = 6

// without takes words out of a text.
func without(text string, words []string) string {
	for _, w := range words {
		if len(w) > 2 {
			text = strings.ReplaceAll(text, w, "")
		}
	}
	return text
}
