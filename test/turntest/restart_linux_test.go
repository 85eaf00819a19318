package turntest

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// echoClient sends sequence numbers through the relay to a peer that echoes them.
type echoClient struct {
	t      *testing.T
	client *pion.Client
	to     net.Addr
	heard  atomic.Uint64 // the last number that was echoed

	relay    net.PacketConn
	stopping chan struct{} // closed to stop sending
	done     chan error    // the error that ended the sending
}

// newEchoClient connects a client to the server over UDP or TCP.
func (b *box) newEchoClient(network, user, password string, to net.Addr) *echoClient {
	t := b.t
	t.Helper()
	var conn net.PacketConn
	var err error
	b.clients.Do(func() {
		if network == "udp" {
			conn, err = net.ListenPacket("udp4", "198.18.1.2:0")
			return
		}
		var c net.Conn
		if c, err = net.Dial("tcp", "198.18.1.1:3478"); err == nil {
			conn = pion.NewSTUNConn(c)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	k := &echoClient{t: t, to: to}
	k.client, err = pion.NewClient(&pion.ClientConfig{
		TURNServerAddr: "198.18.1.1:3478", Conn: conn, Username: user, Password: password,
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
	})
	if err == nil {
		err = k.client.Listen()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(k.client.Close)
	return k
}

// start creates an allocation, and sends until stop is called or a write fails.
func (k *echoClient) start() {
	k.t.Helper()
	var err error
	if k.relay, err = k.client.Allocate(); err != nil {
		k.t.Fatal(err)
	}
	k.stopping, k.done = make(chan struct{}), make(chan error, 1)
	k.heard.Store(0)
	go func() {
		b := make([]byte, 8)
		for n := uint64(1); ; n++ {
			select {
			case <-k.stopping:
				k.done <- nil
				return
			default:
			}
			if _, err := k.relay.WriteTo(binary.BigEndian.AppendUint64(nil, n), k.to); err != nil {
				k.done <- err
				return
			}
			_ = k.relay.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
			if _, _, err := k.relay.ReadFrom(b); err == nil {
				k.heard.Store(binary.BigEndian.Uint64(b))
			}
		}
	}()
}

// stop ends the sending and returns its error.
func (k *echoClient) stop() error {
	close(k.stopping)
	return <-k.done
}

// awaitEchoes waits until each client has received 50 echoes.
func awaitEchoes(t *testing.T, all []*echoClient) {
	t.Helper()
	must.WaitFor(t, "echoes", func() bool {
		for _, k := range all {
			if k.heard.Load() < 50 {
				return false
			}
		}
		return true
	})
}

// Row A4: a restart under load loses only the allocations over TCP. Their clients notice it when their
// connections close, and allocate again at once with the same credentials.
func TestUpgradeUnderLoad(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	b := startBox(t, "tcx")
	var issued struct{ Username, Credential string }
	err := json.Unmarshal([]byte(must.Get(b.Ctl(must.Context(t), "turn", "credentials", "-json", "-user", "bob"))(t)), &issued)
	must.Succeed(t, err)
	var echo net.PacketConn
	b.peers.Do(func() { echo, err = net.ListenPacket("udp4", "198.18.2.2:4001") })
	if err != nil {
		t.Fatal(err)
	}
	var answering sync.WaitGroup
	answering.Go(func() {
		in := make([]byte, 100)
		for {
			n, from, err := echo.ReadFrom(in)
			if errors.Is(err, net.ErrClosed) {
				return
			}
			_, _ = echo.WriteTo(in[:n], from) // the client sends again after a loss
		}
	})
	defer answering.Wait()
	defer echo.Close()

	var overUDP, overTCP []*echoClient
	for range 4 {
		overUDP = append(overUDP, b.newEchoClient("udp", issued.Username, issued.Credential, echo.LocalAddr()))
		overTCP = append(overTCP, b.newEchoClient("tcp", issued.Username, issued.Credential, echo.LocalAddr()))
	}
	for _, k := range append(overUDP, overTCP...) {
		k.start()
	}
	awaitEchoes(t, append(overUDP, overTCP...))
	old := b.dialRaw("3478")
	old.allocate()

	must.Succeed(t, b.Shutdown())
	for i, k := range overTCP {
		if <-k.done == nil {
			t.Errorf("client %d over TCP does not notice", i)
		}
	}
	b.start()
	if left := b.listAllocations(); len(left) != len(overUDP)+1 {
		t.Errorf("%d allocations came over the upgrade, want %d", len(left), len(overUDP)+1)
	}
	old.requestOK(stun.MethodRefresh)
	for _, k := range overUDP {
		k.heard.Store(0)
	}
	for i := range overTCP {
		overTCP[i] = b.newEchoClient("tcp", issued.Username, issued.Credential, echo.LocalAddr())
		overTCP[i].start()
	}
	awaitEchoes(t, append(overUDP, overTCP...))
	for _, k := range append(overUDP, overTCP...) {
		if err := errors.Join(k.stop(), k.relay.Close()); err != nil {
			t.Error(err)
		}
	}
	must.Succeed(t, b.Signal(syscall.SIGINT), b.AwaitExit(must.Context(t)))
}
