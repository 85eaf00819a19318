package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

func captureOutput(t *testing.T, args ...string) string {
	t.Helper()
	var out, errs strings.Builder
	if code := execute(args, environment{Out: &out, Err: &errs, Getenv: func(string) string { return "" }}); code != 0 {
		t.Fatalf("sotto %q: status %d: %s", args, code, &errs)
	}
	return out.String()
}

func TestCompleteWords(t *testing.T) {
	for line, want := range map[string]string{
		"ser":                           "serve",
		"comp":                          "compliance completion",
		"kms un":                        "unseal",
		"ctl -config f -json node upg":  "upgrade",
		"ctl --config = f node upg":     "upgrade",
		"ctl --config=f node upg":       "upgrade",
		"ctl node upgrade --forc":       "--force",
		"ctl node upgrade -confi":       "-config",
		"serve --cpu":                   "",
		"serve -config ":                "",
		"recording export --layout ":    "grid speaker",
		"completion ":                   "bash zsh fish",
		"completion bash ":              "",
		"no-such-command other,words s": "",
	} {
		out := captureOutput(t, append([]string{"complete-words", "--"}, strings.Split(line, " ")...)...)
		if got := strings.Join(strings.Fields(regexp.MustCompile("\t.*").ReplaceAllString(out, "")), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestManPage(t *testing.T) {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "groff")
	var warnings strings.Builder
	groff := exec.Command("groff", "-man", "-Tutf8", "-ww", "-P-cbou", "-rLL=200n")
	groff.Stdin, groff.Stderr = strings.NewReader(captureOutput(t, "man")), &warnings
	page, err := groff.Output()
	if err != nil || warnings.Len() > 0 {
		t.Fatalf("groff: %v\n%s", err, &warnings)
	}
	for _, want := range []string{"sotto ctl node drain [<name>]", "--config=FILE", "'sotto kms invite'", "age1…"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(string(page), "cpu-profile") {
		t.Error("the page has a hidden flag")
	}
}

func TestVersionFlag(t *testing.T) {
	for _, flag := range []string{"--version", "-version"} {
		if got, want := captureOutput(t, flag), captureOutput(t, "version"); got != want {
			t.Errorf("%s: got %q, want %q", flag, got, want)
		}
	}
}

func TestHelpCommand(t *testing.T) {
	if got, want := captureOutput(t, "help", "serve"), captureOutput(t, "serve", "--help"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
