package lab

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// A Namespace runs functions in a network namespace. The sockets and processes that they create stay
// there. *Node and *netlab.Namespace implement it.
type Namespace interface{ Do(func()) }

// startCommand starts a command in a namespace, or in the program's own if ns is nil.
func startCommand(ns Namespace, cmd *exec.Cmd) (err error) {
	runInside(ns, func() { err = cmd.Start() })
	return err
}

// Command returns a command that runs the sotto binary, for [RunCommand] or [StartProcess].
func Command(t T, args ...string) *exec.Cmd {
	t.Helper()
	return exec.Command(Binary(t), args...)
}

// Run runs the sotto binary and returns its exit code and output.
func Run(t T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return RunCommand(t, nil, Command(t, args...))
}

// RunCombined runs the sotto binary, and returns its standard output followed by its standard error.
// An exit code other than 0 is an error.
func RunCombined(t T, args ...string) (string, error) {
	t.Helper()
	code, stdout, stderr := Run(t, args...)
	if code != 0 {
		return stdout + stderr, fmt.Errorf("sotto %s: exit code %d: %s", strings.Join(args, " "), code, stderr)
	}
	return stdout + stderr, nil
}

// RunCommand runs a command in a namespace, which may be nil, and returns its exit code and output.
// It ends the test if the command does not exit within must.Timeout.
func RunCommand(t T, ns Namespace, cmd *exec.Cmd) (code int, stdout, stderr string) {
	t.Helper()
	skipIfShort(t)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &errs, exitTimeout
	must.Succeed(t, startCommand(ns, cmd))
	limit := time.AfterFunc(must.Timeout, func() { _ = cmd.Process.Kill() })
	_ = cmd.Wait() // the state says how it ended
	if !limit.Stop() {
		t.Fatal(fmt.Sprintf("%s did not exit:\n%s%s", cmd, &out, &errs))
	}
	if err := findCrash(cmd.String(), errs.String()); err != nil {
		t.Error(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// Process is a server that a test runs beside the nodes, such as `sotto kms serve` or nginx.
type Process struct {
	cmd     *exec.Cmd
	logFile string
	exited  chan struct{}
	err     error // valid once exited is closed
}

// StartProcess starts a command in a namespace, which may be nil, and collects its output. The
// process is stopped when the test ends. When it exits, what remains of its process group is killed.
func StartProcess(t T, ns Namespace, cmd *exec.Cmd) *Process {
	t.Helper()
	skipIfShort(t)
	log := must.Get(os.Create(filepath.Join(t.TempDir(), "log")))(t)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = append(cmd.Environ(), must.Get(startProgramReaper())(t).marker())
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	must.Succeed(t, startCommand(ns, cmd))
	p := &Process{cmd: cmd, logFile: log.Name(), exited: make(chan struct{})}
	go func() {
		// Until Wait, the exited process keeps its ID from being given to another group.
		for errors.Is(unix.Waitid(unix.P_PID, p.PID(), nil, unix.WEXITED|unix.WNOWAIT, nil), unix.EINTR) {
		}
		_ = syscall.Kill(-p.PID(), syscall.SIGKILL)
		p.err = cmd.Wait()
		close(p.exited)
	}()
	t.Cleanup(func() {
		if err := p.Stop(); errors.Is(err, errNoExit) { // the caller checks the exit status, if it matters
			t.Error(err)
		}
		if err := findCrash(cmd.String(), p.Output()); err != nil {
			t.Error(err)
		}
		LogIfFailed(t, cmd.String(), p.Output())
	})
	return p
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Output returns what the process has written so far.
func (p *Process) Output() string {
	text, _ := os.ReadFile(p.logFile)
	return string(text)
}

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// AwaitOutput waits until the output contains a text. It ends the test if the process exits first.
func (p *Process) AwaitOutput(t T, text string) {
	t.Helper()
	must.WaitFor(t, fmt.Sprintf("%q from %s", text, p.cmd), func() bool {
		exited, found := p.Exited(), strings.Contains(p.Output(), text)
		if exited && !found {
			t.Fatal(fmt.Sprintf("%s exited without printing %q: %v", p.cmd, text, p.err))
		}
		return found
	})
}

// AwaitExit waits until the process has exited, and returns an error unless its exit code is 0.
func (p *Process) AwaitExit(t T) error {
	t.Helper()
	must.WaitFor(t, "the exit of "+p.cmd.String(), p.Exited)
	return p.err
}

// Signal sends a signal to the process.
func (p *Process) Signal(signal syscall.Signal) error { return p.cmd.Process.Signal(signal) }

var errNoExit = errors.New("no exit after SIGTERM")

// Stop sends SIGTERM, waits for the exit, and returns an error unless the exit code is 0. It may be
// called again.
func (p *Process) Stop() error {
	_ = p.Signal(syscall.SIGTERM) // it may have exited
	_ = p.Signal(syscall.SIGCONT)
	select {
	case <-p.exited:
		return p.err
	case <-time.After(exitTimeout):
		p.Kill()
		return fmt.Errorf("%s: %w", p.cmd, errNoExit)
	}
}

// Kill sends SIGKILL and waits for the exit.
func (p *Process) Kill() {
	_ = p.Signal(syscall.SIGKILL) // it may have exited
	<-p.exited
}
