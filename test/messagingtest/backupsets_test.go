package messagingtest

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	withEveryService = `
[sip]
enabled = true
listen = "127.0.0.1:0"
tls_listen = ""
first_port = 0
last_port = 0
[recording]
enabled = true
connector = true
[captions]
connector = true
[streaming]
destinations = ["tube=rtmp://127.0.0.1:9/live/"]
`
	finishedRecording = "recordings/20260301T120000Z-aaaaaaaaaaaaaaaa"
	deletedRecording  = "recordings/20260301T130000Z-bbbbbbbbbbbbbbbb"
)

// backedUpLab is an appliance with scheduled backups, and its recovery kit.
type backedUpLab struct {
	*messaginglab.Lab
	t   *testing.T
	kit string // file
}

func createDestination(t *testing.T) string {
	dir := lab.TempDir(t)
	must.Succeed(t, os.Chmod(dir, 0o711)) // for the services' users
	return dir
}

// startWithBackups appends toml to the [backup] section.
func startWithBackups(t *testing.T, to, toml string) backedUpLab {
	key, public := writeBackupKey(t)
	l := backedUpLab{t: t, Lab: messaginglab.Start(t, fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\n%s", public, to, toml))}
	kit := must.Get(l.Node.Run(must.Context(t), "recovery-kit", "--key-file", key, "--config", l.ConfigFile))(t)
	l.kit = lab.WriteFile(t, "kit.txt", "\ufeff"+strings.ReplaceAll(kit, "\n", "\r\n"))
	return l
}

// expect runs a command line, and checks its success and parts of its output.
func (l backedUpLab) expect(success bool, command string, parts ...string) {
	l.t.Helper()
	out, err := l.Run(must.Context(l.t), append(strings.Fields(command), "--config", l.ConfigFile)...)
	if (err == nil) != success || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(out, part) }) {
		l.t.Fatalf("sotto %s: %v; want success %t and %q in:\n%s", command, err, success, parts, out)
	}
}

func (l backedUpLab) destroy() {
	must.Succeed(l.t, l.Stop(), os.RemoveAll(l.DataDir), os.Remove(l.ConfigFile))
}

func (l backedUpLab) addRecording(name string) {
	dir := filepath.Join(l.DataDir, name)
	must.Succeed(l.t, os.MkdirAll(dir, 0o700), os.WriteFile(dir+"/audio.ogg", randomBytes(200_000), 0o600),
		os.WriteFile(dir+"/manifest.json", []byte(`{"state":"finished"}`), 0o600))
}

// rememberFiles returns a function that checks that files of the data directory are unchanged.
func (l backedUpLab) rememberFiles(names ...string) (check func()) {
	contents := map[string][]byte{}
	for _, name := range names {
		must.Eventually(l.t, func() (err error) {
			contents[name], err = os.ReadFile(filepath.Join(l.DataDir, name))
			return err
		})
	}
	return func() {
		for name, want := range contents {
			if got, err := os.ReadFile(filepath.Join(l.DataDir, name)); !bytes.Equal(got, want) {
				l.t.Errorf("%s differs after the restore: %v", name, err)
			}
		}
	}
}

// AV6: the kit and one command bring back the configuration,
// search, DLP with its provider, the connectors' keys and the recordings that were not deleted.
func TestKitRestoresEveryService(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Run("directory", func(t *testing.T) { checkKitRestore(t, createDestination(t), "") })
	t.Run("bucket", func(t *testing.T) {
		credentials := lab.WriteFile(t, "bucket", s3test.Credentials)
		checkKitRestore(t, s3test.Start(t).URL+"/backups", fmt.Sprintf("credentials_file = %q\n", credentials), credentials+`", which is not in the backup`)
	})
}

