package cascade

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	heartbeatInterval = 500 * time.Millisecond
	// silenceTimeout is how long a connection may be silent before it is replaced.
	silenceTimeout = 3 * time.Second

	frameHeaderSize = 4 + 8 + 8
	maxFrameBody    = 4 << 20
	maxBacklog      = 64 << 20 // unacknowledged bytes of a stream
)

var errBacklog = errors.New("too many unacknowledged messages")

// A frame is the unit of a control connection: the length of the body, a sequence number, an
// acknowledgment, and a JSON body. Heartbeats and the handshake have sequence number 0.
type frame struct {
	seq, ack uint64
	body     []byte
}

func (f frame) appendTo(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(f.body)))
	b = binary.BigEndian.AppendUint64(b, f.seq)
	return append(binary.BigEndian.AppendUint64(b, f.ack), f.body...)
}

func readFrame(r io.Reader) (frame, error) {
	var h [frameHeaderSize]byte
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return frame{}, err
	}
	size := binary.BigEndian.Uint32(h[:])
	if size > maxFrameBody {
		return frame{}, fmt.Errorf("message of %d bytes exceeds the limit of %d", size, maxFrameBody)
	}
	f := frame{seq: binary.BigEndian.Uint64(h[4:]), ack: binary.BigEndian.Uint64(h[12:]), body: make([]byte, size)}
	_, err := io.ReadFull(r, f.body)
	return f, err
}

// writeHandshake and readHandshake exchange the first message of a connection.
func writeHandshake(conn net.Conn, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_ = conn.SetWriteDeadline(time.Now().Add(silenceTimeout))
	_, err = conn.Write(frame{body: body}.appendTo(nil))
	return err
}

func readHandshake(conn net.Conn, v any) error {
	_ = conn.SetReadDeadline(time.Now().Add(silenceTimeout))
	f, err := readFrame(conn)
	if err != nil {
		return err
	}
	return json.Unmarshal(f.body, v)
}

// A stream sends messages of type Out and receives messages of type In, in order and exactly once,
// over one connection after another.
type stream[Out, In any] struct {
	wake     chan struct{} // capacity 1
	handling sync.Mutex    // held from the acceptance of a message until it has been handled

	mu       sync.Mutex
	unacked  [][]byte // bodies of the messages after acked
	backlog  int      // their size
	acked    uint64
	received uint64
	err      error        // the stream has lost a message and cannot continue
	limit    *streamLimit // nil unless output is held
}

// streamLimit holds the last sequence numbers that a stream may send and acknowledge.
type streamLimit struct{ seq, ack uint64 }

func newStream[Out, In any]() *stream[Out, In] {
	return &stream[Out, In]{wake: make(chan struct{}, 1)}
}

// streamState is a stream in a checkpoint.
type streamState struct {
	Unacked         [][]byte
	Acked, Received uint64
}

func (s *stream[Out, In]) state() streamState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return streamState{slices.Clone(s.unacked), s.acked, s.received}
}

func restoreStream[Out, In any](st streamState) *stream[Out, In] {
	s := newStream[Out, In]()
	s.unacked, s.acked, s.received = st.Unacked, st.Acked, st.Received
	for _, body := range s.unacked {
		s.backlog += len(body)
	}
	return s
}

// send queues a message. It never blocks.
func (s *stream[Out, In]) send(m Out) {
	body, err := json.Marshal(m)
	s.mu.Lock()
	switch {
	case s.err != nil:
	case err != nil:
		s.err = err
	case len(body) > maxFrameBody || s.backlog+len(body) > maxBacklog:
		s.err = errBacklog
	default:
		s.unacked, s.backlog = append(s.unacked, body), s.backlog+len(body)
	}
	s.mu.Unlock()
	notify(s.wake)
}

// notify signals a channel of capacity 1 without blocking.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// getLimit returns how far the stream may send and acknowledge. The lock is held.
func (s *stream[Out, In]) getLimit() streamLimit {
	if s.limit != nil {
		return *s.limit
	}
	return streamLimit{s.acked + uint64(len(s.unacked)), s.received}
}

// setHolding sets whether further messages and acknowledgments wait for commit.
func (s *stream[Out, In]) setHolding(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	limit := s.getLimit()
	if s.limit = nil; on {
		s.limit = &limit
	}
	notify(s.wake)
}

// commit sends the held output that an earlier state covers.
func (s *stream[Out, In]) commit(st streamState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.limit != nil {
		s.limit = &streamLimit{st.Acked + uint64(len(st.Unacked)), st.Received}
		notify(s.wake)
	}
}

// hasStarted reports whether the other side has sent or acknowledged a message.
func (s *stream[Out, In]) hasStarted() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.acked+s.received > 0
}

// stop makes the stream send and accept nothing more.
func (s *stream[Out, In]) stop(reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = reason
	notify(s.wake)
}

// failure returns the error after which the stream cannot continue, or nil.
func (s *stream[Out, In]) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// run carries the stream over conn until that fails or ctx ends, and closes it. It calls handle for
// each new message. Calls of run must not overlap.
func (s *stream[Out, In]) run(ctx context.Context, conn net.Conn, handle func(*In)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var workers sync.WaitGroup
	workers.Go(func() { cancel(s.write(ctx, conn)) })
	workers.Go(func() { cancel(s.read(conn, handle)) })
	<-ctx.Done()
	_ = conn.SetDeadline(time.Now()) // a blocked write would delay Close
	_ = conn.Close()
	workers.Wait()
	return context.Cause(ctx)
}

func (s *stream[Out, In]) write(ctx context.Context, conn net.Conn) error {
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	for written := uint64(0); ; {
		s.mu.Lock()
		var out []byte
		limit := s.getLimit()
		for written = max(written, s.acked); written < limit.seq; written++ {
			out = frame{written + 1, limit.ack, s.unacked[written-s.acked]}.appendTo(out)
		}
		if out == nil {
			out = frame{ack: limit.ack}.appendTo(nil)
		}
		err := s.err
		s.mu.Unlock()
		if err != nil {
			return err
		}
		_ = conn.SetWriteDeadline(time.Now().Add(silenceTimeout))
		if _, err := conn.Write(out); err != nil {
			return err
		}
		select {
		case <-s.wake:
		case <-heartbeat.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *stream[Out, In]) read(conn net.Conn, handle func(*In)) error {
	for r := bufio.NewReader(conn); ; {
		_ = conn.SetReadDeadline(time.Now().Add(silenceTimeout))
		f, err := readFrame(r)
		if err != nil {
			return err
		}
		s.handling.Lock()
		m, err := s.accept(f)
		if m != nil {
			handle(m)
		}
		s.handling.Unlock()
		if err != nil {
			return err
		}
	}
}

// accept applies a frame's acknowledgment and returns its message, or nil if it has no new one.
func (s *stream[Out, In]) accept(f frame) (*In, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return nil, s.err
	}
	if f.ack > s.acked+uint64(len(s.unacked)) || f.seq > s.received+1 {
		s.err = fmt.Errorf("message %d with acknowledgment %d is out of sequence", f.seq, f.ack)
		return nil, s.err
	}
	for ; s.acked < f.ack; s.acked++ {
		s.backlog -= len(s.unacked[0])
		s.unacked[0], s.unacked = nil, s.unacked[1:]
	}
	if f.seq <= s.received {
		return nil, nil
	}
	m := new(In)
	if err := json.Unmarshal(f.body, m); err != nil {
		s.err = fmt.Errorf("decode message %d: %w", f.seq, err)
		return nil, s.err
	}
	s.received++
	return m, nil
}
