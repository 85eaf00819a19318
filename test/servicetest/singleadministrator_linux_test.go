package servicetest

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var ageRotationPeriod = keyring.Domain.Query(`UPDATE kr_rotation SET since = 1`)

// One person decides with the recovery kit, also after a scheduled rotation of the master keys (FI6).
// A connector's missing key file is an error, and registering it again names
// the remedy.
func TestSingleAdministratorWithRecoveryKit(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	l.start()
	defer l.stop()
	alice := l.newClient("u_alice", l.dialSocket)
	l.awaitReady(alice)
	space := must.Get(alice.CreateResource(t.Context(), wire.NewResource{Count: 1}))(t)
	credential := l.expectOps(0, "can, alone", "officers", "add", "ada", "--single-administrator")
	kit := "--officer-file=" + lab.WriteFile(t, "kit", string(recoverykit.Kit{SealKey: "seal", OfficerKey: credential}.Encode()))
	l.expectOps(0, `"singleAdministrator": true`, "state")

	key := filepath.Join(t.TempDir(), "service.key")
	l.expectOps(1, "does not exist", "services", "add", "recorder", "--type=recorder", "--key-file", key, kit)
	l.expectOps(1, "does not exist", "services", "add", "search", "--type=index", "--key-file", filepath.Join(key, "missing"), kit)
	l.expectOps(0, "is approved", "services", "add", "recorder", "--type=recorder", "--key-file", key, "--create-key", kit)
	l.expectOps(1, "sotto kms services remove recorder", "services", "add", "recorder", "--type=recorder", "--key-file", key, kit)

	awaitState := func(part string, count int) {
		must.WaitFor(t, part, func() bool { return strings.Count(l.expectOps(0, "", "state"), part) == count })
	}
	awaitState("nextRotation", 1)
	l.stop()
	database := must.Get(store.Open(t.Context(), store.Config{Database: filepath.Join(l.data, "kms.db"), Domains: keyring.Domains()}))(t)
	must.Succeed(t, errors.Join(database.Update(t.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(ageRotationPeriod)
		return err
	}), database.Close()))
	l.start()
	l.awaitReady(alice)
	awaitState(`"version": 2`, 2)

	key += "2"
	l.expectOps(0, "creating a new key", "services", "add", "search", "--type=index", "--key-file", key, kit)
	l.expectOps(0, "now have", "consent", "index", "on", kit)
	must.Get(fetchKey(t, l.newServiceClient("search", "index", key), space.Current))(t)
	l.expectOps(0, "ko_", "officers", "require-two", "otto", kit)
	l.expectOps(0, "another officer", "consent", "dlp", "on", kit)
	l.expectOps(1, "only with the first officer", "officers", "add", "eve", "--single-administrator", kit)
}

// A user who reached a secondary KMS directly would bypass the confirmation of sign-ins.
func TestSecondaryKMSRefusesUsers(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	primary := known.Config{Dir: t.TempDir(), Domain: l.domain}
	must.Get(known.Load(primary))(t)
	l.flags = []string{"--primary-roots", known.CertificateFile(primary.Dir)}
	l.start()
	defer l.stop()
	l.process.AwaitOutput(t, "Serving")
	if err := l.newClient("u_alice", l.dialSocket).Ping(t.Context()); !errors.Is(err, errUnauthorized) {
		t.Errorf("got %v, want 401", err)
	}
}
