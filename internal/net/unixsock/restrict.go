package unixsock

import "net"

// Restrict returns a listener that closes the connections of all users but one.
func Restrict(l net.Listener, user int) net.Listener { return restrictedListener{l, user} }

type restrictedListener struct {
	net.Listener
	user int
}

func (l restrictedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if local, ok := conn.(*net.UnixConn); ok {
			if user, _, err := peer(local); err == nil && user == l.user {
				return conn, nil
			}
		}
		_ = conn.Close() // nothing was written
	}
}
