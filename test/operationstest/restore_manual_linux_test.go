package operationstest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"filippo.io/age"

	account "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const withGateway = "[sip]\nenabled = true\nlisten = \"127.0.0.1:0\"\ntls_listen = \"\"\nfirst_port = 0\nlast_port = 0\n"

// lostMachine is what remains of an appliance: its backups, its seal key, and what a user knows.
type lostMachine struct {
	to, document       string // the destination, and the configuration that names it
	backupKey, sealKey string // files
	user               *appliancelab.User
	key                kmswire.Key
	room               string
}

// loseMachine fills an appliance with data and lets it back up to a destination.
func loseMachine(t *testing.T, to, credentialsFile string) *lostMachine {
	t.Helper()
	suite.SkipIfShort(t)
	dir, key := lab.TempDir(t), must.Get(age.GenerateX25519Identity())(t)
	m := &lostMachine{to: to, backupKey: lab.WriteFile(t, "backup-key", key.String()+"\n")}
	m.document = withGateway + fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\ncredentials_file = %q\n", key.Recipient(), to, credentialsFile)
	serveUntil(t, "fill", lab.Config{Services: true, DataDir: dir, TOML: withGateway}, func(t *testing.T, r *appliancelab.Appliance) {
		m.user = r.SignUpAdministrator(t)
		space, err := m.user.Keys.CreateResource(t.Context(), kmswire.NewResource{Count: 1})
		must.Succeed(t, err)
		m.key, err = appliancelab.RetryUnavailable(t.Context(), func() (kmswire.Key, error) { return m.user.Keys.Key(t.Context(), space.Current) })
		must.Succeed(t, err)
		meeting, err := r.Site().CreateMeeting(t.Context())
		must.Succeed(t, err, m.user.Close())
		m.room = meeting.Room
		if code, _, errs := r.RunCtl(t, "sip", "trunks", "set", "carrier", "address=127.0.0.1:9", "networks=127.0.0.1"); code != 0 {
			t.Fatal(errs)
		}
	})
	serveUntil(t, "back up", lab.Config{Services: true, DataDir: dir, TOML: m.document}, func(t *testing.T, _ *appliancelab.Appliance) { awaitBackups(t, dir, to) })
	text, err := os.ReadFile(datadir.KMSSealKey(datadir.KMS(dir)))
	must.Succeed(t, err, os.RemoveAll(dir))
	m.sealKey = lab.WriteFile(t, "seal-key", strings.TrimSpace(string(text))+"\r\n") // as a password manager returns it
	return m
}

func awaitBackups(t *testing.T, dir, to string) {
	t.Helper()
	for _, service := range []string{"core", "kms", "identity", "sip"} {
		must.WaitFor(t, "a verified backup of "+service, func() bool {
			status, _ := regular.Read(datadir.BackupState(datadir.OfService(dir, service)), to)
			if status.Why+status.Doubt != "" {
				t.Fatalf("backup of %s: %+v", service, status)
			}
			return !status.Proved.IsZero()
		})
	}
}

// followManual runs the restore command of docs/reference/backups.md, with this machine's paths and more flags.
func (m *lostMachine) followManual(t *testing.T, dir string, more ...string) (string, error) {
	t.Helper()
	manual, err := os.ReadFile("../../docs/reference/backups.md")
	must.Succeed(t, err)
	_, section, _ := strings.Cut(string(manual), "\n### Restoring without a kit\n")
	command := regexp.MustCompile(`(?m)^ *sotto (restore .*)$`).FindStringSubmatch(strings.ReplaceAll(section, "\\\n", ""))
	if command == nil {
		t.Fatal("the manual has no restore command")
	}
	paths := strings.NewReplacer("/etc/sotto/sotto.toml", lab.WriteFile(t, "sotto.toml", m.document), "/mnt/nas/sotto", m.to, "/safe/backup-key", m.backupKey, "/safe/seal-key", m.sealKey)
	return lab.RunCombined(t, append(strings.Fields(paths.Replace(command[1])), append(more, "-data", dir)...)...)
}

