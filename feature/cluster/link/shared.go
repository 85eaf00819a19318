package link

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// sharedProtocol carries HTTP/1.1 connections as yamux streams, each with its own flow control.
const sharedProtocol = "http-streams"

// SharedTransport is like Transport for WebSockets. All of them share one link, so that the clients
// of a lost node cost no further handshakes between nodes when they resume.
func (e *Endpoint) SharedTransport(to node.ID) http.RoundTripper {
	return e.http.getPool(e, to).streams
}

func configureStreams() *yamux.Config {
	cfg := yamux.DefaultConfig()
	cfg.EnableKeepAlive, cfg.LogOutput = false, io.Discard // TCP's keepalive is on
	cfg.StreamCloseTimeout = httpUserTimeout
	return cfg
}

// streamDialer opens streams to one node.
type streamDialer struct {
	dial    func(ctx context.Context, protocol string) (net.Conn, error)
	dialing chan struct{} // semaphore

	mu      sync.Mutex
	current *sharedLink
}

// sharedLink is closed when the dialer and all its streams have released it.
type sharedLink struct {
	session *yamux.Session
	users   int // guarded by streamDialer.mu
}

func (d *streamDialer) openStream(ctx context.Context, _, _ string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	for retried := false; ; retried = true {
		l, err := d.acquireLink(ctx)
		if err != nil {
			return nil, err
		}
		s, err := l.session.OpenStream()
		if err == nil {
			return &stream{Conn: s, release: func() { d.releaseLink(l) }}, nil
		}
		d.retireLink(l)
		d.releaseLink(l)
		if retried {
			return nil, err
		}
	}
}

func (d *streamDialer) acquireLink(ctx context.Context) (*sharedLink, error) {
	select {
	case d.dialing <- struct{}{}:
		defer func() { <-d.dialing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	d.mu.Lock()
	l := d.current
	if l != nil {
		l.users++
	}
	d.mu.Unlock()
	if l != nil {
		return l, nil
	}
	c, err := d.dial(ctx, sharedProtocol)
	if err != nil {
		return nil, err
	}
	l = &sharedLink{users: 2}
	l.session, _ = yamux.Client(c, configureStreams()) // the configuration is valid
	d.mu.Lock()
	defer d.mu.Unlock()
	d.current = l
	return l, nil
}

// retireLink keeps further streams off l, or off the current link if l is nil.
func (d *streamDialer) retireLink(l *sharedLink) {
	d.mu.Lock()
	retired := d.current
	if retired == nil || l != nil && l != retired {
		d.mu.Unlock()
		return
	}
	d.current = nil
	d.mu.Unlock()
	d.releaseLink(retired)
}

func (d *streamDialer) releaseLink(l *sharedLink) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if l.users--; l.users == 0 {
		go l.session.Close() // it blocks if the peer has vanished
	}
}

// stream gives a yamux stream the Close of a TCP connection, which does not wait for the peer and
// interrupts reads.
type stream struct {
	net.Conn
	peer    node.ID // of an accepted stream
	release func()
	once    sync.Once
}

func (s *stream) Close() error {
	s.once.Do(func() {
		_ = s.SetDeadline(time.Unix(1, 0)) // never fails
		go func() {
			_ = s.Conn.Close() // fails only with its link
			s.release()
		}()
	})
	return nil
}

// streamListener accepts the streams of one link.
type streamListener struct {
	*yamux.Session
	peer node.ID
}

func (l streamListener) Accept() (net.Conn, error) {
	s, err := l.AcceptStream()
	if err != nil {
		return nil, net.ErrClosed // http.Server would retry after the timeout of a link
	}
	return &stream{Conn: s, peer: l.peer, release: func() {}}, nil
}

// serveSharedLinks serves the streams of each link that l accepts.
func (h *httpLinks) serveSharedLinks(l net.Listener) {
	var links sync.WaitGroup
	defer links.Wait()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		setUserTimeout(c.(*Conn), httpUserTimeout)
		session, _ := yamux.Server(c, configureStreams()) // the configuration is valid
		h.accepted.Store(session, nil)
		links.Go(func() {
			defer h.accepted.Delete(session)
			_ = h.server.Serve(streamListener{session, c.(*Conn).Peer()}) // ends with the link, and closes it
		})
	}
}

// refuseStreams makes the peers dial again for further streams, which reaches a successor process.
func (h *httpLinks) refuseStreams() {
	for session := range h.accepted.Range {
		go session.(*yamux.Session).GoAway() // it blocks if the peer has vanished
	}
}
