package version

import (
	"cmp"
	"errors"
	"os"
	"runtime/debug"
	"strings"
	"testing"
)

// Two builds can be told apart.
func TestVersionNamesTheCommit(t *testing.T) {
	checkout := []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.time", Value: "2026-01-02T03:04:05Z"}, {Key: "vcs.modified", Value: "true"},
	}
	for _, tt := range []struct {
		info              debug.BuildInfo
		revision, version string
	}{
		{debug.BuildInfo{Settings: checkout[:2]}, "0123456789ab", "0.3.0+20260102030405.0123456"},
		{debug.BuildInfo{Settings: checkout}, "0123456789ab+", "0.3.0+20260102030405.0123456.mod"},
		{debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, "", "0.3.0"},
		{debug.BuildInfo{Main: debug.Module{Version: "v0.3.0"}}, "v0.3.0", "0.3.0"},
		{debug.BuildInfo{Main: debug.Module{Version: "v0.0.0-20260102030405-abcdef012345"}}, "abcdef012345", "0.3.0+20260102030405.abcdef0"},
		{debug.BuildInfo{Main: debug.Module{Version: "v0.2.1-0.20260102030405-fedcba012345"}}, "fedcba012345", "0.3.0+20260102030405.fedcba0"},
	} {
		revision, _ := findCommit(&tt.info)
		if got := formatVersion("0.3.0", &tt.info); got != tt.version || revision != tt.revision || !IsValid(got) {
			t.Errorf("got %q and %q, want %q and %q", got, revision, tt.version, tt.revision)
		}
	}
}

func TestOrder(t *testing.T) {
	ascending := []string{
		"", "0.1.0-dev+ffffffffffff", "0.3.0-rc.1+20270102030405.0000000", "0.3.0", "0.3.0+20260102030405.fffffff",
		"0.3.0+20260102030406.0000000", "0.3.1", "0.10.0+20250102030405.0000000", "1.0.0",
	}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := Compare(a, b); got != cmp.Compare(i, j) {
				t.Errorf("Compare(%q, %q) = %d", a, b, got)
			}
		}
	}
	for _, text := range []string{"", "1", "1.2", "v1.2.3", "1.2.3+", "1.2.3+a/b", "1.2.3\n", "1.2.3+" + strings.Repeat("a", 64)} {
		if IsValid(text) {
			t.Errorf("%q is valid", text)
		}
	}
}

func TestFilesRepeatTheNumber(t *testing.T) {
	for file, text := range map[string]string{
		"CHANGELOG.md":                      "\n## NUMBER\n",
		"deploy/helm/sotto-turn/Chart.yaml": "\nversion: NUMBER\nappVersion: NUMBER\n",
		"deploy/helm/sotto/Chart.yaml":      "\nversion: NUMBER\nappVersion: NUMBER\n",
	} {
		content, err := os.ReadFile("../../" + file)
		if want := strings.ReplaceAll(text, "NUMBER", Number()); err != nil || !strings.Contains(string(content), want) {
			t.Errorf("%s lacks %q (%v)", file, want, err)
		}
	}
}

func TestCheckPeer(t *testing.T) {
	for reported, isRefused := range map[string]bool{
		"": true, "0.1.0-dev": true, "1.2.0+20990102030405.0123456": true, "1.3.0": false, "1.3.0+20260102030405.0123456": false, "1.10.0": false,
	} {
		if err := CheckPeer("the peer", reported); errors.Is(err, ErrOutdated) != isRefused {
			t.Errorf("%q: %v", reported, err)
		}
	}
}
