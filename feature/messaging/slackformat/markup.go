package slackformat

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// This file writes the markup of messages (docs/use/messaging.md#format-text), which has no escape character.

const fence = "```"

var (
	// labelSyntax allows brackets in pairs that are not nested.
	labelSyntax = lazyregexp.New(`^(?:[^\[\]]|\[[^\[\]]*\])*$`)
	// linkBreaker keeps text from becoming a link that hides its target.
	linkBreaker   = strings.NewReplacer("](", "] (")
	targetEscaper = strings.NewReplacer("(", "%28", ")", "%29", " ", "%20", "<", "%3C", ">", "%3E", "|", "%7C", "`", "%60")
)

// joinParts joins the parts that are not blank.
func joinParts(separator string, parts ...string) string {
	for i, part := range parts {
		parts[i] = strings.TrimRight(strings.TrimLeft(part, "\n"), " \t\n")
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

func joinWords(text string) string { return strings.Join(strings.Fields(text), " ") }

// formatLink returns only the label if the target is not a web or mail address.
func formatLink(label, target string) string {
	label, target = joinWords(label), targetEscaper.Replace(strings.TrimSpace(target))
	parsed, err := url.Parse(strings.ReplaceAll(target, "%", "%25")) // browsers accept a stray percent sign
	if err != nil {
		return label
	}
	isWeb := (parsed.Scheme == "http" || parsed.Scheme == "https") && parsed.Host != ""
	if !isWeb && parsed.Scheme != "mailto" {
		return label
	}
	name := cmp.Or(parsed.Host, parsed.Opaque)
	if strings.ContainsAny(name, "[]") {
		name = parsed.Scheme
	}
	switch {
	case isWeb && (label == "" || label == target):
		return "<" + target + ">"
	case !labelSyntax().MatchString(label) || strings.Contains(label, "]("):
		return label + " ([" + name + "](" + target + "))"
	}
	return "[" + cmp.Or(label, name) + "](" + target + ")"
}

// encloseText puts a marker around one line, unless a reader would show the marker instead of applying it.
func encloseText(marker, text string) string {
	core := strings.TrimSpace(text)
	if core == "" || strings.ContainsAny(core, "\n"+marker) || marker != "`" && strings.ContainsAny(core[len(core)-1:], `\/([`) {
		return text
	}
	return strings.Replace(text, core, marker+core+marker, 1)
}

func formatBold(text string) string { return encloseText("**", text) }

func formatCodeBlock(code string) string {
	marker := fence
	for strings.Contains(code, marker) {
		marker += marker
	}
	return marker + "\n" + strings.Trim(code, "\n") + "\n" + marker
}

func formatField(name, value string) string {
	if name = strings.TrimSuffix(joinWords(name), ":"); name == "" {
		return value
	}
	return prependLabel(formatBold(name+":"), value)
}

// prependLabel keeps code, quotes and tables at the start of their line.
func prependLabel(label, text string) string {
	if strings.HasPrefix(text, fence) || strings.IndexAny(text, ">|#") == 0 {
		return joinParts("\n", label, text)
	}
	return joinParts(" ", label, text)
}
