package dialplan

import (
	"slices"
	"strings"
)

// JapanPrivacyPrefix withholds the caller ID in Japan.
const JapanPrivacyPrefix = "184"

var (
	// privacyCodes withhold the caller ID in North America and on mobile phones. callerIDCodes adds those
	// that show it. They are valid in all regions.
	privacyCodes       = []string{"*67", "#31#"}
	callerIDCodes      = append([]string{"*82", "*31#"}, privacyCodes...)
	japanCallerIDCodes = []string{JapanPrivacyPrefix, "186"}

	// carrierPrivacyCodes are the digits with which a region's carriers withhold the caller ID.
	carrierPrivacyCodes = map[string]string{
		"AU": "1831", "CA": "1167", "ES": "067", "FR": "3651", "GB": "141", "IE": "141", "JP": JapanPrivacyPrefix, "NZ": "0197", "US": "1167",
	}
)

// CutPrivacyPrefix removes a prefix that withholds or shows the caller ID, and reports whether it withholds
// it. It may precede or follow the prefix for outside lines, which stays.
func CutPrivacyPrefix(input, region, outsidePrefix string) (dialed string, withheld bool) {
	for _, outside := range []string{"", outsidePrefix} {
		for _, code := range callerIDCodes {
			if rest, found := strings.CutPrefix(input, outside+code); found && rest != "" {
				return outside + rest, slices.Contains(privacyCodes, code)
			}
		}
		// Extensions, meeting codes and area codes have the same digits, but no complete number after them.
		for _, code := range japanCallerIDCodes {
			rest, found := strings.CutPrefix(input, outside+code)
			if found && region == "JP" && (isJapaneseDialString(rest) || outside == "" && isJapaneseDialString(strings.TrimPrefix(rest, outsidePrefix))) {
				return outside + rest, code == JapanPrivacyPrefix
			}
		}
	}
	return input, false
}

func isJapaneseDialString(input string) bool {
	_, err := Parse(TrimKeys(input), "JP")
	return err == nil && (strings.HasPrefix(input, "0") || strings.HasPrefix(input, "+"))
}

// RemovePrivacyCode returns a trunk's dial prefix without a code that withholds the caller ID. The same
// digits within a longer number, such as a carrier's account prefix, stay.
func RemovePrivacyCode(prefix, region string) string {
	for _, code := range []string{"*67", "*31*", carrierPrivacyCodes[region]} {
		before, after, found := strings.Cut(prefix, code)
		startsField := len(before) <= 1 || strings.HasSuffix(before, "*") || strings.HasPrefix(code, "*")
		if found && (startsField && after == "" || before == "" && (len(after) == 1 || strings.HasPrefix(code, "*"))) {
			return before + after
		}
	}
	return prefix
}
