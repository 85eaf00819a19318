package upgrade

import (
	"maps"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestUpgradeOpensNoNewTURNPort(t *testing.T) {
	listFixed := func(line string) map[string]string {
		return listFixedSettings(must.Get(config.Load("sotto.toml", []byte("[turn]\n"+line)))(t))
	}
	for line, isFixed := range map[string]bool{
		`additional_listen = [":3479"]`:     true,
		`additional_tls_listen = [":5350"]`: true,
		`nat_discovery_port = 3480`:         true,
		`disable_transports = ["dtls"]`:     true,
		`additional_listen = []`:            false,
		`allocations = 5`:                   false,
	} {
		if maps.Equal(listFixed(""), listFixed(line)) == isFixed {
			t.Errorf("%s: want a refusal: %t", line, isFixed)
		}
	}
}
