// Package client is the Go SDK for Sotto: it joins a meeting as a browser does, and publishes and
// receives RTP. It is meant for bots, connectors, load generators and tests.
//
// Start with [Join]. The [Client] it returns owns one participant session: the signaling WebSocket,
// the PeerConnection that answers the server's offers, and their goroutines.
//
// Guarantees:
//   - Events and media are delivered on channels; the client never calls back into the caller's
//     code.
//   - A dropped WebSocket is resumed within the server's resume window, with no event missed and no
//     request executed twice.
//   - A slow reader loses the oldest messages, which are counted, and never delays other readers.
//   - Media, chat, captions and data reach the server in plaintext only with the caller's consent; see
//     [Config.Plaintext]. A send that lacks it fails.
//   - Close returns only after every goroutine has exited.
//
// The package does not encode or decode media: it takes and delivers encoded frames, and encrypts
// them end to end; see [EncryptionOf]. With [Config.Rejoin] it replaces a lost session; otherwise
// [Client.Done] and [Client.Err] report the loss.
package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/testhooks"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Errors to match with errors.Is. When the server rejects a request, the error is a *wire.Error;
// match it by its code.
var (
	// ErrClosed means that the client was closed or has left the meeting.
	ErrClosed = errors.New("client: closed")
	// ErrRemoved means that the participant was removed from the meeting.
	ErrRemoved = errors.New("client: removed from the meeting")
	// ErrStopping means that the server is shutting down.
	ErrStopping = errors.New("client: server is shutting down")
	// ErrSeatLost means that the session could not be resumed, or that the media connection of a
	// client that publishes, subscribes or uses data channels has failed. Call Join again.
	ErrSeatLost = errors.New("client: session lost, join again")
	// ErrTakenOver means that another connection resumed the session.
	ErrTakenOver = errors.New("client: session taken over by another connection")

	// ErrTurnedAway means that the client waited in the lobby and was not admitted.
	ErrTurnedAway = errors.New("client: not admitted from the lobby")
	// ErrLobbyClosed accompanies ErrTurnedAway if the meeting was ended or the room closed.
	ErrLobbyClosed = errors.New("client: the lobby was closed")
)

