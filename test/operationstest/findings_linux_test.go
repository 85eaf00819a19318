package operationstest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/speechtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func readAdminPath(t *testing.T, n *lab.Node, path string) (int, string) {
	t.Helper()
	status, body, err := n.Request(t.Context(), http.MethodGet, path, nil)
	must.Succeed(t, err)
	return status, string(body)
}

func awaitReadiness(t *testing.T, n *lab.Node, accept func(status int, body string) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	must.Succeed(t, must.Poll(ctx, func() error {
		if status, body := readAdminPath(t, n, "/readyz?strict"); !accept(status, body) {
			return fmt.Errorf("/readyz?strict: %d %s", status, body)
		}
		return nil
	}))
}

func awaitStrictlyReady(t *testing.T, n *lab.Node) {
	t.Helper()
	awaitReadiness(t, n, func(status int, body string) bool {
		return status == http.StatusOK && !strings.Contains(body, "not ready")
	})
}

// awaitFinding checks that every output has a finding, and that a load balancer keeps the node.
func awaitFinding(t *testing.T, n *lab.Node, kind health.Kind, subject string) (found health.Fault) {
	t.Helper()
	awaitReadiness(t, n, func(status int, body string) bool {
		return slices.ContainsFunc(health.ParseFaults(body), func(f health.Fault) bool {
			found = f
			return f.Kind == kind && f.Subject == subject && (status == http.StatusOK) == kind.IsAdvice()
		})
	})
	if status, body := readAdminPath(t, n, "/readyz"); status != http.StatusOK || strings.Contains(body, "advice") {
		t.Errorf("/readyz: %d %s", status, body)
	}
	for path, want := range map[string]string{"/metrics": `="` + string(kind) + `"} 1`, "/admin/v1/health": found.Remedy, "/admin/v1/doctor": found.Remedy} {
		if _, body := readAdminPath(t, n, path); !strings.Contains(body, want) {
			t.Errorf("%s lacks %s", path, want)
		}
	}
	if out, _ := lab.RunCombined(t, "doctor", "--config", n.ConfigFile); strings.Count(out, found.Remedy) != 1 {
		t.Errorf("doctor does not say %q once:\n%s", found.Remedy, out)
	}
	return found
}

// A new KMS takes the identity service's domain, and advice leaves the node ready.
func TestNewInstallationWorksAndGetsAdvice(t *testing.T) {
	t.Parallel()
	l := messaginglab.Start(t, "[identity]\ndomain = \"mail.example\"\n")
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "hello"}))(t)
	if f := awaitFinding(t, l.Node, health.BackupNotConfigured, "backups"); !strings.Contains(f.Remedy, "seal key") {
		t.Errorf("the remedy omits the seal key: %s", f)
	}
	awaitFinding(t, l.Node, health.SealKeyBesideData, "seal key")
}

// An existing KMS keeps its domain, and the difference is reported.
func TestExistingKMSKeepsLocalhost(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	const identity = "[identity]\ndomain = \"example.org\"\n"
	cfg := lab.Config{Services: true, DataDir: lab.TempDir(t), TOML: identity + "[kms]\ndomain = \"localhost\"\n"}
	serveUntil(t, "first start", cfg, func(t *testing.T, r *appliancelab.Appliance) { r.AwaitServices(t) })
	cfg.TOML = identity
	serveUntil(t, "without kms.domain", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		r.AwaitServices(t)
		f := awaitFinding(t, r.Node, health.KMSDomainWrong, "domains")
		if code, _, errs := lab.Run(t, "config", "check", r.ConfigFile); code != 0 || !strings.Contains(errs, f.Found) || strings.Contains(r.Log(), "domain changed") {
			t.Errorf("config check exits with %d: %s", code, errs)
		}
	})
	cfg.TOML += "[kms]\ndomain = \"example.org\"\n"
	awaitStrictlyReady(t, appliancelab.Start(t, cfg).Node)
}

