package turnserver

import (
	"maps"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
)

func TestRelaysCompareAllCommonSettings(t *testing.T) {
	for _, c := range []struct {
		edit func(*config.TURN)
		want []string
	}{
		{func(c *config.TURN) { c.UserBytes, c.TotalBytes = 1, 1 }, []string{"turn.total_bytes_per_second", "turn.user_bytes_per_second"}},
		{func(c *config.TURN) { c.Realms[0].UserBytes = 1 }, []string{"turn.realms.other.user_bytes_per_second"}},
		{func(c *config.TURN) { c.DisableTransports = []string{"tls"} }, []string{"turn.disable_transports"}},
		{func(c *config.TURN) { c.TLSListen = "" }, []string{"turn.tls_listen"}},
		{func(c *config.TURN) { c.Listen, c.Engine, c.Allocations = "198.18.0.2:3478", "batch", 7 }, nil},
		{func(c *config.TURN) { c.Secrets, c.Realms[0].Users = []string{"secret"}, []string{"a:b"} }, nil},
		{func(c *config.TURN) { slices.Reverse(c.DenyPeers) }, nil},
	} {
		cfg := config.TURN{Listen: ":3478", TLSListen: ":5349", DenyPeers: []string{"10.0.0.0/8", "198.18.0.0/15"}, Realms: []config.Realm{{Name: "other"}}}
		before := listCommonSettings(cfg)
		c.edit(&cfg)
		changed := listCommonSettings(cfg)
		maps.DeleteFunc(changed, func(key, value string) bool { old, ok := before[key]; return !ok || old == value })
		if got := slices.Sorted(maps.Keys(changed)); !slices.Equal(got, c.want) {
			t.Errorf("the keys %q differ, want %q", got, c.want)
		}
	}
}
