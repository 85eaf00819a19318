package mailformat

import (
	"html"
	"net/url"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// maxIndentation bounds the prefix of a line, and thereby the growth of the output.
const maxIndentation = 4

var (
	metaCharset  = lazyregexp.New(`(?i)<meta[^>]+charset=["']?([\w-]+)`)
	linkTarget   = lazyregexp.New(`(?i)^(?:https?://|mailto:|tel:).`)
	unsafeInLink = lazyregexp.New(`[\s()<>]`)
	nonDigit     = lazyregexp.New(`\D`)
	lastDigits   = lazyregexp.New(`\d{1,7}$`) // a label may have the national form
	dataImage    = lazyregexp.New(`^data:(image/(?:png|jpeg|gif|webp));base64,`)
	// In an attribute, "&copy=1" is not a character reference.
	terminatedReference = lazyregexp.New(`&#?\w+;`)
)

func findMetaCharset(source []byte) string {
	if match := metaCharset().FindSubmatch(source[:min(len(source), 4<<10)]); match != nil {
		return string(match[1])
	}
	return ""
}

// document is converted HTML.
type document struct {
	rendering
	images []File // of its data URLs
	lossy  bool   // it shows something that the text lacks
}

// htmlWriter keeps the text, the line breaks, the lists, the quotations, the tables, the struck text
// and the links of a document.
type htmlWriter struct {
	document
	out []byte

	// What precedes the next word.
	breaks            int
	separator, marker string

	quotes       int
	lists        []int // the next number of each open list; 0: unordered
	preformatted bool
	paragraphGap int
	table        *htmlTable
	inExponent   bool // before the first character of a superscript

	strikeTag   string // the outermost element that strikes its text
	strikeDepth int    // open elements of that name
	strikeOpen  bool   // out has an opening marker

	target     string // of the open link
	labelStart int    // in out; -1: the link has no text yet
}

// convertHTML loads nothing.
func convertHTML(source string) document {
	var w htmlWriter
	w.lossy = hasMeaningfulStyleSheet(source)
	for source != "" {
		text, t, rest := cutTag(source)
		w.writeText(text)
		w.applyStrike(t)
		w.applyTag(t)
		w.lossy, source = w.lossy || !t.isEnd && losesMeaning(t, w.target != ""), rest
	}
	w.closeLink()
	w.closeStrike()
	w.closeTable()
	w.text = string(w.out)
	return w.document
}

func (w *htmlWriter) writeText(text string) {
	for _, r := range text {
		switch {
		case r == '\r', r == '\u00ad', r == '\u034f', r == '\u200b': // invisible padding
		case r == '\n' && w.preformatted:
			w.breaks++
		case r == '\u00a0' && w.breaks > 0: // Outlook's empty line
			w.separator = "\u00a0"
		case strings.ContainsRune(htmlSpace+"\u00a0", r) && !w.preformatted:
			if w.separator == "" {
				w.separator = " "
			}
		default:
			w.writeRune(r)
		}
	}
}

func (w *htmlWriter) writeRune(r rune) {
	if w.breaks > 0 {
		w.closeStrike()
	}
	w.writePrefix()
	w.table.markText(len(w.out))
	if w.strikeDepth > 0 && !w.strikeOpen {
		w.out, w.strikeOpen, w.structured = append(w.out, "~~"...), true, true
	}
	if w.labelStart < 0 {
		w.labelStart = len(w.out)
	}
	if w.inExponent && strings.ContainsRune("0123456789-−", r) {
		w.out, w.structured = append(w.out, '^'), true
	}
	w.out, w.inExponent = append(w.out, string(r)...), false
}

func (w *htmlWriter) applyStrike(t tag) {
	switch {
	case w.strikeDepth == 0:
		isStyled := (t.name == "span" || t.name == "font" || t.name == "div") && strings.Contains(t.attributes["style"], "line-through")
		if !t.isEnd && (isStyled || t.name == "s" || t.name == "strike" || t.name == "del") {
			w.strikeTag, w.strikeDepth = t.name, 1
		}
	case t.name != w.strikeTag:
	case !t.isEnd:
		w.strikeDepth++
	default:
		if w.strikeDepth--; w.strikeDepth == 0 {
			if w.labelStart >= 0 { // a label cannot contain a marker
				w.closeLink()
			}
			w.closeStrike()
		}
	}
}

func (w *htmlWriter) closeStrike() {
	if w.strikeOpen {
		w.out, w.strikeOpen = append(w.out, "~~"...), false
	}
}

func (w *htmlWriter) formatQuotes() string {
	return strings.Repeat("> ", min(w.quotes, maxIndentation))
}

func (w *htmlWriter) writePrefix() {
	if w.breaks > 0 || len(w.out) == 0 {
		w.separator = strings.Repeat("\n", min(w.breaks, 2)) + w.formatQuotes() + w.marker
	}
	w.out = append(w.out, w.separator...)
	w.breaks, w.separator, w.marker = 0, "", ""
}

func (w *htmlWriter) breakLine(breaks int) {
	if w.separator == "\u00a0" {
		breaks = 2
	}
	w.breaks = max(w.breaks, breaks)
}

func (w *htmlWriter) applyTag(t tag) {
	switch t.name {
	case "br":
		w.breaks++
	case "div", "dt", "dd", "center", "section", "article", "header", "footer", "address", "caption",
		"details", "summary", "figure", "figcaption", "main", "nav", "aside", "fieldset", "legend":
		w.breakLine(1)
	case "h1", "h2", "h3", "h4", "h5", "h6", "hr":
		w.breakLine(2)
	case "p":
		if strings.HasPrefix(t.attributes["class"], "Mso") { // each line of Outlook is a paragraph
			w.paragraphGap = 1
		} else if !t.isEnd {
			w.paragraphGap = 2
		}
		w.breakLine(w.paragraphGap)
	case "table", "tr", "td", "th":
		w.applyTableTag(t)
	case "sup":
		w.inExponent = !t.isEnd
	case "pre":
		w.abandonTable()
		w.breakLine(2)
		w.preformatted = !t.isEnd
	case "blockquote":
		if w.breakLine(1); t.isEnd {
			w.quotes = max(0, w.quotes-1)
		} else {
			w.quotes++
		}
	case "ul", "ol", "li":
		w.applyListTag(t)
	case "a":
		w.closeLink()
		if target := terminatedReference().ReplaceAllStringFunc(t.attributes["href"], html.UnescapeString); linkTarget().MatchString(target) {
			w.target, w.labelStart = target, -1
		}
	case "img":
		w.writeText(" " + html.UnescapeString(t.attributes["alt"]) + " ")
		if match := dataImage().FindStringSubmatch(t.attributes["src"]); match != nil {
			content := decodeBase64([]byte(t.attributes["src"][len(match[0]):]))
			w.images = append(w.images, File{Name: chooseFileName(match[1]), Type: match[1], Content: content, embedded: true})
		}
	}
}

func (w *htmlWriter) applyListTag(t tag) {
	w.breakLine(1)
	switch last := len(w.lists) - 1; {
	case t.isEnd:
		if w.marker = ""; t.name != "li" {
			w.lists = w.lists[:max(0, last)]
		}
	case t.name == "ul":
		w.lists = append(w.lists, 0)
	case t.name == "ol":
		start, _ := strconv.Atoi(t.attributes["start"]) // usually absent
		w.lists = append(w.lists, max(1, start))
	default:
		if w.marker = "- "; last >= 0 && w.lists[last] > 0 {
			w.marker = strconv.Itoa(w.lists[last]) + ". "
			w.lists[last]++
		}
		w.marker = strings.Repeat("  ", min(max(0, last), maxIndentation)) + w.marker
	}
}

// closeLink adds the target to the text of the open link, unless that shows it already.
func (w *htmlWriter) closeLink() {
	target := w.target
	if w.target = ""; target == "" {
		return
	}
	escaped := unsafeInLink().ReplaceAllStringFunc(target, url.PathEscape)
	if w.labelStart < 0 { // an image without a description
		w.writeText(" " + escaped + " ")
		return
	}
	switch label := string(w.out[w.labelStart:]); {
	case label == target, label+"/" == target, "mailto:"+label == target:
	case strings.EqualFold(target[:len("tel:")], "tel:"): // messages have no such links
		if !strings.HasSuffix(nonDigit().ReplaceAllString(label, ""), lastDigits().FindString(nonDigit().ReplaceAllString(target, ""))) {
			w.out = append(w.out, " ("+escaped[len("tel:"):]+")"...)
		}
	case strings.ContainsAny(label, "[]\n"):
		w.out = append(w.out, " <"+escaped+">"...)
	default:
		w.out = append(w.out[:w.labelStart], "["+label+"]("+escaped+")"...)
	}
}
