package operationstest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func requireText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("%q is missing from:\n%s", part, text)
		}
	}
}

// readFromNode returns the body of a response of the admin listener.
func readFromNode(t *testing.T, n *lab.Node, path string) string {
	t.Helper()
	_, body, err := n.Request(must.Context(t), "GET", path, nil)
	must.Succeed(t, err)
	return string(body)
}

func occupyPort(t *testing.T, address string) net.Listener {
	t.Helper()
	l := must.Get(net.Listen("tcp", address))(t)
	t.Cleanup(func() { _ = l.Close() }) // the test may have closed it
	return l
}

// Settings change without an edit of the file, and without the end of a meeting.
func TestStoredSettings(t *testing.T) {
	t.Parallel()
	const secret = "a-shared-secret-of-turn"
	key, _ := appliancelab.NewBackupKey(t)
	backups := filepath.Join(lab.TempDir(t), "backups")
	a := appliancelab.Start(t, lab.Config{
		TOML: fmt.Sprintf("sip.tls_listen = ''\nbackup.keys = [%q]\nconsole.backup_directories = [%q]\n", key.Recipient(), backups),
		Env:  []string{"SOTTO_SIP_MAX_CALLS=9"},
	})
	for refusal, values := range map[string][]string{
		"want 0 to 36500":            {"recording.keep_days=-1"},
		"address already in use":     {"sip.enabled=true", "sip.listen=" + occupyPort(t, "127.0.0.1:0").Addr().String()},
		"also that of server.listen": {"streaming.ingest_listen=" + a.HTTPS().String()},
		"no such file or directory":  {"backup.to=" + backups},
		"console.backup_directories": {"backup.to=" + filepath.Dir(backups)},
		"set in the file":            {"sip.tls_listen=:5061"},
		"set in the environment":     {"sip.max_calls=1"},
		"not a key":                  {"backup.keys=" + key.Recipient().String()},
		"want name:password":         {"turn.users=" + secret},
		"restart_required":           {"turn.enabled=true"},
	} {
		a.ExpectCtl(t, 1, refusal, append([]string{"settings", "set"}, values...)...)
	}
	requireText(t, readFromNode(t, a.Node, "/admin/v1/settings"), `"revision":0`)

	must.Succeed(t, os.Mkdir(backups, 0o700))
	if os.Geteuid() == 0 {
		a.ExpectCtl(t, 1, "cannot enter", "settings", "set", "backup.to="+backups)
	}
	must.Succeed(t, os.Chmod(backups, 0o711), os.Chmod(filepath.Dir(backups), 0o711))
	a.CreateAndJoin(t, a.URL, a.ReadOwnerToken(t))
	a.ExpectCtl(t, 0, ": applied", "settings", "set", "sip.enabled=true", "sip.listen=127.0.0.1:0", "backup.to="+backups, "turn.secrets="+secret)
	a.AwaitLog(t, "upgrade complete")
	requireText(t, a.Log(), "meetings=1")
	requireText(t, readFromNode(t, a.Node, "/readyz"), "sip: ready")
	must.WaitFor(t, "a backup", func() bool { return len(must.Get(filepath.Glob(backups+"/sip/*.age"))(t)) > 0 })

	effective := must.Get(lab.RunCombined(t, "config", "check", "--effective", a.ConfigFile))(t)
	requireText(t, effective, "enabled = true # console")
	audit := readFromNode(t, a.Node, "/admin/v1/activity?limit=200")
	requireText(t, audit, "setting.changed", "sip.enabled = true", "turn.secrets = ", "settings.applied")
	if strings.Contains(audit, "server.upgraded") {
		t.Error("applying settings is audited as an upgrade")
	}
	seen := map[string]string{"log": a.Log(), "audit": audit, "config check": effective, "API": readFromNode(t, a.Node, "/admin/v1/settings")}
	for _, file := range must.Get(filepath.Glob(filepath.Join(a.DataDir, "core.db*")))(t) {
		seen[file] = string(must.Get(os.ReadFile(file))(t))
	}
	for where, text := range seen {
		if strings.Contains(text, secret) {
			t.Errorf("%s has the secret", where)
		}
	}
}

