package overloadtest

import (
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// stallingConn does not read while its lock is held.
type stallingConn struct {
	net.Conn
	stall *sync.Mutex
}

func (c stallingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.stall.Lock()
	defer c.stall.Unlock()
	return n, err
}

func countFrames(p *probe.Participant, source wire.Source) (n int) {
	for track, arrivals := range p.Arrivals() {
		if track.Source == source {
			n += len(arrivals)
		}
	}
	return n
}

// A client stops reading until its socket is full. That holds up neither the shard nor its own audio.
func TestSlowClientLosesOnlyVideo(t *testing.T) {
	suite.Require(t, suite.Media)
	for _, transport := range []string{"turn-tcp", "turn-tls"} {
		t.Run(transport, func(t *testing.T) {
			node := lab.Start(t, lab.Config{TOML: `media = {shards = 1, public_addresses = ["127.0.0.1"]}
turn = {enabled = true, users = ["ann:her password"]}`}).Nodes[0]
			n := &limitedNode{Node: node, t: t, url: "https://" + node.HTTPS().String()}
			server := net.JoinHostPort(n.Addr.String(), fmt.Sprint(n.Ports.TURN))
			if transport == "turn-tls" {
				server = n.HTTPS().String()
			}
			dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
				return raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 8<<10) })
			}}
			var stall sync.Mutex
			var conn net.Conn = stallingConn{must.Get(dialer.Dial("tcp", server))(t), &stall}
			if transport == "turn-tls" {
				conn = tls.Client(conn, appliancelab.InsecureTLS())
			}
			room, config := n.createRoom(), allocate(t, server, turn.NewSTUNConn(conn))
			config.NoFeedback = true // so that the SFU goes on sending video
			slow := must.Get(n.join(room, probe.Config{NoAudio: true, NoVideo: true, Client: config}))(t)
			fast := must.Get(n.join(room, probe.Config{NoAudio: true, NoVideo: true}))(t)
			// Audio of 400 kbit/s fills the socket although video stops.
			speech := append([]byte{0x78}, make([]byte, 1000)...)
			must.Get(n.join(room, probe.Config{Audio: [][]byte{speech}}))(t)
			for _, p := range []*probe.Participant{slow, fast} {
				must.Eventually(t, func() error { return p.CheckMedia(2, time.Time{}) })
			}

			lag := func() int { return countFrames(fast, wire.Microphone) - countFrames(slow, wire.Microphone) }
			before := lag()
			func() {
				stall.Lock()
				defer stall.Unlock()
				must.WaitFor(t, "a write that is left to a goroutine", func() bool { return n.readMetric(deferredWritesMetric) > 0 })
				awaitMedia(t, fast, time.Now().Add(200*time.Millisecond))
			}()
			must.WaitFor(t, "all audio at the slow client", func() bool { return lag() <= before })
			if n.readMetric("sotto_turn_dropped_send_errors_total") == 0 {
				t.Error("no video was dropped")
			}
		})
	}
}
