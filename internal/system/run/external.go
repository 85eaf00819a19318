package run

import (
	"context"
	"io"
	"log/slog"
	"os"
	"strconv"
	"syscall"
)

// Watch tracks the readiness of a process that a service manager runs. It is for Group.Go, in the
// place of Run.
func (c *Child) Watch(ctx context.Context) error {
	c.probe(ctx)
	return nil
}

// InheritedEnv returns the variables of this process that a child gets, each as NAME=VALUE.
func InheritedEnv() (env []string) {
	for _, name := range kept {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// Forwarder is the standard error of a process that supervises itself.
type Forwarder interface {
	io.Writer
	// Failure returns the fatal error that the command has written, if any.
	Failure() string
}

// Failure implements Forwarder.
func (l *logLines) Failure() string { return l.failure }

// SuperviseSelf makes this process behave as a Child. It returns the writer to use as standard
// error, which forwards to log, and a closer that ends the context of UntilSignal.
func SuperviseSelf(log *slog.Logger) (stderr Forwarder, stop io.Closer, err error) {
	seen, held, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer seen.Close()
	fd, err := syscall.Dup(int(seen.Fd())) // untilParent owns it
	if err != nil {
		_ = held.Close()
		return nil, nil, err
	}
	syscall.CloseOnExec(fd)
	return &logLines{log: log}, held, os.Setenv(parentFD, strconv.Itoa(fd))
}
