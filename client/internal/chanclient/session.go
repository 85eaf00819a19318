package chanclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

const maxSilence = 15 * time.Second

var errSilent = errors.New("the service does not respond")

// Config configures a Session whose responses have type R.
type Config[R any] struct {
	// Suite is the cipher suite. The default is channel.Hybrid.
	Suite channel.Suite
	// Decode parses a response and returns the ID of its request. It must not retain plaintext. An
	// error ends the session.
	Decode func(plaintext []byte) (id string, response R, err error)
	// Discard, if set, receives each response whose caller has stopped waiting, to zeroize it.
	Discard func(R)
	// WrapError converts the failure that ended the session to the non-nil error that Call returns.
	WrapError func(error) error
}

// Session multiplexes requests over one secure-channel session. It is safe for concurrent use.
type Session[R any] struct {
	cfg     Config[R]
	conn    link.Conn
	channel *channel.Session
	cancel  context.CancelFunc
	done    chan struct{} // closed when readLoop has returned

	sendMu sync.Mutex // keeps frames in counter order; guards channel.Seal, Binding and Wipe

	mu      sync.Mutex
	err     error // why the session ended
	pending map[string]chan R
	waiting time.Time // when the first request since the last response was sent; zero: none
}

// Open performs the handshake with peer, bounded by ctx. On success the Session owns conn and lives
// until it fails or End is called; on failure the caller closes conn.
func Open[R any](ctx context.Context, conn link.Conn, peer *channel.Peer, cfg Config[R]) (*Session[R], error) {
	keys, err := handshake(ctx, conn, peer, cmp.Or(cfg.Suite, channel.Hybrid))
	if err != nil {
		return nil, err
	}
	if cfg.Discard == nil {
		cfg.Discard = func(R) {}
	}
	lifetime, cancel := context.WithCancel(context.Background())
	s := &Session[R]{cfg: cfg, conn: conn, channel: keys, cancel: cancel, done: make(chan struct{}), pending: map[string]chan R{}}
	go s.readLoop(lifetime)
	return s, nil
}

// Binding returns a copy of the channel binding, which is all zeros once the keys are zeroized.
func (s *Session[R]) Binding() []byte {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	return s.channel.Binding()
}

// Call sends a request, zeroizes it, and waits for the response with the same ID. It returns
// ctx.Err() if ctx ends first, and the session's error if the session does.
//
// If the deadline of ctx passes and no response has arrived for maxSilence, the session ends: a
// host that has failed does not close its connections, and the next call may reach another one.
func (s *Session[R]) Call(ctx context.Context, id string, request []byte) (R, error) {
	var none R
	reply := make(chan R, 1)
	s.mu.Lock()
	err := s.err
	if s.waiting.IsZero() {
		s.waiting = time.Now()
	}
	if err == nil {
		s.pending[id] = reply
	}
	s.mu.Unlock()
	if err != nil {
		clear(request)
		return none, err
	}
	if err := s.sendMessage(ctx, request); err != nil {
		s.End(s.cfg.WrapError(fmt.Errorf("send: %w", err)))
	}
	select {
	case response, ok := <-reply:
		if !ok {
			return none, s.Err()
		}
		return response, nil
	case <-ctx.Done():
		s.mu.Lock()
		if s.pending[id] == reply {
			delete(s.pending, id)
		}
		silent := !s.waiting.IsZero() && time.Since(s.waiting) >= maxSilence
		s.mu.Unlock()
		if len(reply) > 0 { // the response raced with ctx
			s.cfg.Discard(<-reply)
		}
		if silent && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			s.End(s.cfg.WrapError(errSilent))
		}
		return none, ctx.Err()
	}
}

// Err returns the error that ended the session, or nil while it is open.
func (s *Session[R]) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// End closes the connection and fails pending and later calls with err, which must not be nil. If End
// is called more than once, the first error is kept.
func (s *Session[R]) End(err error) {
	s.mu.Lock()
	if s.err == nil {
		s.err = err
	}
	for id, reply := range s.pending {
		close(reply)
		delete(s.pending, id)
	}
	s.mu.Unlock()
	s.cancel()
	_ = s.conn.Close()
}

// Close calls End and waits until the session keys are zeroized.
func (s *Session[R]) Close(err error) {
	s.End(err)
	<-s.done
}

func (s *Session[R]) sendMessage(ctx context.Context, plaintext []byte) error {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	frame, err := s.channel.Seal(nil, plaintext)
	clear(plaintext)
	if err != nil {
		return err
	}
	return s.conn.Send(ctx, frame)
}

func (s *Session[R]) readLoop(ctx context.Context) {
	defer close(s.done)
	var err error
	for err == nil {
		err = s.receiveResponse(ctx)
	}
	s.End(s.cfg.WrapError(err))
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	s.channel.Wipe()
}

// receiveResponse reads one frame and delivers it to the waiting caller.
func (s *Session[R]) receiveResponse(ctx context.Context) error {
	frame, err := s.conn.Receive(ctx)
	if err != nil {
		return err
	}
	if channel.KindOf(frame) == channel.KindReset {
		return parseReset(frame)
	}
	plaintext, err := s.channel.Open(nil, frame)
	if err != nil {
		return err
	}
	id, response, err := s.cfg.Decode(plaintext)
	clear(plaintext)
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.waiting = time.Time{}
	reply, waiting := s.pending[id]
	if waiting {
		delete(s.pending, id)
		reply <- response // buffered, and each channel receives at most one
	}
	s.mu.Unlock()
	if !waiting {
		s.cfg.Discard(response)
	}
	return nil
}
