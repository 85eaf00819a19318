package e2ee

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// concurrentJoins is the same as in `sotto bench sfu`.
const concurrentJoins = 4

// A meeting is one room on a server of its own. Its participants are clients, which process all
// media, or sinks: the load generators of `sotto bench sfu`, which take part in MLS but only count
// the packets that they receive.
type meeting struct {
	// ctx ends with the meeting, or with the first error of a background task as its cause.
	ctx    context.Context
	cancel context.CancelCauseFunc
	work   sync.WaitGroup

	server target.Server
	room   target.Room
	pool   *sink.Pool
	level  client.E2EELevel // empty in an unencrypted meeting
	alarms *atomic.Int64
	paused atomic.Bool // publishers send nothing

	statuses sync.Map // the latest *client.EncryptionStatus by client

	mu      sync.Mutex
	clients []*client.Client // those of the sinks too
	sinks   []target.Seat
}

// withMeeting calls use with an empty meeting, and stops its server afterwards.
func (r *run) withMeeting(ctx context.Context, level client.E2EELevel, use func(*meeting) error) (err error) {
	m := &meeting{level: level, alarms: &r.alarms}
	if m.server, err = target.Start(ctx, target.Config{Binary: r.Server, People: r.Members + 1}); err != nil {
		return err
	}
	m.pool = sink.NewPool(sink.SampleEvery)
	m.ctx, m.cancel = context.WithCancelCause(ctx)
	defer func() { err = errors.Join(err, m.close()) }()
	if m.room, err = m.server.Open(ctx); err != nil {
		return err
	}
	m.work.Go(func() { target.SendFeedback(m.ctx, m.listSinks, func(s target.Seat) target.Seat { return s }) })
	if err := use(m); err != nil {
		if cause := context.Cause(m.ctx); cause != nil {
			return cause
		}
		return err
	}
	return context.Cause(m.ctx)
}

func (m *meeting) close() error {
	m.cancel(nil)
	var closing sync.WaitGroup
	for _, c := range m.clients {
		closing.Go(func() { _ = c.Close() })
	}
	closing.Wait()
	for _, s := range m.sinks {
		_ = s.Close() // waits for its readers
	}
	m.work.Wait()
	m.pool.Close()
	return m.server.Stop()
}

// spawn runs a background task, whose error ends the meeting.
func (m *meeting) spawn(task func() error) {
	m.work.Go(func() {
		if err := task(); err != nil {
			m.cancel(err)
		}
	})
}

// adopt closes a client with the meeting, and follows its alarms and status until then.
func (m *meeting) adopt(c *client.Client) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clients = append(m.clients, c)
	m.work.Go(func() {
		for event := range c.Events() {
			switch e := event.(type) {
			case *client.Alarm:
				m.alarms.Add(1)
			case *client.EncryptionStatus:
				m.statuses.Store(c, e)
			}
		}
	})
}

// readStatus returns a client's latest status event. Polling Encryption.Status would copy the list
// of members for each member, and starve the MLS work that the poll waits for.
func (m *meeting) readStatus(c *client.Client) *client.EncryptionStatus {
	if status, ok := m.statuses.Load(c); ok {
		return status.(*client.EncryptionStatus)
	}
	return &client.EncryptionStatus{}
}

// joinClient adds a client. It returns before the client has keys or a media connection.
func (m *meeting) joinClient(autoSubscribe bool, publish ...client.Publication) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(m.ctx, stepTimeout)
	defer cancel()
	cfg := target.ClientConfig(m.room)
	cfg.Name, cfg.E2EE, cfg.AutoSubscribe, cfg.Publish = "Client", m.level, autoSubscribe, publish
	cfg.Plaintext = true
	c, err := client.Join(ctx, cfg)
	if err == nil {
		m.adopt(c)
	}
	return c, err
}

// joinSink adds a sink, which sends audio and video if it publishes.
func (m *meeting) joinSink(publishes bool) (target.Seat, error) {
	ctx, cancel := context.WithTimeout(m.ctx, stepTimeout)
	defer cancel()
	var socket *sink.Sink
	s, err := m.room.Join(ctx, target.SeatConfig{
		Name: "Sink", E2EE: m.level, Profile: dtls.SRTP_AEAD_AES_128_GCM, Publish: target.Media{Sound: publishes, Pictures: publishes},
		Open: func() (_ *sink.Sink, err error) {
			socket, err = m.pool.Open(m.server.Local(), 1)
			return socket, err
		},
		Opened: func(p target.Packet) { notePacket(socket, p) },
	})
	if err != nil {
		return nil, err
	}
	c := target.Client(s)
	m.adopt(c)
	m.mu.Lock()
	m.sinks = append(m.sinks, s)
	m.mu.Unlock()
	if publishes {
		m.spawn(func() error { return m.sendAudio(c.Local(wire.Microphone)) })
		m.spawn(func() error { return m.sendVideo(c.Local(wire.Camera), meetingBitrate) })
	}
	return s, nil
}

// notePacket tells a sink of a retransmission or the start of a video frame. The first byte of a
// VP8 frame is not encrypted, so a key frame is recognized in both kinds of meeting.
func notePacket(socket *sink.Sink, p target.Packet) {
	socket.Opened(p.SSRC, p.SequenceNumber, p.Repaired, p.Arrived.UnixNano())
	var vp8 codecs.VP8Packet
	if data, err := vp8.Unmarshal(p.Payload); p.PayloadType != opusPayloadType && err == nil && vp8.S == 1 && len(data) > 0 {
		socket.Began(p.SSRC, data[0]&1 == 0, p.Arrived.UnixNano())
	}
}

func (m *meeting) listSinks() []target.Seat {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clip(m.sinks)
}

// receiveAll subscribes a sink to all other sinks, and waits for every stream and a key frame.
func (m *meeting) receiveAll(s target.Seat) error {
	streams, err := s.Receive(m.ctx)
	if err != nil {
		return err
	}
	return waitFor(m.ctx, fmt.Sprintf("%d streams", streams), func() bool {
		state := s.Receiving().State()
		return streams == 0 || state.Streams >= streams && state.Picture > 0
	})
}

// fillWithSinks adds n sinks that all publish and all receive each other.
func (m *meeting) fillWithSinks(n int) error {
	err := m.repeat(n, func(int) error {
		_, err := m.joinSink(true)
		return err
	})
	if err != nil {
		return err
	}
	return m.repeat(n, func(i int) error { return m.receiveAll(m.listSinks()[i]) })
}

// repeat calls step for 0 to n-1, a few at a time. An error ends the meeting.
func (m *meeting) repeat(n int, step func(i int) error) error {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range concurrentJoins {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && m.ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				if err := step(i); err != nil {
					m.cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(m.ctx)
}

// awaitGroup waits until exactly the given clients are members, and returns their common epoch.
func (m *meeting) awaitGroup(members []*client.Client) (epoch int64, err error) {
	err = waitFor(m.ctx, fmt.Sprintf("a group of %d members", len(members)), func() bool {
		epoch = m.readStatus(members[0]).Epoch
		return !slices.ContainsFunc(members, func(c *client.Client) bool {
			status := m.readStatus(c)
			return status.Mode != client.EncryptionActive || status.Epoch != epoch || len(status.Members) != len(members)
		})
	})
	return epoch, err
}

// readStreams calls read in a goroutine of its own for each stream that a client receives.
func (m *meeting) readStreams(c *client.Client, read func(*client.Stream)) {
	m.work.Go(func() {
		for s := range c.Streams() {
			m.work.Go(func() { read(s) })
		}
	})
}
