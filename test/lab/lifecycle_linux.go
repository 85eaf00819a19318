package lab

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// exitTimeout limits the wait for a process that was told to exit.
const exitTimeout = time.Minute

// nodeProcess is the state of a node's processes.
type nodeProcess struct {
	started      atomic.Pointer[startedProcess] // that Start created last
	suspended    atomic.Bool
	commandCrash atomic.Pointer[error] // the first that Exec has seen
	waiters      sync.WaitGroup
}

type startedProcess struct {
	pid    int
	exited chan struct{}
	err    error // valid once exited is closed
}

// command returns a command that has the node's environment, and is killed with the lab.
func (n *Node) command(ctx context.Context, line []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = slices.Concat(os.Environ(), n.env, []string{n.lab.reaper.marker()})
	if n.namespace == nil && !netns.Inside() && os.Getenv("SOTTO_OUTER_NETNS") == "" { // see scripts/isolate
		cmd.Env = append(cmd.Env, "SOTTO_MEDIA_KERNEL_FAN_OUT=false") // attaches nothing to the machine's devices
	}
	return cmd
}

// Start runs `sotto serve` and returns when it serves. It also restarts a node after Kill or Stop.
func (n *Node) Start(ctx context.Context) error {
	log, err := os.OpenFile(n.LogFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := n.command(context.Background(), slices.Concat(n.lab.cfg.Wrapper, []string{n.Binary, "serve", "--config", n.ConfigFile}, n.args))
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // an interrupt from the terminal is for the lab
	if err := startCommand(n, cmd); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	started := &startedProcess{pid: cmd.Process.Pid, exited: make(chan struct{})}
	n.process.started.Store(started)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	n.process.waiters.Go(func() {
		started.err = cmd.Wait()
		close(started.exited)
		cancel(errors.New(cmd.ProcessState.String()))
	})
	var announced announcement
	err = must.Poll(ctx, func() error {
		if announced = readAnnouncement(n.DataDir); announced.PID != started.pid {
			return errors.New("not serving")
		}
		return nil
	})
	if err != nil {
		_ = cmd.Process.Kill() // it may have exited
		text := n.Log()
		return fmt.Errorf("start %s: %w\n%s", n.Name, err, text[max(0, len(text)-4096):])
	}
	if !n.lab.cfg.SharedURL {
		setIfChanged(&n.URL, announced.URL)
	}
	setIfChanged(&n.AdminURL, announced.Admin)
	setIfChanged(&n.MediaAddress, announced.Media)
	return nil
}

// setIfChanged lets other goroutines read a node's addresses during a restart that keeps them.
func setIfChanged(field *string, value string) {
	if *field != value {
		*field = value
	}
}

// announcement is the content of a node's node.json.
type announcement struct {
	PID               int
	URL, Admin, Media string
}

// readAnnouncement returns the zero value if no node has announced itself.
func readAnnouncement(dataDir string) (a announcement) {
	if text, err := os.ReadFile(filepath.Join(dataDir, "node.json")); err != nil || json.Unmarshal(text, &a) != nil {
		return announcement{}
	}
	return a
}

// PID returns the ID of the node's process, or 0 if it is not running. It follows in-place upgrades.
func (n *Node) PID() int {
	started := n.process.started.Load()
	if started == nil {
		return 0
	}
	for _, pid := range []int{readAnnouncement(n.DataDir).PID, started.pid} {
		if n.lab.ownsProcess(pid) {
			return pid
		}
	}
	return 0
}

// ownsProcess guards against the reuse of a process ID. A process that has exited has no environment.
func (l *Lab) ownsProcess(pid int) bool {
	environment, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	return err == nil && bytes.Contains(environment, []byte(l.reaper.marker()+"\x00"))
}

// Running reports whether the node's process exists and is not suspended.
func (n *Node) Running() bool { return !n.process.suspended.Load() && n.PID() != 0 }

// Signal sends a signal to the node's process.
func (n *Node) Signal(signal syscall.Signal) error {
	pid := n.PID()
	if pid == 0 {
		return fmt.Errorf("signal %s: it is not running", n.Name)
	}
	return syscall.Kill(pid, signal)
}

// Kill sends SIGKILL and waits until the process is gone. A node that is not running is left alone.
func (n *Node) Kill() error { return n.terminate(syscall.SIGKILL) }

// Stop sends SIGTERM and waits until the process is gone.
func (n *Node) Stop() error { return n.terminate(syscall.SIGTERM) }

// Shutdown is Stop that also returns the result of AwaitExit.
func (n *Node) Shutdown() error {
	if err := n.Stop(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), exitTimeout)
	defer cancel()
	return n.AwaitExit(ctx)
}

// AwaitExit waits for the process that Start created last, and returns an error unless its exit code
// is 0.
func (n *Node) AwaitExit(ctx context.Context) (err error) {
	started := n.process.started.Load()
	select {
	case <-started.exited:
		err = started.err
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("exit of %s: %w", n.Name, err)
	}
	return nil
}

func (n *Node) terminate(signal syscall.Signal) error {
	pid := n.PID()
	if pid == 0 {
		return nil
	}
	handle, err := unix.PidfdOpen(pid, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("stop %s: %w", n.Name, err)
	}
	defer unix.Close(handle)
	_ = unix.PidfdSendSignal(handle, signal, nil, 0) // it may have exited
	if n.process.suspended.Swap(false) {
		_ = unix.PidfdSendSignal(handle, unix.SIGCONT, nil, 0)
	}
	for {
		ready, err := unix.Poll([]unix.PollFd{{Fd: int32(handle), Events: unix.POLLIN}}, int(exitTimeout.Milliseconds()))
		if ready > 0 {
			return nil
		}
		if !errors.Is(err, unix.EINTR) {
			return errors.Join(fmt.Errorf("stop %s: the process does not exit", n.Name), err)
		}
	}
}

// Suspend sends SIGSTOP.
func (n *Node) Suspend() error {
	n.process.suspended.Store(true)
	return n.Signal(syscall.SIGSTOP)
}

// Resume sends SIGCONT.
func (n *Node) Resume() error {
	n.process.suspended.Store(false)
	return n.Signal(syscall.SIGCONT)
}

// Ctl runs `sotto ctl` with the node's configuration.
func (n *Node) Ctl(ctx context.Context, args ...string) (string, error) {
	return n.Run(ctx, append([]string{"ctl", "--config", n.ConfigFile}, args...)...)
}

// Run is Exec that returns only the standard output, without surrounding white space.
func (n *Node) Run(ctx context.Context, args ...string) (string, error) {
	stdout, _, err := n.Exec(ctx, args...)
	return strings.TrimSpace(stdout), err
}

// Exec runs the node's binary in the node's namespace. An error includes the standard error output.
func (n *Node) Exec(ctx context.Context, args ...string) (output, errorOutput string, err error) {
	var stdout, stderr bytes.Buffer
	cmd := n.command(ctx, append([]string{n.Binary}, args...))
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err = startCommand(n, cmd); err == nil {
		err = cmd.Wait()
	}
	if crash := findCrash(cmd.String(), stderr.String()); crash != nil {
		n.process.commandCrash.CompareAndSwap(nil, &crash)
	}
	if err != nil {
		err = fmt.Errorf("%s: sotto %s: %w: %s", n.Name, strings.Join(args, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), stderr.String(), err
}
