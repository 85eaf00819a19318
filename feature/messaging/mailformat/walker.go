package mailformat

import (
	"bytes"
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"
)

const (
	// maxRenderedBytes is how much text and HTML of one message is converted. The rest is attached.
	maxRenderedBytes = 4 << 20
	// maxDecodedBytes bounds the copies that encoded messages inside each other cause.
	maxDecodedBytes = 3 * MaxBytes
)

// walker renders a tree of entities, and collects its files.
type walker struct {
	files                             []File
	omittedTexts                      []string // of the alternatives that are attached
	parts, headers, rendered, decoded int
	inexact                           bool // some text could not be decoded
}

// renderEntity returns the text of an entity.
func (w *walker) renderEntity(e entity, defaultType string, depth int) (r rendering, _ error) {
	if w.parts++; w.parts > maxParts || depth > maxDepth || w.decoded > maxDecodedBytes {
		return r, newError("it has over %d parts, or is nested too deeply", maxParts)
	}
	if w.headers += e.headerBytes; w.headers > maxAllHeaderBytes {
		return r, newError("its headers exceed %d MiB in all", maxAllHeaderBytes>>20)
	}
	if fields := e.listDamagedFields(); fields != "" {
		w.inexact = true
		w.addFile(File{Name: "header.txt", Type: "text/plain", Content: []byte(fields), isOriginal: true})
	}
	mediaType, parameters := parseParameters(e.header.Get("Content-Type"))
	if !mediaTypeSyntax().MatchString(mediaType) {
		mediaType = defaultType
	}
	if strings.HasPrefix(mediaType, "multipart/") {
		if parts := splitParts(e.body, parameters["boundary"]); len(parts) > 0 {
			return w.renderMultipart(mediaType, parts, depth+1)
		}
		mediaType = "text/plain"
	}
	disposition, _ := parseParameters(e.header.Get("Content-Disposition"))
	content, isCopy := e.decodeBody()
	if isCopy {
		w.decoded += len(content)
	}
	name, complete := e.readFileName(), false
	w.inexact = w.inexact || isDamaged(name)
	switch strings.Replace(mediaType, "/x-", "/", 1) {
	case "message/rfc822", "message/global":
		if inner, err := readEntity(trimPreamble(content)); err == nil {
			r, err = w.renderEntity(inner, "text/plain", depth+1)
			r.text = joinParagraphs(summarizeHeader(inner), r.text)
			return r, err
		}
	case "application/pkcs7-mime":
		if inner, err := readEntity(extractSignedContent(content)); err == nil && len(inner.body) > 0 {
			w.decoded += len(inner.body)
			return w.renderEntity(inner, "text/plain", depth+1)
		}
	case "text/plain", "text/html", "message/delivery-status":
		if name == "" && disposition != "attachment" {
			r, complete = w.renderText(content, mediaType, parameters)
		}
	}
	if !complete {
		w.addFile(File{
			Name: cmp.Or(name, chooseFileName(mediaType)), Type: refineType(mediaType, name), Content: content,
			embedded: disposition != "attachment" && e.header.Has("Content-Id"),
		})
	}
	return r, nil
}

// addFile ignores a copy, such as the second one of an invitation.
func (w *walker) addFile(f File) {
	if i := slices.IndexFunc(w.files, func(other File) bool { return other.Name == f.Name && bytes.Equal(other.Content, f.Content) }); i < 0 {
		w.files = append(w.files, f)
	} else {
		w.files[i].isOriginal = w.files[i].isOriginal && f.isOriginal
	}
}

