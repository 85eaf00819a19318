package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

type pathCommand struct {
	File     string   `arg:"" optional:"" type:"existingfile"`
	Kit      string   `type:"existingfile"`
	Archives []string `type:"existingdir"`
	Output   *string  `placeholder:"FILE"`
	Data     string   `placeholder:"DIR" env:"SOTTO_TEST_DATA"`
	Name     string
}

func (pathCommand) Run() error { return nil }

func TestPathOnAShareThatHangsFails(t *testing.T) {
	hung := t.TempDir()
	_ = mount.Await(hung, 0, func() error { <-t.Context().Done(); return nil })
	stalled := hung + ": the file system does not respond"
	expect := func(line string, want string) {
		t.Helper()
		var out strings.Builder
		var grammar struct {
			Restore pathCommand `cmd:""`
			Serve   pathCommand `cmd:""`
		}
		code := Program{Grammar: &grammar}.Execute(strings.Fields(strings.ReplaceAll(line, "HUNG", hung)), Environment{Out: &out, Err: &out, Getenv: os.Getenv})
		if (code == 0) != (want == "") || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d, want %q: %s", line, code, want, &out)
		}
	}
	for line, want := range map[string]string{
		"restore HUNG": stalled, "restore --kit HUNG": stalled, "restore --archives=.,HUNG": stalled, "restore --output HUNG": stalled, "restore --data=HUNG": stalled,
		"restore --kit - --archives . --output new --name HUNG": "", "serve --data HUNG": "", "restore --kit missing": "no such file", "restore --kit": "expected",
	} {
		expect(line, want)
	}
	t.Setenv("SOTTO_TEST_DATA", hung)
	expect("restore", stalled)
	expect("serve", "")
}
