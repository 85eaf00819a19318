// Package child starts servers as child processes, so that their resource use can be read from
// /proc separately from the load generator's.
//
// It creates and removes each server's directory. Stop returns after the process has exited.
package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Times of the process's life.
const (
	startLimit = 30 * time.Second
	stopLimit  = 20 * time.Second
	pollEvery  = 5 * time.Millisecond
)

// Process is a running server.
type Process struct {
	PID int
	// Dir is a folder of the process's own, which goes with it.
	Dir string

	cmd    *exec.Cmd
	gone   chan struct{}
	err    error // before gone is closed: Wait's
	output tail
	once   sync.Once
}

// Run starts a command whose arguments may depend on the folder that was made for it.
func Run(command func(dir string) (*exec.Cmd, error)) (*Process, error) {
	dir, err := os.MkdirTemp("", "sotto-bench-")
	if err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	p, err := runIn(dir, command)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return p, nil
}

func runIn(dir string, command func(dir string) (*exec.Cmd, error)) (_ *Process, err error) {
	p := &Process{Dir: dir, gone: make(chan struct{})}
	if p.cmd, err = command(dir); err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	p.cmd.Stdout, p.cmd.Stderr = &p.output, &p.output
	// A group of its own: an interrupt from the terminal is for the bench, which stops the server in its time.
	p.cmd.SysProcAttr = cmp.Or(p.cmd.SysProcAttr, &syscall.SysProcAttr{})
	p.cmd.SysProcAttr.Setpgid = true
	for _, f := range p.cmd.ExtraFiles {
		defer f.Close()
	}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("bench: start the server: %w", err)
	}
	p.PID = p.cmd.Process.Pid
	go func() { // ends with the process, which Stop ends
		p.err = p.cmd.Wait()
		close(p.gone)
	}()
	return p, nil
}

// dropPrivileges makes a command run as the user nobody, and gives that user a directory and a file.
func dropPrivileges(cmd *exec.Cmd, dir, file string) error {
	const nobody = 65534
	if err := errors.Join(os.Chown(file, nobody, nobody), os.Chown(dir, nobody, nobody)); err != nil {
		return err
	}
	program, err := os.Open(cmd.Path) // that user may have no access to the program's directory
	if err != nil {
		return err
	}
	cmd.Path, cmd.ExtraFiles, cmd.Dir = "/proc/self/fd/3", []*os.File{program}, dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return nil
}

// Await calls ready until it says true, the process has ended or startLimit is over.
func (p *Process) Await(ctx context.Context, ready func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		if ok, err := ready(); ok || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-p.gone:
			return fmt.Errorf("bench: the server ended: %w: %s", cmp.Or(p.err, errEnded), p.output.String())
		case <-ctx.Done():
			return fmt.Errorf("bench: the server does not start: %w: %s", ctx.Err(), p.output.String())
		}
	}
}

var errEnded = errors.New("without an error")

// Gone is closed when the process has ended, by Stop or by itself.
func (p *Process) Gone() <-chan struct{} { return p.gone }

// Log returns the last lines that the server has written.
func (p *Process) Log() string { return p.output.String() }

// Signal sends a signal.
func (p *Process) Signal(s os.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil {
		return fmt.Errorf("bench: the server: %w", err)
	}
	return nil
}

// Kill ends the process with SIGKILL. Stop must still follow.
func (p *Process) Kill() error { return p.endBy(os.Kill) }

// endBy sends a signal, and returns when the process has exited.
func (p *Process) endBy(s os.Signal) error {
	if err := p.Signal(s); err != nil {
		return err
	}
	select {
	case <-p.gone:
	case <-time.After(stopLimit):
		return fmt.Errorf("bench: the server does not exit: %s", p.Log())
	}
	if s == os.Kill {
		p.err = nil
	}
	return p.err
}

// Stop ends the process, kindly at first, and removes its folder. It may be called twice.
func (p *Process) Stop() error {
	var err error
	p.once.Do(func() {
		_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may be gone
		limit := time.AfterFunc(stopLimit, func() { _ = p.cmd.Process.Kill() })
		defer limit.Stop()
		<-p.gone
		if p.err != nil && !terminated(p.cmd.ProcessState) {
			err = fmt.Errorf("bench: the server: %w: %s", p.err, p.output.String())
		}
		err = errors.Join(err, os.RemoveAll(p.Dir))
	})
	return err
}

// terminated says whether a process has ended by the signal that it was to end at, as those do that do not catch it.
func terminated(s *os.ProcessState) bool {
	status, ok := s.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGTERM
}

// tail keeps the end of what is written to it.
type tail struct {
	mu sync.Mutex
	b  []byte
}

const tailSize = 4 << 10

// Write implements io.Writer.
func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.b = append(t.b, b...)
	if over := len(t.b) - tailSize; over > 0 {
		t.b = bytes.Clone(t.b[over:])
	}
	return len(b), nil
}

// String returns it.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.b))
}
