package turn_test

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"time"

	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// A server issues time-limited credentials, and relays a client's datagram to a peer.
func Example() {
	localhost := netip.MustParseAddr("127.0.0.1")
	realm, err := auth.New(auth.Config{Realm: "example.org", Secrets: []auth.Secret{auth.NewSecret(rand.Text())}})
	panicOn(err)
	socket := customSocket{openLocalPort()} // or turn.Listen
	server, err := turn.New(turn.Config{
		Auth:    realm,
		Sockets: []turn.Socket{socket},
		Relay4:  localhost,
		// A public server passes nil, and so refuses peers on loopback.
		Peers: policy.NewPeers([]netip.Prefix{netip.PrefixFrom(localhost, 32)}, nil),
	})
	panicOn(err)
	defer server.Close()
	credentials, err := realm.Issue("ann", time.Now().Add(time.Hour))
	panicOn(err)

	conn, peer := openLocalPort(), openLocalPort()
	defer conn.Close()
	defer peer.Close()
	client, err := pion.NewClient(&pion.ClientConfig{
		Conn: conn, TURNServerAddr: socket.LocalAddr().String(),
		Username: credentials.Username, Password: credentials.Password,
	})
	panicOn(err)
	defer client.Close()
	panicOn(client.Listen())
	allocation, err := client.Allocate()
	panicOn(err)
	defer allocation.Close()
	_, err = allocation.WriteTo([]byte("hello"), peer.LocalAddr())
	panicOn(err)

	b := make([]byte, 1500)
	panicOn(peer.SetReadDeadline(time.Now().Add(time.Minute)))
	n, from, err := peer.ReadFrom(b)
	panicOn(err)
	fmt.Printf("The peer reads: %s\n", b[:n])
	fmt.Println("It came from the relayed address:", from.String() == allocation.LocalAddr().String())

	// Output:
	// The peer reads: hello
	// It came from the relayed address: true
}

// customSocket implements turn.Socket, as a program does that shares the port with another protocol.
type customSocket struct{ *net.UDPConn }

func (s customSocket) Read(b []byte) (int, turn.Path, error) {
	n, from, err := s.ReadFromUDPAddrPort(b)
	return n, turn.Path{Remote: from, Local: s.LocalAddr().Addr()}, err
}

func (s customSocket) Write(b []byte, to turn.Path) error {
	_, err := s.WriteToUDPAddrPort(b, to.Remote)
	return err
}

func (s customSocket) LocalAddr() netip.AddrPort {
	return s.UDPConn.LocalAddr().(*net.UDPAddr).AddrPort()
}

func openLocalPort() *net.UDPConn {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	panicOn(err)
	return conn
}

func panicOn(err error) {
	if err != nil {
		panic(err)
	}
}
