package floodtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

const megabyte = 1_000_000

// memoryCap kills a server whose processes and TCP sockets together exceed a limit. It takes the place
// of a cgroup, whose memory controller a test is often not allowed to use.
type memoryCap struct {
	pid                          int
	sockets, peak, socketsAtPeak atomic.Int64
}

func enforceCap(t *testing.T, pid int, limit int64, addresses []string) *memoryCap {
	ss := suite.RequireTool(t, "ss")
	c := &memoryCap{pid: pid}
	var filter []string
	for _, address := range addresses {
		filter = append(filter, "src "+address)
	}
	var watchers sync.WaitGroup
	repeat := func(interval time.Duration, step func() (again bool)) {
		watchers.Go(func() {
			for t.Context().Err() == nil && step() {
				time.Sleep(interval)
			}
		})
	}
	t.Cleanup(watchers.Wait)
	repeat(500*time.Millisecond, func() bool {
		out, err := exec.Command(ss, "-HtmneO", strings.Join(filter, " or ")).Output()
		if err != nil {
			t.Errorf("ss: %v", err)
		}
		var total int64
		for line := range bytes.Lines(out) {
			if !unaccepted.Match(line) {
				total += socketBytes + sumNumbers(socketQueues, line)
			}
		}
		c.sockets.Store(total)
		return err == nil
	})
	repeat(50*time.Millisecond, func() bool {
		used := c.measure()
		if used > c.peak.Load() {
			c.peak.Store(used)
			c.socketsAtPeak.Store(c.sockets.Load())
		}
		if used > limit {
			t.Errorf("the test killed the server at %d MB", used/megabyte)
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
		return used <= limit
	})
	t.Logf("the cap is %d MB; the test enforces it itself, without a cgroup", limit/megabyte)
	return c
}

// socketBytes is the kernel's memory for a socket with empty queues.
const socketBytes = 4 << 10

var (
	// The kernel charges a socket to a cgroup only once it is accepted.
	unaccepted   = regexp.MustCompile(`^(ESTAB|CLOSE-WAIT) .* ino:0 `)
	socketQueues = regexp.MustCompile(`(?:\(r|,w)(\d+)`)
	privateKiB   = regexp.MustCompile(`Rss(?:Anon|Shmem):\s*(\d+)`)
)

// measure leaves out the pages of the executable, which the kernel reclaims before it kills.
func (c *memoryCap) measure() int64 { return measureTree(c.pid) + c.sockets.Load() }

func measureTree(pid int) int64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have exited
	total := sumNumbers(privateKiB, status) << 10
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			pid, _ := strconv.Atoi(child)
			total += measureTree(pid)
		}
	}
	return total
}

func sumNumbers(pattern *regexp.Regexp, text []byte) (sum int64) {
	for _, match := range pattern.FindAllSubmatch(text, -1) {
		n, _ := strconv.ParseInt(string(match[1]), 10, 64)
		sum += n
	}
	return sum
}
