package mailformat

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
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
	parts, headers, rendered, decoded int
}

// renderEntity returns the text of an entity.
func (w *walker) renderEntity(e entity, defaultType string, depth int) (string, error) {
	if w.parts++; w.parts > maxParts || depth > maxDepth || w.decoded > maxDecodedBytes {
		return "", newError("it has over %d parts, or is nested too deeply", maxParts)
	}
	if w.headers += e.headerBytes; w.headers > maxAllHeaderBytes {
		return "", newError("its headers exceed %d MiB in all", maxAllHeaderBytes>>20)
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
	name, text, complete := e.readFileName(), "", false
	switch strings.Replace(mediaType, "/x-", "/", 1) {
	case "message/rfc822", "message/global":
		if inner, err := readEntity(trimPreamble(content)); err == nil {
			text, err := w.renderEntity(inner, "text/plain", depth+1)
			return joinParagraphs(summarizeHeader(inner), text), err
		}
	case "application/pkcs7-mime":
		if inner, err := readEntity(extractSignedContent(content)); err == nil && len(inner.body) > 0 {
			w.decoded += len(inner.body)
			return w.renderEntity(inner, "text/plain", depth+1)
		}
	case "text/plain", "text/html", "message/delivery-status":
		if name == "" && disposition != "attachment" {
			text, complete = w.renderText(content, mediaType, parameters)
		}
	}
	if !complete {
		w.addFile(File{
			Name: cmp.Or(name, chooseFileName(mediaType)), Type: refineType(mediaType, name), Content: content,
			embedded: disposition != "attachment" && e.header.Has("Content-Id"),
		})
	}
	return text, nil
}

// addFile ignores a copy, such as the second one of an invitation.
func (w *walker) addFile(f File) {
	if !slices.ContainsFunc(w.files, func(other File) bool { return other.Name == f.Name && bytes.Equal(other.Content, f.Content) }) {
		w.files = append(w.files, f)
	}
}

func (w *walker) renderText(content []byte, mediaType string, parameters map[string]string) (text string, complete bool) {
	head, charset := content[:min(len(content), maxRenderedBytes-w.rendered)], readToken(parameters["charset"])
	if len(head) < len(content) { // only a sample, because the part is attached
		head = head[:min(len(head), maxTextBytes/4)]
	}
	w.rendered += len(head)
	if mediaType == "text/html" {
		text, complete = decodeText(head, cmp.Or(charset, findMetaCharset(head)))
		var images []File
		text, images = convertHTML(text)
		if w.parts += len(images); w.parts > maxParts {
			images, complete = nil, false
		}
		for _, image := range images {
			w.addFile(image)
		}
	} else if text, complete = decodeText(head, charset); readToken(parameters["format"]) == "flowed" {
		text = joinFlowedLines(text, readToken(parameters["delsp"]) == "yes")
	}
	return cleanText(text), complete && len(head) == len(content)
}

func (w *walker) renderMultipart(mediaType string, parts [][]byte, depth int) (string, error) {
	defaultType := "text/plain"
	if mediaType == "multipart/digest" {
		defaultType = "message/rfc822"
	}
	var texts []string
	for _, raw := range parts {
		part, err := readEntity(raw)
		if err != nil {
			part = entity{body: raw} // it has no header
		}
		partType := readToken(part.header.Get("Content-Type"))
		if mediaType == "multipart/signed" && strings.HasSuffix(partType, "-signature") || mediaType == "multipart/appledouble" && partType == "application/applefile" {
			continue
		}
		text, err := w.renderEntity(part, defaultType, depth)
		if err != nil {
			return "", err
		}
		texts = append(texts, text)
	}
	if mediaType == "multipart/alternative" {
		return chooseAlternative(texts), nil // the files of all stay: Apple Mail puts them beside the HTML
	}
	return joinParagraphs(texts...), nil
}

// chooseAlternative prefers the first, which is the author's own plain text, unless it is a placeholder
// such as "This message needs HTML".
func chooseAlternative(texts []string) (chosen string) {
	const maxPlaceholderBytes = 300
	for _, text := range texts {
		if len(chosen) < maxPlaceholderBytes && len(text) > 2*len(chosen) {
			chosen = text
		}
	}
	return chosen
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
