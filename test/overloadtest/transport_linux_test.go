package overloadtest

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const deferredWritesMetric = "sotto_sfu_shards_deferred_writes_total"

// connectOver returns the settings of a client that has only the given transport of `sotto bench capacity`.
func (n *limitedNode) connectOver(transport string) client.Config {
	t, server := n.t, fmt.Sprintf("%s:%d", n.Addr, n.Ports.TURN)
	var conn net.PacketConn
	switch transport {
	case "udp", "tcp":
		return client.Config{TCP: transport == "tcp"}
	case "turn":
		conn = must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(t)
	case "turn-tcp":
		conn = turn.NewSTUNConn(must.Get(net.Dial("tcp", server))(t))
	case "turn-tls":
		conn = turn.NewSTUNConn(must.Get(tls.Dial("tcp", n.HTTPS().String(), appliancelab.InsecureTLS()))(t))
	}
	return allocate(t, server, conn)
}

// allocate returns the settings of a client that has only an allocation.
func allocate(t *testing.T, server string, conn net.PacketConn) client.Config {
	c := must.Get(turn.NewClient(&turn.ClientConfig{TURNServerAddr: server, Conn: conn, Username: "ann", Password: "her password", RTO: time.Second}))(t)
	t.Cleanup(func() {
		c.Close()
		_ = conn.Close()
	})
	must.Succeed(t, c.Listen())
	return client.Config{Conn: must.Get(c.Allocate())(t)}
}

// startBench holds six meetings of ten until the test ends.
func (n *limitedNode) startBench(transport string) {
	t, token := n.t, filepath.Join(n.t.TempDir(), "token")
	_, opener, _ := lab.Run(t, "ctl", "--data", n.DataDir, "tokens", "opener")
	must.Succeed(t, os.WriteFile(token, []byte(opener), 0o600))
	lab.StartProcess(t, nil, lab.Command(t, "bench", "capacity", "--url", n.url, "--ca", filepath.Join(n.DataDir, "tls/cert.pem"), "--token", token,
		"--transport", transport, "--start", "60", "--max", "60", "--rate", "20", "--duration", "10m"))
	must.WaitFor(t, "the load", func() bool { return n.readMetric("sotto_signaling_sessions") == 63 })
}

// expectBatchedWrites checks that the shard has written nearly all packets itself, in batches.
func (n *limitedNode) expectBatchedWrites(transport string) {
	sent := n.readMetric("sotto_sfu_shards_packets_out_total")
	if transport == "udp" || transport == "turn" {
		if batched := n.readMetric("sotto_sfu_socket_sent_datagrams_total"); batched < 0.99*sent {
			n.t.Errorf("the shard has sent %v datagrams, for %v packets", batched, sent)
		}
	} else if rounds := n.readMetric(deferredWritesMetric); 100*rounds > sent {
		n.t.Errorf("the shard left %v writes to goroutines, for %v packets", rounds, sent)
	}
}

// Everybody uses one transport, and the node gets 60 % of the CPU time that they take. It admits meetings
// up to 80 % of that, so they are twice what it can carry.
func TestEveryTransportSparesTheFirstMeeting(t *testing.T) {
	suite.Require(t, suite.Media)
	suite.RequireRoot(t)
	for _, transport := range []string{"udp", "tcp", "turn", "turn-tcp", "turn-tls"} {
		t.Run(transport, func(t *testing.T) {
			l := lab.Start(t, lab.Config{TOML: `media = {shards = 1, public_addresses = ["127.0.0.1"]}
turn = {enabled = true, users = ["ann:her password"]}`})
			n := limitNode(t, l.Nodes[0], "https://"+l.Nodes[0].HTTPS().String())
			var first []*probe.Participant
			for room := n.createRoom(); len(first) < 3; {
				first = append(first, must.Get(n.join(room, probe.Config{VideoBitrate: 500_000, Client: n.connectOver(transport)}))(t))
			}
			n.startBench(transport)
			whole, from := n.measureCores(first[0]), time.Now()
			t.Logf("the load takes %.3f cores", whole)
			for step := range 12 { // as if its cameras were turned on within three seconds
				n.setQuota(whole * float64(29-step) / 30)
				awaitMedia(t, first[0], time.Now().Add(250*time.Millisecond))
			}
			n.expectBatchedWrites(transport)
			n.expectProtection(first, from, sfu.ResourceCPUQuota, "the CPU quota is nearly used up")
		})
	}
}
