package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const loopback = "server.listen = '127.0.0.1:0'\nserver.admin_listen = '127.0.0.1:0'\nmedia.port = 0\nactivity.keep_days = 0\n"

// The released data has accounts and keys of the default domain.
func TestDomainWithAccountsAndKeysDoesNotChange(t *testing.T) {
	binary := currentBinary(t)
	t.Parallel()
	r := releases[0]
	dir, own := r.extractData(t), lab.TempDir(t)
	config := filepath.Join(own, "sotto.toml")
	writeFile(t, config, loopback+"kms.domain = 'example.org'\nidentity.domain = 'example.org'\n")
	remedies := []string{`set kms.domain = "localhost"`, `set identity.domain = "localhost"`}

	out, err := exec.Command(binary, "config", "check", "-data", dir, config).CombinedOutput()
	if err == nil || !strings.Contains(string(out), remedies[0]) || !strings.Contains(string(out), remedies[1]) {
		t.Errorf("config check: %v\n%s", err, out)
	}

	log, err := os.Create(filepath.Join(own, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	serve := exec.CommandContext(t.Context(), binary, "serve", "-config", config, "-data", dir)
	serve.Stderr = log
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	readLog := func() string { return strings.ReplaceAll(readFile(t, log.Name()), `\"`, `"`) }
	must.WaitFor(t, "both remedies", func() bool {
		return strings.Contains(readLog(), remedies[0]) && strings.Contains(readLog(), remedies[1])
	})
	_ = serve.Process.Signal(os.Interrupt) // Wait reports an early exit
	if err := serve.Wait(); err != nil || strings.Count(readLog(), "level=ERROR") != len(remedies) {
		t.Errorf("want one error for each service: %v\n%s", err, readLog())
	}

	startInstallation(t, r, binary, buildCurrentClient(t), dir, "").checkContents(t, r.readGenerations(t))
}
