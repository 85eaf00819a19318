package messaging

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Event is one of *MessageEvent, *SpaceEvent, *ReadEvent, *TypingEvent and *PresenceEvent. Later
// versions may add types.
type Event interface{ isEvent() }

// MessageEvent carries a message that is new or has changed: by an edit, a deletion, a reaction or
// a reply.
type MessageEvent struct {
	Space   *Space
	Message Message
	New     bool // its sequence number has not been reported before
}

// SpaceEvent reports that the account has joined or left a space, that its title or members
// have changed, that messages have expired, or that the space was restored from a backup.
type SpaceEvent struct {
	Space *Space
	Left  bool
}

// ReadEvent reports a member's read position.
type ReadEvent struct {
	Space, Account string
	Sequence       int64
}

// TypingEvent reports that a member is typing.
type TypingEvent struct {
	Space, Account string
	Thread         int64
}

// PresenceEvent reports the state of a followed account: "active", "away" or "offline".
type PresenceEvent struct{ Account, State string }

func (*MessageEvent) isEvent()  {}
func (*SpaceEvent) isEvent()    {}
func (*ReadEvent) isEvent()     {}
func (*TypingEvent) isEvent()   {}
func (*PresenceEvent) isEvent() {}

// Position is how far the messages of a space have been reported.
type Position struct {
	Version  int64 `json:"version"`
	Sequence int64 `json:"sequence"`
}

// Cursor holds the positions of a Watcher by space ID. Store it to continue after a restart.
type Cursor map[string]Position

// Watcher reports the events of all the account's spaces. It reconnects by itself and then reads
// what it missed, so that each message is reported as new once, and the new messages of a space are
// in order. Next, Cursor and Close must not be called concurrently; the other methods can be.
type Watcher struct {
	client  *Client
	spaces  map[string]*followed
	behind  []string // spaces whose changes must be read from the database
	pending []Event
	stale   bool             // the list of spaces must be read again
	retry   <-chan time.Time // ends the wait for a foreign space that failed
	cursor  Cursor

	mu       sync.Mutex
	socket   *socket // nil while disconnected; written only by Next and Close
	presence wire.Command
	watch    wire.Command
}

// followed is a space and the position up to which its events are queued.
type followed struct {
	space *Space
	Position
	epoch, expired int64
	copies         reactionCopies
}