func (w *walker) renderText(content []byte, mediaType string, parameters map[string]string) (_ rendering, complete bool) {
	head, charset := content[:min(len(content), maxRenderedBytes-w.rendered)], readToken(parameters["charset"])
	if len(head) < len(content) { // only a sample, because the part is attached
		head = head[:min(len(head), maxTextBytes/4)]
	}
	w.rendered += len(head)
	if mediaType == "text/html" {
		charset = cmp.Or(charset, findMetaCharset(head))
	}
	source, exact := decodeText(head, charset)
	// A sample may end inside a character.
	w.inexact = w.inexact || !exact && (len(head) == len(content) || isDamaged(strings.TrimRight(source, "\ufffd")))
	complete = true
	d := document{rendering: rendering{text: source}}
	if mediaType == "text/html" {
		d = convertHTML(source)
	} else if readToken(parameters["format"]) == "flowed" {
		d.text = joinFlowedLines(source, readToken(parameters["delsp"]) == "yes")
	}
	if w.parts += len(d.images); w.parts > maxParts {
		d.images, complete = nil, false
	}
	for _, image := range d.images {
		w.addFile(image)
	}
	if d.text = cleanText(d.text); !complete || len(head) < len(content) {
		return d.rendering, false
	}
	// A file has no charset parameter, and a byte order mark overrides any meta element.
	if strings.ContainsFunc(source, func(r rune) bool { return r > unicode.MaxASCII }) {
		source = "\ufeff" + strings.TrimPrefix(source, "\ufeff")
	}
	original := File{Name: "original" + path.Ext(chooseFileName(mediaType)), Type: mediaType, Content: []byte(source), isOriginal: true, text: d.text}
	if !exact {
		original.Name, original.Content = chooseFileName(mediaType), content
	}
	if d.originals = []File{original}; d.lossy || !exact {
		w.addFile(original)
	}
	return d.rendering, true
}

func (w *walker) renderMultipart(mediaType string, parts [][]byte, depth int) (rendering, error) {
	defaultType := "text/plain"
	if mediaType == "multipart/digest" {
		defaultType = "message/rfc822"
	}
	var renderings []rendering
	for _, raw := range parts {
		part, err := readEntity(raw)
		if err != nil {
			part = entity{body: raw} // it has no header
		}
		partType := readToken(part.header.Get("Content-Type"))
		if mediaType == "multipart/signed" && strings.HasSuffix(partType, "-signature") || mediaType == "multipart/appledouble" && partType == "application/applefile" {
			continue
		}
		r, err := w.renderEntity(part, defaultType, depth)
		if err != nil {
			return r, err
		}
		renderings = append(renderings, r)
	}
	if mediaType != "multipart/alternative" {
		return joinRenderings(renderings), nil
	}
	chosen, omitted := chooseAlternative(renderings) // the files of all stay: Apple Mail puts them beside the HTML
	for _, original := range omitted {
		w.addFile(original)
		w.omittedTexts = append(w.omittedTexts, original.text)
	}
	return chosen, nil
}

// summarizeHeader introduces a forwarded message.
func summarizeHeader(e entity) string {
	lines := []string{"----------"}
	for _, name := range []string{"From", "Date", "Subject", "To", "Cc"} {
		if value := e.decodeField(name); value != "" {
			lines = append(lines, name+": "+value)
		}
	}
	return strings.Join(lines, "\n")
}

// joinFlowedLines restores the paragraphs of format=flowed (RFC 3676 §4.1).
func joinFlowedLines(text string, deleteSpace bool) string {
	const signatureSeparator = "-- "
	var out strings.Builder
	openDepth := -1 // of the paragraph that the last line left open
	for line := range strings.Lines(text) {
		unquoted := strings.TrimLeft(line, ">")
		depth := len(line) - len(unquoted)
		line = strings.TrimPrefix(strings.TrimRight(unquoted, "\r\n"), " ")
		if depth != openDepth || line == signatureSeparator {
			out.WriteString("\n" + strings.Repeat("> ", depth))
		}
		if openDepth = -1; strings.HasSuffix(line, " ") && line != signatureSeparator {
			if openDepth = depth; deleteSpace {
				line = line[:len(line)-1]
			}
		}
		out.WriteString(line)
	}
	return out.String()
}
