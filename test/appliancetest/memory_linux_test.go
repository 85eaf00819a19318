package appliancetest

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// sumMatches adds up the numbers that the first group of an expression matches.
func sumMatches(t *testing.T, expression, text string) (sum int) {
	t.Helper()
	for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(text, -1) {
		sum += must.Get(strconv.Atoi(match[1]))(t)
	}
	return sum
}

// scaleMemoryLimit allows for the overhead of a binary with the race detector.
func scaleMemoryLimit(t *testing.T, limit int) int {
	t.Helper()
	if slices.Contains(must.Get(buildinfo.ReadFile(lab.Binary(t)))(t).Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return 3 * limit
	}
	return limit
}

// Every process runs the initializers of all packages.
func TestInitializersAllocateLittle(t *testing.T) {
	t.Parallel()
	command := lab.Command(t, "version")
	command.Env = append(command.Environ(), "GODEBUG=inittrace=1")
	_, _, trace := lab.RunCommand(t, nil, command)
	got, limit := sumMatches(t, `init github.com/sotto-edge/.* (\d+) bytes`, trace), scaleMemoryLimit(t, 1_000_000)
	if got == 0 || got > limit {
		t.Errorf("initializers allocate %d bytes, want at most %d; use lazyregexp or sync.OnceValue:\n%s", got, limit, trace)
	}
}

// Each process maps over 40 MB of the executable while it starts.
func TestIdleProcessesUnmapTheExecutable(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	a.AwaitServices(t)
	limit := scaleMemoryLimit(t, 28_000)
	awaitUnmapping := func(pid int) {
		must.Eventually(t, func() error {
			status := string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))(t))
			if kB := sumMatches(t, `Rss(?:File|Shmem):\s+(\d+)`, status); kB == 0 || kB > limit {
				return fmt.Errorf("process %d maps %d kB of files, want at most %d", pid, kB, limit)
			}
			return nil
		})
	}
	for _, pid := range []int{a.PID(), a.AwaitChild(t, "kms"), a.AwaitChild(t, "identity")} {
		awaitUnmapping(pid)
	}
	meeting := must.Get(client.OpenUnguardedMeeting(must.Context(t), a.URL, appliancelab.InsecureTLS(), a.ReadOwnerToken(t)))(t)
	_ = must.Get(client.Join(t.Context(), client.Config{URL: a.URL, Plaintext: true, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, Name: "Ann"}))(t).Close()
	awaitUnmapping(a.PID())
}
