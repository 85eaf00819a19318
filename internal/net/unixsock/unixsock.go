// Package unixsock connects to local services over Unix sockets and verifies the listening user.
//
// [Dial] sends nothing to another user's process that impersonates a service: the socket's
// directory belongs to the service, and the listener must run as that directory's owner. This check
// is done on Linux only.
package unixsock

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
)

// ErrStranger is a socket on which somebody else listens than the service.
var ErrStranger = errors.New("socket is served by an unexpected user")

// Dial connects to a socket.
func Dial(ctx context.Context, path string) (net.Conn, error) {
	var d net.Dialer
	c, err := d.DialContext(ctx, "unix", path)
	if err != nil {
		return nil, err
	}
	if err := known(c.(*net.UnixConn), path); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// FindListener returns the ID of the process that listens on a socket. It is 0 if that process is in
// another PID namespace, and on other systems than Linux.
func FindListener(ctx context.Context, path string) (pid int, err error) {
	c, err := Dial(ctx, path)
	if err != nil {
		return 0, err
	}
	_, pid, err = peer(c.(*net.UnixConn))
	return pid, errors.Join(err, c.Close())
}

// known says whether who listens is whom the folder belongs to. Root is not let pass where the folder is another's: a link could lead to whatever
// else root serves.
func known(c *net.UnixConn, path string) error {
	listens, _, err := peer(c)
	if err != nil || listens < 0 {
		return err
	}
	folder := filepath.Dir(path)
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	if whose := owner(info); whose != listens {
		return fmt.Errorf("%s: %w: uid %d, but the directory belongs to uid %d; nothing was sent. If that user runs the service, give it its own directory: chown %d %s", path, ErrStranger, listens, whose, listens, folder)
	}
	return nil
}
