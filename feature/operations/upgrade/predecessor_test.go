package upgrade

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestMain lets the test binary play a release of the server.
func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "version":
		fmt.Println("sotto-edge 1.1.0+20260102030405.0123456 go1.26.0 linux/amd64 0123456")
	case "serve":
		_, _ = io.Copy(io.Discard, os.Stdin) // until the test ends
	default:
		m.Run()
	}
}

func TestVersionIsReadFromAReplacedExecutable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sotto")
	must.Succeed(t, os.WriteFile(path, must.Get(os.ReadFile("/proc/self/exe"))(t), 0o755))
	server := exec.Command(path, "serve")
	stdin := must.Get(server.StdinPipe())(t)
	must.Succeed(t, server.Start(), os.Remove(path))
	running := readProcessVersion(t.Context(), server.Process.Pid)
	must.Succeed(t, stdin.Close(), server.Wait())
	if ended := readProcessVersion(t.Context(), server.Process.Pid); running != "1.1.0+20260102030405.0123456" || ended != "" {
		t.Errorf("%q while it runs, and %q afterward", running, ended)
	}
}

func TestOutdatedOrUnknownPredecessorIsRefused(t *testing.T) {
	for running, remedy := range map[string]string{"": "try again when /metrics answers", "1.1.0": "upgrade it to 1.2.0 first", "1.2.0": "", "1.3.0": ""} {
		if err := checkPredecessorVersion(running); (err == nil) != (remedy == "") || !strings.Contains(fmt.Sprint(err), remedy) {
			t.Errorf("%q: %v", running, err)
		}
	}
}
