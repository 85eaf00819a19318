package backup_test

import (
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/lab/must"
)

func TestOpenTellsWrongKeyFromDamage(t *testing.T) {
	var foreign strings.Builder
	must.Succeed(t, must.Get(age.Encrypt(&foreign, must.Get(age.GenerateX25519Identity())(t).Recipient()))(t).Close())
	for content, want := range map[string]string{foreign.String(): "does not open", "": "the file is empty"} {
		_, err := backup.Open(strings.NewReader(content), t.TempDir(), must.Get(age.GenerateX25519Identity())(t))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
