package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/messaging/content/gateway"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A service cannot be added without a health check.
func TestEveryServiceHasHealthCheck(t *testing.T) {
	for _, d := range service.Describe(config.Default(), "/data") {
		if !slices.Contains(d.Dirs, filepath.Dir(d.ReadySocket)) {
			t.Errorf("%s has no readiness socket in its directories", d.Name)
		}
		if d.ReportsApproval && !slices.Contains(d.SharedSockets, d.ReadySocket) {
			t.Errorf("under systemd, the appliance cannot read the approval of %s", d.Name)
		}
	}
	for _, d := range listContentServices(gateway.Config{}) {
		if contentlink.ListConsentTypes()[d.Name] != d.Type {
			t.Errorf("contentlink.ListConsentTypes lacks the content service %s of type %s", d.Name, d.Type)
		}
	}
}

// The commands that the console quotes exist, also those in remedies.
func TestConsoleNamesRealCommands(t *testing.T) {
	suite.SkipIfShort(t)
	quoted, commands := regexp.MustCompile("[“`]sotto((?: [a-z][a-z-]+\\b)+)"), map[string]bool{}
	for _, file := range must.Get(filepath.Glob("../../web/src/ui/text/en/console/*/*.json"))(t) {
		for _, match := range quoted.FindAllSubmatch(must.Get(os.ReadFile(file))(t), -1) {
			commands[string(match[1])] = true
		}
	}
	if !commands[" ctl cluster init"] {
		t.Errorf("the command of the Nodes page is not among %v", commands)
	}
	for command := range commands {
		if code, _, errs := shell(t, append(strings.Fields(command), "--help")...); code != 0 {
			t.Errorf("sotto%s: %s", command, errs)
		}
	}
	if code, _, _ := shell(t, "cluster", "init", "--help"); code == 0 {
		t.Error("--help accepts a command that does not exist")
	}
}

func TestPortCollisionIsReportedBeforeStart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "sotto.toml")
	must.Succeed(t, os.WriteFile(file, []byte("[messaging]\ngateway_listen = \":8444\"\n"), 0o600))
	for _, args := range [][]string{{"config", "check", file}, {"doctor", "--config", file}} {
		code, out, errs := shell(t, append(args, "--data", t.TempDir())...)
		if code != 1 || !strings.Contains(out+errs, "TCP port 8444 is also that of server.admin_listen") {
			t.Errorf("%v exits with %d:\n%s%s", args, code, out, errs)
		}
	}
	taken := regexp.MustCompile(`(gateway_listen = "|--(gateway-)?listen[ =]|\nlisten = "|such as ):844[45]\b`)
	for _, page := range must.Get(filepath.Glob("../../docs/*/*.md"))(t) {
		if example := taken.Find(must.Get(os.ReadFile(page))(t)); example != nil {
			t.Errorf("%s uses the admin or cluster port: %s", page, example)
		}
	}
}
