package upgrade

import (
	"fmt"
	"strings"
	"testing"
)

func TestOutdatedPredecessorIsRefused(t *testing.T) {
	for running, remedy := range map[string]string{"": "version 1.2.0 or earlier is too old", "1.2.0": "upgrade it to 1.3.0 first", "1.3.0": "", "1.4.0": ""} {
		if err := checkPredecessorVersion(running); (err == nil) != (remedy == "") || !strings.Contains(fmt.Sprint(err), remedy) {
			t.Errorf("%q: %v", running, err)
		}
	}
}