// Config specifies the meeting to join, the participant, and the media to publish.
type Config struct {
	// URL is the server's address, such as "https://meet.example.org". Any path, such as that of a
	// meeting link, is ignored.
	URL string
	// Room is the room ID. Unless Token is set, Join requests a join token for this room; with
	// HostToken, the token is for a host.
	Room, HostToken string
	Token           string
	// FetchToken, if set, replaces Token. It is called for each attempt to join or rejoin, so its tokens
	// can be short-lived. After an error a rejoin tries again, unless the error is a final *wire.Error.
	FetchToken func(ctx context.Context) (string, error)
	// Role is the role to request with HostToken. The default is host.
	Role wire.Role
	// Name is the participant's display name.
	Name string
	// Knock makes Join wait in the lobby, if the room has one, until its context is done. Without
	// Knock, Join fails with the code "lobby".
	Knock bool
	// Lobby, if set, is sent the state while the client waits in the lobby, also during a rejoin. A
	// state that the channel has no space for is dropped. The rejoin token is left out.
	Lobby chan<- wire.Lobby
	// Queued, if set, is sent the client's place while a join waits for its turn behind a crowd, for
	// up to three minutes. A notice that the channel has no space for is dropped.
	Queued chan<- wire.Queued
	// Pass is a rejoin token from Client.Pass of an earlier session. It bypasses the lobby.
	Pass string
	// Rejoin makes the client join again, for up to five minutes, if its session cannot be resumed,
	// its peer connection fails, its data channels are lost in a takeover, or the server restarts.
	// It keeps its local tracks, data channels, subscriptions, views, name, role and encryption
	// level. The participant ID and the IDs of local tracks change, and remote tracks arrive as new
	// Streams. Requests that were unanswered fail, and later ones wait for the new session. A Token
	// is used again, so set FetchToken if it can expire. See the events
	// *Rejoining and *Rejoined.
	Rejoin bool
	// TLS configures the HTTPS and WebSocket connections. If nil, the system roots are trusted.
	TLS *tls.Config
	// Dial opens the HTTPS and WebSocket connections, for example to count their traffic. If nil, the
	// client tries all addresses of the server's name and uses the first that answers.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Publish lists the tracks to publish on joining, so that the first offer includes them.
	// Client.Local returns the tracks.
	Publish []Publication
	// Data requests data channels (docs/reference/signaling.md). Limits().DataBytes shows whether
	// the server provides them.
	Data bool
	// AutoSubscribe subscribes to every remote track while free slots remain.
	AutoSubscribe bool
	// AutoSubscribeAudio is AutoSubscribe for audio tracks only.
	AutoSubscribeAudio bool
	// E2EE is the weakest end-to-end encryption (docs/reference/e2ee-protocol.md) that the client
	// accepts. The default is E2EEPreferred, and a meeting link as URL can raise it. Media goes through
	// LocalTrack.WriteFrame and Stream.ReadFrame. Chat and captions that arrived encrypted have a
	// non-empty Sealed field.
	//
	// While the meeting is not encrypted, the client receives but sends nothing: EncryptionStatus has
	// AwaitsConsent, and sends fail with ErrNoConsent until Encryption.AllowPlaintext is called.
	E2EE E2EELevel
	// Plaintext lets the server read what the client sends. By itself it joins without end-to-end
	// encryption, which makes the meeting fall back; a guarded room then needs Knock and a host's
	// admission. With E2EEPreferred, the client encrypts when it can and follows each fallback at once.
	Plaintext bool
	// Account shows an encrypting client to the other members as verified. Without it the client is a
	// guest to them. It does not affect the join token.
	Account *Account
	// PERC, if set, starts or joins a PERC meeting. It excludes E2EE, and Profiles is ignored. PERC
	// protects only media, so chat, captions and data channels need Plaintext.
	PERC *PERCConfig
	// Logger receives lifecycle events. If nil, nothing is logged.
	Logger *slog.Logger

	// TCP sends and receives media only over ICE-TCP (RFC 6544), for networks that block UDP.
	TCP bool
	// Conn, if set, carries ICE, DTLS and media instead of the client's own sockets, for example to
	// drop or count packets. It must be bound to a single address. The client closes it.
	Conn net.PacketConn
	// Profiles lists the SRTP protection profiles to offer, in order of preference. The default is
	// AES-128-GCM, then AES-CM-SHA1.
	Profiles []dtls.SRTPProtectionProfile
	// NoFeedback disables receiver reports, NACKs and transport-wide feedback for received media.
	// The caller sends its own with WriteRTCP; a load generator can do so from the RTP headers
	// alone, at a fraction of the cost.
	NoFeedback bool

	// Connector is the KMS account with which a connector proves its type. Only Sotto's own services set it.
	Connector *connectorauth.Member
	// AudioPort gives the SIP gateway direct access to the audio. Only Sotto's own services set it.
	AudioPort *audioport.Port
	// TestHooks, if set, receives the hooks of the client. Only Sotto's own tests set it.
	TestHooks *testhooks.Hooks
}

// Publication describes a track to publish.
type Publication struct {
	Source wire.Source
	// Codec is "opus" for audio, or "vp8", "vp9", "h264" or "av1" for video. The defaults are
	// "opus" and "vp8".
	Codec string
	// Simulcast publishes three layers. Write to them with LocalTrack.WriteLayer.
	Simulcast bool
	// Muted publishes the track in the muted state.
	Muted bool
	// Encrypted declares that the caller encrypts the payload end to end. The client itself does
	// not encrypt it. It needs Config.Plaintext, and excludes Config.E2EE.
	Encrypted bool
}

// Client is one participant in a meeting. It is safe for concurrent use.
type Client struct {
	*shared
	current atomic.Pointer[session] // the latest session that was admitted

	cancel  context.CancelFunc
	leaving atomic.Bool // Leave or Close was called
	done    chan struct{}
	err     error // valid once done is closed
}

