package upgrade

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/system/capability"
)

// The supervisor and the serving processes share a socket. A process that has handed over writes its
// successor's ID to it, as four big-endian bytes. The supervisor shuts it down to stop the server:
// a forwarded SIGINT or SIGTERM would count as the second, fatal one for a server that also got
// the original, as from a terminal.
const (
	supervisorFile = "supervisor"
	// supervisorVariable holds the descriptor of that socket and the ID of the serving process.
	supervisorVariable = "SOTTO_SUPERVISOR"
)

var forwardedSignals = []os.Signal{syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGQUIT}

// becomeSupervisor executes this program again, which keeps the process ID and the children, and
// discards the memory of the server with its keys.
func (p *Process) becomeSupervisor() error {
	ctx, socket, pid := p.signalled, p.supervisorEnd, int(p.successorPID.Load())
	// SIGUSR1 and SIGUSR2 stay pending until the new image handles them. The Go runtime does not let
	// SIGHUP wait, so that is ignored meanwhile; the successor has just read the configuration.
	runtime.LockOSThread()
	var waiting unix.Sigset_t
	waiting.Val[0] = 1<<(unix.SIGUSR1-1) | 1<<(unix.SIGUSR2-1)
	_ = unix.PthreadSigmask(unix.SIG_BLOCK, &waiting, nil) // fails only for invalid arguments
	signal.Ignore(syscall.SIGHUP)
	for len(p.lateSignals) > 0 {
		_ = unix.Kill(pid, (<-p.lateSignals).(syscall.Signal)) // fails only if the server is gone
	}
	if ctx.Err() != nil {
		_ = socket.CloseWrite() // fails only if the server is gone
	}
	_ = withDescriptor(socket, func(fd int) error {
		if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0); err != nil {
			return err
		}
		return syscall.Exec("/proc/self/exe", os.Args, append(os.Environ(), fmt.Sprintf("%s=%d %d", supervisorVariable, fd, pid)))
	})
	return supervise(ctx, socket, pid) // this image can do it too
}

func resumeSupervisor(ctx context.Context, variable string) error {
	var fd, pid int
	if _, err := fmt.Sscanf(variable, "%d %d", &fd, &pid); err != nil {
		return fmt.Errorf("upgrade: %s: %w", supervisorVariable, err)
	}
	socket, err := adoptConn(os.NewFile(uintptr(fd), supervisorFile))
	if err != nil {
		return fmt.Errorf("upgrade: %s: %w", supervisorVariable, err)
	}
	_ = os.WriteFile("/proc/self/comm", []byte(filepath.Base(os.Args[0])), 0) // ps would show "exe"
	return supervise(ctx, socket, pid)
}

// supervise forwards signals to the serving process and reaps all orphans, until the serving
// process exits.
func supervise(ctx context.Context, socket *net.UnixConn, pid int) error {
	signals, exits, stops := make(chan os.Signal, 8), make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(signals, forwardedSignals...)
	signal.Notify(exits, syscall.SIGCHLD)
	capability.Limit(0, 0, slog.New(slog.DiscardHandler)) // the server logs the same failure
	for stopping := ctx.Done(); ; {
		var status unix.WaitStatus
		exited, err := unix.Wait4(-1, &status, unix.WNOHANG, nil)
		pid = readSuccessors(socket, pid) // after the wait: a server names its successor before it exits
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil:
			return fmt.Errorf("upgrade: wait for process %d: %w", pid, err)
		case exited == pid && status.Signaled():
			return ExitStatus(128 + int(status.Signal()))
		case exited == pid && status.ExitStatus() != 0:
			return ExitStatus(status.ExitStatus())
		case exited == pid:
			return nil
		case exited > 0:
			continue
		}
		// These calls fail only if the server has exited, which the next wait finds.
		select {
		case <-exits:
		case <-stopping:
			stopping = nil
			signal.Notify(stops, syscall.SIGINT, syscall.SIGTERM)
			_ = socket.CloseWrite()
		case <-stops:
			pid = readSuccessors(socket, pid)
			_ = unix.Kill(pid, unix.SIGKILL)
		case s := <-signals:
			pid = readSuccessors(socket, pid)
			_ = unix.Kill(pid, s.(syscall.Signal))
		}
	}
}

// readSuccessors returns the last process ID that is waiting on the socket, or else pid.
func readSuccessors(socket *net.UnixConn, pid int) int {
	_ = withDescriptor(socket, func(fd int) error { // the socket is non-blocking
		for b := make([]byte, 4); ; {
			if n, err := unix.Read(fd, b); n != len(b) {
				return err
			}
			if next := int(int32(binary.BigEndian.Uint32(b))); next > 1 {
				pid = next
			}
		}
	})
	return pid
}
