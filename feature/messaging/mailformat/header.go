package mailformat

import (
	"cmp"
	"mime"
	"path"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const maxAddressBytes = 254 // RFC 5321 §4.5.3.1.3

var (
	wordSyntax      = lazyregexp.New(`=\?([\w.:-]+)(?:\*[\w-]*)?\?([bBqQ])\?([^?]*)\?=`)
	parameterSyntax = lazyregexp.New(`([\w*.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;]*))`)
	quotedPair      = lazyregexp.New(`\\([\\"()])`)
	quotedOrComment = lazyregexp.New(`"(?:[^"\\]|\\.)*"|\((?:[^()\\]|\\.|\([^()]*\))*\)`)
	// Local parts may have the misplaced dots of Japanese mobile carriers, and cron omits the domain.
	addressSyntax   = lazyregexp.New(`^(?:[^\s@<>(),;:"\pC\pZ]+|"[\w .+-]+")(?:@[^\s@<>(),;"\pC\pZ]+)?$`)
	earlierAddress  = lazyregexp.New(`@\S+\s*,`)
	mediaTypeSyntax = lazyregexp.New(`^[\w.+-]{1,20}/[\w.+-]{1,100}$`)
)

// Mailbox is an address with its display name.
type Mailbox struct{ Address, Name string }

// String puts the address first, so that no name can imitate it.
func (m Mailbox) String() string {
	if m.Name == "" || m.Name == m.Address {
		return m.Address
	}
	return m.Address + " (" + m.Name + ")"
}

// readField converts a field's raw text, which is UTF-8 (RFC 6532 §3.2) or else in the charset of the body.
func (e entity) readField(name string) string {
	raw := []byte(e.header.Get(name))
	text, exact := decodeText(raw, "")
	if !exact {
		_, parameters := parseParameters(e.header.Get("Content-Type"))
		if !strings.HasPrefix(readToken(parameters["charset"]), "utf-16") { // a header is never in it
			text, _ = decodeText(raw, readToken(parameters["charset"]))
		}
	}
	return strings.ReplaceAll(text, "\ufffd\\", "\ufffd") // the second byte of a character is no quoted-pair
}

// decodeField returns an unstructured field as one line of text.
func (e entity) decodeField(name string) string { return cleanLine(decodeWords(e.readField(name))) }

// parseAuthor accepts the unquoted punctuation in display names that package net/mail refuses.
func (e entity) parseAuthor(reversePath string) (m Mailbox) {
	field := e.readField("From")
	structure := quotedOrComment().ReplaceAllStringFunc(field, func(text string) string { return strings.Repeat(" ", len(text)) })
	start, end := strings.Index(structure, "<"), strings.LastIndex(structure, ">")
	if start >= 0 && end > start && !strings.Contains(structure[end:], "@") && !earlierAddress().MatchString(structure[:start]) {
		m = Mailbox{Address: strings.TrimSpace(field[start+1 : end]), Name: strings.Trim(field[:start], "\" \t")}
		if !strings.Contains(m.Address, `"`) {
			m.Address = quotedOrComment().ReplaceAllString(m.Address, "")
		}
	} else {
		m = Mailbox{Address: strings.TrimSpace(structure), Name: strings.Trim(quotedOrComment().FindString(field), `()"`)}
	}
	if len(e.header.Values("From")) != 1 || !isAddress(m.Address) {
		if m = (Mailbox{Address: reversePath, Name: strings.TrimSuffix(field, "<>")}); len(e.header.Values("From")) > 1 || strings.Contains(structure, "@") {
			m.Address = "UNKNOWN-SENDER" // the envelope must not vouch for an author that is not its sender
		} else if !isAddress(reversePath) {
			m.Address = "MAILER-DAEMON" // the customary name of the null reverse path
		}
	}
	m.Name = truncateText(cleanLine(decodeWords(quotedPair().ReplaceAllString(m.Name, "$1"))), maxNameBytes)
	return m
}

func isAddress(text string) bool {
	return len(text) <= maxAddressBytes && utf8.ValidString(text) && addressSyntax().MatchString(text)
}

// listDamagedFields returns the source of the displayed fields that lose characters in decoding. The
// whole header would reveal the secret address.
func (e entity) listDamagedFields() (fields string) {
	for _, name := range []string{"From", "Subject"} {
		if isDamaged(e.decodeField(name)) {
			fields += name + ": " + e.header.Get(name) + "\n"
		}
	}
	return fields
}

// decodeWords decodes encoded-words (RFC 2047 §6). Unlike package mime, it joins adjacent ones first,
// because mailers split them inside a character.
func decodeWords(text string) string {
	var out strings.Builder
	var pending []byte
	charset, end := "", 0
	flushWords := func() {
		decoded, exact := decodeText(pending, charset)
		if !exact && len(pending) > 0 && !isDamaged(decoded) {
			out.WriteRune(utf8.RuneError) // the charset is unknown
		}
		out.WriteString(decoded)
		pending = nil
	}
	for _, at := range wordSyntax().FindAllStringSubmatchIndex(text, -1) {
		gap, label, encoded := text[end:at[0]], text[at[2]:at[3]], text[at[6]:at[7]]
		if end > 0 && strings.Trim(gap, " \t") == "" {
			gap = ""
		}
		if gap != "" || !strings.EqualFold(label, charset) {
			flushWords()
			out.WriteString(gap)
		}
		if charset, end = label, at[1]; strings.EqualFold(text[at[4]:at[5]], "b") {
			pending = append(pending, decodeBase64([]byte(encoded))...)
		} else {
			pending = appendUnescaped(pending, []byte(strings.ReplaceAll(encoded, "_", " ")), '=')
		}
	}
	flushWords()
	return out.String() + text[end:]
}

// readToken returns the first word of a value, in lower case.
func readToken(value string) string {
	value = strings.Trim(value, "\"' \t")
	return strings.ToLower(value[:strings.IndexAny(value+";", ";,( \t")])
}

// parseParameters splits a field such as Content-Type. Unlike package mime, it accepts unquoted spaces and
// repeated parameters.
func parseParameters(field string) (value string, parameters map[string]string) {
	parameters = map[string]string{}
	for _, match := range parameterSyntax().FindAllStringSubmatch(field, -1) {
		name := strings.ToLower(match[1])
		parameters[name] = cmp.Or(parameters[name], quotedPair().ReplaceAllString(match[2], "$1"), strings.TrimSpace(match[3]))
	}
	return readToken(field), parameters
}

// decodeParameter joins and decodes a parameter (RFC 2231 §4.1). Most mailers use encoded-words instead.
func decodeParameter(parameters map[string]string, name string) string {
	var value []byte
	var charset string
	for i := 0; ; i++ {
		section := name + "*" + strconv.Itoa(i)
		plain, extended := parameters[section], parameters[section+"*"]
		if i == 0 {
			extended = cmp.Or(extended, parameters[name+"*"])
		}
		if plain == "" && extended == "" {
			break
		}
		if fields := strings.SplitN(extended, "'", 3); i == 0 && len(fields) == 3 {
			charset, extended = fields[0], fields[2]
		}
		value = appendUnescaped(append(value, plain...), []byte(extended), '%')
	}
	text, _ := decodeText(value, charset)
	return decodeWords(cmp.Or(text, parameters[name]))
}

// readFileName returns a name without directories, or "".
func (e entity) readFileName() string {
	_, disposition := parseParameters(e.readField("Content-Disposition"))
	_, contentType := parseParameters(e.readField("Content-Type"))
	name := cleanLine(cmp.Or(decodeParameter(disposition, "filename"), decodeParameter(contentType, "name")))
	name = strings.TrimRight(norm.NFC.String(name[strings.LastIndexAny(name, `/\`)+1:]), ". ")
	if extension := truncateText(path.Ext(name), 16); len(name) > maxNameBytes {
		return truncateText(name, maxNameBytes-len(extension)) + extension
	}
	return name
}

// chooseFileName names a part that has no name. It does not depend on the machine's table of types.
func chooseFileName(mediaType string) string {
	switch kind, subtype, _ := strings.Cut(mediaType, "/"); {
	case mediaType == "message/rfc822":
		return "message.eml"
	case mediaType == "text/calendar":
		return "invite.ics"
	case mediaType == "text/html", mediaType == "text/csv", mediaType == "application/pdf", kind == "image":
		return "attachment." + strings.TrimSuffix(subtype, "+xml")
	case kind == "text", kind == "message":
		return "attachment.txt"
	}
	return "attachment.bin"
}

// refineType replaces the generic type, which many mailers give every attachment.
func refineType(mediaType, name string) string {
	if mediaType == "application/octet-stream" {
		return cmp.Or(readToken(mime.TypeByExtension(path.Ext(name))), mediaType)
	}
	return mediaType
}
