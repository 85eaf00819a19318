package mailformat

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var (
	colorSyntax = lazyregexp.New(`(?i)\b(?:red|green|lime|yellow|orange|(blue|purple))\b|#([\da-f]{6}|[\da-f]{3})\b|rgba?\((\d+)[, ]+(\d+)[, ]+(\d+)`)
	// ignoredTarget matches the links that lead nowhere.
	ignoredTarget = lazyregexp.New(`(?i)^(?:$|#|javascript:)`)
	// unconvertedStyle matches layouts without separators, and fonts that show letters as symbols.
	unconvertedStyle = lazyregexp.New(`(?i)display:\s*(?:inline-)?(?:flex|grid|table-cell)|(?:wing|web)dings`)
	styleSheet       = lazyregexp.New(`(?is)<style.*?</style`)
)

// losesMeaning reports whether a start tag shows something that the text of a message cannot.
func losesMeaning(t tag, inLink bool) bool {
	switch a := t.attributes; t.name {
	case "svg", "math", "video", "audio", "iframe", "object", "embed", "input", "select":
		return true
	case "img":
		isTracker := a["width"] == "0" || a["width"] == "1"
		return a["src"] != "" && !isTracker && !strings.HasPrefix(a["src"], "cid:") && !dataImage().MatchString(a["src"])
	case "a":
		return !linkTarget().MatchString(a["href"]) && !ignoredTarget().MatchString(a["href"])
	case "ol", "li":
		if _, reversed := a["reversed"]; reversed || a["value"] != "" || strings.EqualFold(a["type"], "a") || strings.EqualFold(a["type"], "i") {
			return true
		}
	}
	style := t.attributes["style"] + ";" + t.attributes["color"] + ";" + t.attributes["bgcolor"] + ";" + t.attributes["face"]
	isUnderlined := t.name == "u" || t.name == "ins" || strings.Contains(style, "underline")
	return t.name == "mark" || isUnderlined && !inLink || len(style) > len(";;;") && (unconvertedStyle().MatchString(style) || hasSignalColor(style, inLink))
}

// hasMeaningfulStyleSheet reports whether a style sheet, which is not evaluated, may mark some text.
func hasMeaningfulStyleSheet(source string) bool {
	return strings.Contains(source, "line-through") || hasSignalColor(strings.Join(styleSheet().FindAllString(source, -1), ""), true)
}

// hasSignalColor reports whether a value has a color that marks states and inline answers. Mailers
// apply black, gray and dark blue by themselves, and bright blue and purple to links.
func hasSignalColor(value string, mayStyleLink bool) bool {
	const margin, blueMargin = 40, 100
	for _, match := range colorSyntax().FindAllStringSubmatch(value, -1) {
		var rgb []byte
		switch digits := match[2]; {
		case match[1] != "":
			rgb = []byte{0, 0, 255}
		case digits != "":
			if len(digits) == 3 {
				digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
			}
			rgb, _ = hex.DecodeString(digits) // it has matched
		case match[3] != "":
			for _, number := range match[3:] {
				level, _ := strconv.ParseUint(number, 10, 8) // clamped, as in CSS
				rgb = append(rgb, byte(level))
			}
		default:
			return true
		}
		if int(max(rgb[0], rgb[1])) > int(rgb[2])+margin || !mayStyleLink && int(rgb[2]) > int(min(rgb[0], rgb[1]))+blueMargin {
			return true
		}
	}
	return false
}