func TestFindingsCoverEveryService(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	key, _ := appliancelab.NewBackupKey(t)
	l := messaginglab.Start(t, fmt.Sprintf(`[recording]
enabled = true
[sip]
enabled = true
listen = "127.0.0.1:0"
tls_listen = ""
[captions]
connector = true
[streaming]
destinations = ["studio=rtmp://127.0.0.1:1/live/"]
[backup]
to = [%q]
keys = [%q]
[messaging]
inbound_listen = %q
`, lab.TempDir(t), key.Recipient(), lab.ReserveAddress(t)))
	run := func(args ...string) string {
		return must.Get(l.Run(must.Context(t), append(args, "--config", l.ConfigFile)...))(t)
	}
	officers := must.Get(l.OfficerFiles(must.Context(t)))(t)
	for _, connector := range []string{"recorder", "sip", "streaming", "captions"} {
		remedy := awaitFinding(t, l.Node, health.ConnectorNotApproved, connector).Remedy
		awaitReadiness(t, l.Node, func(_ int, body string) bool {
			return strings.Contains(body, connector+": ready, but the connector's key is not approved")
		})
		for _, officer := range officers {
			run(strings.Fields(regexp.MustCompile(`kms approve .* --officer-file `).FindString(remedy) + officer)...)
		}
	}
	recognizer := speechtest.StartRecognizer(t)
	for _, officer := range officers {
		run("kms", "settings", "set", "captions", "url="+recognizer.URL, "api-key=@"+lab.WriteFile(t, "api-key", recognizer.APIKey), "--officer-file", officer)
	}
	awaitStrictlyReady(t, l.Node)

	// The appliance connects to the content process although nothing asks it to.
	content := datadir.Content(l.DataDir)
	must.Succeed(t, os.MkdirAll(content, 0o700), os.WriteFile(filepath.Join(content, datadir.ContentEnabled), nil, 0o600))
	must.Eventually(t, func() error {
		_, err := l.Run(t.Context(), "content", "status", "--config", l.ConfigFile)
		return err
	})
	must.Succeed(t, l.EnableService(must.Context(t), "dlp"))
	awaitFinding(t, l.Node, health.DLPWithoutProvider, "content")
	run("content", "dlp", "set", "scanner", l.URL)
	awaitStrictlyReady(t, l.Node)

	// A test keeps the users equal to the descriptors, so a new service must be turned on above.
	users := regexp.MustCompile(`(?m)^u sotto-(\w+)`).FindAllStringSubmatch(string(must.Get(os.ReadFile("../../deploy/systemd/sysusers.conf"))(t)), -1)
	for path, formats := range map[string][]string{
		"/readyz": {"%s: ready\n"}, "/metrics": {`sotto_service_ready{service="%s"} 1`}, "/admin/v1/health": {`"name":"%s","ready":true`},
		"/admin/v1/doctor": {`"check":"%s","found":"ready"`, `"check":"backup of %s"`},
	} {
		_, body := readAdminPath(t, l.Node, path)
		for _, user := range users {
			for _, format := range formats {
				if want := fmt.Sprintf(format, user[1]); !strings.Contains(body, want) {
					t.Errorf("%s lacks %s", path, want)
				}
			}
		}
	}

	// A restore from a backup without these directories.
	must.Succeed(t, l.Stop(), os.RemoveAll(content), os.RemoveAll(datadir.Recorder(l.DataDir)), l.Restart(must.Context(t)))
	awaitFinding(t, l.Node, health.ConnectorNotApproved, "recorder")
	awaitFinding(t, l.Node, health.ServiceMissing, "dlp")
}

