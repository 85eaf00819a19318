package relaysetup

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Nextcloud Talk needs the quota of setup, however the relay is installed.
func TestEveryInstallationHasTheSameQuota(t *testing.T) {
	quota := regexp.MustCompile(`(?i)user_allocations\D{1,40}(\d+)`)
	want := quota.FindStringSubmatch(newConfig)[1]
	for _, file := range []string{"deploy/compose/sotto-turn/compose.yaml", "deploy/helm/sotto-turn/values.yaml", "docs/operate/containers.md"} {
		got := quota.FindSubmatch(must.Get(os.ReadFile(filepath.Join(suite.Root(t), file)))(t))
		if got == nil || string(got[1]) != want {
			t.Errorf("%s sets %q, want %s allocations for each user", file, got, want)
		}
	}
}
