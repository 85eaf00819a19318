package backups

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"unicode/utf8"

	"filippo.io/age"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const minPassphraseLength = 12

func cutFirstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return strings.TrimRight(line, "\r")
}

func readPassphraseRecipient(name string) (age.Recipient, error) {
	content, err := readSecretFile(name)
	if err != nil {
		return nil, err
	}
	text, err := textfile.DecodeSecret(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	passphrase := cutFirstLine(text)
	if !utf8.ValidString(passphrase) { // nobody could retype it
		return nil, fmt.Errorf("%s: the passphrase is not valid UTF-8; save the file as UTF-8", name)
	}
	if utf8.RuneCountInString(passphrase) < minPassphraseLength {
		return nil, fmt.Errorf("%s: the passphrase must have at least %d characters", name, minPassphraseLength)
	}
	return age.NewScryptRecipient(passphrase)
}

// passphraseIdentity has the forms of one passphrase, the likeliest first.
//
// Up to version 1.2.0, a backup was encrypted with the undecoded first line of the file. The forms are
// those lines for each way to save the passphrase, so that such a backup opens with any of the files.
type passphraseIdentity []string

// readPassphraseIdentity requires no minimum length, because the undecoded line was longer.
func readPassphraseIdentity(name string) (age.Identity, error) {
	content, err := readSecretFile(name)
	if err != nil {
		return nil, err
	}
	var forms passphraseIdentity
	addForm := func(text string) {
		if line := cutFirstLine(text); line != "" && !slices.Contains(forms, line) {
			forms = append(forms, line)
		}
	}
	text, _ := textfile.DecodeSecret(content) // the undecoded line may still be right
	passphrase := cutFirstLine(text)
	addForm(passphrase)
	addForm(string(content))
	if len(forms) == 0 {
		return nil, fmt.Errorf("%s: the first line is empty", name)
	}
	for _, e := range []encoding.Encoding{
		unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for _, ending := range []string{"\r\n", "\n", ""} {
			saved, _ := e.NewEncoder().String(passphrase + ending) // these encode every character
			addForm(saved)
		}
	}
	return forms, nil
}

// Unwrap implements age.Identity.
func (forms passphraseIdentity) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, form := range forms {
		identity, err := age.NewScryptIdentity(form)
		if err != nil {
			return nil, err
		}
		if key, err := identity.Unwrap(stanzas); !errors.Is(err, age.ErrIncorrectIdentity) {
			return key, err
		}
		runtime.GC() // scrypt has used 256 MiB, which the next attempt needs
	}
	return nil, age.ErrIncorrectIdentity
}
