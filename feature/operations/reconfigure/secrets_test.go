package reconfigure

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
)

func TestMaskedItemsKeepTheirSecrets(t *testing.T) {
	users := config.Setting{Key: "turn.users", Secret: true, Value: []string{"ann:one", "bob:two"}}
	secrets := config.Setting{Key: "turn.secrets", Secret: true, Value: []string{"one:1", "two=2"}}
	masked := slices.Concat(maskValue(users).([]string), maskValue(secrets).([]string))
	if !slices.Equal(masked, []string{"ann:********", "bob:********", "******** 1", "******** 2"}) {
		t.Errorf("masked as %q", masked)
	}
	for _, c := range []struct {
		setting config.Setting
		value   any
		want    string // empty: refused
	}{
		{users, []any{"bob:********", "eve:three"}, `["bob:two","eve:three"]`},
		{users, []any{"eve:********"}, ""},
		{users, []any{[]any{}}, "[[]]"},
		{secrets, []any{"******** 2"}, `["two=2"]`},
		{config.Setting{Secret: true, Value: "id:key"}, mask, `"id:key"`},
	} {
		if got, err := unmaskValue(c.setting, c.value); string(got) != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%v: got %s, %v", c.value, got, err)
		}
	}
}
