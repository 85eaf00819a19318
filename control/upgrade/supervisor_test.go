package upgrade

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	serverVariable = "UPGRADE_TEST_SERVER"
	// reloadingServer is the value of serverVariable that selects reloadDuringUpgrade.
	reloadingServer = "reloading"
)

func TestMain(m *testing.M) {
	if os.Getenv(serverVariable) == "" {
		os.Exit(m.Run())
	}
	ctx, _ := run.UntilSignal(context.Background())
	serve := serveForTest
	if os.Getenv(serverVariable) == reloadingServer {
		serve = reloadDuringUpgrade
	}
	err := Main(ctx, serve)
	if status, ok := errors.AsType[ExitStatus](err); ok {
		os.Exit(int(status))
	}
	if err != nil {
		fmt.Println("error", err)
		os.Exit(1)
	}
}

type emptyHandler struct{}

func (emptyHandler) Load(context.Context, Step, []byte) error        { return nil }
func (emptyHandler) Perform(context.Context, Step) ([]string, error) { return nil, nil }

// serveForTest upgrades on SIGUSR1, exits with status 7 on SIGUSR2, and reports on standard output.
func serveForTest(ctx context.Context, p *Process) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
	if predecessor := p.Predecessor(); predecessor != nil {
		if err := predecessor.Follow(ctx, "test", emptyHandler{}); err != nil {
			return err
		}
	}
	fmt.Println("serving", os.Getpid())
	select {
	case <-ctx.Done():
		fmt.Println("stopped", os.Getpid())
		return nil
	case s := <-signals:
		if s == syscall.SIGUSR2 {
			return ExitStatus(7)
		}
	}
	successor, err := p.StartSuccessor(ctx, Inheritance{})
	if err != nil {
		return err
	}
	if err := p.HandOver(successor); err != nil {
		return err
	}
	_, err = successor.Do(ctx, Finish, nil)
	return err
}

func TestOriginalProcessStandsForTheServer(t *testing.T) {
	for name, tc := range map[string]struct {
		end    func(original, server int) error
		status int
		stops  bool // the server stops in good order
	}{
		"SIGTERM":          {func(original, _ int) error { return syscall.Kill(original, syscall.SIGTERM) }, 0, true},
		"Ctrl-C":           {func(original, _ int) error { return syscall.Kill(-original, syscall.SIGINT) }, 0, true},
		"original killed":  {func(original, _ int) error { return syscall.Kill(original, syscall.SIGKILL) }, -1, true},
		"server killed":    {func(_, server int) error { return syscall.Kill(server, syscall.SIGKILL) }, 137, false},
		"forwarded signal": {func(original, _ int) error { return syscall.Kill(original, syscall.SIGUSR2) }, 7, false},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			output, input, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer output.Close()
			_ = output.SetDeadline(time.Now().Add(time.Minute))
			cmd := exec.CommandContext(ctx, os.Args[0])
			cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), serverVariable+"=1"), input, input
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			if err := errors.Join(cmd.Start(), input.Close()); err != nil {
				t.Fatal(err)
			}
			lines, original := bufio.NewReader(output), cmd.Process.Pid
			expect := func(word string) (pid int) {
				t.Helper()
				line, err := lines.ReadString('\n')
				if _, scanErr := fmt.Sscanf(line, word+" %d", &pid); scanErr != nil {
					t.Fatalf("read %q, want %s: %v", line, word, err)
				}
				return pid
			}
			expect("serving")
			if err := syscall.Kill(original, syscall.SIGUSR1); err != nil {
				t.Fatal(err)
			}
			expect("serving")
			for !strings.Contains(readProcFile(original, "environ"), supervisorVariable) && ctx.Err() == nil {
				<-time.After(time.Millisecond) // the next signal arrives while the supervisor starts
			}
			var server int
			for range 2 {
				if err := syscall.Kill(original, syscall.SIGUSR1); err != nil {
					t.Fatal(err)
				}
				server = expect("serving")
				for tick := time.Tick(5 * time.Millisecond); !supervisesOnly(original, server); <-tick {
					if ctx.Err() != nil {
						t.Fatalf("process %d does not supervise %d alone", original, server)
					}
				}
			}
			if err := tc.end(original, server); err != nil {
				t.Fatal(err)
			}
			if tc.stops && expect("stopped") != server {
				t.Error("another process stopped")
			}
			_ = cmd.Wait()
			if got := cmd.ProcessState.ExitCode(); got != tc.status {
				t.Errorf("exit status %d, want %d", got, tc.status)
			}
		})
	}
}

// reloadDuringUpgrade gets SIGHUP after its successor has started. The successor fails unless it gets that too.
func reloadDuringUpgrade(ctx context.Context, p *Process) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	if predecessor := p.Predecessor(); predecessor != nil {
		if err := predecessor.Follow(ctx, "test", emptyHandler{}); err != nil {
			return err
		}
		select {
		case <-hangups:
			return nil
		case <-time.After(20 * time.Second):
			return errors.New("the successor has not reloaded")
		}
	}
	successor, err := p.StartSuccessor(ctx, Inheritance{})
	if err == nil {
		err = syscall.Kill(os.Getpid(), syscall.SIGHUP)
	}
	if err != nil {
		return err
	}
	<-hangups
	if err := p.HandOver(successor); err != nil {
		return err
	}
	_, err = successor.Do(ctx, Finish, nil)
	return err
}

func TestReloadDuringAnUpgradeReachesTheSuccessor(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), serverVariable+"="+reloadingServer)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

func readProcFile(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return string(text)
}

// supervisesOnly reports whether the supervisor handles signals and has the server as its only child.
func supervisesOnly(supervisor, server int) bool {
	var ignored uint64
	_, rest, _ := strings.Cut(readProcFile(supervisor, "status"), "SigIgn:")
	_, _ = fmt.Sscanf(rest, "%x", &ignored)
	if ignored&(1<<(syscall.SIGHUP-1)) != 0 {
		return false
	}
	var children []string
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if text, _ := os.ReadFile("/proc/" + e.Name() + "/status"); strings.Contains(string(text), fmt.Sprintf("\nPPid:\t%d\n", supervisor)) && e.Name() != "self" {
			children = append(children, e.Name())
		}
	}
	return len(children) == 1 && children[0] == fmt.Sprint(server)
}