func checkKitRestore(t *testing.T, to, toml string, warnings ...string) {
	l := startWithBackups(t, to, toml+"recordings = true"+withEveryService)
	officer := must.Get(l.SignUp(must.Context(t), "Carol", "compliance"))(t)
	addDLPProvider(t, l.Lab, "acme", "vexmoor")
	must.Succeed(t, l.ConfigureService(must.Context(t), "assistant", "model=small"))
	must.Succeed(t, l.EnableService(must.Context(t), "search"), l.EnableService(must.Context(t), "dlp"))
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	send(t, space, "quarterly figures")
	l.addRecording(finishedRecording)
	l.addRecording(deletedRecording)
	checkFiles := l.rememberFiles("recorder/service.key", "streaming/service.key", "captions/service.key", "sip/service.key", finishedRecording+"/audio.ogg")
	l.expect(true, "backup")
	must.Succeed(t, os.RemoveAll(filepath.Join(l.DataDir, deletedRecording)))
	l.expect(true, "backup", "is complete", "content-", "recorder-", "streaming-", "captions-", "sip-", "recordings-")
	l.expect(false, "restore --force --kit "+l.kit, "stop it first")

	var usage adminops.BackupDestinationList
	_, body, failure := l.Request(t.Context(), http.MethodGet, "/admin/v1/backups/destinations", nil)
	if must.Succeed(t, failure, json.Unmarshal(body, &usage)); usage.Destinations[0].UsedBytes < 400_000 {
		t.Errorf("the used space omits the recordings: %s", body)
	}
	l.destroy()
	warnings = append(warnings, "Members who were removed", "rooms that were closed since then work again", "1 of 1 directories", "is authenticated")
	l.expect(true, "restore --verify --kit "+l.kit, warnings...)
	l.expect(true, "restore --kit "+l.kit, warnings...)
	must.Succeed(t, l.Restart(must.Context(t)))
	checkFiles()
	l.expect(true, "kms settings list", "model=small")
	awaitHits(t, l.Admin, "quarterly", "quarterly figures")
	send(t, space, "project vexmoor")
	must.WaitFor(t, "a DLP alert", func() bool {
		alerts, _ := officer.Compliance().Alerts(must.Context(t), "")
		return len(alerts) == 1
	})
}

// A conversation that is newer than the KMS's last backup is not restored without
// its keys. A service whose backups fail stops none of the others.
func TestRestoreSelectsConsistentSet(t *testing.T) {
	suite.Require(t, suite.Operations)
	to := createDestination(t)
	l := startWithBackups(t, to, "")
	alice := must.Get(l.SignUp(must.Context(t), "Alice"))(t)
	backUpWithout := func(service, other string) {
		dir := filepath.Join(to, service)
		must.Succeed(t, os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600))
		l.expect(false, "backup", "is incomplete", "not a directory", other+"-")
		must.Succeed(t, os.Remove(dir), os.Rename(dir+".away", dir))
	}
	l.expect(true, "backup")
	backUpWithout("identity", "kms")
	send(t, must.Get(alice.OpenDirect(must.Context(t), l.Admin.Account()))(t), "lost")
	backUpWithout("kms", "identity")

	l.destroy()
	l.expect(true, "restore --kit "+l.kit, "would lack their keys")
	must.Succeed(t, l.Restart(must.Context(t)))
	space := must.Get(must.Get(l.SignIn(must.Context(t), "Alice"))(t).OpenDirect(must.Context(t), l.Admin.Account()))(t)
	if send(t, space, "again"); !slices.Equal(readTexts(t, space), []string{"again"}) {
		t.Errorf("messages: %q", readTexts(t, space))
	}
}

