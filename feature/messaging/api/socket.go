package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

const (
	authenticationTimeout = 10 * time.Second
	maxAuthentications    = 4 // failed attempts on one socket
	writeTimeout          = 10 * time.Second
	pingInterval          = 30 * time.Second // below the idle timeout of common proxies

	// statusUnauthorized closes a socket whose token has expired or been revoked.
	statusUnauthorized websocket.StatusCode = 4001
)

// socket is one event socket or send socket. Its state belongs to the goroutine that runs serve.
type socket struct {
	server  *Server
	conn    *websocket.Conn
	counted *budget.Conn // until the first authentication
	host    string
	path    string
	sender  *sender // nil on an event socket

	signedOut chan struct{} // see Server.NoteSignOut

	caller       Caller            // zero until the first authentication
	subscription *hub.Subscription // of an authenticated event socket
	expiry       *time.Timer
	failures     int
}

func (s *Server) serveSocket(w http.ResponseWriter, r *http.Request) {
	if !s.trackSocket() {
		s.WriteError(w, wire.Errorf(wire.CodeUnavailable, "the server is shutting down"))
		return
	}
	// The origin does not matter: the first frame authenticates the socket.
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{wire.Subprotocol}, InsecureSkipVerify: true})
	if err != nil {
		s.refused.Add(1)
		s.sockets.Done()
		return
	}
	conn.SetReadLimit(wire.MaxCommandBytes)
	k := &socket{server: s, conn: conn, counted: budget.FromContext(r.Context()).Conn, host: r.Host, path: r.URL.Path, expiry: time.NewTimer(authenticationTimeout)}
	k.signedOut = make(chan struct{}, 1)
	go func() { // returning releases the request and the large stack of the HTTP server
		defer s.sockets.Done()
		k.run()
	}()
}

func (s *Server) trackSocket() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-s.closing:
		return false
	default:
		s.sockets.Add(1)
		return true
	}
}

func (k *socket) run() {
	ctx, cancel := context.WithCancel(context.Background())
	if k.path == wire.SendSocketPath {
		k.sender = &sender{server: k.server, write: k.write, jobs: make(chan sendJob)}
		defer k.sender.close()
	}
	commands := make(chan []byte)
	go func() {
		defer close(commands)
		for {
			_, frame, err := k.conn.Read(context.Background())
			if err != nil {
				return
			}
			select {
			case commands <- frame:
			case <-ctx.Done():
			}
		}
	}()
	go func() {
		select {
		case <-k.server.closing:
			_ = k.conn.CloseNow() // also interrupts a write; clients reconnect after any close
			cancel()
		case <-ctx.Done():
		}
	}()
	status, reason := k.serve(ctx, commands)
	k.server.devices.move(k, k.caller.Claims.Device, "")
	if k.subscription != nil {
		k.subscription.Close()
	}
	if status != 0 {
		_ = k.conn.Close(status, reason) // the client may have disconnected
	}
	_ = k.conn.CloseNow()
	cancel()
	for range commands {
	}
}

// serve returns the close status, or 0 if the connection has failed.
func (k *socket) serve(ctx context.Context, commands <-chan []byte) (websocket.StatusCode, string) {
	pings := time.NewTicker(pingInterval)
	defer pings.Stop()
	defer k.expiry.Stop()
	for {
		var events <-chan struct{}
		if k.subscription != nil {
			events = k.subscription.Ready()
		}
		var err error
		select {
		case frame, ok := <-commands:
			if !ok {
				return 0, ""
			}
			if err = k.handleCommand(ctx, frame); k.failures > maxAuthentications {
				return statusUnauthorized, "authentication failed"
			}
		case <-events:
			frames, ok := k.subscription.Take()
			switch {
			case !ok:
				return websocket.StatusTryAgainLater, "too many unread events"
			case k.server.cfg.Authenticator.SignedOut(k.caller.Claims):
				return statusUnauthorized, "signed out"
			}
			if err = k.write(ctx, frames...); err == nil {
				err = k.reportStatusChanges(ctx)
			}
		case <-k.signedOut:
			return statusUnauthorized, "signed out"
		case <-pings.C:
			go k.ping(ctx) // the pong needs the reader, which may be waiting for this loop
		case <-k.expiry.C:
			return statusUnauthorized, "not authenticated"
		}
		if err != nil {
			return 0, ""
		}
	}
}

func (k *socket) ping(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()
	if k.conn.Ping(ctx) != nil {
		_ = k.conn.CloseNow()
	}
}

func (k *socket) write(ctx context.Context, frames ...[]byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	for _, frame := range frames {
		if err := k.conn.Write(ctx, websocket.MessageText, frame); err != nil {
			return err
		}
	}
	return nil
}