// readBack starts the restored appliance and checks the account, the key, the room and the trunk.
func (m *lostMachine) readBack(t *testing.T, dir string) {
	t.Helper()
	serveUntil(t, "read back", lab.Config{Services: true, DataDir: dir, TOML: withGateway}, func(t *testing.T, r *appliancelab.Appliance) {
		r.AwaitServices(t)
		ctx, e := t.Context(), r.Site()
		domain, roots, err := e.DiscoverIdentity(ctx)
		must.Succeed(t, err)
		channel := &account.Sealed{Domain: domain, Roots: roots, Dial: e.NewDialer("identity", domain)}
		defer channel.Close()
		user, err := account.New(account.Config{Domain: domain, Key: m.user.DeviceKey, HTTP: channel})
		must.Succeed(t, err)
		session, err := user.Resume(ctx, m.user.Session)
		if err != nil || session.User.ID != m.user.Session.User.ID {
			t.Fatalf("account: %+v, %v", session.User, err)
		}
		var service *identitywire.KeyService
		must.WaitFor(t, "the KMS in the bootstrap", func() bool {
			known, err := user.Bootstrap(ctx, session.User.Email)
			service = known.KMS
			return err == nil && service != nil
		})
		keys, err := e.ConnectKMS(service, m.user.DeviceKey, user.KMSToken, user.AnotherKMSToken)
		must.Succeed(t, err)
		defer keys.Close()
		key, err := appliancelab.RetryUnavailable(ctx, func() (kmswire.Key, error) { return keys.Key(ctx, m.key.URI) })
		if err != nil || !key.Material.Equal(m.key.Material) {
			t.Errorf("the key differs: %v", err)
		}
		if status, body := r.Send(t, "POST", r.URL+"/api/v1/meetings/"+m.room+"/token", "{}", "Content-Type", "application/json"); status/100 != 2 {
			t.Errorf("room: %d %s", status, body)
		}
		if _, out, errs := r.RunCtl(t, "sip", "trunks"); !strings.Contains(out, "carrier") {
			t.Errorf("trunks: %s%s", out, errs)
		}
	})
}

func newDestination(t *testing.T) string {
	to := lab.TempDir(t)
	must.Succeed(t, os.Chmod(to, 0o711)) // for the services' users
	return to
}

// AV6, AR4: the manual's steps restore accounts, keys and rooms onto an empty machine.
func TestRestoreByTheManual(t *testing.T) {
	t.Parallel()
	m, dir := loseMachine(t, newDestination(t), ""), filepath.Join(newDestination(t), "data")
	if out, err := m.followManual(t, dir); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	m.readBack(t, dir)
}

func TestRestoreRefusals(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	m, dir := loseMachine(t, newDestination(t), ""), lab.TempDir(t)
	refuse := func(m lostMachine, want string, flags ...string) string {
		t.Helper()
		before, _ := filepath.Glob(dir + "/*.db")
		out, err := m.followManual(t, dir, flags...)
		if after, _ := filepath.Glob(dir + "/*.db"); err == nil || !strings.Contains(out, want) || len(after) != len(before) {
			t.Fatalf("want a refusal with %q that restores nothing: %v: %s", want, err, out)
		}
		return out
	}
	wrong := *m
	wrong.sealKey = lab.WriteFile(t, "other", "sotto-seal-key-1 "+strings.Repeat("a", 52)+"\n")
	refuse(wrong, "does not unseal")
	refuse(*m, "the oldest backup", "-at", "2020-01-01T00:00:00Z")

	files, _ := filepath.Glob(m.to + "/identity/*.age")
	whole, err := os.ReadFile(files[0])
	must.Succeed(t, err, os.Truncate(files[0], int64(len(whole)-1)))
	refuse(*m, "no data was restored")
	must.Succeed(t, os.Remove(files[0]))
	refuse(*m, "no backup under identity/")
	must.Succeed(t, os.WriteFile(files[0], whole, 0o600), os.WriteFile(m.to+"/kms/kms-29990101T000000Z-full.age", nil, 0o600))
	if out, err := m.followManual(t, dir, "-verify"); err != nil || strings.Count(out, "is valid") != 4 || !strings.Contains(out, "dated in the future") {
		t.Fatalf("-verify: %v: %s", err, out)
	}

	// The replacement machine is started before the restore, and backs up its empty state.
	lostAt := time.Now()
	must.WaitFor(t, "a later backup name", func() bool { return time.Since(lostAt) > time.Second })
	serveUntil(t, "premature start", lab.Config{Services: true, DataDir: dir, TOML: m.document}, func(t *testing.T, r *appliancelab.Appliance) {
		awaitBackups(t, dir, m.to)
		if status, _ := r.Send(t, "POST", r.URL+"/api/v1/meetings/"+m.room+"/token", "{}", "Content-Type", "application/json"); status/100 == 2 {
			t.Error("the room exists before the restore")
		}
		refuse(*m, "already serves", "-force", "-at", lostAt.Format(time.RFC3339))
	})
	at := regexp.MustCompile("`--at (\\S+)`").FindStringSubmatch(refuse(*m, "another installation", "-force"))[1]
	refuse(*m, "-force overwrites", "-at", at)
	if out, err := m.followManual(t, dir, "-force", "-at", at); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if kept, _ := filepath.Glob(datadir.KMSSealKey(datadir.KMS(dir)) + ".replaced-*"); len(kept) != 1 {
		t.Errorf("the replaced seal key was not kept: %v", kept)
	}
	m.readBack(t, dir)
}

