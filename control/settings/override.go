package settings

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
)

// ParseOverride returns the TOML value of a text if the key accepts that, and otherwise the text.
func ParseOverride(key, text string) any {
	doc, err := tomledit.Parse([]byte(key + " = " + text))
	defaults, defaultsErr := tomledit.Parse([]byte(config.FormatMasked(config.Default())))
	if err != nil || defaultsErr != nil {
		return text
	}
	if _, isString := defaults.Get(key).(string); isString || defaults.Get(key) == nil {
		return text
	}
	return doc.Get(key)
}
