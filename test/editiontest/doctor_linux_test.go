package editiontest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Root's doctor can exceed net.core.rmem_max, and has its own limit of open files.
func TestDoctorReportsTheRunningServer(t *testing.T) {
	t.Parallel()
	suite.RequireRoot(t)
	program, dir := lab.Program(t, "sotto-edge"), t.TempDir()
	limit, _ := udp.ReadBufferLimits()
	file := lab.WriteFile(t, "sotto.toml", fmt.Sprintf(`server = {listen = "127.0.0.1:0", admin_listen = "127.0.0.1:0", data_dir = %q}
media = {port = 0, shards = 1, kernel_fan_out = false, receive_buffer = %d, public_addresses = ["localhost", "198.19.0.1"]}`, dir, 2*limit))
	expect := func(patterns ...string) {
		t.Helper()
		_, report, _ := lab.RunCommand(t, nil, exec.Command(program, "doctor", "--config", file))
		for _, pattern := range append(patterns, `warn +addresses +localhost in media.public_addresses has no address`, `ok +addresses .*198.19.0.1\n`) {
			if !regexp.MustCompile(pattern).MatchString(report) {
				t.Errorf("no match for %s in:\n%s", pattern, report)
			}
		}
	}
	const small = `warn +udp buffers +receive .*; requested`
	expect(small)

	server := lab.StartProcess(t, nil, exec.Command("setpriv", "--bounding-set=-net_admin", "prlimit", "--nofile=700", program, "serve", "--config", file))
	server.AwaitOutput(t, "UDP buffers are smaller than configured")
	server.AwaitOutput(t, "msg=serving")
	// The server does not know of these changes.
	text := strings.NewReplacer(fmt.Sprint(2*limit), fmt.Sprint(limit), "198.19.0.1", "198.19.0.2").Replace(string(must.Get(os.ReadFile(file))(t)))
	must.Succeed(t, os.WriteFile(file, []byte(text), 0o600))
	expect(small, `warn +open files +limit (699|700)\n`)

	_, entries, _ := lab.RunCommand(t, nil, exec.Command(program, "ctl", "--config", file, "activity"))
	if !strings.Contains(entries, "server.started") || strings.Contains(entries, "run-doctor") {
		t.Errorf("the activity log after doctor:\n%s", entries)
	}
}
