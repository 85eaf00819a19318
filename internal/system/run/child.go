package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/capability"
)

// Times in the life of a child.
const (
	childStops = 10 * time.Second // from being told to being killed
	childProbe = time.Second      // between two looks at whether it is ready
	childBegin = 50 * time.Millisecond
)

// parentFD is the variable that names the file descriptor by which a child sees its parent.
const parentFD = "SOTTO_PARENT_FD"

// kept are the variables that a child gets of its parent's. Others may hold what is not meant for it.
var kept = []string{
	"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy",
	"PATH", "TZ", "LANG", "SSL_CERT_FILE", "SSL_CERT_DIR", "GOCOVERDIR", "GORACE",
	"SOTTO_SCHEMA_PERMIT", // see store.PermitNewerSchemas
}

// ChildConfig says what runs in a process of its own.
type ChildConfig struct {
	Name string   // in the log
	Args []string // command line of this same binary, without its name
	Env  []string // NAME=VALUE, besides the few variables of this process that every child gets: for what others must not see in Args
	// CurrentEnv, if not nil, returns further variables at each start. They override those of Env.
	CurrentEnv func() []string
	// User is the number of the user and group that it runs as. 0: as this process does; only root can choose.
	User int
	// Capabilities are passed to the child, as far as this process has them.
	Capabilities capability.Set
	// Ready says why the child does not do its work now; nil if it does. It is asked every second. Nil: it is ready once it runs.
	Ready func(ctx context.Context) error
	Log   *slog.Logger // gets the child's own lines, too
	// Prepare, if not nil, runs before each start. Its error is logged and does not prevent the start.
	Prepare func() error
	// Out is where the child writes what is for people; it does not pass through this process. Nil: nowhere.
	Out *os.File
}

// Child is another process of this binary that lives as long as this one wants it. One that ends by itself is started again. One whose
// parent is gone, however that came, ends by itself, provided that it runs under UntilSignal. All methods may be called from any
// goroutine.
type Child struct {
	cfg ChildConfig
	log *slog.Logger

	mu      sync.Mutex
	state   ChildState
	changed Bell
}

// ChildState is how a child is.
type ChildState struct {
	Name   string
	PID    int // 0: it does not run
	Since  time.Time
	Starts int
	Why    error // that it is not ready; nil: it is

	Crashes Crashes
}

var errStarting = errors.New("child has not started yet")

// NewChild returns a child, which Run starts.
func NewChild(cfg ChildConfig) *Child {
	return &Child{cfg: cfg, log: cfg.Log.With("process", cfg.Name), state: ChildState{Name: cfg.Name, Why: errStarting}}
}

// State returns how it is.
func (c *Child) State() ChildState {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// Changed returns a channel that is closed when the child has started, ended, or is ready or not for another reason than now.
func (c *Child) Changed() <-chan struct{} { return c.changed.Wait() }

func (c *Child) set(f func(*ChildState)) {
	c.mu.Lock()
	was := c.state
	f(&c.state)
	now := c.state
	c.mu.Unlock()
	if was.PID != now.PID || fmt.Sprint(was.Why) != fmt.Sprint(now.Why) {
		c.changed.Ring()
	}
}

// Run keeps the child running until the context ends, and returns when it is gone. It is for Group.Go.
func (c *Child) Run(ctx context.Context) error {
	again := Backoff{Shortest: 200 * time.Millisecond, Longest: 30 * time.Second, Steady: time.Minute}
	for {
		begin := time.Now()
		err := c.live(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err == nil {
			err = errors.New("child exited")
		}
		c.set(func(s *ChildState) { s.PID, s.Why, s.Crashes = 0, err, s.Crashes.Add(err.Error(), time.Since(begin)) })
		c.log.Error("child exited, restarting", "err", err)
		if !again.Wait(ctx, time.Since(begin)) {
			return nil
		}
	}
}

// live is one process, from its start to its end.
func (c *Child) live(ctx context.Context) error {
	if c.cfg.Prepare != nil {
		if err := c.cfg.Prepare(); err != nil {
			c.log.Warn("cannot prepare the files of a child", "err", err)
		}
	}
	seen, held, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = held.Close() }()
	cmd := exec.CommandContext(ctx, Executable(), c.cfg.Args...)
	cmd.Cancel, cmd.WaitDelay = held.Close, childStops
	cmd.Env = append([]string{parentFD + "=3"}, c.cfg.Env...)
	if c.cfg.CurrentEnv != nil {
		cmd.Env = append(cmd.Env, c.cfg.CurrentEnv()...)
	}
	for _, name := range kept {
		if value, ok := os.LookupEnv(name); ok {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	cmd.ExtraFiles = []*os.File{seen}
	// A group of its own: an interrupt from the terminal is for the parent, which stops the child in its time.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if c.cfg.User != 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(c.cfg.User), Gid: uint32(c.cfg.User)}
	}
	capability.Pass(c.cfg.Capabilities, cmd.SysProcAttr)
	said := &logLines{log: c.log}
	cmd.Stderr = said
	if c.cfg.Out != nil {
		cmd.Stdout = c.cfg.Out
	}
	err = cmd.Start()
	_ = seen.Close()
	if err != nil {
		return err
	}
	c.set(func(s *ChildState) {
		s.PID, s.Since, s.Starts, s.Why = cmd.Process.Pid, time.Now(), s.Starts+1, errStarting
	})
	c.log.Info("process started", "pid", cmd.Process.Pid)

	probing, stop := context.WithCancel(ctx)
	var probe sync.WaitGroup
	probe.Go(func() { c.probe(probing) })
	err = cmd.Wait()
	stop()
	probe.Wait()
	if said.flush(); err != nil && said.failure != "" {
		return fmt.Errorf("%w: %s", err, said.failure)
	}
	return err
}

// probe keeps Why up to date: at first it looks often, because somebody waits.
func (c *Child) probe(ctx context.Context) {
	wait := childBegin
	for {
		var err error
		if c.cfg.Ready != nil {
			asking, cancel := context.WithTimeout(ctx, childProbe)
			err = c.cfg.Ready(asking)
			cancel()
		}
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			wait = childProbe
		}
		c.set(func(s *ChildState) { s.Why = err })
		select {
		case <-cadence.After(wait):
		case <-ctx.Done():
			return
		}
	}
}

// Executable returns a path of the running binary that stays valid after the file is replaced.
func Executable() string {
	const running = "/proc/self/exe"
	if _, err := os.Stat(running); err == nil {
		return running
	}
	if path, err := os.Executable(); err == nil {
		return path
	}
	return os.Args[0]
}

// Supervised says whether this process is a Child: its standard error is then read by the parent, which wants lines of JSON.
func Supervised() bool { return os.Getenv(parentFD) != "" }

// untilParent calls end when the parent of this Child is gone, or wants it to end, and does nothing in other processes.
func untilParent(end func()) {
	fd, err := strconv.Atoi(os.Getenv(parentFD))
	if err != nil {
		return
	}
	held := os.NewFile(uintptr(fd), "parent")
	go func() { // for as long as the process
		_, _ = held.Read(make([]byte, 1)) // nothing is ever written: it returns at the end
		end()
		time.Sleep(childStops)
		os.Exit(1) // nobody is left who would kill it
	}()
}