// Join joins a meeting and starts connecting media. It returns once the server has admitted the
// participant; use Connected to wait for the media connection.
//
// An overloaded server refuses with a *wire.Error whose RetryAfterMs says when to call Join again.
// Join itself waits out delays below one second, which occur while a meeting changes nodes.
func Join(ctx context.Context, cfg Config) (*Client, error) {
	base, err := url.Parse(cfg.URL)
	if err != nil || base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("client: %q is not an https URL", cfg.URL)
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.E2EE == "" && !cfg.Plaintext && cfg.PERC == nil {
		cfg.E2EE = E2EEPreferred
	}
	plan := joinPlan{cfg: cfg}
	if plan.pin, err = requiredPin(cfg.E2EE, base.Fragment); err != nil {
		return nil, err
	}
	for _, p := range cfg.Publish {
		t, err := newLocalTrack(p)
		if err != nil {
			return nil, err
		}
		if cfg.AudioPort != nil && p.Source == wire.Microphone { // a gateway does not read it
			t.feedback = newQueue[rtcp.Packet](1)
		}
		plan.tracks = append(plan.tracks, t)
	}
	c := &Client{shared: newShared(cfg, base), done: make(chan struct{})}
	if cfg.E2EE != "" {
		c.encryptionAPI = &Encryption{c}
	}
	s, err := openSession(ctx, c.shared, plan)
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Hint != "" {
		err = fmt.Errorf("%w (%s)", err, refusal.Hint)
	}
	if err != nil {
		return nil, errors.Join(err, c.closeSockets())
	}
	c.current.Store(s)
	if hooks := cfg.TestHooks; hooks != nil {
		*hooks = testHooks{c}
	}
	ctx, c.cancel = context.WithCancel(context.Background())
	s.start(ctx)
	go c.run(ctx)
	return c, nil
}

// run waits for each session to end and replaces it if Config.Rejoin allows. When run returns, all
// other goroutines have exited.
func (c *Client) run(ctx context.Context) {
	defer close(c.done)
	for futile := 0; c.err == nil; {
		s := c.session()
		<-s.done
		if futile++; s.media.everConnected() {
			futile = 0
		}
		if !s.cfg.Rejoin || !isRecoverable(s.err) || futile >= maxFutileSessions || c.leaving.Load() {
			c.err = s.err
			break
		}
		c.err = rejoin(ctx, c, s)
	}
	if c.leaving.Load() {
		c.err = ErrClosed
	}
	c.cancel()
	last := c.session()
	for _, t := range last.media.localTracks() {
		t.end()
	}
	if err := c.closeSockets(); err != nil {
		last.log.Debug("client: closing the media socket failed", slog.Any("error", err))
	}
	c.streams.close()
	c.events.close()
}

func (c *Client) session() *session { return c.current.Load() }

// liveSession returns the current session. During a rejoin, it waits for the next one.
func (c *Client) liveSession(ctx context.Context) (*session, error) {
	for {
		s := c.session()
		if !s.cfg.Rejoin || !isRecoverable(s.link.ended()) {
			return s, nil
		}
		select {
		case <-s.replaced:
		case <-c.done:
			return nil, c.err
		case <-ctx.Done():
			return nil, fmt.Errorf("client: wait for rejoin: %w", ctx.Err())
		}
	}
}

// Stats returns the counts of the client's negotiations and recoveries.
func (c *Client) Stats() Stats {
	n := &c.counters
	return Stats{Offers: n.offers.Load(), Resumes: n.resumes.Load(), Rejoins: n.rejoins.Load(), PathChanges: n.pathChanges.Load()}
}

// Close closes the signaling and media connections without sending a leave request; the server
// detects the disconnect. Prefer Leave. Close returns after all of the client's goroutines have
// exited, and may be called more than once.
//
// Close and Leave first wait up to 5 seconds for the server to confirm the reliable messages of
// Encryption.Send, and return an error if a receiver may lack some.
func (c *Client) Close() error {
	err := c.messages.flush(context.Background(), c.done)
	c.leaving.Store(true)
	c.cancel()
	<-c.done
	return err
}

// Leave leaves the meeting and closes the client. It succeeds if the session turns out
// to have ended.
func (c *Client) Leave(ctx context.Context) error {
	flushErr := c.messages.flush(ctx, c.done)
	c.leaving.Store(true)
	_, err := requestOn[*wire.LeaveOK](ctx, c.session(), &wire.Leave{})
	if errors.Is(err, &wire.Error{Code: wire.SessionGone}) { // the response was lost, for example while the meeting moved to another node
		err = nil
	}
	return errors.Join(flushErr, err, c.Close())
}

