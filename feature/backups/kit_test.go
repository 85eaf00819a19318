package backups

import (
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestKitNeedsACredentialInTheOfficerFile(t *testing.T) {
	key := must.Get(age.GenerateX25519Identity())(t)
	keyFile, officerFile := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "officer")
	var node Node
	node.Config.Backup.Keys = []string{key.Recipient().String()}
	must.Succeed(t, os.WriteFile(keyFile, []byte(key.String()), 0o600))
	for content, want := range map[string]string{"": "", "\n": "", key.String(): "", "ko_abc\n": "ko_abc"} {
		must.Succeed(t, os.WriteFile(officerFile, []byte(content), 0o600))
		if kit, err := node.BuildKit(keyFile, officerFile); (err == nil) != (want != "") || err == nil && kit.OfficerKey != want {
			t.Errorf("with %q: officer %q, error %v", content, kit.OfficerKey, err)
		}
	}
}
