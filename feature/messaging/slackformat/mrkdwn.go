package slackformat

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yuin/goldmark-emoji/definition"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var (
	entities = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
	// inlineToken matches code, a sequence in angle brackets, an address, and emphasis markers.
	inlineToken = lazyregexp.New("`[^`]+`" + `|<(?:[@#!]|(?i:https?://|mailto:))[^<>]+>|https?://[^\s<>*]+|\*+|~+`)
	// emojiCodes also matches a subscript such as a[:x:], which stays text.
	emojiCodes = lazyregexp.New(`[\w\[]\[[^\[\]]*\]|\B(?::[a-z\d_+-]+:)+\B`)
	quoteStart = lazyregexp.New(`^(?:>|&gt;) ?`)
)

// renderPlain renders text in which only emoji codes and entities have a meaning.
func renderPlain(text string) string {
	return linkBreaker.Replace(entities.Replace(emojiCodes().ReplaceAllStringFunc(text, func(codes string) string {
		if codes[0] != ':' {
			return codes
		}
		var out strings.Builder
		for name := range strings.SplitSeq(strings.Trim(codes, ":"), "::") {
			out.WriteString(findEmoji(name))
		}
		return out.String()
	})))
}

// findEmoji returns the code itself for a custom emoji.
func findEmoji(name string) string {
	// Slack's names of some colored shapes have a prefix that GitHub's lack.
	for _, candidate := range []string{name, strings.TrimPrefix(name, "large_"), strings.TrimSuffix(name, "_face")} {
		if emoji, ok := definition.Github().Get(candidate); ok && emoji.IsUnicode() {
			return string(emoji.Unicode)
		}
	}
	if strings.HasPrefix(name, "skin-tone-") {
		return ""
	}
	return ":" + name + ":"
}

// renderMrkdwn converts Slack's markup, in which a code block may start and end anywhere in a line.
func renderMrkdwn(text string) string {
	parts := strings.Split(text, fence)
	for i, part := range parts {
		if i%2 == 1 {
			parts[i] = formatCodeBlock(entities.Replace(part))
			continue
		}
		lines := strings.Split(part, "\n")
		for j, line := range lines {
			lines[j] = renderLine(line)
		}
		parts[i] = strings.Join(lines, "\n")
	}
	return joinParts("\n", parts...)
}

// renderLine doubles the markers of bold and struck text.
func renderLine(line string) string {
	var parts []string
	if sign := quoteStart().FindString(line); sign != "" && strings.IndexAny(line[len(sign):], "=>&") != 0 {
		parts, line = append(parts, "> "), line[len(sign):]
	}
	openers, offset := map[string]int{}, 0
	for _, span := range inlineToken().FindAllStringIndex(line, maxTextBytes) {
		parts = append(parts, renderPlain(line[offset:span[0]]))
		token := line[span[0]:span[1]]
		offset = span[1]
		before, _ := utf8.DecodeLastRuneInString(line[:span[0]])
		after, _ := utf8.DecodeRuneInString(line[offset:])
		switch opener, isOpen := openers[token]; {
		case token[0] == '<':
			token = renderSequence(token)
		case token[0] == '`' && (isBoundary(before) || !strings.Contains(token, "://")):
			token = entities.Replace(token)
		case token != "*" && token != "~":
			token = linkBreaker.Replace(entities.Replace(token))
		case isOpen && !strings.ContainsRune(" \t\\/([", before) && isBoundary(after):
			delete(openers, token)
			token += token
			parts[opener] = token
		case isBoundary(before) && !strings.ContainsRune(" \t),./", after):
			openers[token] = len(parts)
		}
		parts = append(parts, token)
	}
	return strings.Join(parts, "") + renderPlain(line[offset:])
}

// isBoundary reports whether emphasis can start after a character, or end before it.
func isBoundary(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '/' && r != '\\'
}

// renderSequence renders <TARGET> or <TARGET|LABEL>: a link, a user, a channel, a group or a date.
func renderSequence(token string) string {
	target, label, _ := strings.Cut(token[1:len(token)-1], "|")
	switch label = renderPlain(label); {
	case target == "!here" || target == "!channel" || target == "!everyone":
		return "@" + target[1:]
	case target[0] == '@' || target[0] == '#':
		return target[:1] + cmp.Or(strings.TrimLeft(label, "@#"), renderPlain(target[1:]))
	case strings.HasPrefix(target, "!date^") || strings.HasPrefix(target, "!subteam^"):
		return cmp.Or(label, renderPlain(token))
	case target[0] == '!':
		return renderPlain(token)
	}
	return cmp.Or(formatLink(label, entities.Replace(target)), renderPlain(token))
}
