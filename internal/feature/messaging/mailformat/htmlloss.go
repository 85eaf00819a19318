package mailformat

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var (
	colorSyntax = lazyregexp.New(`(?i)\b(?:red|green|lime|yellow|orange)\b|#([\da-f]{6}|[\da-f]{3})\b|rgba?\((\d+)[, ]+(\d+)[, ]+(\d+)`)
	// ignoredTarget matches the links that lead nowhere, or that show their target as their label.
	ignoredTarget = lazyregexp.New(`(?i)^(?:$|#|javascript:|tel:)`)
)

// losesMeaning reports whether a start tag shows something that the text of a message cannot.
func losesMeaning(t tag) bool {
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
	return t.name == "mark" || hasSignalColor(t.attributes["style"]) || hasSignalColor(t.attributes["color"]) || hasSignalColor(t.attributes["bgcolor"])
}

// hasSignalColor reports whether a value has a red, yellow or green, which mark states and inline
// answers. Mailers apply black, gray and blue by themselves.
func hasSignalColor(value string) bool {
	const margin = 40
	for _, match := range colorSyntax().FindAllStringSubmatch(value, -1) {
		var rgb []byte
		switch digits := match[1]; {
		case digits != "":
			if len(digits) == 3 {
				digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
			}
			rgb, _ = hex.DecodeString(digits) // it has matched
		case match[2] != "":
			for _, number := range match[2:] {
				level, _ := strconv.ParseUint(number, 10, 8) // clamped, as in CSS
				rgb = append(rgb, byte(level))
			}
		default:
			return true
		}
		if int(max(rgb[0], rgb[1])) > int(rgb[2])+margin {
			return true
		}
	}
	return false
}
