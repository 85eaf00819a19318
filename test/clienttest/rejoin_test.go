package clienttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// cutLinks dials connections that can go silent without closing, as behind a cut link.
type cutLinks struct {
	mu    sync.Mutex
	conns []*cuttableConn
	dead  int // how many of the next connections are silent from the start
}

type cuttableConn struct {
	net.Conn
	cut atomic.Bool
}

func (c *cuttableConn) Read(b []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(b); err != nil || !c.cut.Load() {
			return n, err
		}
	}
}

func (l *cutLinks) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := &cuttableConn{Conn: conn}
	l.mu.Lock()
	defer l.mu.Unlock()
	c.cut.Store(l.dead > 0)
	l.dead--
	l.conns = append(l.conns, c)
	return c, nil
}

func (l *cutLinks) cut(deadDials int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dead = deadDials
	for _, c := range l.conns {
		c.cut.Store(true)
	}
}

// The server executes the request, but its reply is lost, and the next connection is dead too.
func TestOverdueRequestResumesOverAnotherConnection(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	links := &cutLinks{}
	ann := m.join("Ann", func(cfg *client.Config) { cfg.Dial = links.dial })
	before := ann.Stats()
	links.cut(1)
	callWithTimeout(t, "chat", func(ctx context.Context) error {
		_, err := ann.Chat(ctx, "once")
		return err
	})
	lines, err := ann.History(t.Context())
	if err != nil || len(lines) != 1 {
		t.Errorf("history: %v, %v", lines, err)
	}
	if got := ann.Stats(); got.Resumes == 0 || got.Rejoins != 0 || got.Offers != before.Offers {
		t.Errorf("stats %+v, before %+v", got, before)
	}
}

func TestLobbyIsEnteredAgainAfterALostConnection(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	p := newProxy(t, m.server)
	host := m.join("Host", m.host)
	callWithTimeout(t, "lobby", func(ctx context.Context) error { return host.SetDoor(ctx, wire.Door{Lobby: true}) })
	joined := make(chan error, 1)
	go func() {
		c, err := client.Join(t.Context(), client.Config{URL: p.url(), Plaintext: true, Room: m.Room, Name: "Guest", TLS: m.tls, Knock: true})
		if err == nil {
			err = c.Close()
		}
		joined <- err
	}()
	event[*wire.Knocked](host, nil)
	p.cut(false)
	// The guest keeps its knock if it is back before the server notices the loss, and otherwise gets a new one.
	pace := time.Tick(100 * time.Millisecond) // below the request rate limit
	must.WaitFor(t, "the guest is admitted", func() bool {
		<-pace
		callWithTimeout(t, "admit", func(ctx context.Context) error { return host.AdmitAll(ctx) })
		return len(joined) > 0
	})
	if err := receive(t, "join", joined); err != nil {
		t.Error(err)
	}
}

// Both clients of an encrypted meeting lose their sessions to a restart of the server.
// Row C9.
func TestRejoinKeepsPublicationsAndEncryption(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	p := newProxy(t, m.server)
	rejoining := with(through(p), auto, func(cfg *client.Config) {
		cfg.Rejoin, cfg.E2EE, cfg.TLS = true, client.E2EEPreferred, insecure(cfg.TLS)
	})
	ann := m.join("Ann", with(rejoining, publish(microphone, camera), socket(t, nil, nil)))
	bob := m.join("Bob", rejoining)
	voice, oldID := ann.Local(wire.Microphone), ann.Participant()
	callWithTimeout(t, "mute", func(ctx context.Context) error { return ann.Mute(ctx, ann.Local(wire.Camera), true) })
	callWithTimeout(t, "rename", func(ctx context.Context) error { return ann.Rename(ctx, "Anna") })

	p.redirect(newServer(t, nil))
	if e := event[*client.Rejoining](ann, nil); !errors.Is(e.Err, client.ErrSeatLost) {
		t.Errorf("rejoins because of %v", e.Err)
	}
	callWithTimeout(t, "chat during the rejoin", func(ctx context.Context) error {
		_, err := ann.Chat(ctx, "back")
		return err
	})
	if e := event[*client.Rejoined](ann, nil); e.Participant == oldID || e.Participant != ann.Participant() {
		t.Errorf("participant %s, before %s", e.Participant, oldID)
	}
	var speaking sync.WaitGroup
	defer speaking.Wait()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	speaking.Go(func() {
		for tick := time.Tick(frameEvery); ctx.Err() == nil; <-tick {
			if err := voice.WriteFrame([]byte("\x78voice"), frameEvery); err != nil {
				t.Error(err)
			}
		}
	})
	stream := await(t, "Ann's new audio", bob.Streams(), func(s *client.Stream) bool {
		return s.Participant == ann.Participant() && s.Track.Source == wire.Microphone
	})
	if f, err := stream.ReadFrame(ctx); err != nil || !f.Encrypted || string(f.Data) != "\x78voice" {
		t.Errorf("frame %+v, %v", f, err)
	}
	for _, who := range bob.Roster() {
		if who.ID != ann.Participant() {
			continue
		}
		if who.Name != "Anna" || len(who.Tracks) != 2 {
			t.Errorf("roster entry %+v", who)
		}
		for _, track := range who.Tracks {
			if track.Muted != (track.Source == wire.Camera) {
				t.Errorf("%s: muted %t", track.Source, track.Muted)
			}
		}
	}
	if got := ann.Stats().Rejoins; got != 1 {
		t.Errorf("%d rejoins", got)
	}
}

