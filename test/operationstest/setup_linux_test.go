package operationstest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Without systemd or a terminal, one command yields an organization with search, encrypted recording
// and a backup that its one secret opens (row C18). It leads to the console.
func TestSetupWithoutSystemd(t *testing.T) {
	t.Parallel()
	dir, host := lab.TempDir(t), lab.ReserveAddress(t)
	must.Succeed(t, os.Chmod(dir, 0o755))
	config := "--config=" + dir + "/sotto.toml"
	setup := []string{
		"setup", "ann@example.org", config, "--host", host, "--data", dir + "/data", "--backup-to", dir + "/backups", "--search",
		"--set", "server.admin_listen=" + lab.ReserveAddress(t),
	}
	code, kit, report := lab.Run(t, setup...)
	link := regexp.MustCompile(`/sign-up#(\S+)`).FindStringSubmatch(report)
	if code != 0 || link == nil || !strings.Contains(report, "/console/") || !strings.Contains(report, "encrypted with your organization's keys") {
		t.Fatalf("exit code %d:\n%s", code, report)
	}
	if !strings.Contains(report, "ACME needs a public DNS name") {
		t.Errorf("the self-signed certificate is not explained:\n%s", report)
	}
	if out, err := lab.RunCombined(t, setup...); err == nil || !strings.Contains(out, "already holds an installation") {
		t.Errorf("a second setup: %v\n%s", err, out)
	}
	lab.StartProcess(t, nil, lab.Command(t, "serve", config))
	must.Get(lab.RunCombined(t, "restore", config, "--verify", "--kit", lab.WriteFile(t, "kit", kit)))(t)
	moved := must.Get(lab.RunCombined(t, "restore", "--config", dir+"/moved/sotto.toml", "--data", dir+"/moved/data", "--kit", lab.WriteFile(t, "kit", kit)))(t)
	if text := string(must.Get(os.ReadFile(dir + "/moved/sotto.toml"))(t)); !strings.Contains(text, dir+"/moved/data") || strings.Contains(moved, "does not name") {
		t.Errorf("a restore into another directory leaves this configuration:\n%s\n%s", text, moved)
	}
	beside := must.Get(lab.RunCombined(t, "restore", config, "--data", dir+"/beside", "--force", "--kit", lab.WriteFile(t, "kit", kit)))(t)
	if strings.Contains(beside, "differs from the backup") || !strings.Contains(beside, "does not name "+dir+"/beside") {
		t.Errorf("a restore beside the original, with its configuration:\n%s", beside)
	}

	invitation := must.Get(url.ParseQuery(link[1]))(t)
	root := sha256.Sum256(must.Get(certfile.Load(datadir.Identity(dir+"/data") + "/certificate.pem"))(t)[0])
	if invitation.Get("root") != base64.RawURLEncoding.EncodeToString(root[:]) {
		t.Errorf("the link pins another certificate: %s", link[0])
	}
	cfg := messaging.Config{URL: "https://" + host, Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS()}}
	cfg.SignIn = func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, wire.SignUp{Email: invitation.Get("email"), Code: invitation.Get("code"), Name: "Ann", Password: "lamp violin thursday gravel"})
		return err
	}
	var ann *messaging.Client
	must.Eventually(t, func() (err error) {
		ann, err = messaging.Connect(must.Context(t), cfg)
		return err
	})
	defer ann.Close()
	must.WaitFor(t, "search", func() bool {
		services, _ := ann.Services().List(t.Context()) // the appliance may not know the token's key yet
		return slices.Contains(services, "search")
	})
}

func TestSetupWithPublicConsoleLeadsToEnrollment(t *testing.T) {
	t.Parallel()
	const password = "lamp violin thursday gravel"
	dir, host := lab.TempDir(t), lab.ReserveAddress(t)
	must.Succeed(t, os.Chmod(dir, 0o755))
	config := "--config=" + dir + "/sotto.toml"
	must.Get(lab.RunCombined(t, "setup", "ann@example.org", config, "--host", host, "--data", dir+"/data", "--backup-to", dir+"/backups", "--public-console",
		"--password-file", lab.WriteFile(t, "password", password), "--set", "server.admin_listen="+lab.ReserveAddress(t)))(t)
	lab.StartProcess(t, nil, lab.Command(t, "serve", config))

	var step wire.SignInStep
	cfg := messaging.Config{URL: "https://" + host, Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS()}}
	cfg.SignIn = func(ctx context.Context, c *identity.Client) (err error) {
		step, err = c.BeginSignIn(ctx, wire.SignIn{Email: "ann@example.org", Password: password})
		return cmp.Or(err, errors.New("the test needs no session"))
	}
	must.WaitFor(t, "the first step of a sign-in", func() bool {
		_, _ = messaging.Connect(must.Context(t), cfg) // SignIn always fails
		return step.Session != nil || step.SecondFactor != nil
	})
	if step.SecondFactor == nil || !step.SecondFactor.Enroll {
		t.Error("the first sign-in enrolls no second factor")
	}
}

func TestInstallPageLeadsToConsole(t *testing.T) {
	steps, _, _ := strings.Cut(string(must.Get(os.ReadFile("../../docs/operate/install.md"))(t)), "\n## Ports")
	if !strings.Contains(steps, "/console.md") {
		t.Error("the steps of docs/operate/install.md do not link to the console")
	}
}

// Wrong credentials for a bucket stop the setup. The kit of the repeated run has the right ones.
// Afterwards no other installation gets the bucket, and no empty one replaces a missing data directory.
func TestSetupWithBucket(t *testing.T) {
	suite.Require(t, suite.Operations)
	dir, bucket := lab.TempDir(t), s3test.Start(t)
	setup := []string{"setup", "ann@example.org", "--config", dir + "/sotto.toml", "--backup-credentials-file"}
	code, kit, report := lab.Run(t, append(setup, lab.WriteFile(t, "wrong", "wrong:credentials"), "--backup-to", bucket.URL,
		"--host", lab.ReserveAddress(t), "--data", dir+"/data", "--set", "server.admin_listen="+lab.ReserveAddress(t))...)
	if code == 0 || kit != "" || !strings.Contains(report, "make the first backup") {
		t.Fatalf("with wrong credentials: exit code %d:\n%s", code, report)
	}
	if code, kit, report = lab.Run(t, append(setup, lab.WriteFile(t, "right", s3test.Credentials))...); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, report)
	}
	must.Get(lab.RunCombined(t, "restore", "--data", lab.TempDir(t), "--verify", "--kit", lab.WriteFile(t, "kit", kit)))(t)

	expectRefusal := func(want string, args ...string) {
		t.Helper()
		if out, err := lab.RunCombined(t, args...); err == nil || !strings.Contains(out, want) {
			t.Errorf("sotto %s: %v; want %q in:\n%s", args[0], err, want, out)
		}
	}
	expectRefusal("backups of another installation", "setup", "bob@example.org", "--config", dir+"/other.toml", "--data", dir+"/other",
		"--host", lab.ReserveAddress(t), "--backup-to", bucket.URL, "--backup-credentials-file", lab.WriteFile(t, "right", s3test.Credentials))

	must.Succeed(t, os.Rename(dir+"/data", dir+"/unmounted"))
	for _, command := range []string{"doctor", "serve", "setup ann@example.org"} {
		expectRefusal("mount its disk", append(strings.Fields(command), "--config", dir+"/sotto.toml")...)
	}
}
