package config

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// toUTF8 converts UTF-16 and UTF-32, removes a byte order mark, and ends every line with LF. Other
// bytes are left as they are.
func toUTF8(data []byte) string {
	var from encoding.Encoding
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")):
		from = utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	case bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff")):
		from = utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
	case bytes.HasPrefix(data, []byte("\xff\xfe")), len(data) > 1 && data[0] != 0 && data[1] == 0:
		from = utf16.UTF16(utf16.LittleEndian, utf16.IgnoreBOM)
	case bytes.HasPrefix(data, []byte("\xfe\xff")), len(data) > 1 && data[0] == 0 && data[1] != 0:
		from = utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM)
	}
	if from != nil {
		if converted, err := from.NewDecoder().Bytes(data); err == nil {
			data = converted
		}
	}
	text := strings.TrimRight(strings.TrimLeft(string(data), "\ufeff"), "\x1a") // DOS ends files with Ctrl-Z
	if !strings.Contains(text, "\n") {
		return strings.ReplaceAll(text, "\r", "\n")
	}
	return strings.ReplaceAll(text, "\r\r\n", "\n") // CRLF itself is TOML
}

// decodeText returns a document as UTF-8, with the typography of word processors and input methods
// replaced outside strings. It changes nothing in a valid TOML document.
func (r *Report) decodeText(document []byte) string {
	text := toUTF8(document)
	var out strings.Builder
	line, warned := 1, false
	for text != "" {
		length, token := scanToken(text)
		if token != text[:length] && text[0] != '#' && !warned {
			warned = true
			r.Warn(Problem{Line: line, What: "typographic quotes, spaces or punctuation are read as ASCII, here and below; other TOML tools will refuse the file"})
		}
		line += strings.Count(token, "\n")
		out.WriteString(token)
		text = text[length:]
	}
	return out.String()
}

const (
	curlyDoubleQuotes = "“”„‟″«»＂"
	curlySingleQuotes = "‘’‚‛′＇"
)

// scanToken returns the length of the comment, string or character at the start of text, and its
// form in TOML.
func scanToken(text string) (length int, token string) {
	c, size := utf8.DecodeRuneInString(text)
	switch {
	case c == '#' || c == '＃': // a comment may be in a legacy encoding
		length = lineLength(text)
		return length, "#" + strings.ToValidUTF8(text[size:length], "?")
	case strings.HasPrefix(text, `"""`), strings.HasPrefix(text, "'''"):
		length = len(text)
		if end := findDelimiter(text[3:], text[:3]); end >= 0 {
			for length = end + 6; length < len(text) && text[length] == text[0]; length++ {
			}
		}
		return length, text[:length]
	case c == '"' || strings.ContainsRune(curlyDoubleQuotes, c):
		return scanString(text, size, `"`, curlyDoubleQuotes)
	case c == '\'' || strings.ContainsRune(curlySingleQuotes, c):
		return scanString(text, size, "'", curlySingleQuotes)
	case c < utf8.RuneSelf || c == utf8.RuneError:
		return size, text[:size]
	}
	return size, toASCII(text[:size])
}

// scanString scans a one-line string whose opening quote has the given size. A straight opening
// quote is closed by a curly one only if no straight one follows on the line.
func scanString(text string, size int, straight, curly string) (length int, token string) {
	body := text[size:]
	end := findDelimiter(body, straight)
	if end >= 0 && size == 1 && !strings.Contains(body[:end], "\n") {
		return end + 2, text[:end+2]
	}
	body = body[:lineLength(body)]
	if end = strings.IndexAny(body, curly+straight); end < 0 {
		return size + len(body), text[:size+len(body)]
	}
	_, closing := utf8.DecodeRuneInString(body[end:])
	return size + end + closing, straight + body[:end] + straight
}

// findDelimiter returns the index of the first delimiter that is not escaped, or -1. A single
// quote character is sought only on the first line.
func findDelimiter(text, delimiter string) int {
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\n' && len(delimiter) == 1:
			return -1
		case text[i] == '\\' && delimiter[0] == '"':
			i++
		case strings.HasPrefix(text[i:], delimiter):
			return i
		}
	}
	return -1
}

func lineLength(text string) int {
	if i := strings.IndexByte(text, '\n'); i >= 0 {
		return i
	}
	return len(text)
}

// toASCII replaces Unicode spaces, dashes and full-width forms, and removes invisible characters.
func toASCII(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c < utf8.RuneSelf:
			return c
		case unicode.Is(unicode.Cf, c):
			return -1
		case unicode.IsSpace(c):
			return ' '
		case c >= '‐' && c <= '―' || c == '−':
			return '-'
		case c >= '！' && c <= '～':
			return c - '！' + '!'
		}
		return c
	}, text)
}
