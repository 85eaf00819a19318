package data

import (
	"bytes"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/sctp"
)

const (
	// restartInterval replaces SCTP's initial RTO of one second: the first packets may leave before
	// the client has moved to this node.
	restartInterval = 100 * time.Millisecond
	restartTimeout  = 10 * time.Second

	// Offsets and chunk types of RFC 9260 §3.
	verificationTagOffset = 4
	chunkTypeOffset       = 12
	initiateTagOffset     = 16
	chunkInit             = 1
	chunkInitAck          = 2
	chunkCookieEcho       = 10
)

// restartConn carries an association that replaces the one that the client had with another node
// (RFC 9260 §5.2.2).
type restartConn struct {
	net.Conn
	interrupt func() // makes the client drop its old association; nil if it handles a restart

	tag       atomic.Uint32          // this side's verification tag
	handshake atomic.Pointer[[]byte] // the last INIT or COOKIE ECHO
	reopened  bool                   // the client has sent an INIT; owned by the reader
}

// Write notes the packets of the handshake.
func (c *restartConn) Write(b []byte) (int, error) {
	if len(b) >= initiateTagOffset+4 && (b[chunkTypeOffset] == chunkInit || b[chunkTypeOffset] == chunkCookieEcho) {
		if b[chunkTypeOffset] == chunkInit {
			c.tag.Store(binary.BigEndian.Uint32(b[initiateTagOffset:]))
			if c.interrupt != nil {
				c.interrupt()
			}
		}
		c.handshake.Store(new(bytes.Clone(b)))
	}
	return c.Conn.Write(b)
}

// Read drops the packets of the old association (RFC 9260 §8.5), which pion/sctp would accept.
//
// If the interruption is lost, a client that reopens may answer the INIT by restarting its old
// association, whose channels this node does not know. So its INIT ACK counts only after its own INIT.
func (c *restartConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		switch {
		case err != nil:
			return n, err
		case n <= chunkTypeOffset:
		case b[chunkTypeOffset] == chunkInit:
			c.reopened = true
			return n, nil
		case b[chunkTypeOffset] == chunkInitAck && c.interrupt != nil && !c.reopened:
		case binary.BigEndian.Uint32(b[verificationTagOffset:]) == c.tag.Load():
			return n, nil
		}
	}
}

// connect performs the handshake as the initiator.
func (c *restartConn) connect(options []sctp.ClientOption) (*sctp.Association, error) {
	done := make(chan struct{})
	var repeating sync.WaitGroup
	defer repeating.Wait()
	defer close(done)
	repeating.Go(func() { c.repeatHandshake(done) })
	return sctp.ClientWithOptions(options...)
}

func (c *restartConn) repeatHandshake(done <-chan struct{}) {
	for range restartTimeout / restartInterval {
		select {
		case <-done:
			return
		case <-time.After(restartInterval):
		}
		if packet := c.handshake.Load(); packet != nil {
			if c.interrupt != nil {
				c.interrupt()
			}
			_, _ = c.Conn.Write(*packet) // the association notices a closed connection
		}
	}
	_ = c.Close()
}
