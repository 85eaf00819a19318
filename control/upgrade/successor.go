package upgrade

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/system/capability"
)

// Step is a request to the successor. The predecessor makes them in this order.
type Step string

// The steps of a hand-over.
const (
	// Check has the successor read checkpoints without keys, and discard them.
	Check Step = "check"
	// Import has it read the checkpoints of the frozen meetings. It sends no media yet.
	Import Step = "import"
	// Activate has it read the media sockets and continue the meetings.
	Activate Step = "activate"
	// Serve has it accept connections. The predecessor has closed the sockets that are not inherited.
	Serve Step = "serve"
	// Finish has it start the child processes. The predecessor has stopped its own.
	Finish Step = "finish"
)

// ErrNotDelivered marks the failure of a step that the successor cannot have begun.
var ErrNotDelivered = errors.New("request not delivered")

// exitGrace is how long a successor that has failed may take to say why.
const exitGrace = time.Second

// Inheritance is what a successor gets besides the listeners.
type Inheritance struct {
	// Executable is run instead of the file at this process's path, which stays the successor's path.
	Executable string
	// Descriptors are passed in order, and the successor gets them from Sockets.Take.
	Descriptors map[string][]int
	// Conns are passed in the same way.
	Conns map[string]syscall.Conn
	// Settings become Predecessor.Settings.
	Settings map[string]string
	// DescribeState, if set, is called for each step. Its result becomes Predecessor.State.
	DescribeState func() map[string]string
}

// Successor is a new process that is to replace this one. End it with Kill, or with
// Process.HandOver and Close.
type Successor struct {
	// Version is the version that the successor reports.
	Version string

	cmd     *exec.Cmd
	channel *channel
	serving bool // since HandOver: it has the meetings and is never killed

	describeState func() map[string]string // may be nil
	hangups       chan os.Signal           // received since its start, and so perhaps after it has read the configuration
}

// StartSuccessor runs the file that is now at this process's path, with the same arguments and
// environment, and waits until it is ready for the first step.
func (p *Process) StartSuccessor(ctx context.Context, in Inheritance) (*Successor, error) {
	if p.executable == "" {
		return nil, errors.New("the path of the executable is unknown")
	}
	if err := p.prepareSupervisor(); err != nil {
		return nil, err
	}
	conn, theirs, err := openPair()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(cmp.Or(in.Executable, p.executable), os.Args[1:]...)
	cmd.Args[0] = p.executable
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), predecessorVariable+"=3"), []*os.File{theirs}
	cmd.SysProcAttr = new(syscall.SysProcAttr)
	capability.Pass(capability.All, cmd.SysProcAttr)
	s := &Successor{cmd: cmd, channel: &channel{conn: conn}, describeState: in.DescribeState, hangups: make(chan os.Signal, 1)}
	signal.Notify(s.hangups, syscall.SIGHUP)
	err = cmd.Start()
	_ = theirs.Close() // the successor has its own
	if err != nil {
		signal.Stop(s.hangups)
		return nil, errors.Join(fmt.Errorf("start the new process: %w", err), conn.Close())
	}
	ready, err := s.exchange(ctx, func() error { return p.sendInheritance(s.channel, in) })
	if err != nil {
		return nil, err
	}
	s.Version = ready.Text
	return s, nil
}

// prepareSupervisor makes the original process the parent of all later successors, once their
// predecessors have exited.
func (p *Process) prepareSupervisor() error {
	if p.serverEnd != nil {
		return nil
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become a subreaper: %w", err)
	}
	supervisorEnd, other, err := openPair()
	if err != nil {
		return err
	}
	if p.serverEnd, err = adoptConn(other); err != nil {
		return errors.Join(err, supervisorEnd.Close())
	}
	p.supervisorEnd = supervisorEnd
	return nil
}

