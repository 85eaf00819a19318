package messaging

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	maxEventBytes = 1 << 20
	// socketBuffer is the number of events that are read ahead of the application.
	socketBuffer = 16
	// reauthenticationInterval is shorter than the fifth of its lifetime that a token has left when it is
	// refreshed. The exchange also detects a dead connection.
	reauthenticationInterval = 30 * time.Second
)

// socket is one authenticated connection to the event socket or the send socket.
type socket struct {
	conn    *websocket.Conn
	events  chan wire.Event // closed when the connection ends
	replies chan wire.Event // to authenticate commands
	cancel  context.CancelFunc
	done    chan struct{}
}

func dialSocket(ctx context.Context, c *Client, path string) (*socket, error) {
	url := c.api.url + strings.TrimPrefix(path, wire.BasePath)
	dialCtx, cancelDial := context.WithTimeout(ctx, requestTimeout)
	defer cancelDial()
	conn, response, err := websocket.Dial(dialCtx, url, &websocket.DialOptions{HTTPClient: &http.Client{Transport: c.api.plain}, Subprotocols: []string{wire.Subprotocol}})
	if err != nil {
		if response != nil && response.StatusCode == http.StatusNotFound {
			return nil, &Error{Status: http.StatusNotFound, Code: wire.CodeNotFound, Detail: "the appliance has no messaging"}
		}
		return nil, err
	}
	conn.SetReadLimit(maxEventBytes)
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	s := &socket{conn: conn, events: make(chan wire.Event, socketBuffer), replies: make(chan wire.Event, 1), cancel: cancel, done: make(chan struct{})}
	// The identity client adds the token and the proof, and handles nonces, as for any request.
	authenticate := func(ctx context.Context) error {
		return (&transport{url: url, http: c.identity.Appliance(s)}).do(ctx, http.MethodGet, "", nil, nil)
	}
	go s.read(ctx)
	first := make(chan error, 1)
	go func() {
		defer close(s.done)
		err := authenticate(ctx)
		for first <- err; err == nil; err = authenticate(ctx) {
			run.Sleep(ctx, reauthenticationInterval)
		}
		cancel()
	}()
	select {
	case err = <-first:
	case <-dialCtx.Done():
		err = dialCtx.Err()
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *socket) read(ctx context.Context) {
	defer close(s.events)
	defer close(s.replies)
	for {
		var event wire.Event
		if _, frame, err := s.conn.Read(ctx); err != nil || json.Unmarshal(frame, &event) != nil {
			return
		}
		to := s.events
		if event.Type == wire.TypeReady || event.Type == wire.TypeRefused {
			to = s.replies
		}
		select {
		case to <- event:
		case <-ctx.Done():
			return
		}
	}
}

// RoundTrip sends the credentials of a request as an authenticate command, and converts the reply.
func (s *socket) RoundTrip(r *http.Request) (*http.Response, error) {
	command := wire.Command{Type: wire.TypeAuthenticate, Authorization: r.Header.Get("Authorization"), Proof: r.Header.Get(dpop.Header)}
	if err := s.send(r.Context(), command); err != nil {
		return nil, err
	}
	select {
	case reply, ok := <-s.replies:
		if !ok {
			return nil, errors.New("messaging: the event socket was closed")
		}
		response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}
		if reply.Error != nil {
			response.StatusCode, response.Status = reply.Error.Status, reply.Error.Detail
			response.Header.Set(dpop.NonceHeader, reply.Nonce)
		}
		return response, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func (s *socket) send(ctx context.Context, command wire.Command) error {
	frame, err := json.Marshal(command)
	if err != nil {
		return err
	}
	return s.conn.Write(ctx, websocket.MessageText, frame)
}

func (s *socket) close() {
	s.cancel()
	_ = s.conn.CloseNow() // it may be closed already
	<-s.done
	for range s.events {
	}
}