// AV6: one command backs up everything, and a verification names what is missing.
func TestManualSetCoversEveryService(t *testing.T) {
	t.Parallel()
	l, set := startWithBackups(t, "/nonexistent", "recordings = true"+withEveryService), t.TempDir()
	token := filepath.Join(filepath.Dir(l.ConfigFile), "content-token")
	must.Succeed(t, os.WriteFile(token, []byte("a token of sixteen characters"), 0o600), l.Configure(fmt.Sprintf("messaging.content_token_file = %q", token)))
	l.addRecording(finishedRecording)
	checkFiles := l.rememberFiles("recorder/service.key", "streaming/service.key", "captions/service.key", "sip/service.key", "sip/secret-key", "kms-seal/key",
		finishedRecording+"/audio.ogg", must.Get(filepath.Rel(l.DataDir, token))(t))
	l.expect(true, "kms rotate root") // the kit stays valid
	l.expect(true, "kms rotate organisation")
	l.expect(true, "backup --directory "+set)
	l.expect(false, "backup --directory "+set, "not empty")
	l.destroy()
	must.Succeed(t, os.Remove(token))

	// The configuration is installed only from a backup that the seal key authenticates.
	kit := must.Get(recoverykit.ReadFile(l.kit))(t)
	for want, key := range map[string]string{"cannot be authenticated": "", "does not unseal": string(sealkey.Generate())} {
		kit.SealKey = key
		l.expect(false, "restore --from "+set+" --kit "+lab.WriteFile(t, "kit", string(kit.Encode())), want)
	}
	l.expect(false, "restore --kit "+l.kit, "mount or copy the backups")
	restore := "restore --from " + set + " --kit " + l.kit
	l.expect(true, restore+" --extract-config "+set+"/review", "review/sotto.toml", "review/content-token")
	l.expect(true, restore, l.ConfigFile+": restored", "core.age is authenticated", "identity.age is authenticated", "recorder.age is authenticated")
	checkFiles()
	l.expect(false, "restore --force --key-file "+l.kit+" --from "+set+"/recorder.age", `a backup of "recorder"`)
	must.Succeed(t, os.Remove(set+"/sip.age"), os.Remove(set+"/recorder.age"), os.RemoveAll(set+"/recordings"))
	l.expect(false, restore+" --verify", `no backup of "sip"`, `no backup of "recorder"`, "is missing from the backup")
}

// Whoever can write to the destination and knows the recipients cannot supply a service's part.
func TestRestoreRefusesForgedPart(t *testing.T) {
	suite.Require(t, suite.Operations)
	to := createDestination(t)
	l := startWithBackups(t, to, "")
	l.expect(true, "backup")
	must.Succeed(t, l.Stop(), os.Remove(l.DataDir+"/backup-signing-seed"))
	unsigned := filepath.Join(t.TempDir(), "identity.age")
	l.expect(true, "identity backup --key-file "+l.kit+" --output "+unsigned)
	l.expect(true, "restore --verify --kit "+l.kit, "is authenticated")
	for _, file := range must.Get(filepath.Glob(to + "/identity/*.age"))(t) {
		must.Succeed(t, os.WriteFile(file, must.Get(os.ReadFile(unsigned))(t), 0o600))
	}
	must.Succeed(t, os.RemoveAll(l.DataDir))
	l.expect(false, "restore --kit "+l.kit, "identity/identity-", "may be forged")
	if restored := must.Get(filepath.Glob(l.DataDir + "/*/*.db"))(t); len(restored) > 0 {
		t.Errorf("restored %q", restored)
	}
}

// The KMS's part authenticates the appliance's, and shows that it was removed. Errors name the earlier set.
func TestRestoreChecksTheAppliancePart(t *testing.T) {
	suite.Require(t, suite.Operations)
	to := createDestination(t)
	l := startWithBackups(t, to, "")
	l.expect(true, "backup")
	l.expect(true, "backup")
	must.Succeed(t, l.Stop(), os.Remove(l.DataDir+"/seed"))
	findNewest := func(service string) string {
		return slices.Max(must.Get(filepath.Glob(to + "/" + service + "/*.age"))(t))
	}
	verify, core, kms := "restore --verify --kit "+l.kit, findNewest("core"), findNewest("kms")
	l.expect(true, verify, filepath.Base(core)+" is authenticated")

	name, _ := backup.ParseName(kms)
	planted := to + "/core/" + backup.Name{Of: "core", Made: name.Made}.String()
	name.Made = name.Made.Add(time.Minute)
	renamed := to + "/kms/" + name.String()
	must.Succeed(t, os.Rename(kms, renamed))
	l.expect(false, verify, "was renamed")
	must.Succeed(t, os.Rename(renamed, kms))
	l.expect(true, "backup --key-file "+l.kit+" --output "+planted)
	l.expect(false, verify, "may be forged", filepath.Base(core)+" is authenticated")
	must.Succeed(t, os.Rename(planted, core))

	name, _ = backup.ParseName(core)
	earlier := "--at " + name.Made.Add(-time.Second).Format(time.RFC3339)
	l.destroy()
	l.expect(false, "restore --allow-unauthenticated --kit "+l.kit, "may be forged", earlier)
	must.Succeed(t, os.Truncate(core, 1000))
	l.expect(false, verify, earlier)
	must.Succeed(t, os.Remove(core))
	l.expect(false, verify, filepath.Base(core)+", which was removed")
	l.expect(true, verify+" "+earlier)
	must.Succeed(t, os.Remove(slices.Min(must.Get(filepath.Glob(to+"/kms/*.age"))(t))))
	l.expect(false, verify, "needs its full backup", "another copy")
}

