// Package mailformat converts an Internet message (RFC 5322, RFC 2045) into the text and the files of
// a message in a space (docs/reference/incoming-mail.md#what-is-posted). Call [Parse].
//
// Guarantees:
//   - The result fits a message. Text and files that do not fit become further files.
//   - Attachments keep their bytes.
//   - A part that is omitted or converted with loss is attached.
//   - No charset causes an error. A message with text that cannot be decoded ends with a note.
//   - No error quotes the input.
package mailformat

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Limits of the input.
const (
	MaxBytes          = 35 << 20 // 25 MiB of attachments in base64
	maxHeaderBytes    = 256 << 10
	maxAllHeaderBytes = 2 << 20
	maxParts          = 500
	maxDepth          = 20
)

// Limits of the output. They leave room for the escapes of JSON.
const (
	maxTextBytes    = 24_000
	maxSubjectBytes = 1000
	maxNameBytes    = 240
)

// The web client translates these exact texts (web/src/pages/messages/incoming/notices.ts).
const (
	inexactNote         = "[This text may be inexact, because some characters of the mail could not be decoded.]"
	missingOriginalNote = "[The original is not attached, because the space cannot accept files by mail.]"
)

// ErrMalformed is wrapped by every error of Parse.
var ErrMalformed = errors.New("the message cannot be read")

func newError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// Message is a converted message.
type Message struct {
	From Mailbox
	// Identity is equal in each delivery attempt of a message. It is empty if the header has nothing unique.
	Identity string
	Text     string // Markdown; the subject is its first line
	Files    []File
	// TextOnly replaces Text and Files in a space that accepts no files. It is empty unless it has all
	// words of the message, and the sender has attached nothing.
	TextOnly string
}

// File is an attachment.
type File struct {
	Name, Type string
	Content    []byte

	embedded   bool   // in the HTML body
	isOriginal bool   // the source of converted text
	text       string // what an original was converted to
}

// Parse converts a message of at most MaxBytes. The files may share memory with it. The reverse
// path of the envelope stands in for a From field that has no single address.
func Parse(raw []byte, reversePath string) (m Message, err error) {
	if !bytes.Contains(raw, []byte("\n")) {
		return m, newError("it is empty, or its lines do not end with CRLF")
	}
	root, err := readEntity(trimPreamble(raw))
	if err != nil {
		return m, err
	}
	m.From = root.parseAuthor(reversePath)
	if id := cmp.Or(root.header.Get("Message-Id"), root.header.Get("Received")); id != "" {
		m.Identity = id + "\n" + root.header.Get("Date")
	}
	var w walker
	body, err := w.renderEntity(root, "text/plain", 0)
	if err != nil {
		return m, err
	}
	m.Text = joinParagraphs(formatSubject(root.decodeField("Subject")), body.text)
	if len(m.Text) > maxTextBytes {
		w.files = slices.Insert(w.files, 0, File{Name: "message.txt", Type: "text/plain", Content: []byte(m.Text + "\n")})
		m.Text = truncateText(m.Text, maxTextBytes) + "…"
	}
	if m.Text == "" && len(w.files) == 0 {
		return m, newError("it has no subject, text or attachment")
	}
	note := ""
	if w.inexact {
		note = inexactNote
	}
	if len(w.files) > 0 && !slices.ContainsFunc(w.files, func(f File) bool { return !f.isOriginal }) {
		if text := joinParagraphs(m.Text, joinParagraphs(w.omittedTexts...)); m.Text+note != "" && len(text) <= maxTextBytes {
			m.TextOnly = joinParagraphs(text, note, missingOriginalNote)
		}
	}
	m.Text = joinParagraphs(m.Text, note)
	m.Files, err = fitFiles(w.files)
	return m, err
}

// trimPreamble removes what a file can have before the header: a byte order mark, empty lines, and the
// separator of an mbox.
func trimPreamble(raw []byte) []byte {
	raw = bytes.TrimLeft(raw, "\ufeff\r\n")
	if line, isFrom := bytes.CutPrefix(raw, []byte("From ")); isFrom && !bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte(":")) {
		_, raw, _ = bytes.Cut(raw, []byte("\n"))
	}
	return raw
}

func formatSubject(subject string) string {
	if subject == "" || len(subject) > maxSubjectBytes || strings.ContainsAny(subject, "*`") { // messages have no escapes
		return subject
	}
	return "**" + subject + "**"
}

func joinParagraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")
}

func truncateText(text string, maxBytes int) string {
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}

// cleanText normalizes line breaks, and removes control characters and surrounding empty lines.
func cleanText(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\r', r == '\u2028', r == '\u2029':
			return '\n'
		case r == '\ufeff', unicode.IsControl(r) && r != '\n' && r != '\t':
			return -1
		}
		return r
	}, strings.ReplaceAll(text, "\r\n", "\n"))
	return strings.TrimLeft(strings.TrimRightFunc(text, unicode.IsSpace), "\n")
}

// cleanLine also removes line breaks, and the characters that could reverse an address or an extension.
func cleanLine(text string) string {
	return strings.Join(strings.FieldsFunc(cleanText(text), func(r rune) bool { return r <= ' ' || unicode.Is(unicode.Bidi_Control, r) }), " ")
}

// fitFiles puts embedded images last, and packs the files that a message has no room for into an archive.
func fitFiles(all []File) ([]File, error) {
	files := slices.DeleteFunc(slices.Clone(all), func(f File) bool { return f.embedded })
	files = append(files, slices.DeleteFunc(all, func(f File) bool { return !f.embedded })...)
	if len(files) <= wire.MaxFiles {
		return files, nil
	}
	var content bytes.Buffer
	archive, used := zip.NewWriter(&content), map[string]bool{}
	for _, f := range files[wire.MaxFiles-1:] {
		name, extension := f.Name, path.Ext(f.Name)
		for n := 2; used[strings.ToLower(name)]; n++ {
			name = fmt.Sprintf("%s (%d)%s", strings.TrimSuffix(f.Name, extension), n, extension)
		}
		used[strings.ToLower(name)] = true
		// The time is fixed, so that each delivery attempt gives the same bytes.
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: name, Modified: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)})
		if err == nil {
			_, err = entry.Write(f.Content)
		}
		if err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return append(files[:wire.MaxFiles-1], File{Name: "attachments.zip", Type: "application/zip", Content: content.Bytes()}), err
}