func TestUnusableStoredSettingDoesNotStopTheServer(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{})
	expectFeatures := func(list string) {
		t.Helper()
		requireText(t, readFromNode(t, a.Node, "/admin/v1/session"), `"features":`+list)
	}
	a.ExpectCtl(t, 0, ": applied", "settings", "set", "recording.enabled=true")
	a.ExpectCtl(t, 0, ": applied", "settings", "set", "--restart", "turn.enabled=true")
	expectFeatures(`["recording","turn"]`)

	must.Succeed(t, a.Shutdown())
	other := occupyPort(t, net.JoinHostPort(a.Addr.String(), fmt.Sprint(a.Ports.TURN)))
	must.Succeed(t, a.Start(must.Context(t)))
	expectFeatures(`["recording"]`)
	must.WaitFor(t, "the failure", func() bool { return strings.Contains(readFromNode(t, a.Node, "/readyz"), "settings_not_applied") })
	_, findings, _ := lab.Run(t, "doctor", "-config", a.ConfigFile)
	requireText(t, findings, "console settings", "address already in use")
	a.ExpectCtl(t, 1, "address already in use", "settings", "apply", "--restart")
	a.ExpectCtl(t, 1, "not all are applied", "settings", "set", "recording.keep_days=33", "--yes") // needs no restart
	requireText(t, readFromNode(t, a.Node, "/admin/v1/config"), "keep_days = 33")
	must.Succeed(t, other.Close())
	a.ExpectCtl(t, 0, ": applied", "settings", "apply", "--restart")
	expectFeatures(`["recording","turn"]`)

	// The database replaces a damaged copy.
	must.Succeed(t, a.Shutdown(), os.WriteFile(filepath.Join(a.DataDir, settings.FileName), []byte("{"), 0o600), a.Start(must.Context(t)))
	expectFeatures(`["recording","turn"]`)
	a.ExpectCtl(t, 0, ": applied", "settings", "unset", "recording.enabled")
	expectFeatures(`["turn"]`)
}

func TestStoredSettingsReachEveryNode(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	l := lab.Start(t, lab.Config{Nodes: 3, Cluster: true})
	first, second, absent := l.Nodes[0], l.Nodes[1], l.Nodes[2]
	other := occupyPort(t, net.JoinHostPort(second.Addr.String(), fmt.Sprint(second.Ports.TURN)))
	_, err := first.Ctl(must.Context(t), "settings", "set", "--restart", "turn.enabled=true")
	requireText(t, fmt.Sprint(err), "address already in use (on node n2)")
	_, err = first.Ctl(must.Context(t), "settings", "set", "sip.enabled=true")
	requireText(t, fmt.Sprint(err), "set sip.database")
	must.Succeed(t, other.Close())
	must.Get(first.Ctl(must.Context(t), "settings", "set", "--restart", "turn.enabled=true"))(t)

	must.Succeed(t, absent.Shutdown())
	output := must.Get(second.Ctl(must.Context(t), "settings", "set", "recording.enabled=true"))(t)
	requireText(t, output, "n1: applied", "n2: applied", "n3: unreachable")
	must.Succeed(t, absent.Start(must.Context(t)))
	for _, n := range l.Nodes {
		requireText(t, readFromNode(t, n, "/admin/v1/session"), `"recording","turn"`)
	}
}

func TestStoredSettingsReturnFromTheBucketThatTheyName(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	key, keyFile := appliancelab.NewBackupKey(t)
	bucket, credentials := s3test.Start(t).URL, lab.WriteFile(t, "key", s3test.Credentials)
	to := "backup.to=" + bucket
	a := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("backup.keys = [%q]", key.Recipient())})
	a.ExpectCtl(t, 1, "refuses the access key", "settings", "set", to, "backup.bucket_credentials=wrong:key")
	a.ExpectCtl(t, 0, ": applied", "settings", "set", to, "backup.bucket_credentials=@"+credentials)
	must.Get(a.Run(must.Context(t), "config", "check", a.ConfigFile))(t)
	must.Get(a.Run(must.Context(t), "backup", "--config", a.ConfigFile))(t)

	must.Succeed(t, a.Shutdown(), os.RemoveAll(a.DataDir))
	must.Get(a.Run(must.Context(t), "restore", "--config", a.ConfigFile, "--from", bucket, "--key-file", keyFile, "--credentials-file", credentials))(t)
	must.Succeed(t, a.Start(must.Context(t)))
	requireText(t, readFromNode(t, a.Node, "/admin/v1/backups"), bucket)
}
