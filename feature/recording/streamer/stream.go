package streamer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	joinTimeout  = 20 * time.Second
	leaveTimeout = time.Second
	// hostTimeout is how long an encrypted stream waits for its host's order, or for a new ticket after
	// its session was lost.
	hostTimeout = 45 * time.Second
	// retryWindow is how long a destination that has had the stream may be unreachable. A server
	// also refuses the stream until it has timed out the connection of a connector that has vanished,
	// which takes nginx-rtmp a few minutes.
	retryWindow = 10 * time.Minute
	// steadyOutput is how long a connection must last for the window to start anew.
	steadyOutput = 10 * time.Second
)

// Why a stream ends.
var (
	errStopped    = errors.New("the stream was stopped")
	errHandedOver = errors.New("another process continues the stream")
	errEnded      = errors.New("a host has ended the stream or the meeting")
	errRefused    = errors.New("the meeting refused the stream")
	errLost       = errors.New("the connection to the meeting was lost")
)

// stream is one stream out. Its output outlives its sessions in the meeting.
type stream struct {
	streamlink.Start
	owner   *Streamer
	label   string
	cancel  context.CancelCauseFunc
	tickets chan streamlink.Ticket // the newest that is not used yet
	orders  chan []byte            // likewise

	// Owned by run.
	ffmpeg *compose.FFmpeg
	live   *compose.Live // nil until the output starts
	output sync.WaitGroup

	// Guarded by the owner's lock.
	target  string // empty until an encrypted stream has its order
	status  streamlink.Stream
	endedAt time.Time
	lost    bool // it has ended only here, and may run on another connector
}

// run returns why the stream has ended.
func (s *stream) run(ctx context.Context) (err error) {
	defer func() {
		s.cancel(err)
		err = context.Cause(ctx)
		if s.output.Wait(); s.live != nil {
			s.live.Close()
		}
	}()
	if s.ffmpeg, err = compose.FindFFmpeg(ctx); err != nil {
		return err
	}
	for ticket := s.Ticket; ; {
		if err = s.attend(ctx, ticket); !errors.Is(err, errLost) || !s.Encrypted && len(s.tickets) == 0 {
			return err
		}
		select {
		case ticket = <-s.tickets:
		case <-time.After(hostTimeout):
			return err
		case <-ctx.Done():
			return err
		}
	}
}

// attend is one session in the meeting. It returns errLost if another ticket may continue the stream.
func (s *stream) attend(ctx context.Context, ticket streamlink.Ticket) (err error) {
	member := connectorauth.NewMember(s.owner.cfg.Account)
	member.Destination = s.label
	c, err := s.join(ctx, ticket, member)
	if err != nil {
		return err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	if s.Encrypted { // its client does not rejoin, and would stay without media
		watching.Go(func() {
			if awaitMediaFailure(c.Events()) {
				_ = c.Close() // which ends the session with errLost
			}
		})
	}
	defer func() {
		// To a host's client, a connector that disconnects without leaving is one to replace.
		if !errors.Is(err, errLost) && !errors.Is(context.Cause(ctx), errHandedOver) {
			leaving, cancel := context.WithTimeout(context.Background(), leaveTimeout)
			defer cancel()
			_ = c.Leave(leaving) // otherwise the session expires
		}
		_ = c.Close() // it never fails
	}()
	order := streamlink.Order{Key: s.Key, Layout: s.Layout}
	if s.Encrypted {
		if order, err = s.awaitOrder(ctx, c, member); err != nil {
			return err
		}
	}
	if err := s.startOutput(ctx, order); err != nil {
		return err
	}
	return newReceiver(s, c).run(ctx)
}

func (s *stream) join(ctx context.Context, ticket streamlink.Ticket, member *connectorauth.Member) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	// A host's consent is for one session, so only an unencrypted stream rejoins by itself.
	cfg := client.Config{Name: e2eeformat.SanitizeName(s.label), Rejoin: !s.Encrypted, Logger: s.owner.cfg.Log}
	if s.Encrypted {
		if _, err := member.Certify(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", errRefused, err)
		}
		cfg.E2EE, cfg.Connector = client.E2EEPreferred, member
	}
	for retry := (run.Backoff{Shortest: 200 * time.Millisecond, Longest: 2 * time.Second}); ; {
		c, err := s.owner.cfg.Link.Join(ctx, ticket, cfg)
		refusal, refused := errors.AsType[*wire.Error](err)
		switch {
		case err == nil:
			return c, nil
		case refused && refusal.Code == wire.Conflict && s.Encrypted && s.Resume: // its host is rejoining too
			return nil, fmt.Errorf("%w: %w", errLost, err)
		case refused && (refusal.RetryAfterMs == 0 || refusal.Code == wire.RoomFull):
			return nil, fmt.Errorf("%w: %w", errRefused, err)
		case len(s.tickets) > 0 || !retry.Wait(ctx, 0):
			return nil, fmt.Errorf("%w: %w", errLost, err)
		}
	}
}

