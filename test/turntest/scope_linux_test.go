package turntest

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
)

// What a guest gets from a link opens the media port and nothing that is open to the operator's users.
func TestGuestsReachOnlyTheMediaPort(t *testing.T) {
	t.Parallel()
	listen := lab.ReserveAddress(t)
	a := appliancelab.Start(t, lab.Config{TOML: `[media]
public_addresses = ["127.0.0.1"]
[turn]
enabled = true
listen = "` + listen + `"
tls_listen = ""
relay_addresses = ["127.0.0.1"]
allow_peers = ["127.0.0.0/8"]
disable_tcp_relay = false
`})
	var meeting struct{ Room, Token string }
	_, body := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings", "")
	must.Succeed(t, json.Unmarshal([]byte(body), &meeting))
	_, body = a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+meeting.Room+"/token", "{}")
	must.Succeed(t, json.Unmarshal([]byte(body), &meeting))
	var joined wire.JoinOK
	_, body = a.OpenSocket(t, a.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Ann"}`, meeting.Token))
	if must.Succeed(t, json.Unmarshal([]byte(body), &joined)); len(joined.ICEServers) != 1 {
		t.Fatalf("no TURN server in %s", body)
	}
	var fromToken, fromOperator wire.ICEServer
	fromToken.Username, fromToken.Credential, _ = auth.Halves(meeting.Token)
	_, body, _ = a.RunCtl(t, "turn", "credentials", "--json")
	must.Succeed(t, json.Unmarshal([]byte(body), &fromOperator))
	dial := func(t *testing.T, network string, with wire.ICEServer) *Client {
		c := NewClient(t, must.Get(net.Dial(network, listen))(t), "")
		c.Username, c.Password = with.Username, with.Credential
		return c
	}
	service := must.Get(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	defer service.Close()
	serviceAt := service.LocalAddr().(*net.UDPAddr).AddrPort()
	media := netip.AddrPortFrom(serviceAt.Addr(), netip.MustParseAddrPort(a.MediaAddress).Port())

	for title, credentials := range map[string]wire.ICEServer{"iceServers": joined.ICEServers[0], "join token": fromToken} {
		for _, network := range []string{"udp", "tcp"} {
			t.Run(title+" over "+network, func(t *testing.T) {
				c := dial(t, network, credentials).Allocate(UDP)
				c.Expect(0, stun.MethodCreatePermission, Peer(media))
				c.Send(serviceAt, "out")
				must.Get(service.WriteToUDPAddrPort([]byte("in"), c.Relayed))(t)
				expectSilence(t, service)
				c.Send(media, string(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw))
				if from := XORAddress(must.Get(c.ReadMessage())(t), stun.AttrXORPeerAddress); from != media {
					t.Errorf("a datagram from %s, want the response of %s", from, media)
				}
				c.Expect(403, stun.MethodChannelBind, Channel(0x4000), Peer(serviceAt))
				c.Expect(403, stun.MethodCreatePermission, Peer(netip.MustParseAddrPort("127.0.0.2:5432")))
			})
		}
		dial(t, "tcp", credentials).Expect(442, stun.MethodAllocate, TCP)
	}
	expectMediaServer(t, dial(t, "udp", fromOperator).Allocate(UDP), service, serviceAt)
	dial(t, "tcp", fromOperator).Allocate(TCP)
}

func TestTCPRelayingIsOffByDefault(t *testing.T) {
	l := newTopology(t)
	l.serve("lifetime")
	l.dial("tcp", server, "ann").Expect(442, stun.MethodAllocate, TCP)
}