func (p *Process) sendInheritance(c *channel, in Inheritance) error {
	if err := withDescriptor(p.serverEnd, func(fd int) error { return sendFile(c, supervisorFile, fd) }); err != nil {
		return err
	}
	if err := p.Sockets.sendListeners(c); err != nil {
		return err
	}
	for name, conn := range in.Conns {
		if err := withDescriptor(conn, func(fd int) error { return sendFile(c, name, fd) }); err != nil {
			return err
		}
	}
	for name, fds := range in.Descriptors {
		for _, fd := range fds {
			if err := sendFile(c, name, fd); err != nil {
				return err
			}
		}
	}
	return c.send(message{Kind: kindHello, Settings: in.Settings}, nil)
}

// HandOver makes the successor the process that the supervisor watches. It passes on any SIGHUP since the
// successor's start, so that no reload is lost.
func (p *Process) HandOver(s *Successor) error {
	signal.Notify(p.lateSignals, slices.DeleteFunc(slices.Clone(forwardedSignals), func(s os.Signal) bool { return s == syscall.SIGHUP })...)
	go func() { // for the life of the process
		for hangup := range s.hangups {
			_ = s.cmd.Process.Signal(hangup) // fails only if the server is gone
		}
	}()
	s.serving = true
	p.successorPID.Store(int64(s.PID()))
	if _, err := p.serverEnd.Write(binary.BigEndian.AppendUint32(nil, uint32(s.PID()))); err != nil {
		return fmt.Errorf("notify the supervisor: %w", err)
	}
	return nil
}

// PID returns the successor's process ID.
func (s *Successor) PID() int { return s.cmd.Process.Pid }

// Do performs a step and returns the successor's warnings. Unless produce is nil, it first calls
// produce, which passes the step's checkpoints to send, from any goroutines. After an error the
// successor has exited, unless it was handed over to; it then completes the steps by itself.
func (s *Successor) Do(ctx context.Context, step Step, produce func(send func(checkpoint []byte) error) error) (warnings []string, err error) {
	done, err := s.exchange(ctx, func() error {
		if produce != nil {
			err := produce(func(checkpoint []byte) error {
				return s.channel.send(message{Kind: kindCheckpoint, Text: string(step), payload: checkpoint}, nil)
			})
			if err != nil {
				return err
			}
		}
		request := message{Kind: string(step)}
		if s.describeState != nil {
			request.State = s.describeState()
		}
		return s.channel.send(request, nil)
	})
	return done.Warnings, err
}

// exchange sends a request and reads its answer. On failure it kills the successor and returns the
// most specific reason.
func (s *Successor) exchange(ctx context.Context, send func() error) (message, error) {
	conn := s.channel.conn
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	sendErr := send()
	if sendErr != nil && ctx.Err() == nil {
		_ = conn.SetReadDeadline(time.Now().Add(exitGrace))
	}
	answer, _, err := s.channel.receive()
	if sendErr == nil && err == nil && answer.Kind == kindDone {
		return answer, nil
	}
	if s.serving {
		s.Close()
		return message{}, fmt.Errorf("the new process did not confirm: %w", cmp.Or(context.Cause(ctx), sendErr, err, errors.New(answer.Text)))
	}
	exited := err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
	s.Kill()
	switch {
	case answer.Kind == kindError:
		err = fmt.Errorf("the new process failed: %s", answer.Text)
	case ctx.Err() != nil:
		err = fmt.Errorf("the new process did not respond: %w", context.Cause(ctx))
	case exited:
		err = fmt.Errorf("the new process ended (%s); the server's log has its output", s.cmd.ProcessState)
	case sendErr != nil:
		err = sendErr
	default:
		err = fmt.Errorf("the new process sent the unexpected message %q", answer.Kind)
	}
	if sendErr != nil {
		err = undelivered{err}
	}
	return message{}, err
}

// undelivered matches ErrNotDelivered without changing an error's text.
type undelivered struct{ error }

func (u undelivered) Unwrap() []error { return []error{u.error, ErrNotDelivered} }

// Kill ends the successor and waits until it is gone. It may be called twice.
func (s *Successor) Kill() {
	signal.Stop(s.hangups)
	if s.cmd.ProcessState == nil {
		_ = s.cmd.Process.Kill() // it may have exited
		_ = s.cmd.Wait()         // ProcessState says how
	}
	s.Close()
}

// Close closes the channel to the successor.
func (s *Successor) Close() { _ = s.channel.conn.Close() }
