// Package unixsock reaches services of this machine by their Unix sockets.
//
// It promises that nothing is said to another user's process that listens in a service's place: the folder of a socket belongs to the service,
// and who listens there has to be whose folder it is. That holds on Linux; other systems are asked nothing.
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
var ErrStranger = errors.New("another user listens there")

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

// known says whether who listens is whom the folder belongs to. Root is not let pass where the folder is another's: a link could lead to whatever
// else root serves.
func known(c *net.UnixConn, path string) error {
	listens, err := peer(c)
	if err != nil || listens < 0 {
		return err
	}
	folder := filepath.Dir(path)
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	if whose := owner(info); whose != listens {
		return fmt.Errorf("%s: %w: %d, and the folder belongs to %d. Nothing was said to him. If he is the service, give him a folder of his own: chown %d %s", path, ErrStranger, listens, whose, listens, folder)
	}
	return nil
}
