package dialplan

import "strings"

// JapanPrivacyPrefix withholds the caller ID in Japan.
const JapanPrivacyPrefix = "184"

// privacyCodes withhold the caller ID in North America and on mobile phones. They are valid in all regions.
var privacyCodes = []string{"*67", "#31#"}

// CutPrivacyPrefix removes a prefix that withholds the caller ID, and reports whether there was one. It
// may precede or follow the prefix for outside lines, which stays.
func CutPrivacyPrefix(input, region, outsidePrefix string) (dialed string, withheld bool) {
	for _, outside := range []string{"", outsidePrefix} {
		for _, code := range privacyCodes {
			if rest, found := strings.CutPrefix(input, outside+code); found && rest != "" {
				return outside + rest, true
			}
		}
		// Extensions, meeting codes and the area code 0184 have the same digits, but no national number after them.
		if rest, found := strings.CutPrefix(input, outside+JapanPrivacyPrefix); found && region == "JP" && strings.HasPrefix(rest, "0") {
			if _, err := Parse(TrimKeys(rest), region); err == nil {
				return outside + rest, true
			}
		}
	}
	return input, false
}
