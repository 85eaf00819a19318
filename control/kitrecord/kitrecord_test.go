package kitrecord

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestChangesOutdateTheKit(t *testing.T) {
	const bucket = "https://s3.example.net/sotto"
	dir, key := t.TempDir(), must.Get(age.GenerateX25519Identity())(t)
	public := key.Recipient().String()
	for _, c := range []struct{ inKit, to, keys, credentials, want string }{
		{"/a", "/b /a", "other " + public, "", "<nil>"},
		{bucket, "/a " + bucket, public, "id:secret", "<nil>"},
		{"/a", "/b", public, "", "destination /b"},
		{"/a", "/a " + bucket, public, "id:secret", "destination " + bucket},
		{bucket, bucket, public, "id:new", "earlier credentials"},
		{"/a", "/a", "other", "", "cannot decrypt"},
	} {
		must.Succeed(t, Write(dir, recoverykit.Kit{Destination: c.inKit, Credentials: "id:secret", BackupKey: key.String()}, "", false))
		err := Check(dir, config.Backup{To: strings.Fields(c.to), Keys: strings.Fields(c.keys), BucketCredentials: c.credentials})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestExposedKitsAreRemembered(t *testing.T) {
	dir := t.TempDir()
	write := func(exposed bool) string {
		key := must.Get(age.GenerateX25519Identity())(t)
		must.Succeed(t, Write(dir, recoverykit.Kit{BackupKey: key.String()}, "", exposed))
		return key.Recipient().String()
	}
	if write(false); len(ListExposed(dir)) > 0 {
		t.Errorf("a new kit is exposed: %q", ListExposed(dir))
	}
	must.Succeed(t, os.WriteFile(filepath.Join(dir, fileName), []byte(`{"recipient":"of version 1.1.0"}`), 0o600))
	want := []string{"of version 1.1.0", write(true)}
	if write(false); !slices.Equal(ListExposed(dir), want) {
		t.Errorf("got %q, want %q", ListExposed(dir), want)
	}
	for range maxExposed {
		want = append(want, write(true))
	}
	if got := ListExposed(dir); !slices.Equal(got, want[2:]) {
		t.Errorf("got %q, want the newest %d", got, maxExposed)
	}
}