// Under systemd, the setup guide reads the units' status sockets and published files.
func TestSetupGuideUsesStatusSocketsOfUnits(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	suite.RequireRoot(t)
	dir := filepath.Join(lab.TempDir(t), "sotto")
	must.Succeed(t, os.Mkdir(datadir.SeparatedRoot(dir), 0o755))
	kms := datadir.KMS(dir)
	for _, dir := range []string{kms, datadir.Published(dir, "core"), datadir.Published(dir, "kms")} {
		must.Succeed(t, os.Mkdir(dir, 0o700))
	}
	key, _ := appliancelab.NewBackupKey(t)
	r := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: fmt.Sprintf("[backup]\nto = [%q]\nkeys = [%q]\n", lab.TempDir(t), key.Recipient())})
	// The operator's socket is elsewhere, and so out of the appliance's reach, as it is for the package's user.
	socket := filepath.Join(kms, "private.sock")
	spec := must.Get(json.Marshal(map[string]any{
		"DataDir": dir, "LogFormat": "text", "LogLevel": "info", "Name": "kms", "Dirs": []string{kms}, "ReadySocket": socket,
		"Args": []string{"kms", "serve", "--data=" + kms, "--domain=localhost", "--ops-socket=" + socket},
	}))(t)
	unit := lab.Command(t, "unit", "run", lab.WriteFile(t, "kms.json", string(spec)))
	unit.Stderr = t.Output()
	must.Succeed(t, unit.Start())
	defer func() { _, _ = unit.Process.Kill(), unit.Wait() }()
	const ownAnswer = "no token issuer" // there is no identity service
	awaitReadiness(t, r.Node, func(_ int, body string) bool { return strings.Contains(body, ownAnswer) })
	var guide adminops.FindingList
	_, body := readAdminPath(t, r.Node, "/admin/v1/doctor")
	must.Succeed(t, json.Unmarshal([]byte(body), &guide))
	for check, found := range map[string]string{"kms": ownAnswer, "backup of kms": "none yet", "backup of identity": "none yet", "seal key": "same file system"} {
		if !slices.ContainsFunc(guide.Findings, func(f adminops.Finding) bool { return f.Check == check && strings.Contains(f.Found, found) }) {
			t.Errorf("%s does not say %q: %s", check, found, body)
		}
	}
}

func TestStartOnFullDisk(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	cfg := lab.Config{Services: true, DataDir: lab.TempDir(t)}
	suite.RequireKernel(t, "tmpfs", syscall.Mount("tmpfs", cfg.DataDir, "tmpfs", 0, "size=48m,mode=0700"))
	t.Cleanup(func() { _ = syscall.Unmount(cfg.DataDir, syscall.MNT_DETACH) })
	serveUntil(t, "first start", cfg, func(t *testing.T, r *appliancelab.Appliance) { r.AwaitServices(t) })
	filler := filepath.Join(cfg.DataDir, "filler")
	if err := os.WriteFile(filler, make([]byte, 48<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk: %v", err)
	}
	r := appliancelab.Start(t, cfg)
	r.AwaitServices(t)
	awaitFinding(t, r.Node, health.DiskFull, "disk")
	r.ExpectCtl(t, 0, "", "conferences", "open")
	must.Succeed(t, os.Remove(filler))
	must.Eventually(t, func() error {
		_, err := os.Stat(filepath.Join(cfg.DataDir, "disk-reserve"))
		return err
	})
}

func TestImportListsRolesAndAcceptsJoiners(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{Services: true})
	must.Succeed(t, r.SignUpAdministrator(t).Close())
	for row, want := range map[string]string{
		"Member 👨\u200d🔧,admin": `create +member@example.org \(roles: .*admin`,
		"علی\u200cرضا,member":   `create +member@example.org \(roles: member\)`,
		"Mem\u200dber,member":   `character 4 is U\+200D`,
	} {
		file := lab.WriteFile(t, "users.csv", "email,name,roles\nmember@example.org,"+row+"\n")
		if _, out, errs := r.RunCtl(t, "users", "import", "--dry-run", file); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%q: %s%s", row, out, errs)
		}
	}
}
