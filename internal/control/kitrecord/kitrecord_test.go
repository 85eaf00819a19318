package kitrecord

import (
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/lab/must"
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
		must.Succeed(t, Write(dir, recoverykit.Kit{Destination: c.inKit, Credentials: "id:secret", BackupKey: key.String()}))
		err := Check(dir, config.Backup{To: strings.Fields(c.to), Keys: strings.Fields(c.keys), BucketCredentials: c.credentials})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
