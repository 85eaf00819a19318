// Package recoverykit formats and parses the recovery kit: one printable text with every secret that
// restoring an installation needs.
//
// Between its two marker lines a kit has fields of the form "name: value;", the last of which is a
// checksum. Values are percent-encoded and all white space is ignored, so a kit may be indented,
// wrapped or joined into one line. Text around the markers and unknown fields are ignored.
package recoverykit

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const (
	beginMarker  = "BEGIN SOTTO RECOVERY KIT"
	endMarker    = "END SOTTO RECOVERY KIT"
	checksumName = "checksum"
	version      = "1"
	maxBytes     = 64 << 10

	preamble = "Keep this text secret and away from the server. With the backups, it decrypts\n" +
		"every message. To restore, install Sotto and run: sotto restore --kit -\n\n"
)

// Mail programs quote lines, and editors capitalize them.
var (
	quotation = lazyregexp.New(`(?m)^[ \t>]+`)
	fieldName = lazyregexp.New(`(?m)^[A-Za-z-]+: `)
)

// ErrNotKit means that a text has no recovery kit, as opposed to a damaged one.
var ErrNotKit = errors.New("not a recovery kit: the line " + beginMarker + " is missing")

// Kit is the content of a recovery kit. Any field may be empty. White space around a value is dropped.
type Kit struct {
	URL         string // server.url
	Destination string // an element of backup.to
	Credentials string // ID:SECRET, if the destination is a bucket
	BackupKey   string // the private age key, AGE-SECRET-KEY-…
	SealKey     string // the text of the KMS's seal key file
	OfficerKey  string // the credential of the single administrator
	Signed      bool   // the installation signs every part of its backups, so a restore can require that
}

type field struct {
	name  string
	value *string
}

func (k *Kit) listFields() []field {
	return []field{
		{"url", &k.URL},
		{"backup-to", &k.Destination},
		{"backup-credentials", &k.Credentials},
		{"backup-key", &k.BackupKey},
		{"seal-key", &k.SealKey},
		{"officer-key", &k.OfficerKey},
	}
}

// Encode returns the kit as ASCII text.
func (k Kit) Encode() []byte {
	body := "version: " + version + ";\n"
	for _, f := range k.listFields() {
		if value := strings.TrimSpace(*f.value); value != "" {
			body += f.name + ": " + escapeValue(value) + ";\n"
		}
	}
	if k.Signed {
		body += "backups: signed;\n"
	}
	return fmt.Appendf(nil, "%s%s\n%s%s: %s;\n%s\n", preamble, beginMarker, body, checksumName, computeChecksum(removeSpace(body)), endMarker)
}

func escapeValue(value string) string {
	var b strings.Builder
	for _, c := range []byte(value) {
		if c <= ' ' || c > '~' || strings.IndexByte(`%;"'`, c) >= 0 { // editors replace quotation marks
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

// removeSpace also removes invisible characters, such as byte order marks and soft hyphens.
func removeSpace(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, text)
}

func computeChecksum(body string) string {
	sum := sha256.Sum256([]byte(body))
	return fmt.Sprintf("%x", sum[:4])
}

// Parse reads a kit from UTF-8, or from UTF-16 with a byte order mark. Errors never quote the text.
func Parse(text []byte) (Kit, error) {
	text = textfile.Decode(text)
	k, err := parseFields(string(text))
	if err != nil { // the checksum shows whether the repair is right
		return parseFields(fieldName().ReplaceAllStringFunc(quotation().ReplaceAllString(string(text), ""), strings.ToLower))
	}
	return k, nil
}

func parseFields(text string) (_ Kit, err error) {
	_, rest, found := strings.Cut(removeSpace(text), removeSpace(beginMarker))
	if !found {
		return Kit{}, ErrNotKit
	}
	hasEnd := strings.Contains(rest, removeSpace(endMarker))
	body, rest, _ := strings.Cut(rest, ";"+checksumName+":")
	checksum, rest, found := strings.Cut(rest, ";"+removeSpace(endMarker))
	switch {
	case !hasEnd:
		return Kit{}, errors.New("the recovery kit is incomplete: copy it up to the line " + endMarker)
	case strings.Contains(rest, removeSpace(beginMarker)):
		return Kit{}, errors.New("the text has more than one recovery kit")
	case !found || !strings.EqualFold(checksum, computeChecksum(body+";")):
		return Kit{}, errors.New("the recovery kit does not match its checksum: a character was added, changed or lost")
	}
	values := map[string]string{}
	for entry := range strings.SplitSeq(body, ";") {
		name, value, _ := strings.Cut(entry, ":")
		if values[name], err = url.PathUnescape(value); err != nil {
			return Kit{}, errors.New("the recovery kit has an invalid percent-encoding")
		}
	}
	if values["version"] != version {
		return Kit{}, errors.New("the recovery kit needs a newer version of Sotto")
	}
	k := Kit{Signed: values["backups"] == "signed"}
	for _, f := range k.listFields() {
		*f.value = values[f.name]
		// Up to version 1.2.0, a value could be the undecoded content of a file, less its last byte.
		if decoded := string(textfile.Decode([]byte(*f.value))); decoded != *f.value {
			*f.value = strings.TrimRight(decoded, "\r\n\ufffd")
		}
	}
	return k, nil
}

// Read parses the first 64 KiB of a stream.
func Read(r io.Reader) (Kit, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxBytes))
	if err != nil {
		return Kit{}, err
	}
	return Parse(text)
}

// readStdin keeps its result, because a command may need several secrets of one kit.
var readStdin = sync.OnceValues(func() ([]byte, error) {
	if term.IsTerminal(int(os.Stdin.Fd())) {
		fmt.Fprintln(os.Stderr, "Paste the recovery kit or the key, and press Ctrl-D on a new line.")
	}
	return io.ReadAll(io.LimitReader(os.Stdin, maxBytes))
})

// Open opens a file with a kit or another secret. The name "-" is standard input, which lets an
// operator keep the secret off the disk; it can be opened repeatedly.
func Open(name string) (io.ReadCloser, error) {
	if name != "-" {
		return os.Open(name)
	}
	text, err := readStdin()
	return io.NopCloser(bytes.NewReader(text)), err
}

// ReadFile parses a file, or standard input for the name "-".
func ReadFile(name string) (Kit, error) {
	file, err := Open(name)
	if err != nil {
		return Kit{}, err
	}
	defer file.Close()
	k, err := Read(file)
	if err != nil {
		return Kit{}, fmt.Errorf("%s: %w", name, err)
	}
	return k, nil
}
