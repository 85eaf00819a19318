// Package textfile reads the text files that people supply. Start with [ReadSecret] or [Decode].
//
// Guarantees:
//   - A byte order mark selects UTF-8 or UTF-16, and is not part of the text. Nothing is guessed.
//   - A secret is the same in both encodings, with LF or CRLF, and with or without a final line break.
//   - No error quotes the content.
package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errNUL = errors.New("the text has NUL characters; save it as UTF-8")

// Decode returns a copy of content without its byte order mark, converted to UTF-8 if the mark is
// that of UTF-16. Without a mark, the copy is exact.
func Decode(content []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // invalid UTF-16 becomes U+FFFD
	return text
}

// NewReader is Decode for a stream.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Read is os.ReadFile followed by Decode.
func Read(name string) ([]byte, error) {
	content, err := os.ReadFile(name)
	defer clear(content) // it may be a private key
	return Decode(content), err
}

// DecodeSecret returns the secret in the content of a file. Spaces are kept, because a password may
// start or end with one. A binary secret loses only its final line breaks.
func DecodeSecret(content []byte) (string, error) {
	decoded := Decode(content)
	defer clear(decoded)
	text := strings.TrimRight(string(decoded), "\r\n")
	if !utf8.ValidString(text) {
		return text, nil
	}
	if strings.ContainsRune(text, 0) { // UTF-16 without a mark, or UTF-32
		return "", errNUL
	}
	return strings.ReplaceAll(text, "\r\n", "\n"), nil
}

// ReadSecret is DecodeSecret for a file.
func ReadSecret(name string) (string, error) {
	content, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	defer clear(content)
	secret, err := DecodeSecret(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return secret, nil
}

// ReadToken is ReadSecret without the white space around the secret.
func ReadToken(name string) (string, error) {
	secret, err := ReadSecret(name)
	return strings.TrimSpace(secret), err
}
