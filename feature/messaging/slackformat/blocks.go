package slackformat

import (
	"cmp"
	"strconv"
	"strings"
)

const maxListIndent = 8

func renderBlocks(parent object) string { return parent.renderEach("blocks", "\n", renderBlock) }

// renderBlock renders a block, a block element or a text object of Block Kit.
func renderBlock(b object) string {
	switch b.text("type") {
	case "plain_text", "raw_text", "raw_number":
		return renderPlain(b.text("text"))
	case "mrkdwn":
		return renderMrkdwn(b.text("text"))
	case "markdown":
		return b.text("text")
	case "header":
		return formatBold(readLabel(b, "text"))
	case "section":
		return joinParts("\n", renderMrkdwn(b.text("text")), renderBlock(b.child("text")),
			b.renderEach("fields", "\n", renderBlock), renderButton(b.child("accessory")))
	case "context", "actions":
		return b.renderEach("elements", " · ", renderBlock)
	case "button":
		return renderButton(b)
	case "image", "video":
		return formatLink(cmp.Or(readLabel(b, "title"), readLabel(b, "alt_text")), cmp.Or(b.text("image_url"), b.text("title_url"), b.text("video_url")))
	case "rich_text":
		return b.renderEach("elements", "\n", renderRichText)
	case "table":
		return renderTable(b)
	}
	return ""
}

// readLabel returns a member that is a string or a text object.
func readLabel(parent object, name string) string {
	return renderPlain(cmp.Or(parent.text(name), parent.child(name).text("text")))
}

// renderButton omits a button without an address, which only a Slack app could handle.
func renderButton(button object) string {
	if button.text("url") == "" {
		return ""
	}
	return formatLink(readLabel(button, "text"), button.text("url"))
}

func renderTable(table object) string {
	rows, _ := table["rows"].([]any)
	var lines []string
	for _, row := range rows {
		cells := renderItems(row, func(cell object) string {
			if cell.text("type") == "table" {
				return ""
			}
			return strings.ReplaceAll(joinWords(renderBlock(cell)), "|", `\|`)
		})
		if len(cells) == 0 {
			continue
		}
		if lines = append(lines, "| "+strings.Join(cells, " | ")+" |"); len(lines) == 1 {
			lines = append(lines, strings.Repeat("|---", len(cells))+"|")
		}
	}
	return strings.Join(lines, "\n")
}

func renderRichText(b object) string {
	switch b.text("type") {
	case "rich_text_section":
		return renderSpans(b)
	case "rich_text_quote":
		return "> " + strings.ReplaceAll(strings.TrimSpace(renderSpans(b)), "\n", "\n> ")
	case "rich_text_preformatted":
		return formatCodeBlock(strings.Join(renderItems(b["elements"], func(span object) string {
			return cmp.Or(span.text("text"), span.text("url"))
		}), ""))
	case "rich_text_list":
		indent, _ := strconv.Atoi(b.text("indent"))
		number, _ := strconv.Atoi(b.text("offset"))
		ordered := b["style"] == "ordered"
		return b.renderEach("elements", "\n", func(item object) string {
			marker := "• "
			if number++; ordered {
				marker = strconv.Itoa(number) + ". "
			}
			return strings.Repeat("  ", min(max(indent, 0), maxListIndent)) + marker + renderSpans(item)
		})
	}
	return ""
}

func renderSpans(section object) string {
	return strings.Join(renderItems(section["elements"], renderSpan), "")
}

func renderSpan(span object) string {
	text, style := linkBreaker.Replace(span.text("text")), span.child("style")
	switch kind := span.text("type"); kind {
	case "link":
		text = formatLink(text, span.text("url"))
	case "emoji":
		text = renderPlain(":" + span.text("name") + ":")
	case "user", "usergroup":
		text = "@" + readLabel(span, kind+"_id")
	case "channel":
		text = "#" + readLabel(span, "channel_id")
	case "broadcast":
		text = "@" + readLabel(span, "range")
	case "date":
		text = readLabel(span, "fallback")
	case "text":
		if style["code"] == true {
			text = encloseText("`", text)
		}
	}
	for _, s := range []struct{ name, marker string }{{"italic", "_"}, {"strike", "~~"}, {"bold", "**"}} {
		if style[s.name] == true {
			text = encloseText(s.marker, text)
		}
	}
	return text
}
