package member

import (
	"bufio"
	"net"
	"net/http"
	"slices"
	"sync"
)

// localSockets holds the WebSockets that this node serves only because it had no near node when they opened.
type localSockets struct {
	kinds sync.Map // by *localSocket
}

// track returns a writer that records its connection, if the handler takes that over.
func (s *localSockets) track(w http.ResponseWriter, kind string) http.ResponseWriter {
	return &socketTracker{w, s, kind}
}

// closeKinds closes the sockets of some kinds. Their clients repeat what was not answered, and connect again.
func (s *localSockets) closeKinds(kinds []string) {
	for socket, kind := range s.kinds.Range {
		if slices.Contains(kinds, kind.(string)) {
			_ = socket.(*localSocket).Close() // its handler gets the error
		}
	}
}

type socketTracker struct {
	http.ResponseWriter
	sockets *localSockets
	kind    string
}

// Unwrap serves http.ResponseController.
func (w *socketTracker) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Hijack implements http.Hijacker.
func (w *socketTracker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffers, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	socket := &localSocket{conn, w.sockets}
	w.sockets.kinds.Store(socket, w.kind)
	return socket, buffers, nil
}

type localSocket struct {
	net.Conn
	sockets *localSockets
}

// Close implements net.Conn.
func (c *localSocket) Close() error {
	c.sockets.kinds.Delete(c)
	return c.Conn.Close()
}
