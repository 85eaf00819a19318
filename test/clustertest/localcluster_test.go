//go:build linux

package clustertest

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestMakeCluster follows the instructions that `make cluster` prints, and then kills the program.
func TestMakeCluster(t *testing.T) {
	suite.Require(t, suite.Cluster)
	output := must.Get(os.Create(filepath.Join(t.TempDir(), "output")))(t)
	defer output.Close()
	read := func() string { return string(must.Get(os.ReadFile(output.Name()))(t)) }
	program := exec.CommandContext(t.Context(), suite.Build(t, "github.com/sotto-edge/sotto/test/lab/localcluster"),
		"-sotto", lab.Binary(t), "-port", "0", "-restart", "1s")
	program.Stdout, program.Stderr = output, output
	must.Succeed(t, program.Start())
	t.Cleanup(func() {
		_ = program.Wait() // reports the signal
		lab.LogIfFailed(t, "make cluster", read())
	})
	waitForOutput := func(pattern string) (match []string) {
		t.Helper()
		must.Eventually(t, func() error {
			if match = regexp.MustCompile(pattern).FindStringSubmatch(read()); match == nil {
				return fmt.Errorf("no output matches %s", pattern)
			}
			return nil
		})
		return match
	}

	cluster := &lab.Lab{URL: waitForOutput(`Open (https://\S+)`)[1], TLS: &tls.Config{InsecureSkipVerify: true}}
	m := newMeeting(t, cluster, must.Get(client.OpenUnguardedMeeting(must.Context(t), cluster.URL, cluster.TLS, ""))(t)) // needs no token
	m.join("ann")
	m.join("ben")
	m.waitForMedia()
	owner := waitForOutput(`runs on (\S+) with the standby \S+; try: kill -9 (\d+)`)
	must.Succeed(t, syscall.Kill(must.Get(strconv.Atoi(owner[2]))(t), syscall.SIGKILL))
	m.waitForMedia()
	restarted := waitForOutput(owner[1] + ` is running again \(kill -9 (\d+)\)`)[1]

	must.Succeed(t, program.Process.Kill())
	dir := filepath.Dir(waitForOutput(`log: (\S+)`)[1])
	must.Eventually(t, func() error {
		if command, _ := os.ReadFile("/proc/" + restarted + "/cmdline"); len(command) > 0 {
			return errors.New("a node outlives the lab")
		}
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s outlives the lab", dir)
		}
		return nil
	})
}
