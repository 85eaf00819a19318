package installation

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/crowd"
)

const (
	leaveTimeout  = 10 * time.Second
	maxFrameBytes = 8 << 20
)

// A Session is a participant's WebSocket and MLS leaf. It does not resume.
type Session struct {
	Joined *wire.JoinOK

	conn     *websocket.Conn
	ctx      context.Context // ends with the session, and has the reason as its cause
	cancel   context.CancelCauseFunc
	work     sync.WaitGroup
	hasKeys  chan struct{}
	left     atomic.Bool
	lastSeq  atomic.Int64
	requests sync.Map // chan wire.Reply by request ID

	writing sync.Mutex // keeps the IDs in order
	lastID  int64
}

// An EventHandler is called for each event of a session, in order. It may call Send but not Request,
// and its error ends the session.
type EventHandler func(*Session, wire.Event) error

// Join adds a participant to a room, until the installation is closed.
func (in *Installation) Join(ctx context.Context, room wire.Meeting, publish []wire.Publication, handle EventHandler) (*Session, error) {
	s := &Session{hasKeys: make(chan struct{})}
	err := in.retryRequest(ctx, func() error {
		conn, token, err := in.dialRoom(ctx, room)
		if err != nil {
			return err
		}
		s.conn = conn
		if err = s.sendJoin(token, publish); err != nil {
			_ = conn.CloseNow()
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("join: %w", err)
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.work.Go(func() { s.cancel(s.readFrames(handle)) })
	s.work.Go(s.sendPings)
	in.mu.Lock()
	defer in.mu.Unlock()
	in.sessions = append(in.sessions, s)
	return s, nil
}

// dialRoom returns a WebSocket and a join token. The token is a host's, which no lobby holds back.
func (in *Installation) dialRoom(ctx context.Context, room wire.Meeting) (*websocket.Conn, string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client := in.newClient()
	defer client.CloseIdleConnections()
	var reply wire.TokenReply
	err := in.postJSON(ctx, client, "/api/v1/meetings/"+url.PathEscape(room.Room)+"/token", wire.TokenRequest{HostToken: room.HostToken, Role: wire.RoleHost}, &reply)
	if errors.Is(err, &wire.Error{Code: wire.Unauthorized}) {
		err = fmt.Errorf("%w; where guests are not allowed, --token needs a key from `sotto ctl application-keys create`", err)
	}
	if err != nil {
		return nil, "", err
	}
	conn, response, err := websocket.Dial(ctx, in.url+"/ws", &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{wire.Subprotocol}})
	if err != nil && response != nil && response.Body != nil {
		err = readRefusal(response)
	}
	return conn, reply.Token, err
}

// sendJoin cannot be interrupted, so that each session that the server starts is also left.
func (s *Session) sendJoin(token string, publish []wire.Publication) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	s.conn.SetReadLimit(maxFrameBytes)
	err := s.Send(&wire.Join{Version: wire.Version, E2EE: wire.E2EEVersion, Token: token, Name: "Benchmark", Client: "sotto-bench", Publish: publish, TransientReactions: true})
	if err != nil {
		return err
	}
	_, text, err := s.conn.Read(ctx)
	if err != nil {
		return err
	}
	frame, err := wire.DecodeServer(text)
	switch reply := frame.Reply.(type) {
	case *wire.JoinOK:
		s.Joined = reply
		return err
	case *wire.Failure:
		return &reply.Error
	}
	return errors.Join(err, errors.New("the first frame is no reply"))
}

// IsEncrypted reports whether the meeting uses end-to-end encryption.
func (s *Session) IsEncrypted() bool {
	policy := s.Joined.Encryption.Policy
	return policy != "" && policy != wire.EncryptionOff
}

// AwaitKeys waits until the participant is in the meeting's MLS group, if there is one.
func (s *Session) AwaitKeys(ctx context.Context) error {
	if !s.IsEncrypted() {
		return nil
	}
	_, err := Await(ctx, s, "the meeting's keys", s.hasKeys)
	return err
}

// Await receives from a channel, unless the session or the context ends or the time is up.
func Await[T any](ctx context.Context, s *Session, name string, ready <-chan T) (value T, err error) {
	select {
	case value = <-ready:
	case <-time.After(requestTimeout):
		err = errors.New("timeout waiting for " + name)
	case <-s.ctx.Done():
		err = context.Cause(s.ctx)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return value, err
}

// Send sends a request without waiting for the reply. A refusal ends the session.
func (s *Session) Send(r wire.Request) error { return s.writeRequest(r, nil) }

// Request sends a request and waits until it has succeeded.
func (s *Session) Request(ctx context.Context, r wire.Request) error {
	_, err := s.Ask(ctx, r)
	return err
}

// Ask is Request with the reply.
func (s *Session) Ask(ctx context.Context, r wire.Request) (wire.Reply, error) {
	replies := make(chan wire.Reply, 1)
	if err := s.writeRequest(r, replies); err != nil {
		return nil, err
	}
	reply, err := Await(ctx, s, "a reply", replies)
	if failure, failed := reply.(*wire.Failure); failed {
		return nil, fmt.Errorf("%s: %w", r.Kind(), &failure.Error)
	}
	return reply, err
}

func (s *Session) writeRequest(r wire.Request, replies chan wire.Reply) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.lastID++
	frame, err := wire.EncodeRequest(s.lastID, r)
	if err != nil {
		return err
	}
	if replies != nil {
		s.requests.Store(s.lastID, replies)
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return s.conn.Write(ctx, websocket.MessageText, frame)
}

func (s *Session) readFrames(handle EventHandler) (err error) {
	var member *crowd.Responder
	if s.IsEncrypted() {
		if member, err = crowd.NewResponder(s.Joined, s.Send); err != nil {
			return err
		}
	}
	for noteKeys := sync.OnceFunc(func() { close(s.hasKeys) }); ; {
		_, text, err := s.conn.Read(context.Background()) // Leave closes the connection
		if err != nil {
			return err
		}
		frame, err := wire.DecodeServer(text)
		switch {
		case err != nil:
		case frame.Reply != nil:
			err = s.deliverReply(frame.Re, frame.Reply)
		default:
			s.lastSeq.Store(max(s.lastSeq.Load(), frame.Seq))
			if err = handle(s, frame.Event); err == nil && member != nil {
				err = member.HandleEvent(frame.Event)
			}
		}
		if err != nil {
			return err
		}
		switch frame.Event.(type) {
		case *wire.E2EEWelcome, *wire.E2EECommitted:
			noteKeys()
		}
	}
}

func (s *Session) deliverReply(id int64, reply wire.Reply) error {
	if replies, awaited := s.requests.LoadAndDelete(id); awaited {
		replies.(chan wire.Reply) <- reply
	} else if failure, failed := reply.(*wire.Failure); failed && failure.Error.Code != wire.Conflict { // a commit may lose a race
		return &failure.Error
	}
	return nil
}

// sendPings lets the server discard delivered events, and ends a session that gets no replies.
func (s *Session) sendPings() {
	for run.Sleep(s.ctx, max(time.Second, time.Duration(s.Joined.HeartbeatMs)*time.Millisecond)) {
		if err := s.Request(s.ctx, &wire.Ping{LastSeq: s.lastSeq.Load()}); err != nil {
			s.cancel(err)
		}
	}
}

// Leave ends the session. It may be called more than once.
func (s *Session) Leave() {
	if s.left.Swap(true) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	_ = s.Request(ctx, &wire.Leave{}) // otherwise the session expires
	_ = s.conn.CloseNow()
	s.work.Wait()
}
