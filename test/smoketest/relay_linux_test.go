package smoketest

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// A TURN client exchanges datagrams with a peer, which sees only the relayed address.
func TestTURNRelay(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, `
[turn]
enabled = true
users = ["ann:her password"]
relay_addresses = ["127.0.0.1"]
allow_peers = ["127.0.0.1/32"]
`)
	c := must.Get(turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: fmt.Sprintf("127.0.0.1:%d", a.Ports.TURN), Conn: listenUDP(t),
		Username: "ann", Password: "her password", RTO: time.Second, // the machine may be loaded
	}))(t)
	defer c.Close()
	must.Succeed(t, c.Listen())
	relay := must.Get(c.Allocate())(t)
	defer relay.Close()

	peer := listenUDP(t)
	for i := range 20 {
		expectDelivery(t, relay, peer, fmt.Sprint("request ", i))
		expectDelivery(t, peer, relay, fmt.Sprint("response ", i))
	}
}

func listenUDP(t *testing.T) net.PacketConn {
	t.Helper()
	conn := must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// expectDelivery sends a datagram, and checks its payload and source address on arrival.
func expectDelivery(t *testing.T, from, to net.PacketConn, payload string) {
	t.Helper()
	must.Get(from.WriteTo([]byte(payload), to.LocalAddr()))(t)
	must.Succeed(t, to.SetReadDeadline(time.Now().Add(must.Timeout)))
	buffer := make([]byte, 1500)
	n, source, err := to.ReadFrom(buffer)
	must.Succeed(t, err)
	if string(buffer[:n]) != payload || source.String() != from.LocalAddr().String() {
		t.Fatalf("got %q from %s, want %q from %s", buffer[:n], source, payload, from.LocalAddr())
	}
}
