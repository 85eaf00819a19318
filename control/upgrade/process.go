// Package upgrade replaces a running server with a new process of the executable at its path,
// without closing its sockets.
//
// Start with [Main]. The predecessor calls [Process.StartSuccessor] and leads the [Successor]
// through the steps of the hand-over; the new process answers them in [Predecessor.Follow].
//
// Guarantees:
//   - The process that the operator started keeps its ID. After the first upgrade it only forwards
//     signals to the serving process and exits with its status. There are never more than these two
//     processes between upgrades.
//   - The serving process stops when the original one is gone.
//   - State passes over a socket pair, which no other process can connect to.
//
// The messages are an interface between releases: add to them, and do not change them.
package upgrade

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
)

// predecessorVariable names the descriptor of a successor's channel to its predecessor.
const predecessorVariable = "SOTTO_PREDECESSOR_FD"

// Process is this process in the chain of upgrades. The zero value serves without a predecessor and
// cannot be upgraded.
type Process struct {
	// Sockets holds the listeners that a successor inherits.
	Sockets Sockets

	executable  string
	predecessor atomic.Pointer[Predecessor] // nil once the hand-over is complete

	// The two ends of the supervisor's socket. Only the original process has supervisorEnd, and only
	// from its first attempt to upgrade.
	serverEnd, supervisorEnd *net.UnixConn

	successorPID atomic.Int64    // set by HandOver
	lateSignals  chan os.Signal  // received since then, except for SIGHUP
	signalled    context.Context // ends on SIGINT or SIGTERM
}

// ExitStatus is the error that Main returns if a successor has ended with this non-zero status.
type ExitStatus int

func (s ExitStatus) Error() string { return "exit status " + strconv.Itoa(int(s)) }

// Main runs serve, whose context must end on SIGINT and SIGTERM. If serve returns after a
// hand-over in the original process, that process becomes the supervisor. Call Main once.
func Main(ctx context.Context, serve func(context.Context, *Process) error) error {
	if text := takeVariable(supervisorVariable); text != "" {
		return resumeSupervisor(ctx, text)
	}
	p := &Process{executable: findExecutable(), signalled: ctx, lateSignals: make(chan os.Signal, 8)}
	serving, stop := context.WithCancel(ctx)
	defer stop()
	if text := takeVariable(predecessorVariable); text != "" {
		if filepath.IsAbs(os.Args[0]) { // see Inheritance.Executable
			p.executable = os.Args[0]
		}
		if err := p.inherit(text); err != nil {
			return fmt.Errorf("upgrade: read from the previous process: %w", err)
		}
		go func() { // for the life of the process
			_, _ = p.serverEnd.Read(make([]byte, 1)) // the supervisor writes nothing
			stop()
		}()
	}
	err := serve(serving, p)
	if predecessor := p.Predecessor(); predecessor != nil && err != nil {
		_ = predecessor.channel.send(message{Kind: kindError, Text: err.Error()}, nil) // it may have given up
	}
	if !p.mustSupervise() {
		return err
	}
	if err != nil { // the successor serves, whatever went wrong here
		slog.Error("the replaced server did not stop cleanly", "err", err)
	}
	return p.becomeSupervisor()
}

// Abort ends a server that fails to stop. The process exits with status 1, unless it must supervise
// a successor.
func (p *Process) Abort() {
	if p.mustSupervise() && p.becomeSupervisor() == nil {
		os.Exit(0)
	}
	os.Exit(1)
}

func (p *Process) mustSupervise() bool { return p.successorPID.Load() != 0 && p.supervisorEnd != nil }

// Predecessor returns the process that this one is replacing, or nil if there is none or the
// hand-over is complete.
func (p *Process) Predecessor() *Predecessor { return p.predecessor.Load() }

// Executable returns the path of the file that an upgrade runs, or "" if it is unknown.
func (p *Process) Executable() string { return p.executable }

// takeVariable returns an environment variable and hides it from child processes.
func takeVariable(name string) string {
	value := os.Getenv(name)
	_ = os.Unsetenv(name) // fails only for an invalid name
	return value
}

// findExecutable returns the absolute path by which this process was started. It keeps symbolic
// links, so that an operator can upgrade by pointing one at another release.
func findExecutable() string {
	running, err := os.Stat("/proc/self/exe")
	if path, lookErr := exec.LookPath(os.Args[0]); err == nil && lookErr == nil {
		if named, err := os.Stat(path); err == nil && os.SameFile(running, named) {
			if path, err = filepath.Abs(path); err == nil {
				return path
			}
		}
	}
	path, _ := os.Executable() // empty if unknown, and StartSuccessor then refuses
	return path
}

// inherit receives the predecessor's descriptors and settings.
func (p *Process) inherit(descriptor string) error {
	fd, err := strconv.Atoi(descriptor)
	if err != nil {
		return fmt.Errorf("%s: %w", predecessorVariable, err)
	}
	conn, err := adoptConn(os.NewFile(uintptr(fd), "predecessor"))
	if err != nil {
		return err
	}
	c := &channel{conn: conn}
	p.Sockets.inherited = map[string][]*os.File{}
	p.Sockets.Pause()
	for {
		m, file, err := c.receive()
		switch {
		case err != nil:
			return err
		case m.Kind == kindFile && file == nil:
			return fmt.Errorf("descriptor %q is missing: is the limit of open files reached?", m.Text)
		case m.Kind == kindFile:
			p.Sockets.inherited[m.Text] = append(p.Sockets.inherited[m.Text], file)
		case m.Kind == kindHello:
			supervisor := p.Sockets.Take(supervisorFile)
			if len(supervisor) != 1 {
				return errors.New("the supervisor's socket is missing")
			}
			p.predecessor.Store(&Predecessor{Settings: m.Settings, process: p, channel: c})
			p.serverEnd, err = adoptConn(supervisor[0])
			return err
		}
	}
}