// A version that runs on the databases of a failed upgrade writes sets that it can restore.
func TestBackupsAfterRollback(t *testing.T) {
	suite.Require(t, suite.Operations)
	l := startWithBackups(t, createDestination(t), "")
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	send(t, space, "kept")
	for file, table := range map[string]string{"core.db": "msg_message", "kms/kms.db": "seal_root", "identity/identity.db": "id_account"} {
		db := must.Get(sql.Open("sqlite", filepath.Join(l.DataDir, file)+"?_pragma=busy_timeout(5000)"))(t)
		_, err := db.ExecContext(t.Context(), "ALTER TABLE "+table+` ADD COLUMN later TEXT NOT NULL DEFAULT '';
			CREATE TABLE later (id BIGINT PRIMARY KEY); INSERT INTO later VALUES (1);
			INSERT INTO schema_store (version_id, is_applied) VALUES (9999, TRUE)`)
		must.Succeed(t, err, db.Close())
	}
	l.expect(true, "backup", "is complete")
	l.destroy()
	l.expect(true, "restore --kit "+l.kit, "a later version had migrated")
	must.Succeed(t, l.Restart(must.Context(t)))
	must.Eventually(t, func() error { _, err := l.Admin.CreateGroup(must.Context(t), messaging.Group{}); return err })
	if texts := readTexts(t, space); !slices.Equal(texts, []string{"kept"}) {
		t.Errorf("messages: %q", texts)
	}
}

// Backups begin without a restart or a request.
func TestBackupsBeginWhenTheDirectoryAppears(t *testing.T) {
	suite.Require(t, suite.Operations)
	to := filepath.Join(createDestination(t), "late")
	l := startWithBackups(t, to, "")
	awaitSet := func(state string) {
		must.WaitFor(t, "a set that is "+state, func() bool {
			var list adminops.BackupStatusList
			_, body, err := l.Request(t.Context(), http.MethodGet, "/admin/v1/backups", nil)
			return err == nil && json.Unmarshal(body, &list) == nil && len(list.Sets) > 0 && list.Sets[0].State == state
		})
	}
	awaitSet(adminops.BackupIncomplete)
	l.expect(true, "ctl backups", "create or mount it")
	must.Succeed(t, os.Mkdir(to, 0o755))
	awaitSet(adminops.BackupComplete)
	l.expect(true, "restore --verify --kit "+l.kit)
}

func TestBackupNamesSeparateKMS(t *testing.T) {
	suite.Require(t, suite.Operations)
	l := startWithBackups(t, createDestination(t), "")
	must.Succeed(t, l.Stop(), l.Configure(fmt.Sprintf("kms.pilot_stage = 'everyone'\nkms.pilot_token_file = %q\nkms.pilot_roots_file = %q",
		lab.WriteFile(t, "token", "a token of sixteen characters"), l.DataDir+"/kms-certificate.pem")))
	l.expect(true, "backup --directory "+t.TempDir(), "lack the new KMS")
}