// Done returns a channel that is closed once the session has ended or the client has been closed,
// and all of its goroutines have exited.
func (c *Client) Done() <-chan struct{} { return c.done }

// Err returns the reason the client ended, or nil if Done is not yet closed.
func (c *Client) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// Events returns the channel of meeting and client events, in order. If the reader falls behind,
// the oldest events are dropped. The channel is closed when the client ends.
func (c *Client) Events() <-chan Event { return c.events.ch }

// Streams returns a channel that delivers a Stream whenever the server starts forwarding a track in
// one of the client's slots. It is closed when the client ends.
func (c *Client) Streams() <-chan *Stream { return c.streams.ch }

// Participant returns the client's participant ID. A rejoin changes it.
func (c *Client) Participant() string { return c.session().room.self.Participant }

// Room returns the room ID.
func (c *Client) Room() string { return c.session().room.self.Room }

// Role returns the client's current role. A host can change it; see *wire.RoleChanged.
func (c *Client) Role() wire.Role {
	r := c.session().room
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.role
}

// Limits returns the limits that the server applies to this session.
func (c *Client) Limits() wire.Limits { return c.session().room.self.Limits }

// Roster returns the current participants, including the client itself.
func (c *Client) Roster() []wire.Participant { return c.session().room.snapshot() }

// Local returns the track that the client publishes for a source, or nil if there is none.
func (c *Client) Local(s wire.Source) *LocalTrack { return c.session().media.local(s) }

// Connected blocks until the ICE and DTLS handshakes have completed.
func (c *Client) Connected(ctx context.Context) error {
	for {
		s, err := c.liveSession(ctx)
		if err != nil {
			return err
		}
		err = s.media.connected(ctx)
		if err == nil || !s.cfg.Rejoin || !isRecoverable(s.link.ended()) {
			return err
		}
	}
}

func (p Publication) wire() wire.Publication {
	return wire.Publication{Source: p.Source, Codec: strings.ToLower(p.Codec), Simulcast: p.Simulcast, Muted: p.Muted, Encrypted: p.Encrypted}
}

// Publish publishes a new track. Packets written before the track is negotiated are dropped.
func (c *Client) Publish(ctx context.Context, p Publication) (*LocalTrack, error) {
	t, err := newLocalTrack(p)
	if err != nil {
		return nil, err
	}
	s, err := c.liveSession(ctx)
	if err != nil {
		return nil, err
	}
	s.publishing.RLock()
	defer s.publishing.RUnlock()
	if err := s.media.add(t); err != nil {
		return nil, err
	}
	ok, err := requestOn[*wire.PublishOK](ctx, s, &wire.Publish{Publications: []wire.Publication{p.wire()}})
	if err != nil {
		s.media.remove(t)
		return nil, err
	}
	for _, own := range ok.Tracks {
		s.media.identify(own)
	}
	return t, nil
}

// Unpublish stops publishing a track.
func (c *Client) Unpublish(ctx context.Context, t *LocalTrack) error {
	s, err := c.liveSession(ctx)
	if err != nil {
		return err
	}
	s.publishing.RLock()
	defer s.publishing.RUnlock()
	if _, err := requestOn[*wire.UnpublishOK](ctx, s, &wire.Unpublish{Tracks: []string{t.ID()}}); err != nil {
		return err
	}
	s.media.remove(t)
	return nil
}

// Subscribe subscribes to remote tracks by ID; Streams delivers each when forwarding starts. It
// returns the IDs of tracks that are no longer in the room.
func (c *Client) Subscribe(ctx context.Context, tracks ...string) (missing []string, err error) {
	for part := range slices.Chunk(tracks, wire.MaxTracks) {
		ok, err := request[*wire.SubscribeOK](ctx, c, &wire.Subscribe{Tracks: part})
		if err != nil {
			return missing, err
		}
		missing = append(missing, ok.Missing...)
	}
	return missing, nil
}

// Unsubscribe unsubscribes from remote tracks.
func (c *Client) Unsubscribe(ctx context.Context, tracks ...string) error {
	for part := range slices.Chunk(tracks, wire.MaxTracks) {
		if _, err := request[*wire.UnsubscribeOK](ctx, c, &wire.Unsubscribe{Tracks: part}); err != nil {
			return err
		}
	}
	return nil
}

