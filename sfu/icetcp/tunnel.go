package icetcp

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// OpenTunnel lets a shard of package sfu write to a connection itself.
func (s *Server) OpenTunnel(p udp.Path, _ *udp.Senders) tunnel.Tunnel {
	s.mu.Lock()
	c := s.conns[p]
	s.mu.Unlock()
	if c == nil {
		s.late.Add(1)
		return nil
	}
	return &connTunnel{server: s, conn: c}
}

// connTunnel implements tunnel.Tunnel. It adds to the server's counters once a round.
type connTunnel struct {
	server                 *Server
	conn                   *conn
	frames, bytes, dropped uint64
}

func (t *connTunnel) Send(b []byte, bulk bool) bool {
	if t.conn.ended.Load() {
		return false
	}
	length := [2]byte{byte(len(b) >> 8), byte(len(b))} // RFC 4571 §2
	if len(b) <= math.MaxUint16 && t.conn.out.Add(bulk, length[:], b) {
		t.frames, t.bytes = t.frames+1, t.bytes+uint64(len(b))
	} else {
		t.dropped++
	}
	return true
}

func (t *connTunnel) Flush() tunnel.Written {
	s, c := t.server, t.conn
	if t.frames > 0 {
		s.release(c)
		c.said.Store(int64(time.Since(c.began)))
		s.framesOut.Add(t.frames)
		s.bytesOut.Add(t.bytes)
	}
	if t.dropped > 0 {
		s.dropsOut.Add(t.dropped)
	}
	w := tunnel.Written{Datagrams: t.frames, Bytes: t.bytes, Deferred: c.out.Flush()}
	t.frames, t.bytes, t.dropped = 0, 0, 0
	return w
}
