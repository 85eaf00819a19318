package trial

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// forwarderVariable marks the first process of the namespace, which inherits the listeners.
const forwarderVariable = "_SOTTO_TRIAL_FORWARDER"

// Serve repeats this process's command line in a new network namespace, and forwards the HTTPS and admin ports
// into it until the context ends. The forwarder is a process of its own, because a change of settings replaces
// the server's.
func Serve(ctx context.Context, cfg config.Server) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(program, os.Args[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM} // a terminal's signal must arrive only once
	addresses := []string{cfg.Listen, cfg.AdminListen}
	if os.Getenv(forwarderVariable) != "" {
		return runWithForwarding(ctx, cmd, addresses)
	}
	return runInNamespace(ctx, cmd, addresses)
}

func runInNamespace(ctx context.Context, cmd *exec.Cmd, addresses []string) error {
	for _, address := range addresses {
		l, err := net.Listen("tcp", address)
		if err != nil {
			return fmt.Errorf("trial copy: %w: change the port in its trial.toml", err)
		}
		file, err := l.(*net.TCPListener).File()
		if err := errors.Join(err, l.Close()); err != nil {
			return err
		}
		defer file.Close()
		cmd.ExtraFiles = append(cmd.ExtraFiles, file)
	}
	attributes := cmd.SysProcAttr
	cmd.Env, attributes.Cloneflags = append(os.Environ(), forwarderVariable+"=1"), unix.CLONE_NEWNET
	if uid, gid := os.Geteuid(), os.Getegid(); uid != 0 {
		attributes.Cloneflags |= unix.CLONE_NEWUSER
		attributes.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: uid, Size: 1}}
		attributes.GidMappings = []syscall.SysProcIDMap{{ContainerID: gid, HostID: gid, Size: 1}}
		attributes.AmbientCaps = []uintptr{unix.CAP_NET_ADMIN}
	}
	err := runChild(ctx, cmd)
	if cmd.Process == nil {
		return explainNamespace(err)
	}
	return err
}

func explainNamespace(err error) error {
	return fmt.Errorf("a trial copy runs only in a network namespace of its own: %w: start it as root, outside a container and sotto.service", err)
}

func runWithForwarding(ctx context.Context, cmd *exec.Cmd, addresses []string) (err error) {
	if err := errors.Join(raiseLoopback(), os.Unsetenv(forwarderVariable)); err != nil {
		return explainNamespace(err)
	}
	slog.Info("this is a trial copy: it reaches no other server and makes no backups")
	group := run.NewGroup(ctx)
	defer func() { err = errors.Join(err, group.Stop()) }()
	for i, address := range addresses {
		file := os.NewFile(uintptr(3+i), address)
		l, err := net.FileListener(file)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
		group.Go("forward "+address, func(ctx context.Context) error { return forwardPort(ctx, l, address) })
	}
	return runChild(group.Context(), cmd)
}

func runChild(ctx context.Context, cmd *exec.Cmd) error {
	runtime.LockOSThread() // Pdeathsig follows the thread
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })() // it may have exited
	return cmd.Wait()
}

// raiseLoopback names and starts the loopback interface. Only that of a new namespace is down.
func raiseLoopback() error {
	if lo, err := net.InterfaceByName("lo"); err != nil || lo.Flags&net.FlagUp != 0 {
		return errors.Join(err, errors.New("this namespace is in use"))
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var rename [3][unix.IFNAMSIZ]byte // struct ifreq
	copy(rename[0][:], "lo")
	copy(rename[1][:], loopbackName)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCSIFNAME, uintptr(unsafe.Pointer(&rename))); errno != 0 {
		return errno
	}
	request, err := unix.NewIfreq(loopbackName)
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, request)
}

// forwardPort connects the clients of a listener outside the namespace to an address inside it.
func forwardPort(ctx context.Context, l net.Listener, address string) error {
	var connections sync.WaitGroup
	defer connections.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = l.Close() })
	for {
		outside, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
		connections.Go(func() {
			defer outside.Close()
			defer context.AfterFunc(ctx, func() { _ = outside.Close() })()
			if inside, err := net.Dial("tcp", address); err == nil { // otherwise the server is still starting
				connections.Go(func() {
					defer inside.Close()
					_, _ = io.Copy(inside, outside)
				})
				_, _ = io.Copy(outside, inside)
			}
		})
	}
}