// In the package's layout, each restored file belongs to the user of its unit.
func TestRestoreIntoPackageLayout(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	suite.RequireRoot(t)
	m, dir := loseMachine(t, newDestination(t), ""), filepath.Join(newDestination(t), "sotto")
	root := datadir.SeparatedRoot(dir)
	owners := map[string]int{dir: 60910, root + "/kms": 60911, root + "/kms-seal": 60911, root + "/identity": 60912, root + "/sip": 60913}
	must.Succeed(t, os.Mkdir(root, 0o755))
	for dir, uid := range owners {
		must.Succeed(t, os.Mkdir(dir, 0o700), os.Chown(dir, uid, uid))
	}
	if out, err := m.followManual(t, dir); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for dir, uid := range owners {
		must.Succeed(t, filepath.Walk(dir, func(name string, info os.FileInfo, err error) error {
			if err == nil && appliancelab.OwnerOf(info) != uid {
				t.Errorf("%s belongs to user %d, want %d", name, appliancelab.OwnerOf(info), uid)
			}
			return err
		}))
	}
	for _, name := range []string{"kms", "kms-seal", "identity", "sip"} { // to run them without systemd
		must.Succeed(t, os.Rename(filepath.Join(root, name), filepath.Join(dir, name)))
	}
	must.Succeed(t, os.Remove(root))
	m.readBack(t, dir)
}

// startSeaweedFS returns the URL of a bucket with Object Lock, and a file with its credentials.
func startSeaweedFS(t *testing.T) (bucket, credentialsFile string) {
	t.Helper()
	weed := suite.RequireTool(t, "weed")
	dir := t.TempDir()
	users := lab.WriteFile(t, "s3.json", `{"identities":[{"name":"sotto","credentials":[{"accessKey":"berlin","secretKey":"secret"}],"actions":["Admin","Read","Write","List"]}]}`)
	args := []string{"server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.config=" + users, "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=64", "-volume.max=32", "-master.telemetry=false"}
	var address string
	var reserved []net.Listener
	for _, flag := range []string{"master.port.grpc", "master.port", "volume.port.grpc", "volume.port", "filer.port.grpc", "filer.port", "s3.port.grpc", "s3.port"} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must.Succeed(t, err)
		reserved, address = append(reserved, l), l.Addr().String()
		args = append(args, fmt.Sprintf("-%s=%d", flag, l.Addr().(*net.TCPAddr).Port))
	}
	for _, l := range reserved {
		must.Succeed(t, l.Close())
	}
	t.Cleanup(lab.StartProcess(t, nil, exec.Command(weed, args...)).Kill) // its shutdown is slow
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4("berlin", "secret", ""), MaxRetries: 1})
	must.Succeed(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for retry := time.Tick(200 * time.Millisecond); ; <-retry {
		if err := client.MakeBucket(ctx, "backups", minio.MakeBucketOptions{ObjectLocking: true}); err == nil || ctx.Err() != nil {
			must.Succeed(t, err)
			break
		}
	}
	mode, days, unit := minio.Compliance, uint(1), minio.Days
	must.Succeed(t, client.SetObjectLockConfig(ctx, "backups", &mode, &days, &unit))
	return "http://" + address + "/backups", lab.WriteFile(t, "bucket", "berlin:secret\n")
}

func TestBackupsInSeaweedFS(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	bucket, credentialsFile := startSeaweedFS(t)
	t.Run("restore", func(t *testing.T) {
		m, dir := loseMachine(t, bucket+"/berlin", credentialsFile), lab.TempDir(t)
		if out, err := m.followManual(t, dir); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		m.readBack(t, dir)
	})

	var stall, unchecked atomic.Bool
	store, err := url.Parse(bucket)
	must.Succeed(t, err)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: store.Scheme, Host: store.Host})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasSuffix(r.URL.Path, ".age"):
		case r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "":
			unchecked.Store(true)
		case r.Method == http.MethodGet && stall.Load():
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			w.Header().Set("Content-Length", "100000")
			_, _ = w.Write([]byte("age-encryption.org/v1\n"))
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()

	t.Run("multipart upload", func(t *testing.T) {
		destination, err := place.NewBucket(proxy.URL+"/backups/large", "berlin:secret", nil)
		must.Succeed(t, err)
		content := strings.Repeat("0123456789", 2<<20)
		file, err := os.Open(lab.WriteFile(t, "large", content))
		must.Succeed(t, err)
		defer file.Close()
		must.Succeed(t, destination.Put(t.Context(), "large.age", file))
		body, err := destination.Get(t.Context(), "large.age")
		must.Succeed(t, err)
		defer body.Close()
		if got, err := io.ReadAll(body); err != nil || string(got) != content {
			t.Errorf("downloaded %d of %d bytes: %v", len(got), len(content), err)
		}
	})
	t.Run("stalled download", func(t *testing.T) {
		stall.Store(true)
		dir, to := datadir.Identity(lab.TempDir(t)), proxy.URL+"/backups/stalled"
		service := lab.StartProcess(t, nil, lab.Command(t, "identity", "serve", "-data", dir, "-domain", "example.org",
			"-backup-key", must.Get(age.GenerateX25519Identity())(t).Recipient().String(), "-backup-to", to, "-backup-credentials", credentialsFile, "-backup-every", "2s"))
		service.AwaitOutput(t, "no response within 5s")
		stall.Store(false)
		service.AwaitOutput(t, "backup verified by a test restore")
	})
	if unchecked.Load() {
		t.Error("an upload had no checksum")
	}
}