// Watch connects to the event socket. With a nil cursor it reports what happens from now on.
// Otherwise it first reports what happened since the cursor, and everything since the account joined
// in the spaces that the cursor lacks.
func (c *Client) Watch(ctx context.Context, since Cursor) (*Watcher, error) {
	w := &Watcher{client: c, spaces: map[string]*followed{}, cursor: maps.Clone(since), presence: wire.Command{Type: wire.TypePresence, State: wire.Active}}
	if err := w.connect(ctx); err != nil {
		return nil, err
	}
	if err := w.resync(ctx); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

func (w *Watcher) connect(ctx context.Context) error {
	return retry(ctx, func() error {
		s, err := dialSocket(ctx, w.client, wire.SocketPath)
		if err != nil {
			return err
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.socket, w.stale = s, true
		for _, command := range []wire.Command{w.presence, w.watch} {
			if command.Type != "" {
				_ = s.send(ctx, command) // a failure ends the socket, which Next notices
			}
		}
		return nil
	})
}

func (w *Watcher) resync(ctx context.Context) error {
	states, err := w.client.listStates(ctx)
	if err != nil {
		return err
	}
	fromNow := w.cursor == nil
	if fromNow {
		w.cursor = Cursor{}
	}
	present := map[string]bool{}
	for _, state := range states {
		if present[state.ID] = true; fromNow {
			w.cursor[state.ID] = Position{state.Version, state.Sequence}
		}
		w.follow(state, false)
	}
	for id := range w.spaces {
		if !present[id] {
			w.drop(id)
		}
	}
	maps.DeleteFunc(w.cursor, func(id string, _ Position) bool { return !present[id] })
	w.stale = false
	return nil
}

// follow takes note of the state of a space. changed forces a SpaceEvent.
func (w *Watcher) follow(state wire.Space, changed bool) {
	f := w.spaces[state.ID]
	if f == nil {
		position, known := w.cursor[state.ID]
		if !known {
			position, changed = Position{state.JoinedVersion, state.JoinedSequence}, true
			w.cursor[state.ID] = position
		}
		f = &followed{newSpace(w.client, state), position, state.Epoch, state.Expired, reactionCopies{}}
		w.spaces[state.ID] = f
	}
	if state.Version < f.Version && !state.Unreachable { // the appliance was restored from a backup, and uses the versions again
		f.Position, changed = Position{state.Version, state.Sequence}, true
		w.cursor[state.ID] = f.Position
		clear(f.copies)
	}
	if changed || f.epoch != state.Epoch || f.expired != state.Expired {
		f.epoch, f.expired = state.Epoch, state.Expired
		w.pending = append(w.pending, &SpaceEvent{Space: f.space})
	}
	if state.Unreachable {
		w.resyncLater()
	} else if state.Version > f.Version {
		w.markBehind(state.ID)
	}
}

func (w *Watcher) markBehind(id string) {
	if !slices.Contains(w.behind, id) {
		w.behind = append(w.behind, id)
	}
}

func (w *Watcher) drop(id string) {
	if f := w.spaces[id]; f != nil {
		w.pending = append(w.pending, &SpaceEvent{Space: f.space, Left: true})
	}
	delete(w.spaces, id)
	delete(w.cursor, id)
}

// Next returns the next event. After an error of the context it can be called again.
func (w *Watcher) Next(ctx context.Context) (Event, error) {
	for len(w.pending) == 0 {
		var err error
		switch {
		case w.socket == nil:
			err = w.connect(ctx)
		case w.stale:
			err = w.resync(ctx)
		case len(w.behind) > 0:
			if err = w.isolate(ctx, w.behind[0], func(ctx context.Context, client *Client) error { return w.catchUp(ctx, client, w.behind[0]) }); err == nil {
				w.behind = w.behind[1:]
			}
		default:
			err = w.receive(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	event := w.pending[0]
	w.pending[0], w.pending = nil, w.pending[1:]
	if e, ok := event.(*MessageEvent); ok {
		w.advanceCursor(e.Message)
	}
	return event, nil
}

// advanceCursor moves the version only behind the last queued message of a space, because the
// messages of a catch-up are not in the order of their versions.
func (w *Watcher) advanceCursor(m Message) {
	f := w.spaces[m.Space]
	if f == nil {
		return
	}
	position := w.cursor[m.Space]
	position.Sequence = max(position.Sequence, m.Sequence)
	if len(w.pending) == 0 {
		position = f.Position
	}
	w.cursor[m.Space] = position
}

func (w *Watcher) receive(ctx context.Context) error {
	select {
	case event, ok := <-w.socket.events:
		if !ok {
			w.Close()
			return nil
		}
		err := w.isolate(ctx, event.Space, func(ctx context.Context, client *Client) error { return w.handle(ctx, client, event) })
		w.stale = w.stale || err != nil // the event is lost
		return err
	case <-w.retry:
		w.retry, w.stale = nil, true
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w *Watcher) handle(ctx context.Context, client *Client, e wire.Event) error {
	f := w.spaces[e.Space]
	switch e.Type {
	case wire.TypeResync:
		w.stale = true
	case wire.TypeRead:
		w.pending = append(w.pending, &ReadEvent{e.Space, e.Account, e.Sequence})
	case wire.TypePreview:
		w.pending = append(w.pending, &PreviewEvent{e.Space, e.Sequence})
	case wire.TypeTyping:
		w.pending = append(w.pending, &TypingEvent{e.Space, e.Account, e.Thread})
	case wire.TypePresence:
		w.pending = append(w.pending, &PresenceEvent{e.Account, e.State})
	case wire.TypeSpace:
		return w.refresh(ctx, client, e.Space)
	case wire.TypeReactions:
		if f == nil {
			return w.refresh(ctx, client, e.Space)
		}
		return w.handleReactions(ctx, client, f, e)
	case wire.TypeMessage:
		switch {
		case f == nil:
			return w.refresh(ctx, client, e.Space)
		case e.Message == nil || e.Message.Version <= f.Version:
		case e.Message.Version == f.Version+1:
			return w.queue(ctx, client, f, []wire.Message{*e.Message}, e.Message.Version)
		default:
			w.markBehind(e.Space)
		}
	}
	return nil
}

func (w *Watcher) refresh(ctx context.Context, client *Client, id string) error {
	state, err := client.fetchState(ctx, id)
	if hasCode(err, wire.CodeNotFound) {
		w.drop(id)
		return nil
	}
	if err == nil {
		w.follow(state, true)
	}
	return err
}

// catchUp reads all changes before it reports any, because a message that was changed comes after
// later messages that were not.
func (w *Watcher) catchUp(ctx context.Context, client *Client, id string) error {
	f := w.spaces[id]
	if f == nil {
		return nil
	}
	latest, page := map[int64]wire.Message{}, wire.Messages{Version: f.Version, More: true}
	for page.More {
		path := fmt.Sprintf("/spaces/%s/changes?limit=%d&after=%d", id, wire.MaxPageSize, page.Version)
		page = wire.Messages{}
		if err := client.api.call(ctx, http.MethodGet, path, nil, &page); hasCode(err, wire.CodeNotFound) {
			w.drop(id)
			return nil
		} else if err != nil {
			return err
		}
		if page.ReusedFrom > 0 { // a site promotion has lost the later messages
			f.Sequence = min(f.Sequence, page.ReusedFrom-1)
			f.space.changes.discardCopy()
			clear(f.copies)
		}
		for _, m := range page.Messages {
			latest[m.Sequence] = m
		}
	}
	var messages []wire.Message
	for _, sequence := range slices.Sorted(maps.Keys(latest)) {
		messages = append(messages, latest[sequence])
	}
	return w.queue(ctx, client, f, messages, page.Version)
}

// queue reports all messages or, if the KMS cannot be asked, none.
func (w *Watcher) queue(ctx context.Context, client *Client, f *followed, messages []wire.Message, version int64) error {
	d := f.space.newDecrypter()
	d.client, d.copies = client, f.copies
	decrypted, err := d.decryptAll(ctx, messages)
	if err != nil {
		return err
	}
	events, sequence := make([]Event, len(messages)), f.Sequence
	for i, m := range decrypted {
		events[i] = &MessageEvent{Space: f.space, Message: m, New: m.Sequence > sequence}
		sequence = max(sequence, m.Sequence)
	}
	w.pending, f.Position = append(w.pending, events...), Position{version, sequence}
	return nil
}

// Cursor returns the positions after the events that Next has returned. A Watcher that starts from
// it may repeat a change, but reports no message as new twice.
func (w *Watcher) Cursor() Cursor { return maps.Clone(w.cursor) }

// AnnounceTyping tells the other members that the user is typing. Repeat it every three seconds.
func (w *Watcher) AnnounceTyping(ctx context.Context, space string, thread int64) error {
	return w.send(ctx, wire.Command{Type: wire.TypeTyping, Space: space, Thread: thread}, nil)
}

// SetAway sets the presence of this connection, which starts as active.
func (w *Watcher) SetAway(ctx context.Context, away bool) error {
	command := wire.Command{Type: wire.TypePresence, State: wire.Active}
	if away {
		command.State = wire.Away
	}
	return w.send(ctx, command, &w.presence)
}

// FollowPresence replaces the accounts, at most 200, for which PresenceEvents are reported.
func (w *Watcher) FollowPresence(ctx context.Context, accounts ...string) error {
	if len(accounts) > wire.MaxWatched {
		return errors.New("messaging: too many accounts to follow")
	}
	return w.send(ctx, wire.Command{Type: wire.TypeWatch, Accounts: slices.Clone(accounts)}, &w.watch)
}

// send sends a command if the socket is connected, and keeps it for later sockets if keep is set.
func (w *Watcher) send(ctx context.Context, command wire.Command, keep *wire.Command) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if keep != nil {
		*keep = command
	}
	if w.socket == nil {
		return nil
	}
	return w.socket.send(ctx, command)
}

// Close closes the connection. A later call of Next opens a new one.
func (w *Watcher) Close() {
	if w.socket != nil {
		w.socket.close()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.socket = nil
}
