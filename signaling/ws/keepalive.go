package ws

import (
	"runtime"
	"strconv"
	"time"

	"github.com/coder/websocket"
)

// A machine that loses power closes no connection, and browsers hide WebSocket pings. The cluster
// node that terminates a WebSocket therefore sends keepalive frames to clients that ask for them.
// They are not proxied, acknowledged or replicated.
const (
	minKeepaliveInterval = 200 * time.Millisecond
	keepalivesPerCore    = 500 // per second, over all connections
)

var keepaliveEpoch = time.Now()

// chooseKeepaliveInterval stretches the interval so that keepalives cost a bounded share of the CPU.
func chooseKeepaliveInterval(connections int64, cores int) time.Duration {
	return max(minKeepaliveInterval, time.Duration(connections)*time.Second/time.Duration(keepalivesPerCore*cores))
}

// startKeepalives sends keepalive frames until the connection ends, if the client has asked for them.
func (s *socket) startKeepalives() {
	if !s.wantsKeepalives {
		return
	}
	s.wantsKeepalives = false
	s.h.keepalives.Add(1)
	time.AfterFunc(0, s.sendKeepalive)
}

func (s *socket) sendKeepalive() {
	interval := chooseKeepaliveInterval(s.h.keepalives.Load(), runtime.GOMAXPROCS(0))
	frame := `{"type":"keepalive","nextMs":` + strconv.FormatInt(interval.Milliseconds(), 10) + "}"
	if s.ctx.Err() != nil || s.writeFrame(s.ctx, s.conn, websocket.MessageText, []byte(frame)) != nil {
		s.h.keepalives.Add(-1)
		return
	}
	if interval == minKeepaliveInterval {
		// A wake-up costs a quiet node more than a frame does, so all connections share one.
		interval -= time.Since(keepaliveEpoch) % interval
	}
	time.AfterFunc(interval, s.sendKeepalive)
}
