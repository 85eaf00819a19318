package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	startTimeout = time.Minute
	stopTimeout  = 30 * time.Second
	pollInterval = 200 * time.Millisecond
)

// server runs the appliance and the operator's commands. Without systemd, the appliance is a child
// process for the duration of the setup.
type server struct {
	configFile string
	managed    bool

	cancel context.CancelFunc
	exited chan struct{} // nil without a child
	log    bytes.Buffer  // may be read once the child has exited
}

func newServer(configFile string, managed bool) *server {
	return &server{configFile: configFile, managed: managed}
}

func (s *server) newCommand(ctx context.Context, args ...string) *exec.Cmd {
	binary, err := os.Executable()
	cmd := exec.CommandContext(ctx, binary, append(args, "--config="+s.configFile)...)
	cmd.Err = errors.Join(cmd.Err, err)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C reaches it only through the context
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, stopTimeout
	return cmd
}

// runCommand runs a command of sotto, and returns its standard output even if it fails.
func (s *server) runCommand(ctx context.Context, input string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := s.newCommand(ctx, args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if message := strings.TrimSpace(stderr.String()); err != nil && message != "" {
		err = errors.New(strings.TrimPrefix(message, "sotto: "))
	}
	return strings.TrimSpace(string(out)), err
}

func (s *server) start(ctx context.Context) error {
	if s.managed {
		return systemd.Start(ctx)
	}
	ctx, s.cancel = context.WithCancel(ctx)
	cmd := s.newCommand(ctx, "serve")
	cmd.Stderr = &s.log
	if err := cmd.Start(); err != nil {
		return err
	}
	s.exited = make(chan struct{})
	go func() {
		defer close(s.exited)
		_ = cmd.Wait() // the log has the cause
	}()
	return nil
}

// stopChild leaves the units running.
func (s *server) stopChild() {
	if s.exited != nil {
		s.cancel()
		<-s.exited
	}
}

// await repeats a check until it passes, and otherwise returns its last error.
func (s *server) await(ctx context.Context, timeout time.Duration, check func() error) error {
	for deadline := time.Now().Add(timeout); ; {
		err := check()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if !run.Sleep(ctx, pollInterval) {
			return context.Cause(ctx)
		}
		select {
		case <-s.exited:
			return fmt.Errorf("the appliance has exited:\n%s", bytes.TrimSpace(s.log.Bytes()))
		default:
		}
	}
}