// View describes how a remote track is displayed. A Width of 0 means that it is not visible.
type View = wire.TrackView

// SetViews reports how remote tracks are displayed, so that the server sends no more than is
// needed. Tracks that are not listed keep their previous view; a track without a view is treated as
// displayed large.
func (c *Client) SetViews(ctx context.Context, views ...View) error {
	for part := range slices.Chunk(views, wire.MaxTracks) {
		if _, err := request[*wire.ViewOK](ctx, c, &wire.View{Views: part}); err != nil {
			return err
		}
	}
	return nil
}

// SetVideos sets the maximum number of video tracks to receive at a time; n must be at least 1. The
// server selects the tracks and also applies its own limit.
func (c *Client) SetVideos(ctx context.Context, n int) error {
	_, err := request[*wire.ViewOK](ctx, c, &wire.View{Views: []wire.TrackView{}, Videos: n})
	return err
}

// Mute mutes or unmutes a local track.
func (c *Client) Mute(ctx context.Context, t *LocalTrack, muted bool) error {
	if _, err := c.liveSession(ctx); err != nil { // a rejoin changes the track's ID
		return err
	}
	_, err := request[*wire.MuteOK](ctx, c, &wire.Mute{Track: t.ID(), Muted: muted})
	return err
}

// MuteOther mutes another participant's track until that participant unmutes it. An empty track ID
// selects all of their audio tracks. It requires the host role.
func (c *Client) MuteOther(ctx context.Context, participant, track string) error {
	_, err := request[*wire.ModerateOK](ctx, c, &wire.Moderate{Action: wire.ActionMute, Participant: participant, Track: track})
	return err
}

// Data requests data channels (docs/reference/signaling.md). Limits().DataBytes shows whether the
// server provides them.
func (c *Client) WantData(ctx context.Context) error {
	if c.Limits().DataBytes == 0 {
		return ErrNoData
	}
	_, err := request[*wire.DataOK](ctx, c, &wire.Data{})
	if err == nil {
		c.wantsData.Store(true)
	}
	return err
}

// MuteData blocks or unblocks a participant's data channel messages. It requires the host role.
func (c *Client) MuteData(ctx context.Context, participant string, muted bool) error {
	if muted {
		return c.Moderate(ctx, wire.ActionMuteData, participant)
	}
	return c.Moderate(ctx, wire.ActionUnmuteData, participant)
}

// Remove removes a participant from the meeting, whose viewer links then admit no new viewers. It
// requires the host role.
func (c *Client) Remove(ctx context.Context, participant string) error {
	return c.Moderate(ctx, wire.ActionRemove, participant)
}

// StartRecording starts recording the meeting on the server. All participants receive a
// wire.Recording event. It requires the host role. With end-to-end encryption, the call also
// consents to giving the keys to the server's recording connector, and may return before that event.
func (c *Client) StartRecording(ctx context.Context) (err error) {
	s, err := c.liveSession(ctx)
	if err != nil {
		return err
	}
	if s.encryption != nil {
		s.encryption.group.AllowConnector(true)
		defer func() {
			if err != nil {
				s.encryption.group.AllowConnector(false)
			}
		}()
	}
	_, err = requestOn[*wire.RecordStartOK](ctx, s, &wire.RecordStart{})
	return err
}

// StopRecording stops the recording and returns once the server has written it to disk. It requires
// the host role.
func (c *Client) StopRecording(ctx context.Context) error {
	_, err := request[*wire.RecordStopOK](ctx, c, &wire.RecordStop{})
	return err
}

// Recording returns the meeting's recording state.
func (c *Client) Recording() wire.RecordingState { return c.session().room.recorded() }

// Restart requests an ICE restart (RFC 8445 §9). Call it when the client's network has changed.
func (c *Client) Restart(ctx context.Context) error {
	_, err := request[*wire.RestartOK](ctx, c, &wire.Restart{})
	return err
}

// request sends a request of the application on the live session and returns its reply.
func request[R wire.Reply](ctx context.Context, c *Client, r wire.Request) (R, error) {
	s, err := c.liveSession(ctx)
	if err != nil {
		var none R
		return none, err
	}
	reply, err := requestOn[R](ctx, s, r)
	if err == nil && s.cfg.Rejoin {
		c.preferences.record(r, s.room)
	}
	return reply, err
}
