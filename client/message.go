package client

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// The labels of the data channels that carry Messages start with these.
	reliablePrefix = "sotto.reliable.1/"
	lossyPrefix    = "sotto.lossy.1/"

	maxBufferedBytes = 256 << 10
	sendTimeout      = 15 * time.Second
	epochTimeout     = 15 * time.Second
	newMemberTimeout = 10 * time.Second
	inFlightTime     = 30 * time.Second // from sending a message to its last receiver, or to the news of its loss
	pollInterval     = 10 * time.Millisecond
)

var (
	errSendTimeout = errors.New("client: send message: no keys or no writable data channel within 15 seconds")
	errInterrupted = errors.New("client: a takeover, a lost connection or a slow receiver may have lost messages")
)

// Message is an end-to-end encrypted data message, as the TypeScript SDK's meeting.data exchanges.
type Message struct {
	// From is the participant ID whose signature a received message has. Send ignores it.
	From string
	// To is the recipient's participant ID, or empty for everyone. The server forwards the message
	// to no other participant.
	To string
	// Topic has 1 to 128 bytes.
	Topic string
	// Payload has at most 60 000 bytes.
	Payload []byte
	// Lossy messages are not retransmitted.
	Lossy bool
}

// messageChannels is the state of Messages that outlasts a session.
type messageChannels struct {
	once    sync.Once
	inbox   chan Message
	isRead  atomic.Bool                  // until then, a full inbox must not hold the senders back
	senders map[string]chan *DataChannel // by prefix; each holds its channel, or nil, while no Send is using it

	unflushed atomic.Pointer[DataChannel] // the channel of the last reliable message
	sentAt    atomic.Pointer[time.Time]   // when that was sent
	mayLack   atomic.Bool                 // a receiver may lack a reliable message
}

// isInFlight reports whether a reliable message may be on its way to a receiver.
func (m *messageChannels) isInFlight() bool {
	at := m.sentAt.Load()
	return at != nil && time.Since(*at) < inFlightTime
}

// noteInterruption records an event that loses the messages in flight.
func (m *messageChannels) noteInterruption() {
	if m.isInFlight() {
		m.mayLack.Store(true)
	}
}

func (m *messageChannels) initialize() *messageChannels {
	m.once.Do(func() {
		m.inbox, m.senders = make(chan Message, queuedData), map[string]chan *DataChannel{}
		for _, prefix := range []string{e2eeformat.RoutedReliable, e2eeformat.RoutedLossy} {
			m.senders[prefix] = make(chan *DataChannel, 1)
			m.senders[prefix] <- nil
		}
	})
	return m
}

// Send signs, encrypts and queues a message, also during a fallback that the caller has agreed to. It needs
// Config.Data and a policy other than off, and waits up to 15 seconds for keys, a reconnection or
// backpressure. A takeover or a rejoin loses the messages in flight.
//
// A reliable message waits up to 10 of those seconds for the keys of a new participant: the one in To,
// or else those that KeyHoldersAdded has named.
func (e *Encryption) Send(ctx context.Context, m Message) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, sendTimeout, errSendTimeout)
	defer cancel()
	prefix := e2eeformat.RoutedReliable
	if m.Lossy {
		prefix = e2eeformat.RoutedLossy
	}
	var channel *DataChannel
	idle := e.c.messages.initialize().senders[prefix]
	select {
	case channel = <-idle:
		defer func() { idle <- channel }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if channel != nil && channel.state.lostReceiver.Load() {
		_ = channel.Close() // only a new channel reaches that receiver again
		channel = nil
	}
	if channel == nil {
		if channel, err = e.c.OpenData(ctx, prefix+rand.Text(), DataOptions{Lossy: m.Lossy, Encrypted: true}); err != nil {
			return err
		}
	}
	if !m.Lossy {
		if err := e.awaitRecipients(ctx, m.To); err != nil {
			return err
		}
	}
	readState := func() webrtc.DataChannelState { return channel.state.current.Load().ReadyState() }
	for readState() != webrtc.DataChannelStateOpen || channel.Buffered() > maxBufferedBytes {
		select {
		case <-time.After(pollInterval): // the channel may be replaced meanwhile, so its callbacks are of no use
		case <-e.c.Done():
			return e.c.Err()
		case <-ctx.Done():
			if readState() == webrtc.DataChannelStateClosed {
				_ = channel.Close() // the next call opens another
				channel = nil
			}
			return context.Cause(ctx)
		}
	}
	s, err := e.c.liveSession(ctx)
	if err != nil {
		return err
	}
	dc := channel.state.current.Load() // not a later session's, where the message would pass for a forgery
	sealed, err := s.encryption.group.Data.Seal(ctx, dc.Label(), e2ee.DataMessage{Topic: m.Topic, To: m.To, Payload: m.Payload})
	if err != nil {
		return s.encryption.explain(err)
	}
	if !m.Lossy {
		e.c.messages.unflushed.Store(channel)
		e.c.messages.sentAt.Store(new(time.Now()))
	}
	return dc.Send(sealed)
}

// awaitRecipients gives the recipients that are joining time to get the keys.
func (e *Encryption) awaitRecipients(ctx context.Context, to string) error {
	for deadline := time.Now().Add(newMemberTimeout); time.Now().Before(deadline); {
		s := e.c.session()
		joining := s.encryption.group.Data.ListJoining(to)
		isAwaited := func(p wire.Participant) bool { return p.Data != "" && slices.Contains(joining, p.ID) }
		if len(joining) == 0 || !slices.ContainsFunc(s.room.snapshot(), isAwaited) {
			break
		}
		select {
		case <-time.After(pollInterval):
		case <-e.c.Done():
			return e.c.Err()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Messages returns the channel of received messages. It needs Config.Data. From the first call on, a
// caller that does not read holds the senders back, as with Client.Data. The channel is never closed.
func (e *Encryption) Messages() <-chan Message {
	e.c.messages.isRead.Store(true)
	return e.c.messages.initialize().inbox
}

func (e *sessionEncryption) receiveMessages(dc *webrtc.DataChannel, from string) {
	s, timeout := e.session, epochTimeout
	channels := s.messages.initialize()
	dc.OnMessage(func(sealed webrtc.DataChannelMessage) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		opened, ok := e.group.Data.Open(ctx, e2ee.DataChannel{Label: dc.Label(), Sender: from}, sealed.Data)
		if !ok {
			if ctx.Err() != nil {
				timeout = 0 // a series of invented epochs must not stall the association
			}
			s.log.Debug("client: data message dropped", slog.String("from", from))
			return
		}
		timeout = epochTimeout
		if opened.To != "" && opened.To != s.room.self.Participant {
			return
		}
		m := Message{From: from, To: opened.To, Topic: opened.Topic, Payload: opened.Payload, Lossy: strings.HasPrefix(dc.Label(), lossyPrefix)}
		channels.deliver(m, s.media.dataOver)
	})
}

func (e *sessionEncryption) noteSlowReceiver(event wire.Event) {
	if closed, ok := event.(*wire.DataClosed); ok && closed.Reason == wire.DataSlow {
		for key := range e.session.channels.Range {
			if d := key.(*dataChannel); d.label == closed.Label {
				d.lostReceiver.Store(true)
				e.session.messages.noteInterruption()
			}
		}
	}
}

func (m *messageChannels) deliver(message Message, ended <-chan struct{}) {
	if m.isRead.Load() {
		select {
		case m.inbox <- message:
		case <-ended:
		}
		return
	}
	select {
	case m.inbox <- message:
	default:
	}
}
