package unixsock

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
)

// Listen listens on a socket that only this user can open. It replaces one that a process has left behind.
func Listen(path string) (net.Listener, error) {
	l, err := net.Listen("unix", path)
	if err != nil {
		if c, dialErr := net.Dial("unix", path); dialErr == nil {
			_ = c.Close()
			return nil, fmt.Errorf("listener: %s is in use by another process: %w", path, err)
		}
		if rmErr := os.Remove(path); rmErr != nil && !errors.Is(rmErr, fs.ErrNotExist) {
			return nil, fmt.Errorf("listener: %w", errors.Join(err, rmErr))
		}
		if l, err = net.Listen("unix", path); err != nil {
			return nil, fmt.Errorf("listener: %w", err)
		}
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, fmt.Errorf("listener: %w", errors.Join(err, l.Close()))
	}
	return l, nil
}
