// Package nodelink carries relayed datagrams between the TURN servers of a cluster, over the nodes'
// authenticated links.
//
// The receiving server delivers a datagram only to an open allocation. Clients of two nodes
// therefore reach each other without any node's address being opened as a peer.
package nodelink

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Protocol is the name of the link protocol.
const Protocol = "turn-relay"

// A frame is the source and destination, each as 16 bytes of address and 2 of port, the payload's
// length in 2 bytes, and the payload.
const (
	addressSize = 18
	headerSize  = 2*addressSize + 2
)

const (
	queueBytes  = 1 << 20
	dialTimeout = 5 * time.Second
	redialDelay = time.Second
)

// Sender keeps a link to one node open. It is safe for concurrent use.
type Sender struct {
	queue  atomic.Pointer[sendqueue.Queue] // nil without a link
	cancel context.CancelFunc
	done   chan struct{}
}

// NewSender starts to dial, and dials again whenever the link ends.
func NewSender(dial func(context.Context) (net.Conn, error)) *Sender {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Sender{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		for ctx.Err() == nil {
			s.holdLink(ctx, dial)
			run.Sleep(ctx, redialDelay)
		}
	}()
	return s
}

func (s *Sender) holdLink(ctx context.Context, dial func(context.Context) (net.Conn, error)) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	conn, err := dial(dialing)
	cancel()
	if err != nil {
		return // counted by the link endpoint
	}
	queue := sendqueue.New(conn, sendqueue.Config{Bytes: queueBytes})
	defer context.AfterFunc(ctx, func() { _ = queue.Close() })()
	s.queue.Store(queue)
	_, _ = io.Copy(io.Discard, conn) // returns when the link ends
	s.queue.Store(nil)
	_ = queue.Close()
}

// Send copies a datagram and does not block. It reports false if there is no link or it is congested.
func (s *Sender) Send(from, to netip.AddrPort, payload []byte) bool {
	queue := s.queue.Load()
	if queue == nil || len(payload) > math.MaxUint16 {
		return false
	}
	var header [headerSize]byte
	putAddress(header[:], from)
	putAddress(header[addressSize:], to)
	binary.BigEndian.PutUint16(header[2*addressSize:], uint16(len(payload)))
	return queue.Put(header[:], payload)
}

// Close ends the link.
func (s *Sender) Close() {
	s.cancel()
	<-s.done
}

// Deliver receives a datagram. The payload is valid only during the call.
type Deliver func(from, to netip.AddrPort, payload []byte)

// Serve passes the datagrams of all links to deliver until the context ends or the listener fails.
// It closes the listener and the links.
func Serve(ctx context.Context, l net.Listener, deliver Deliver) {
	var links sync.WaitGroup
	defer links.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = l.Close() })
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		links.Go(func() {
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			readFrames(conn, deliver)
			_ = conn.Close()
		})
	}
}

func readFrames(link io.Reader, deliver Deliver) {
	r := bufio.NewReaderSize(link, headerSize+math.MaxUint16)
	for {
		header, err := r.Peek(headerSize)
		if err != nil {
			return
		}
		frame, err := r.Peek(headerSize + int(binary.BigEndian.Uint16(header[2*addressSize:])))
		if err != nil {
			return
		}
		deliver(readAddress(frame), readAddress(frame[addressSize:]), frame[headerSize:])
		_, _ = r.Discard(len(frame)) // they are buffered
	}
}

func putAddress(b []byte, a netip.AddrPort) {
	addr := a.Addr().As16()
	binary.BigEndian.PutUint16(b[copy(b, addr[:]):], a.Port())
}

func readAddress(b []byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(b)).Unmap(), binary.BigEndian.Uint16(b[16:]))
}
