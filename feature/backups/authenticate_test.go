package backups

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestPartsAreAuthenticated(t *testing.T) {
	seed, other, identity := generateSigningSeed(), generateSigningSeed(), must.Get(age.GenerateX25519Identity())(t)
	signers := []signer{{"n1", seed.listPublicKeys()}}
	single, cluster := &trustList{Signers: signers}, &trustList{Signers: signers, Shared: true}
	sawPart := func(second int) *trustList {
		last := signedPart{File: backup.Name{Of: "identity", Made: atSecond(second)}.String()}
		return &trustList{Signers: signers, Signed: map[string]signedPart{"identity": last}}
	}
	coreKey := deriveSigningKey(other, "core")
	withCore := &trustList{Signers: signers, Signed: map[string]signedPart{"core": {Key: formatPublicKey(coreKey)}}}
	type keys []ed25519.PrivateKey // one backup for each, a second apart
	const refused = "no data was restored"
	for name, c := range map[string]struct {
		service, node string
		keys          keys
		trust         *trustList
		admitted      int
		want          string
	}{
		"signed":                  {"content", "", keys{seed.deriveKey("content")}, single, 1, "is authenticated"},
		"unsigned":                {"content", "", keys{nil}, single, 0, refused},
		"unknown key":             {"content", "n1", keys{other.deriveKey("content")}, cluster, 0, refused},
		"another service's key":   {"content", "", keys{seed.deriveKey("sip")}, single, 0, refused},
		"invented node":           {"content", "n2", keys{nil}, single, 0, refused},
		"node without a KMS":      {"content", "n2", keys{other.deriveKey("content")}, cluster, 0, "--node"},
		"earlier release":         {"identity", "", keys{nil}, nil, 1, "cannot authenticate"},
		"rolling upgrade":         {"identity", "", keys{nil}, cluster, 1, "cannot authenticate"},
		"downgrade":               {"identity", "", keys{nil}, sawPart(0), 0, refused},
		"planted later":           {"identity", "", keys{seed.deriveKey("identity"), nil}, sawPart(0), 1, "40Z-full.age is authenticated"},
		"both forged":             {"identity", "", keys{nil, nil}, sawPart(0), 0, refused},
		"signed appliance":        {"core", "", keys{coreKey}, withCore, 1, "is authenticated"},
		"forged appliance":        {"core", "", keys{seed.deriveKey("identity")}, withCore, 0, refused},
		"kit requires signatures": {"identity", "", keys{nil}, cluster, 0, refused},
		"replacement machine":     {"content", "n1", keys{seed.deriveKey("content"), other.deriveKey("content")}, cluster, 1, "40Z-full.age is authenticated"},
		"replay":                  {"identity", "", keys{seed.deriveKey("identity")}, sawPart(5), 1, "removed or replaced"},
	} {
		t.Run(name, func(t *testing.T) {
			from, target := t.TempDir(), Target{Name: c.service}
			if c.service != "content" {
				target.Store.Domains = []*store.Domain{sharedstate.Domain}
			}
			dir := filepath.Join(from, target.locateBackups(c.node))
			for i, key := range c.keys {
				var part bytes.Buffer
				must.Get(backup.Write(t.Context(), &part, backup.Source{Now: atSecond(i), SigningKey: key}, identity.Recipient()))(t)
				file := filepath.Join(dir, backup.Name{Of: c.service, Made: atSecond(i)}.String())
				must.Succeed(t, os.MkdirAll(dir, 0o700), os.WriteFile(file, part.Bytes(), 0o600))
			}
			var out strings.Builder
			r := &restorer{
				cfg: RestoreConfig{From: from, Verify: true, SealKey: "checked"}, out: &out, identities: []age.Identity{identity},
				trust: c.trust, trustTime: atSecond(10), set: inventory{Node: c.node}, window: window{kms: atSecond(10)},
			}
			if r.cfg.kit.Signed = name == "kit requires signatures"; name == "replacement machine" {
				r.trustTime, r.window = atSecond(0), window{} // as with --node
			}
			job := r.planJob(t.Context(), target, must.Get(r.openNodeCatalogs(t.Context(), target))(t)[0])
			err := r.stageJobs(t.Context(), []*restoreJob{job})
			if got := fmt.Sprint(&out, err); len(r.jobs) != c.admitted || (err != nil) != (c.want == refused) || !strings.Contains(got, c.want) {
				t.Errorf("admitted %d parts: %s", len(r.jobs), got)
			}
			if name == "replay" && r.defects == 0 {
				t.Error("a verification would pass without the removed part")
			}
			for _, j := range r.jobs {
				must.Succeed(t, j.close())
			}
		})
	}
}

func TestKMSUnitTakesNoKeyFromTheAppliance(t *testing.T) {
	suite.RequireRoot(t)
	r := signerRegistry{DataDir: filepath.Join(t.TempDir(), "data")}
	statuses := datadir.BackupState(filepath.Join(datadir.SeparatedRoot(r.DataDir), "identity-public"))
	must.Succeed(t, os.MkdirAll(statuses, 0o755), os.MkdirAll(datadir.Published(r.DataDir, "core"), 0o755),
		regular.Write(statuses, "to", regular.Status{Signer: "honest"}))
	for to, want := range map[string]string{"to": "honest", "added": ""} {
		planted := order{To: to, Last: map[string]signedPart{"identity": {Key: "planted"}}}
		if last, signs := r.readLastPart("identity", planted); last.Key != want || !signs {
			t.Errorf("%s: key %q, signs %t", to, last.Key, signs)
		}
	}
}
