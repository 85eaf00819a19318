package sendqueue

import (
	"errors"
	"net"
	"sync/atomic"
)

var errFull = errors.New("sendqueue: the stream has ended or is full")

// Transport is the connection below a TLS connection. With it, a Queue collects the records of a batch,
// and nothing blocks while it holds the TLS connection's lock. Until then it passes writes on.
type Transport struct {
	net.Conn
	queue atomic.Pointer[Queue]
}

// NewTransport wraps a connection, for tls.Server or tls.Client.
func NewTransport(conn net.Conn) *Transport { return &Transport{Conn: conn} }

// NetConn returns the wrapped connection.
func (t *Transport) NetConn() net.Conn { return t.Conn }

// WrapListener returns a listener whose connections are Transports.
func WrapListener(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return NewTransport(conn), nil
}

func findTransport(conn net.Conn) *Transport {
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		t, _ := secure.NetConn().(*Transport)
		return t
	}
	return nil
}

// Write implements net.Conn. Records that TLS sends by itself, such as alerts, are flushed at once.
func (t *Transport) Write(record []byte) (int, error) {
	q := t.queue.Load()
	if q == nil {
		return t.Conn.Write(record)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.hasRoom(2 * q.cfg.Bytes) { // a peer that asks for key updates and does not read
		return 0, errFull
	}
	if q.waiting = append(q.waiting, record...); !q.corked {
		q.flush()
	}
	return len(record), nil
}

// addRecord is Add for a TLS connection.
func (q *Queue) addRecord(bulk bool, size int, parts [][]byte) bool {
	q.sealing.Lock()
	defer q.sealing.Unlock()
	q.mu.Lock()
	added := q.takeRoom(bulk, size)
	q.corked = added
	q.mu.Unlock()
	if !added {
		return false
	}
	q.frame = q.frame[:0]
	for _, p := range parts {
		q.frame = append(q.frame, p...)
	}
	_, err := q.conn.Write(q.frame)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.corked = false
	return err == nil
}
