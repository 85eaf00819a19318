package operationstest

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/pgserver"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// expectedFault is what /readyz, doctor, the log and the metric must say about a fault.
type expectedFault struct {
	kind, subject, found, remedy string
	status                       int // of /readyz
}

func (f expectedFault) await(t *testing.T, r *appliancelab.Appliance) {
	t.Helper()
	var status int
	var body string
	must.WaitFor(t, f.kind+" in /readyz", func() bool {
		status, body = r.Send(t, "GET", r.AdminURL+"/readyz", "")
		return strings.Contains(body, "fault "+f.kind+": "+f.subject+": ")
	})
	if status != f.status || strings.HasPrefix(body, "ok") || !strings.Contains(body, f.found) || !strings.Contains(body, f.remedy) {
		t.Errorf("/readyz: %d %s", status, body)
	}
	if status, _ := r.Send(t, "GET", r.AdminURL+"/readyz?strict", ""); status != http.StatusServiceUnavailable {
		t.Errorf("/readyz?strict: %d", status)
	}
	if _, metrics := r.Send(t, "GET", r.AdminURL+"/metrics", ""); !strings.Contains(metrics, `sotto_fault{fault="`+f.kind+`"} 1`) {
		t.Errorf("sotto_fault does not report %s", f.kind)
	}
	r.AwaitLog(t, "fault="+f.kind+" subject="+f.subject)
	r.AwaitLog(t, f.remedy)
	var lines []doctor.Line
	code, out, _ := lab.Run(t, "doctor", "-json", "-config", r.ConfigFile, "-data", r.DataDir)
	must.Succeed(t, json.Unmarshal([]byte(out), &lines))
	if code != 1 || !slices.ContainsFunc(lines, func(l doctor.Line) bool {
		return l.Check == f.subject && l.Status == doctor.Fail && strings.Contains(l.Found, f.found) && strings.Contains(l.Do, f.remedy)
	}) {
		t.Errorf("doctor exits with %d:\n%s", code, doctor.Print(lines))
	}
}

func awaitRecovery(t *testing.T, r *appliancelab.Appliance) {
	t.Helper()
	must.WaitFor(t, "the end of the fault", func() bool {
		status, body := r.Send(t, "GET", r.AdminURL+"/readyz?strict", "")
		return status == http.StatusOK && strings.HasPrefix(body, "ok") && !strings.Contains(body, "not ready")
	})
	r.AwaitLog(t, "fault cleared")
}

// serveUntil runs an appliance for the duration of a subtest.
func serveUntil(t *testing.T, name string, cfg lab.Config, f func(*testing.T, *appliancelab.Appliance)) {
	t.Helper()
	if !t.Run(name, func(t *testing.T) { f(t, appliancelab.Start(t, cfg)) }) {
		t.FailNow()
	}
}

// writeCertificate writes a self-signed certificate for localhost and its key.
func writeCertificate(t *testing.T, certFile, keyFile string, from time.Time) {
	t.Helper()
	chain, signer, err := channel.SelfSigned("localhost", from, from.AddDate(10, 0, 0))
	must.Succeed(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(signer)
	must.Succeed(t, err, os.MkdirAll(filepath.Dir(certFile), 0o700),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600),
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chain[0]}), 0o600))
}

// The KMS crashes for want of its seal key, and recovers when root copies the key back.
func TestFaultCrashLoop(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	dir := lab.TempDir(t)
	keyFile := datadir.KMSSealKey(datadir.KMS(dir))
	serveUntil(t, "first start", lab.Config{Services: true, DataDir: dir}, func(t *testing.T, r *appliancelab.Appliance) { r.AwaitLog(t, "root key created"); r.AwaitServices(t) })
	key, err := os.ReadFile(keyFile)
	must.Succeed(t, err, os.Remove(keyFile))

	r := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir})
	expectedFault{"crash_loop", "kms", "the seal key " + keyFile + " is missing", "correct that error", http.StatusOK}.await(t, r)
	copied := filepath.Join(dir, "key")
	must.Succeed(t, os.WriteFile(copied, key, 0o400), os.Rename(copied, keyFile))
	awaitRecovery(t, r)
}

// Under the package, systemd restarts a service, and the appliance learns of that from a file.
func TestFaultCrashLoopOfUnit(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	suite.RequireRoot(t)
	dir := filepath.Join(lab.TempDir(t), "sotto")
	must.Succeed(t, os.Mkdir(datadir.SeparatedRoot(dir), 0o755))
	kms := datadir.KMS(dir)
	keyFile := datadir.KMSSealKey(kms)
	for _, dir := range []string{kms, filepath.Dir(keyFile), datadir.Published(dir, "core"), datadir.Published(dir, "kms")} {
		must.Succeed(t, os.Mkdir(dir, 0o700))
	}
	spec, err := json.Marshal(map[string]any{
		"DataDir": dir, "LogFormat": "text", "LogLevel": "info", "Name": "kms",
		"Args": []string{"kms", "serve", "--data=" + kms, "--domain=localhost"}, "Dirs": []string{kms}, "ReadySocket": datadir.KMSOpsSocket(kms),
	})
	must.Succeed(t, err, os.WriteFile(keyFile, []byte("damaged"), 0o400))
	r := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: "[identity]\ndomain = \"\"\n"})
	for range 4 {
		if out, err := lab.RunCombined(t, "unit", "run", lab.WriteFile(t, "kms.json", string(spec))); err == nil {
			t.Fatalf("the KMS ran: %s", out)
		}
	}
	expectedFault{"crash_loop", "kms", "is not a seal key file", "journalctl -u sotto@kms", http.StatusOK}.await(t, r)
}

