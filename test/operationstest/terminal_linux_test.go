package operationstest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// runAtTerminal types the answers, and returns what the terminal shows.
func runAtTerminal(t *testing.T, wantCode int, answers []string, args ...string) string {
	t.Helper()
	sotto := lab.Command(t, args...)
	cmd := exec.Command(suite.RequireTool(t, "script"), "-qec", "'"+strings.Join(sotto.Args, "' '")+"'", os.DevNull)
	cmd.Env, cmd.Stdin = sotto.Env, strings.NewReader(strings.Join(answers, "\r")+"\r")
	code, out, _ := lab.RunCommand(t, nil, cmd)
	if code != wantCode {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	return out
}

func TestSetupConfirmsDomainAndOffersProxy(t *testing.T) {
	t.Parallel()
	dir, webServer := lab.TempDir(t), must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer webServer.Close()
	must.Succeed(t, os.Chmod(dir, 0o755))
	out := runAtTerminal(t, 0, []string{"", "müller.example", "y"}, "setup", "ann@gmail.com", "--config", dir+"/sotto.toml", "--host", webServer.Addr().String(),
		"--data", dir+"/data", "--backup-to", dir+"/backups", "--no-search", "--no-public-console", "--set", "server.admin_listen="+lab.ReserveAddress(t),
		"--password-file", lab.WriteFile(t, "password", "lamp violin thursday gravel"))
	for _, want := range []string{"gmail.com belongs to a mail provider", "xn--mller-kva.example, which cannot", "Administrator  ann@gmail.com", "proxy_pass https://127.0.0.1:84"} {
		requireText(t, out, want)
	}
	requireText(t, string(must.Get(os.ReadFile(dir+"/sotto.toml"))(t)), "trusted_proxies")
}

func TestCtlAsksBeforeDeletion(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{})
	shorten := []string{"ctl", "--config", a.ConfigFile, "settings", "set", "sip.cdr_keep_days=30"}
	requireText(t, runAtTerminal(t, 1, []string{""}, shorten...), "call records older than 30 days")
	requireText(t, readFromNode(t, a.Node, "/admin/v1/settings"), `"revision":0`)
	requireText(t, runAtTerminal(t, 0, []string{"y"}, shorten...), ": applied")
	a.ExpectCtl(t, 1, "confirm with --yes", "settings", "set", "sip.cdr_keep_days=20")
	requireText(t, readFromNode(t, a.Node, "/admin/v1/settings"), `"revision":1`)
	a.ExpectCtl(t, 0, "This permanently deletes", "settings", "set", "--yes", "sip.cdr_keep_days=20")
	if _, _, warning := a.RunCtl(t, "settings", "set", "sip.cdr_keep_days=0"); warning != "" {
		t.Errorf("for an unlimited period: %s", warning)
	}
}

func TestOnlyATerminalShowsTheOwnerToken(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	for _, atTerminal := range []bool{false, true} {
		dir := lab.TempDir(t)
		cmd := exec.Command(lab.Program(t, "sotto-edge"), "serve", "--data", dir)
		if atTerminal {
			cmd = exec.Command(suite.RequireTool(t, "script"), "-qec", "exec '"+strings.Join(cmd.Args, "' '")+"'", os.DevNull)
		}
		cmd.Env = append(os.Environ(), "SOTTO_SERVER_LISTEN=127.0.0.1:0", "SOTTO_SERVER_ADMIN_LISTEN=127.0.0.1:0", "SOTTO_MEDIA_PORT=0", "SOTTO_MEDIA_KERNEL_FAN_OUT=false")
		server := lab.StartProcess(t, nil, cmd)
		must.WaitFor(t, "the banner", func() bool { return strings.Contains(server.Output(), "Press Ctrl-C") })
		token := strings.TrimSpace(string(must.Get(os.ReadFile(dir + "/owner-token"))(t)))
		if out := server.Output(); strings.Contains(out, token) != atTerminal || !strings.Contains(out, dir+"/owner-token") {
			t.Errorf("at a terminal: %t\n%s", atTerminal, out)
		}
	}
}

func TestOnlyTerminalShowsFirstCodes(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	anyCode := regexp.MustCompile(`(?:Claim|Setup) code +\w+-\w+-`)
	logged := appliancelab.Start(t, lab.Config{Services: true})
	logged.AwaitServices(t)
	if log := logged.Log(); anyCode.MatchString(log) || strings.Contains(log, logged.AwaitClaimCode(t)) {
		t.Errorf("the log has a code:\n%s", log)
	}
	runKMS := func(args ...string) (string, error) {
		return logged.Run(t.Context(), append(append([]string{"kms"}, args...), "--config", logged.ConfigFile)...)
	}
	if code := must.Get(runKMS("setup-code"))(t); strings.Count(code, "-") != 5 {
		t.Errorf("setup code %q", code)
	}
	must.Get(runKMS("officers", "add", "olga"))(t)
	if _, err := runKMS("setup-code"); !strings.Contains(fmt.Sprint(err), "has an officer") {
		t.Errorf("a setup code after the first officer: %v", err)
	}

	sotto := lab.Command(t, "serve", "--data", lab.TempDir(t))
	cmd := exec.Command(suite.RequireTool(t, "script"), "-qec", "exec '"+strings.Join(sotto.Args, "' '")+"'", os.DevNull)
	cmd.Env = append(sotto.Environ(), "SOTTO_SERVER_LISTEN="+lab.ReserveAddress(t), "SOTTO_SERVER_ADMIN_LISTEN=127.0.0.1:0", "SOTTO_MEDIA_PORT=0")
	keyboard := must.Get(cmd.StdinPipe())(t)
	shown := lab.StartProcess(t, nil, cmd)
	must.WaitFor(t, "both codes at the terminal", func() bool { return len(anyCode.FindAllString(shown.Output(), -1)) == 2 })
	must.Get(keyboard.Write([]byte{3}))(t) // Ctrl-C
	must.WaitFor(t, "the server to stop", shown.Exited)
}
