package reconfigure

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
)

const (
	mask            = "********"
	destinationsKey = "streaming.destinations"
)

// maskValue hides a secret. An item of a list keeps its name, or else gets its position, so that a
// client can keep some items and remove others.
func maskValue(s config.Setting) any {
	if !s.Secret || s.Value == "" {
		return s.Value
	}
	list, isList := s.Value.([]string)
	if !isList {
		return mask
	}
	separator := map[string]string{destinationsKey: "=", "turn.users": ":"}[s.Key]
	masked := make([]string, len(list))
	for i, item := range list {
		masked[i] = mask + " " + strconv.Itoa(i+1)
		if name, _, found := strings.Cut(item, separator); found && separator != "" {
			masked[i] = name + separator + mask
		}
	}
	return masked
}

// unmaskValue encodes a new value, in which each mask stands for the secret that it hides now.
func unmaskValue(current config.Setting, value any) (json.RawMessage, error) {
	if !current.Secret {
		return json.Marshal(value)
	}
	if value == mask {
		value = current.Value
	}
	masked, _ := maskValue(current).([]string)
	items, _ := value.([]any)
	for i, item := range items {
		if j := slices.IndexFunc(masked, func(m string) bool { return item == m }); j >= 0 {
			items[i], masked[j] = current.Value.([]string)[j], mask
		}
	}
	text, err := json.Marshal(value)
	if strings.Contains(string(text), mask) {
		return nil, errors.New("a masked item matches no stored one; enter its secret again")
	}
	return text, err
}
