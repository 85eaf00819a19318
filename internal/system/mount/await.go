package mount

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

const (
	// ShortWait is how long a diagnosis waits for a file system.
	ShortWait = 5 * time.Second
	// LongWait also allows for an automount, or for disks that spin up.
	LongWait = 15 * time.Second
	// retryWait limits the rate at which blocked threads accumulate.
	retryWait = time.Minute
)

// ErrNoResponse means that a file system blocks, as a hard NFS mount does without its server.
var ErrNoResponse = errors.New("the file system does not respond")

// blocked has, by directory, the time at which an operation that still runs was abandoned.
var blocked sync.Map

// Await runs a brief operation on a directory, and abandons it after the timeout. While it stays blocked,
// further calls for that directory fail at once, for up to a minute.
func Await(dir string, timeout time.Duration, operation func() error) error {
	if since, ok := blocked.Load(dir); !ok || time.Since(since.(time.Time)) > retryWait {
		done := make(chan error, 1)
		go func() { done <- operation() }()
		select {
		case err := <-done:
			return err
		case <-time.After(timeout):
		}
		blocked.Store(dir, time.Now())
		go func() {
			<-done
			blocked.Delete(dir)
		}()
	}
	return fmt.Errorf("%s: %w", dir, ErrNoResponse)
}

// Probe fails only if the file system of a path does not respond. The path need not exist.
func Probe(path string, timeout time.Duration) error {
	return Await(path, timeout, func() error {
		Ping(path)
		return nil
	})
}

// Ping returns when the file system of a path has responded. Unlike stat(2), statfs(2) uses no cache.
func Ping(path string) {
	for errors.Is(syscall.Statfs(path, new(syscall.Statfs_t)), os.ErrNotExist) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
}
