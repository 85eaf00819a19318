package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/webrtc/v4"
)

const (
	// queuedData is what waits for who reads Data. The rest waits at the server, and then at the sender.
	queuedData   = 16
	maxDataBytes = 256 << 10
)

// ErrNoData means that the client has not requested data channels or is not allowed to use them.
var ErrNoData = errors.New("client: data channels unavailable: not requested (Config.Data, WantData) or not allowed by the server")

// ErrDataClosed means that a data channel was closed while it was being opened.
var ErrDataClosed = errors.New("client: data channel closed while opening; if the server refused it, the wire.DataClosed event has the reason")

var errPlaintextChannel = errors.New("client: the server can read a data channel: use Encryption.Send, or set DataOptions.Encrypted or Config.Plaintext")

// DataMessage is a data channel message from another participant.
type DataMessage struct {
	From     string // sender's participant ID
	Label    string
	Protocol string // subprotocol that the sender specified
	Text     bool
	Data     []byte
}

// DataOptions configures a data channel's delivery (RFC 8831 §6.1). The zero value is reliable and
// ordered.
type DataOptions struct {
	Unordered bool
	// Lossy selects partial reliability: a message is retransmitted at most Retransmits times or,
	// if Lifetime is set, for at most that long.
	Lossy       bool
	Retransmits uint16
	Lifetime    time.Duration
	Protocol    string
	// Encrypted declares that the caller encrypts each message, as with a key from Encryption.ExportKey.
	Encrypted bool
}

// DataChannel sends messages to all other participants that use data channels. It is safe for
// concurrent use.
type DataChannel struct{ state *dataChannel }

// dataChannel is a channel of the current session, and what is needed to open it in the next.
type dataChannel struct {
	label   string
	init    *webrtc.DataChannelInit
	current atomic.Pointer[webrtc.DataChannel]
	all     *sync.Map // shared.channels

	reply        atomic.Value // the server's last message on current, as a string
	lostReceiver atomic.Bool  // the server has stopped forwarding it to a slow receiver
}

// OpenData opens a data channel with the given label and returns once it is open. Other
// participants see the channel when its first message arrives. The client does not encrypt its label or
// its messages end to end, so it needs DataOptions.Encrypted or Config.Plaintext.
//
// The server can refuse a channel only by closing it (RFC 8832 §6), so a refused channel may be
// open briefly. If it is already closed, OpenData returns ErrDataClosed.
//
// A takeover (event wire.DataClosed with Restarted) or a rejoin opens the channel again. Meanwhile
// Send can fail, and messages that were queued or in flight are lost.
func (c *Client) OpenData(ctx context.Context, label string, o DataOptions) (*DataChannel, error) {
	s, err := c.liveSession(ctx)
	if err != nil {
		return nil, err
	}
	if !s.cfg.Data && !c.wantsData.Load() || c.Limits().DataBytes == 0 {
		return nil, ErrNoData
	}
	if !o.Encrypted && !s.cfg.Plaintext {
		return nil, errPlaintextChannel
	}
	ordered := !o.Unordered
	init := &webrtc.DataChannelInit{Ordered: &ordered, Protocol: &o.Protocol}
	if o.Lossy && o.Lifetime > 0 {
		ms := uint16(min(o.Lifetime/time.Millisecond, 1<<16-1))
		init.MaxPacketLifeTime = &ms
	} else if o.Lossy {
		init.MaxRetransmits = &o.Retransmits
	}
	d := &dataChannel{label: label, init: init, all: &c.channels}
	if err := d.create(s); err != nil {
		return nil, err
	}
	dc := d.current.Load()
	open, closed := make(chan struct{}), make(chan struct{})
	dc.OnOpen(sync.OnceFunc(func() { close(open) }))
	dc.OnClose(sync.OnceFunc(func() { close(closed) })) // pion does not call OnOpen for a channel that is already closed
	select {
	case <-open:
		d.all.Store(d, nil)
		return &DataChannel{d}, nil
	case <-closed:
		return nil, ErrDataClosed
	case <-s.done:
		return nil, s.err
	case <-ctx.Done():
		_ = dc.Close()
		return nil, fmt.Errorf("client: open data channel: %w", ctx.Err())
	}
}

func (d *dataChannel) create(s *session) error {
	dc, err := s.media.sctp.createChannel(d.label, d.init)
	if err != nil {
		return fmt.Errorf("client: open data channel: %w", err)
	}
	d.setCurrent(dc)
	return nil
}

func (d *dataChannel) setCurrent(dc *webrtc.DataChannel) {
	d.reply.Store("")
	dc.OnMessage(func(m webrtc.DataChannelMessage) { d.reply.Store(string(m.Data)) })
	d.current.Store(dc)
}

// Send queues a binary message without blocking. Use Buffered to apply backpressure.
func (d *DataChannel) Send(b []byte) error {
	if err := d.state.current.Load().Send(b); err != nil {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}

// SendText queues a text message without blocking.
func (d *DataChannel) SendText(s string) error {
	if err := d.state.current.Load().SendText(s); err != nil {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}

// Buffered returns the number of queued bytes. More than a few hundred kilobytes means that the
// server, or a slow receiver of a reliable channel, is applying backpressure.
func (d *DataChannel) Buffered() uint64 { return d.state.current.Load().BufferedAmount() }

// Close closes the channel and the corresponding channels of its receivers.
func (d *DataChannel) Close() error {
	d.state.all.Delete(d.state)
	if err := d.state.current.Load().Close(); err != nil {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}

// Data returns the channel of incoming data channel messages. Messages from an ordered data channel
// arrive in order. If the caller does not read, senders on reliable channels are held back until
// the server closes those channels (event wire.DataClosed). The returned channel is never closed;
// use Done to detect the end.
func (c *Client) Data() <-chan DataMessage { return c.data }

// receiveData takes a channel of somebody else's messages: its protocol begins with whose they are.
func (m *media) receiveData(dc *webrtc.DataChannel) {
	from, protocol, _ := strings.Cut(dc.Protocol(), "/")
	label := dc.Label()
	if m.session.encryption != nil && (strings.HasPrefix(label, reliablePrefix) || strings.HasPrefix(label, lossyPrefix)) {
		m.session.encryption.receiveMessages(dc, from)
		return
	}
	dc.OnMessage(func(msg webrtc.DataChannelMessage) {
		select {
		case m.session.data <- DataMessage{From: from, Label: label, Protocol: protocol, Text: msg.IsString, Data: msg.Data}:
		case <-m.dataOver:
		}
	})
}
