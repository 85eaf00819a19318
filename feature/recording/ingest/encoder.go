package ingest

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/signaling/whiprelay"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	admissionTimeout   = 10 * time.Minute
	waitingNoticeDelay = 3 * time.Second
	leaveTimeout       = time.Second
	// silenceTimeout ends an encoder that has vanished.
	silenceTimeout = 20 * time.Second

	audioClockRate, videoClockRate = 48_000, 90_000
)

var errDisconnected = errors.New("the encoder has disconnected")

func isOrderly(cause error) bool {
	return slices.ContainsFunc([]error{errDisconnected, context.Canceled, client.ErrRemoved, client.ErrEnded, client.ErrTurnedAway, client.ErrTakenOver},
		func(orderly error) bool { return errors.Is(cause, orderly) })
}

// encoder is one encoder's session in a meeting.
type encoder struct {
	streamlink.Encoder
	protocol string
	session  whiprelay.Session // zero for RTMP

	// Set by Server.add.
	server   *Server
	cfg      *Config
	ctx      context.Context
	end      context.CancelCauseFunc
	admitted chan struct{} // closed by Server.admit, after client is set

	client *client.Client
	tracks sync.WaitGroup
}

func (e *encoder) isAdmitted() bool {
	select {
	case <-e.admitted:
		return true
	default:
		return false
	}
}

// replaces reports whether another encoder has the same stream key.
func (e *encoder) replaces(other *encoder) bool {
	return other != e && e.KeyID != "" && other.KeyID == e.KeyID
}

func (e *encoder) hasSession(s whiprelay.Session) bool {
	return e.ctx.Err() == nil && s.ID != "" &&
		subtle.ConstantTimeCompare([]byte(s.ID), []byte(e.session.ID))&subtle.ConstantTimeCompare(s.TokenHash, e.session.TokenHash) == 1
}

// attend waits for a host, and stays in the meeting until either side ends the session.
func (e *encoder) attend() {
	member := connectorauth.NewMember(e.cfg.Account)
	_, _ = member.Certify(e.ctx) // the account logs why not, and participants are asked about an uncertified connector
	ctx, cancel := context.WithTimeout(e.ctx, admissionTimeout)
	defer cancel()
	cfg := client.Config{Name: e.Name, E2EE: client.E2EEPreferred, Knock: true, Rejoin: true, Logger: e.cfg.Log}
	cfg.Connector = member
	notice := time.AfterFunc(waitingNoticeDelay, func() {
		e.cfg.Log.Info("encoder not admitted yet: unless the room's encryption is off, a host must admit it", slog.String("room", e.Ticket.Room))
	})
	c, err := e.cfg.Link.Join(ctx, e.Ticket, cfg)
	notice.Stop()
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w: have a host admit the encoder, or give it a room of its own with `sotto ctl stream-keys create`", err)
	}
	if err != nil {
		e.end(fmt.Errorf("join the meeting: %w", err))
		return
	}
	defer c.Close()
	e.client = c
	if err := e.server.admit(e); err != nil {
		e.end(err)
	} else {
		e.cfg.Log.Info("encoder admitted", slog.String("room", e.Ticket.Room), slog.String("protocol", e.protocol))
	}
	select {
	case <-c.Done():
		e.end(c.Err())
	case <-e.ctx.Done():
		leaving, cancel := context.WithTimeout(context.Background(), leaveTimeout)
		defer cancel()
		_ = c.Leave(leaving) // otherwise the session expires
	}
}

// track publishes frames with the timestamps that they came with.
type track struct {
	*client.LocalTrack
	clockRate time.Duration
	last      uint32
	begun     bool
}

// publish adds a track. The encoder must be admitted.
func (e *encoder) publish(codec string) (*track, error) {
	sources, t := [2]wire.Source{wire.Microphone, wire.Camera}, &track{clockRate: videoClockRate}
	if e.Screen {
		sources = [2]wire.Source{wire.ScreenAudio, wire.Screen}
	}
	p := client.Publication{Source: sources[1], Codec: codec}
	if codec == "opus" {
		p.Source, t.clockRate = sources[0], audioClockRate
	}
	var err error
	if t.LocalTrack, err = e.client.Publish(e.ctx, p); err != nil {
		return nil, fmt.Errorf("publish %s: %w", p.Source, err)
	}
	return t, nil
}

// write sends a frame with an RTP timestamp. A step back, as to a B-frame, wraps around.
func (t *track) write(frame []byte, timestamp uint32) error {
	if t.begun {
		if err := t.WriteFrame(nil, time.Duration(timestamp-t.last)*time.Second/t.clockRate); err != nil {
			return err
		}
	}
	t.begun, t.last = true, timestamp
	return t.WriteFrame(frame, 0)
}
