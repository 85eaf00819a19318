package setup

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/control/destination"
)

func TestShareThatHangsIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, release := t.TempDir(), make(chan struct{})
		defer close(release)
		p := &plan{state: &state{}, dataDir: t.TempDir()}
		p.appliance.Backup.To = []string{dir}
		for _, err := range []error{awaitShare(dir, func() error { <-release; return nil }), p.checkPaths()} {
			if !errors.Is(err, destination.ErrStalled) || !strings.Contains(err.Error(), "--backup-to") {
				t.Error(err)
			}
		}
	})
}
