package floodtest

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMain(m *testing.M) {
	if netns.Possible() == nil {
		done, err := netns.Enter()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		if done {
			return
		}
	}
	m.Run()
}

// prepareNamespace makes 198.19.0.0/16 local, so that a client can have any of its addresses.
func prepareNamespace(t *testing.T) {
	suite.Require(t, suite.Appliance)
	suite.RequireRoot(t)
	ip := suite.RequireTool(t, "ip")
	if !netns.Inside() {
		t.Fatal("the test is not in a network namespace of its own")
	}
	must.Succeed(t, exec.Command(ip, "route", "replace", "local", "198.19.0.0/16", "dev", "lo").Run())
}

const proxyHost = 0x7fff

func makeAddress(host int) netip.Addr {
	return netip.AddrFrom4([4]byte{198, 19, byte(host >> 8), byte(host)})
}

func newDialer(network string, host int) *net.Dialer {
	from := netip.AddrPortFrom(makeAddress(host), 0)
	if network == "udp" {
		return &net.Dialer{LocalAddr: net.UDPAddrFromAddrPort(from)}
	}
	return &net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(from)}
}

const (
	dialers = 16
	// maxOpen stays below the test's limit on file descriptors.
	maxOpen = 8000
	// maxBacklog keeps the flood within the rate that the server's CPU accepts, because the subject is memory.
	maxBacklog = 128
	// maxBuildUp is longer than the server keeps a stalled handshake.
	maxBuildUp = 15 * time.Second
)

// startFlood returns once enough connections are stalled, and opens further ones until stop is called.
func startFlood(t *testing.T, s stage, sources int) (stop func() (stalled int)) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var attempts, stalled, backlog atomic.Int64
	running.Go(func() {
		for run.Sleep(ctx, 20*time.Millisecond) {
			backlog.Store(countUnaccepted())
		}
	})
	open := make(chan net.Conn, maxOpen+dialers)
	for range dialers {
		running.Go(func() {
			for ctx.Err() == nil {
				if backlog.Load() > maxBacklog {
					run.Sleep(ctx, 10*time.Millisecond)
					continue
				}
				n := int(attempts.Add(1))
				if n > s.enough {
					run.Sleep(ctx, dialers*maxBuildUp/time.Duration(s.enough)) // the users need CPU time too
				}
				if c, err := openStalled(ctx, s, 1+n%sources); c != nil {
					if err == nil {
						stalled.Add(1)
					}
					if open <- c; len(open) > maxOpen {
						abort(<-open)
					}
				}
			}
		})
	}
	stop = sync.OnceValue(func() int {
		cancel()
		running.Wait()
		close(open)
		for c := range open {
			abort(c)
		}
		return int(stalled.Load())
	})
	t.Cleanup(func() { stop() })
	for start := time.Now(); int(attempts.Load()) < s.enough && time.Since(start) < maxBuildUp; {
		time.Sleep(20 * time.Millisecond)
	}
	return stop
}

var listenQueue = regexp.MustCompile(` 0A [0-9A-F]{8}:([0-9A-F]{8}) `)

// countUnaccepted returns the length of all listen queues, which the kernel lists first.
func countUnaccepted() (total int64) {
	table, err := os.Open("/proc/net/tcp")
	if err != nil {
		return 0
	}
	defer table.Close()
	head := make([]byte, 3000)
	n, _ := table.Read(head)
	for _, match := range listenQueue.FindAllSubmatch(head[:n], -1) {
		queued, _ := strconv.ParseInt(string(match[1]), 16, 64)
		total += queued
	}
	return total
}

// openStalled returns nil if it cannot connect, and an error if the connection has not reached its stage.
func openStalled(ctx context.Context, s stage, host int) (net.Conn, error) {
	network, from := s.network, host
	if network == viaProxy {
		network, from = "tcp", proxyHost
	}
	dialer := newDialer(network, from)
	dialer.Control = func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 4096) })
	}
	c, err := dialer.DialContext(ctx, network, s.address)
	if err != nil {
		run.Sleep(ctx, 10*time.Millisecond)
		return nil, err
	}
	_ = c.SetDeadline(time.Now().Add(2 * time.Second))
	if s.network == viaProxy {
		return c, s.stall(proxyConn{c, makeAddress(host)})
	}
	return c, s.stall(c)
}

// abort leaves no port in TIME-WAIT.
func abort(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}

// floodEachStage calls check during each flood, and then waits for the memory to return.
func floodEachStage(t *testing.T, memory *memoryCap, stages []stage, check func(*testing.T)) {
	check(t)
	before, highest := memory.measure(), int64(0)
	for _, s := range stages {
		for _, sources := range []int{1, 1000} {
			if !t.Run(fmt.Sprintf("%s from %d", s.name, sources), func(t *testing.T) {
				memory.peak.Store(0)
				stop := startFlood(t, s, sources)
				check(t)
				stalled, peak := stop(), memory.peak.Load()
				if highest = max(highest, peak); stalled == 0 {
					t.Error("no connection has reached the stage")
				}
				t.Logf("%d connections, at most %d MB, of which %d MB in sockets", stalled, peak/megabyte, memory.socketsAtPeak.Load()/megabyte)
			}) {
				return
			}
		}
	}
	start := time.Now()
	for memory.measure() > before+max(before/2, 32*megabyte) {
		if time.Since(start) > 3*time.Minute {
			t.Fatalf("the server keeps %d MB, and had %d MB before the floods", memory.measure()/megabyte, before/megabyte)
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Logf("%d MB before, at most %d MB, and %d MB after %v", before/megabyte, highest/megabyte, memory.measure()/megabyte, time.Since(start).Round(time.Second))
}
