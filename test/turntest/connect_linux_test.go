package turntest

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
)

// A Connect on a UDP allocation gets 400, not the 447 of a connection attempt that times out, and
// the listener goes on answering.
func TestTURNConnectOnUDPAllocation(t *testing.T) {
	t.Parallel()
	silent, listen := netlab.Blackhole(t), lab.ReserveAddress(t)
	s := appliancelab.Start(t, lab.Config{TOML: `[turn]
enabled = true
engine = "batch"
listen = "` + listen + `"
tls_listen = ""
relay_addresses = ["127.0.0.1"]
allow_peers = ["127.0.0.1/32"]
users = ["ann:password"]
`})
	conn := must.Get(net.Dial("udp", listen))(t)
	defer conn.Close()
	var credentials []stun.Setter
	request := func(method stun.Method, attributes ...stun.Setter) (*stun.Message, stun.ErrorCode) {
		t.Helper()
		setters := append([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, attributes...)
		must.Get(conn.Write(stun.MustBuild(append(setters, credentials...)...).Raw))(t)
		_ = conn.SetReadDeadline(time.Now().Add(must.Timeout))
		buffer := make([]byte, 1500)
		response := &stun.Message{Raw: buffer[:must.Get(conn.Read(buffer))(t)]}
		if err := response.Decode(); err != nil {
			t.Fatal(err)
		}
		var failure stun.ErrorCodeAttribute
		_ = failure.GetFrom(response) // absent on success
		return response, failure.Code
	}
	udp := stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{17, 0, 0, 0}}
	challenge, _ := request(stun.MethodAllocate, udp)
	var nonce stun.Nonce
	var realm stun.Realm
	if err := challenge.Parse(&nonce, &realm); err != nil {
		t.Fatal(err)
	}
	credentials = []stun.Setter{stun.NewUsername("ann"), realm, nonce, stun.NewLongTermIntegrity("ann", realm.String(), "password")}
	if _, code := request(stun.MethodAllocate, udp); code != 0 {
		t.Fatalf("Allocate: %d", code)
	}

	if _, code := request(stun.MethodConnect, Peer(silent)); code != stun.CodeBadRequest {
		t.Errorf("Connect: got %d, want 400", code)
	}
	if _, code := request(stun.MethodRefresh); code != 0 {
		t.Errorf("Refresh after the Connect: %d", code)
	}
	if _, metrics := appliancelab.NewClient(nil).Send(t, "GET", s.AdminURL+"/metrics", ""); !strings.Contains(metrics, "connects_refused_total 1\n") {
		t.Error("the refusal was not counted")
	}
}
