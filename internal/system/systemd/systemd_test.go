package systemd

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// An override names every directory that the unit files do not.
func TestOverrideListsOtherDirectories(t *testing.T) {
	if text := (Override{Writable: []string{"/var/lib/sotto", "/mnt/nas/sotto"}}).format(); text != "" {
		t.Errorf("the default directories need an override:\n%s", text)
	}
	text := Override{Writable: []string{"/srv2", "/disk 2/sotto/", "/srv2", "/", "/data/../etc", "/a\nUser=root", `/a" "/b`, "/%h", "a"}}.format()
	if _, got, _ := strings.Cut(text, "[Service]\n"); got != "ReadWritePaths=\"-/disk 2/sotto\"\nReadWritePaths=\"-/srv2\"\n" {
		t.Errorf("got:\n%s", text)
	}
}

func TestPackagedConfigIsPlaceholder(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/debian/sotto.toml")
	edited := strings.Replace(string(text), "//<host name>", "//meet.example.org", 1) // a comment still has the words
	if err != nil || !IsPlaceholder(text) || IsPlaceholder([]byte(edited)) {
		t.Errorf("packaged: %t, edited: %t, error: %v", IsPlaceholder(text), IsPlaceholder([]byte(edited)), err)
	}
}

const environmentSample = "# SOTTO_A=comment\n; SOTTO_A=comment\nHTTPS_PROXY=other\n SOTTO_B = two words \r\nSOTTO_C='a\\b\nSOTTO_X=1'\n" +
	`SOTTO_D="\"a\" \$b \c"` + "\nSOTTO_E=one\\\ntwo\nSOTTO_F=\nSOTTO_G=[\"a\"]"

func TestParseEnvironment(t *testing.T) {
	want := []string{"SOTTO_B=two words", "SOTTO_C=a\\b\nSOTTO_X=1", `SOTTO_D="a" $b \c`, "SOTTO_E=onetwo", "SOTTO_F=", `SOTTO_G=["a"]`}
	if diff := cmp.Diff(want, ParseEnvironment(environmentSample)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func FuzzParseEnvironment(f *testing.F) {
	f.Add(environmentSample)
	f.Fuzz(func(t *testing.T, text string) {
		for _, variable := range ParseEnvironment(text) {
			if name, _, ok := strings.Cut(variable, "="); !ok || !strings.HasPrefix(name, "SOTTO_") || !strings.Contains(text, name) {
				t.Errorf("got %q", variable)
			}
		}
	})
}