func TestRejoinAfterLostDataChannelsRestoresThemAndSubscriptions(t *testing.T) {
	t.Parallel()
	m := newServer(t, func(cfg *signaling.Config) { cfg.DataBytes = sfu.DataBytes }).open(t)
	ann := m.join("Ann", func(cfg *client.Config) { cfg.Rejoin, cfg.Data = true, true })
	bob := m.join("Bob", with(publish(camera), func(cfg *client.Config) { cfg.Data = true }))
	talk(t, bob.Local(wire.Camera), nil)
	var channel *client.DataChannel
	callWithTimeout(t, "subscribe and open", func(ctx context.Context) (err error) {
		if _, err = ann.Subscribe(ctx, bob.Local(wire.Camera).ID()); err == nil {
			channel, err = ann.OpenData(ctx, "cursor", client.DataOptions{})
		}
		return err
	})
	read(t, ann.stream(wire.Camera), 3)
	oldID := ann.Participant()

	ann.hooks.InjectEvent(&wire.DataClosed{Reason: wire.DataMoved})
	if e := event[*wire.Left](bob, nil); e.Participant != oldID || e.Reason != wire.LeftLeave {
		t.Errorf("event %+v", e)
	}
	event[*client.Rejoined](ann, nil)
	read(t, ann.stream(wire.Camera), 3)
	must.WaitFor(t, "send on the reopened channel", func() bool { return channel.SendText("here") == nil })
	if got := receive(t, "message", bob.Data()); got.From != ann.Participant() || string(got.Data) != "here" {
		t.Errorf("message %+v", got)
	}
}

func TestMediaFailureEndsAClientThatUsesMedia(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	host := m.join("Host", publish(microphone))
	track := host.Local(wire.Microphone).ID()
	failure := &wire.Media{State: wire.MediaFailed}
	checkEnd := func(c *member) {
		t.Helper()
		receive(t, "end of the client", closing(c))
		if err := c.Err(); !errors.Is(err, client.ErrSeatLost) || !strings.Contains(err.Error(), "media connection failed") {
			t.Errorf("the client ends with %v", err)
		}
		event(host, func(e *wire.Left) bool { return e.Participant == c.Participant() })
	}
	subscriber := m.join("Subscriber", nil)
	must.Get(subscriber.Subscribe(t.Context(), track))(t)
	for _, c := range []*member{subscriber, m.join("Publisher", publish(camera)), m.join("Listener", auto)} {
		c.hooks.InjectEvent(failure)
		checkEnd(c)
	}

	bot := m.join("Chat bot", nil)
	bot.hooks.InjectEvent(failure)
	must.Get(bot.Chat(t.Context(), "signaling continues"))(t)
	must.Get(bot.History(t.Context()))(t)
	if _, err := bot.Subscribe(t.Context(), track); !errors.Is(err, client.ErrSeatLost) {
		t.Errorf("subscribe after the failure: %v", err)
	}
	checkEnd(bot)
}

func TestRemovedClientDoesNotRejoin(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	host := m.join("Host", m.host)
	ann := m.join("Ann", func(cfg *client.Config) { cfg.Rejoin = true })
	callWithTimeout(t, "remove", func(ctx context.Context) error { return host.Remove(ctx, ann.Participant()) })
	receive(t, "end of Ann", closing(ann))
	if err := ann.Err(); !errors.Is(err, client.ErrRemoved) {
		t.Errorf("Ann ends with %v", err)
	}
}

func TestJoinWaitsOutATakeoverButReportsOverload(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"error":{"code":"too_many","retryAfterMs":20}}`)
			return
		}
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer server.Close()
	_, err := client.Join(t.Context(), client.Config{URL: server.URL, Token: "t", Name: "Ann", TLS: server.Client().Transport.(*http.Transport).TLSClientConfig})
	if refused, ok := errors.AsType[*wire.Error](err); !ok || refused.RetryAfterMs != 30_000 || calls.Load() != 3 {
		t.Errorf("%v after %d calls", err, calls.Load())
	}
}