// handleCommand returns an error only if the reply cannot be written.
func (k *socket) handleCommand(ctx context.Context, frame []byte) error {
	s := k.server
	var (
		command wire.Command
		reply   wire.Event
		err     error
	)
	switch {
	case json.Unmarshal(frame, &command) != nil:
		err = wire.Errorf(wire.CodeBadRequest, "a command is a JSON object")
	case command.Type == wire.TypeAuthenticate:
		reply, err = k.authenticate(command)
	case k.caller.Account == "":
		err = wire.Errorf(wire.CodeUnauthorized, "the first command must be authenticate")
	case s.cfg.Authenticator.SignedOut(k.caller.Claims):
		k.expiry.Reset(0)
	case k.sender != nil && command.Type == wire.TypeSend:
		k.sender.start(ctx, sendJob{k.caller, command}) // ServeAs counts and limits it
		return nil
	case !s.reads.allow(k.caller.Account):
		err = wire.Errorf(wire.CodeRateLimited, "too many commands")
	case k.sender != nil:
		err = wire.Errorf(wire.CodeBadRequest, "this socket accepts only authenticate and send")
	case command.Type == wire.TypeWatch:
		reply, err = k.watchAccounts(ctx, command)
	default:
		err = k.execute(ctx, command)
	}
	s.requests.Add(1)
	if err != nil {
		reply = wire.Event{Type: wire.TypeError, Error: s.toProblem(err)}
		if reply.Error.Code == wire.CodeNonce {
			reply.Nonce = s.cfg.Authenticator.Nonce()
		}
		if k.caller.Account == "" || command.Type == wire.TypeAuthenticate {
			reply.Type = wire.TypeRefused
			k.failures++
		}
	}
	if reply.Type == "" {
		return nil
	}
	frame, err = json.Marshal(reply)
	return errors.Join(err, k.write(ctx, frame))
}

// authenticate checks the command as if it were the headers of the socket's GET request, which a
// browser cannot set.
func (k *socket) authenticate(command wire.Command) (wire.Event, error) {
	request := &http.Request{Method: http.MethodGet, Host: k.host, URL: &url.URL{Path: k.path}, Header: http.Header{}}
	request.Header.Set("Authorization", command.Authorization)
	request.Header.Set(dpop.Header, command.Proof)
	caller, err := k.server.authenticate(request)
	if err == nil && k.sender == nil { // the scope of a send is checked each time
		err = checkScope(caller, token.ScopeMessagesRead)
	}
	switch {
	case err != nil:
	case k.subscription == nil && k.sender == nil:
		k.subscription, err = k.server.cfg.Hub.Subscribe(caller.Account)
	case k.caller.Account != "" && caller.Account != k.caller.Account:
		err = wire.Errorf(wire.CodeForbidden, "the socket belongs to another account")
	}
	if err != nil {
		return wire.Event{}, err
	}
	k.counted.Release()
	remaining := time.Until(caller.Claims.Expires)
	k.server.devices.move(k, k.caller.Claims.Device, caller.Claims.Device)
	k.caller, k.failures = caller, 0
	k.expiry.Reset(remaining)
	return wire.Event{Type: wire.TypeReady, Account: caller.Account, ExpiresIn: int64(remaining.Seconds())}, nil
}

// watchAccounts subscribes before it reads the statuses, so that no change is lost. Bots and OAuth
// clients get no details.
func (k *socket) watchAccounts(ctx context.Context, command wire.Command) (wire.Event, error) {
	if len(command.Accounts) > wire.MaxWatched {
		return wire.Event{}, wire.Errorf(wire.CodeTooLarge, "a socket can watch %d accounts", wire.MaxWatched)
	}
	listStatuses := k.server.cfg.ListStatuses
	detailed := command.Details && listStatuses != nil && !wire.IsBot(k.caller.Account) && !k.caller.Claims.IsApplication()
	k.subscription.Watch(command.Accounts, detailed)
	if report := k.server.cfg.ReportPresence; report != nil {
		if err := report(ctx, k.caller.Account, command.Accounts); err != nil {
			return wire.Event{}, err
		}
	}
	if !detailed {
		return wire.Event{}, nil
	}
	statuses, err := listStatuses(ctx, k.caller.Account, command.Accounts)
	return wire.Event{Type: wire.TypeStatus, Statuses: statuses}, err
}

// reportStatusChanges fails if the statuses cannot be read. The client then reconnects and watches again.
func (k *socket) reportStatusChanges(ctx context.Context) error {
	accounts := k.subscription.TakeStatusChanges()
	if len(accounts) == 0 {
		return nil
	}
	statuses, err := k.server.cfg.ListStatuses(ctx, k.caller.Account, accounts)
	if err != nil {
		return k.server.toProblem(err)
	}
	frame, err := json.Marshal(wire.Event{Type: wire.TypeStatus, Statuses: statuses})
	return errors.Join(err, k.write(ctx, frame))
}

func (k *socket) execute(ctx context.Context, command wire.Command) error {
	if err := checkScope(k.caller, token.ScopeMessagesWrite); err != nil {
		return err
	}
	switch command.Type {
	case wire.TypeTyping:
		if forwarded, err := k.server.cfg.Federation.ForwardTyping(ctx, k.caller.Account, command.Space, command.Thread); forwarded || err != nil {
			return err
		}
		return k.server.cfg.Service.Members.AnnounceTyping(ctx, k.caller.Account, command.Space, command.Thread)
	case wire.TypePresence:
		if command.State != wire.Active && command.State != wire.Away {
			return wire.Errorf(wire.CodeBadRequest, "state must be active or away")
		}
		if command.Activity != "" && command.Activity != wire.InBackground && command.Activity != wire.InMeeting {
			return wire.Errorf(wire.CodeBadRequest, "activity must be background or meeting")
		}
		k.subscription.SetPresence(command.State, command.Activity)
	default:
		return wire.Errorf(wire.CodeBadRequest, "unknown command")
	}
	return nil
}