// awaitMediaFailure reports whether the server gives up the media transport before the events end.
func awaitMediaFailure(events <-chan client.Event) bool {
	for event := range events {
		if media, ok := event.(*wire.Media); ok && media.State == wire.MediaFailed {
			return true
		}
	}
	return false
}

// explainEnd returns why a client has ended.
func explainEnd(c *client.Client) error {
	switch err := c.Err(); {
	case errors.Is(err, client.ErrRemoved), errors.Is(err, client.ErrEnded):
		return errEnded
	case errors.Is(err, client.ErrTakenOver):
		return errHandedOver
	default:
		return fmt.Errorf("%w: %w", errLost, err)
	}
}

// awaitOrder returns the first order of the host that has admitted this session.
func (s *stream) awaitOrder(ctx context.Context, c *client.Client, member *connectorauth.Member) (streamlink.Order, error) {
	poll, deadline := time.Tick(pollInterval), time.After(hostTimeout)
	for len(s.tickets) == 0 {
		var orders chan []byte // an order can overtake the Welcome that authenticates it
		if len(client.EncryptionOf(c).Status().Members) > 0 {
			orders = s.orders
		}
		select {
		case sealed := <-orders:
			text, err := member.Open(streamlink.OrderPurpose, sealed)
			var order streamlink.Order
			if err == nil {
				order, err = parseOrder(text, s.ID, s.label)
			}
			if err == nil {
				return order, nil
			}
			s.owner.update(func() { s.owner.stats.RefusedOrders++ })
			s.owner.cfg.Log.Warn("stream order refused", "room", s.Ticket.Room, "err", err)
		case <-poll:
		case <-deadline:
			return streamlink.Order{}, fmt.Errorf("%w: the host's client did not admit the connector", errRefused)
		case <-c.Done():
			return streamlink.Order{}, explainEnd(c)
		case <-ctx.Done():
			return streamlink.Order{}, ctx.Err()
		}
	}
	return streamlink.Order{}, errLost
}

// parseOrder refuses an order for another stream or destination. Its errors do not quote the order.
func parseOrder(text []byte, id, label string) (order streamlink.Order, _ error) {
	if json.Unmarshal(text, &order) != nil || order.Stream != id || order.Label != label {
		return streamlink.Order{}, errors.New("the order is malformed, or for another stream or destination")
	}
	return order, nil
}

// startOutput starts the output, or checks that it goes where a later order says.
func (s *stream) startOutput(ctx context.Context, order streamlink.Order) error {
	layout, err := parseLayout(order.Layout)
	if err != nil {
		return err
	}
	target, err := destinations(s.owner.cfg.Destinations).resolve(s.Destination, order.Key)
	s.owner.update(func() {
		switch {
		case err != nil:
		case s.owner.isInUse(target, s):
			err = errInUse
		case s.target != "" && s.target != target:
			err = errors.New("the order names another stream key than the running stream has")
		default:
			s.target = target
		}
	})
	if err != nil {
		return fmt.Errorf("%w: %w", compose.ErrDestination, err)
	}
	if s.live == nil {
		s.live = s.ffmpeg.NewLive(layout)
		s.output.Go(func() { s.cancel(s.send(ctx, target)) })
	}
	return nil
}

// send keeps a connection to the destination. One that has never accepted the stream is not tried
// again, because the cause is usually a wrong key.
func (s *stream) send(ctx context.Context, target string) error {
	log := s.owner.cfg.Log.With("room", s.Ticket.Room, "destination", s.Destination)
	var giveUpAt time.Time
	if s.Resume {
		giveUpAt = time.Now().Add(retryWindow)
	}
	for retry := (run.Backoff{Shortest: time.Second, Longest: 8 * time.Second, Steady: steadyOutput}); ; {
		var acceptedAt time.Time // Stream waits for the callback
		err := s.live.Stream(ctx, target, func() {
			acceptedAt = time.Now()
			s.setState(streamlink.Live)
			log.Info("live stream started", "encrypted", s.Encrypted)
		})
		var lasted time.Duration
		if !acceptedAt.IsZero() {
			if lasted = time.Since(acceptedAt); giveUpAt.IsZero() || lasted > steadyOutput {
				giveUpAt = time.Now().Add(retryWindow)
			}
		}
		if ctx.Err() != nil || time.Now().After(giveUpAt) {
			return err
		}
		s.setState(streamlink.Starting)
		s.owner.update(func() {
			s.owner.stats.Reconnects++
			log.Warn("live stream interrupted, reconnecting", "detail", s.describe(err))
		})
		pause, cancel := context.WithTimeout(ctx, retry.Next(lasted))
		s.live.Skip(pause)
		if cancel(); ctx.Err() != nil {
			return err
		}
	}
}

func (s *stream) setState(state string) {
	s.owner.update(func() {
		if s.status.IsRunning() {
			s.status.State = state
		}
	})
}

// describe returns an error's text without the stream's secrets. The owner's lock is held.
func (s *stream) describe(err error) string {
	if s.target == "" {
		return err.Error()
	}
	return redact(err.Error(), s.target)
}
