package supervisor

import (
	"testing"
)

func TestCanSwitchUser(t *testing.T) {
	for line, want := range map[string]bool{
		"CapEff:\t000001ffffffffff": true, // root
		"CapEff:\t00000000a80425fb": true, // root in a Docker container
		"CapEff:\t0000000000003000": false,
		"CapEff:\t0000000000000000": false,
		"CapInh:\t000001ffffffffff": false,
	} {
		if got := canSwitchUser("Name:\tsotto\n" + line + "\nCapBnd:\t000001ffffffffff\n"); got != want {
			t.Errorf("%s: %v", line, got)
		}
	}
}
