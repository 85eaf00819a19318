package identity

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/httptunnel"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

// Sealed is an http.RoundTripper that takes requests to an identity service through a relay that can open none of them. Fields are set
// before it is used.
type Sealed struct {
	Domain string         // the name of the service
	Roots  *x509.CertPool // who certifies it
	Dial   func(context.Context) (link.Conn, error)
	Suite  channel.Suite    // [the best]
	Now    func() time.Time // [time.Now]

	connecting sync.Mutex // held while one connects
	mu         sync.Mutex
	line       *line
}

// ErrLine is the error of a request whose line ended before the answer came.
var ErrLine = errors.New("identity: the line ended")

// line is one connection with its session.
type line struct {
	conn    link.Conn
	session *channel.Session
	cancel  context.CancelFunc
	gone    chan struct{}

	sending sync.Mutex
	mu      sync.Mutex
	ended   bool
	waiting map[string]chan httptunnel.Response
}

// RoundTrip implements http.RoundTripper.
func (s *Sealed) RoundTrip(r *http.Request) (*http.Response, error) {
	request, err := httptunnel.FromHTTP(id.Secret(), r)
	if err != nil {
		return nil, err
	}
	text, err := httptunnel.Text(request)
	if err != nil {
		return nil, err
	}
	l, err := s.connect(r.Context())
	if err != nil {
		return nil, err
	}
	answer, err := l.ask(r.Context(), request.ID, text)
	if err != nil {
		return nil, err
	}
	return answer.HTTP(r), nil
}

// Close ends the connection and waits. The next request opens another.
func (s *Sealed) Close() error {
	s.mu.Lock()
	l := s.line
	s.line = nil
	s.mu.Unlock()
	if l != nil {
		l.end()
		<-l.gone
	}
	return nil
}

func (s *Sealed) connect(ctx context.Context) (*line, error) {
	s.connecting.Lock()
	defer s.connecting.Unlock()
	s.mu.Lock()
	l := s.line
	s.mu.Unlock()
	if l != nil && l.alive() {
		return l, nil
	}
	conn, err := s.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("identity: dial: %w", err)
	}
	session, err := s.open(ctx, conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	own, cancel := context.WithCancel(context.Background()) // lives until it is ended, not as long as the request that began it
	l = &line{conn: conn, session: session, cancel: cancel, gone: make(chan struct{}), waiting: map[string]chan httptunnel.Response{}}
	go l.read(own)
	s.mu.Lock()
	s.line = l
	s.mu.Unlock()
	return l, nil
}

// open verifies who answers, and opens the session.
func (s *Sealed) open(ctx context.Context, conn link.Conn) (*channel.Session, error) {
	now := time.Now
	if s.Now != nil {
		now = s.Now
	}
	suite := s.Suite
	if suite == 0 {
		suite = channel.Hybrid
	}
	frame, err := exchange(ctx, conn, channel.Identify())
	if err != nil {
		return nil, err
	}
	peer, err := channel.Trust{Service: channel.ServiceIdentity, Domain: s.Domain, Roots: s.Roots}.Verify(frame, now())
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	opening, frame, err := channel.Open(peer, suite)
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	defer opening.Wipe()
	answer, err := exchange(ctx, conn, frame)
	if err != nil {
		return nil, err
	}
	session, err := opening.Finish(answer)
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	return session, nil
}

func exchange(ctx context.Context, conn link.Conn, frame []byte) ([]byte, error) {
	if err := conn.Send(ctx, frame); err != nil {
		return nil, fmt.Errorf("identity: send: %w", err)
	}
	answer, err := conn.Receive(ctx)
	if err != nil {
		return nil, fmt.Errorf("identity: receive: %w", err)
	}
	if channel.KindOf(answer) == channel.KindReset {
		_, why, _ := channel.ParseReset(answer) // a malformed one says no reason
		return nil, fmt.Errorf("%w: %s", ErrLine, why)
	}
	return answer, nil
}

func (l *line) alive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.ended
}

func (l *line) end() {
	l.mu.Lock()
	l.ended = true
	for id, w := range l.waiting {
		close(w)
		delete(l.waiting, id)
	}
	l.mu.Unlock()
	l.cancel()
	_ = l.conn.Close()
}

// read is the line's goroutine.
func (l *line) read(ctx context.Context) {
	defer close(l.gone)
	defer func() {
		l.end()
		l.sending.Lock() // nobody seals any more
		defer l.sending.Unlock()
		l.session.Wipe()
	}()
	for {
		frame, err := l.conn.Receive(ctx)
		if err != nil {
			return
		}
		text, err := l.session.Open(nil, frame)
		if err != nil {
			return
		}
		answer, err := httptunnel.ParseResponse(text)
		if err != nil {
			return
		}
		l.mu.Lock()
		if w, ok := l.waiting[answer.ID]; ok {
			delete(l.waiting, answer.ID)
			w <- answer
		}
		l.mu.Unlock()
	}
}

func (l *line) ask(ctx context.Context, id string, text []byte) (httptunnel.Response, error) {
	w := make(chan httptunnel.Response, 1)
	l.mu.Lock()
	if l.ended {
		l.mu.Unlock()
		return httptunnel.Response{}, ErrLine
	}
	l.waiting[id] = w
	l.mu.Unlock()
	if err := l.send(ctx, text); err != nil {
		l.end()
	}
	select {
	case answer, ok := <-w:
		if !ok {
			return answer, ErrLine
		}
		return answer, nil
	case <-ctx.Done():
		l.mu.Lock()
		delete(l.waiting, id)
		l.mu.Unlock()
		return httptunnel.Response{}, ctx.Err()
	}
}

// send seals and sends, one text after the other, and overwrites it: there may be a password in it.
func (l *line) send(ctx context.Context, text []byte) error {
	defer clear(text)
	l.sending.Lock()
	defer l.sending.Unlock()
	frame, err := l.session.Seal(nil, text)
	if err != nil {
		return err
	}
	return l.conn.Send(ctx, frame)
}