func TestFaultDatabaseOutage(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	storetest.Need(t)
	server, err := pgserver.StartServer()
	must.Succeed(t, err)
	t.Cleanup(func() { _ = server.Close() })
	r := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("[store]\ndatabase = %q\n", "postgres:///?"+strings.Join(strings.Fields(server.DSN("postgres")), "&"))})
	must.Succeed(t, server.Kill())
	expectedFault{"database_unavailable", "database", "store.database does not answer", "check that PostgreSQL runs", http.StatusOK}.await(t, r)
	must.Succeed(t, server.Start())
	awaitRecovery(t, r)
}

func TestFaultFullDisk(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	dir := lab.TempDir(t)
	suite.RequireKernel(t, "tmpfs", syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=32m,mode=0700"))
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	r := appliancelab.Start(t, lab.Config{DataDir: dir})
	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, 32<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk: %v", err)
	}
	expectedFault{"disk_full", "disk", "is full", "or enlarge it", http.StatusOK}.await(t, r)
	must.WaitFor(t, "a room that the database has no space for", func() bool {
		status, body := r.Send(t, http.MethodPost, r.URL+"/api/v1/meetings", `{"rules":{"chat":false}}`, "Authorization", "Bearer "+r.ReadOwnerToken(t))
		if status != http.StatusCreated && (status != http.StatusServiceUnavailable || !strings.Contains(body, `"unavailable"`)) {
			t.Fatalf("create a room: %d %s", status, body)
		}
		return status != http.StatusCreated
	})
	must.Succeed(t, os.Remove(filler))
	awaitRecovery(t, r)
	if code, _, errs := r.RunCtl(t, "conferences", "open"); code != 0 {
		t.Errorf("open a meeting after space was freed: %s", errs)
	}
}

func TestFaultCertificateNotYetValid(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	certFile, keyFile := filepath.Join(dir, "tls", "cert.pem"), filepath.Join(dir, "tls", "key.pem") // where the test's client finds its root
	writeCertificate(t, certFile, keyFile, time.Now().AddDate(0, 0, 1))
	r := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: fmt.Sprintf("[tls]\ncert_file = %q\nkey_file = %q\n", certFile, keyFile)})
	expectedFault{"certificate_invalid", "certificate", "not valid before", "check the clock", http.StatusServiceUnavailable}.await(t, r)
	writeCertificate(t, certFile, keyFile, time.Now().Add(-time.Hour))
	must.Succeed(t, r.Signal(syscall.SIGHUP))
	awaitRecovery(t, r)
}

// The clock of a Go program cannot be faked, so the next two tests shift the stored data instead.

// The certificates are those that an earlier version wrote at a first start with the clock a day ahead.
func TestSignUpAfterFirstStartWithClockAhead(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	dir := lab.TempDir(t)
	for _, service := range []string{datadir.KMS(dir), datadir.Identity(dir)} {
		writeCertificate(t, filepath.Join(service, "certificate.pem"), filepath.Join(service, "certificate-key.pem"), time.Now().AddDate(0, 0, 1))
	}
	r := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir})
	must.Succeed(t, r.SignUpAdministrator(t).Close())
}

func TestStartWithClockAheadKeepsActivity(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	dir := lab.TempDir(t)
	db, err := store.Open(t.Context(), store.Config{Database: filepath.Join(dir, "core.db"), Domains: []*store.Domain{signaling.Domain, activity.Domain}})
	must.Succeed(t, err)
	log := activity.New(activity.Config{Store: db, Now: func() time.Time { return time.Now().AddDate(0, 0, -400) }})
	log.Add(activity.Entry{Kind: activity.Admin, Event: "earlier.run"})
	must.Succeed(t, log.Close(), db.Close())

	for _, name := range []string{"start", "restart"} {
		serveUntil(t, name, lab.Config{DataDir: dir}, func(t *testing.T, r *appliancelab.Appliance) { r.AwaitLog(t, "deletion of expired data is delayed") })
	}
	r := appliancelab.Start(t, lab.Config{DataDir: dir})
	if _, out, errs := r.RunCtl(t, "activity", "--since", "10000h"); !strings.Contains(out, "earlier.run") {
		t.Errorf("the entry is gone:\n%s%s", out, errs)
	}
}
