package budget

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func connect(t *testing.T, b *Budget) (server *Conn, client *net.TCPConn) {
	t.Helper()
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer l.Close()
	client = must.Get(net.Dial("tcp", l.Addr().String()))(t).(*net.TCPConn)
	server = Find(must.Get(b.Wrap(l).Accept())(t))
	t.Cleanup(func() { client.Close(); server.Reset() })
	return server, client
}

func TestAHandshakeHasASizeLimit(t *testing.T) {
	for name, finish := range map[string]func(*Conn){"unfinished": nil, "settled": (*Conn).Settle, "released": (*Conn).Release} {
		b := newTestBudget(testLimit)
		server, client := connect(t, b)
		if finish != nil {
			finish(server)
		}
		go func() { client.Write(make([]byte, 65_000)); client.Close() }()
		_, err := io.Copy(io.Discard, server)
		if refused := finish == nil; errors.Is(err, ErrHandshakeTooLarge) != refused || (b.Stats().Handshakes == 1) != refused {
			t.Errorf("%s: %v, %+v", name, err, b.Stats())
		}
	}
}

func TestInputIsChargedUntilItIsSettled(t *testing.T) {
	b := newTestBudget(testLimit)
	server, client := connect(t, b)
	server.Settle()
	go client.Write(make([]byte, 500_000))
	must.Get(io.CopyN(io.Discard, server, 500_000))(t)
	if held := b.Stats().Bytes; held < 1_000_000 {
		t.Errorf("%d bytes are charged for the input", held)
	}
	server.Settle()
	server.chargeKernel()
	if held := b.Stats().Bytes; held != ConnCost+InputFactor*retainedInput {
		t.Errorf("%d bytes are charged after Settle", held)
	}
	server.Release()
	if held := b.Stats().Bytes; held != 0 {
		t.Errorf("%d bytes are charged after Release", held)
	}
}

func TestUnreadKernelBuffersAreCharged(t *testing.T) {
	b := newTestBudget(testLimit)
	const conns, unread = fewSockets + 1, 40_000
	for range conns {
		_, client := connect(t, b)
		must.Get(client.Write(make([]byte, unread)))(t)
	}
	must.WaitFor(t, "the charge for the receive queues", func() bool { return b.Stats().Bytes >= conns*(ConnCost+unread) })
}

func TestAnUnreadResponseStaysChargedAfterClose(t *testing.T) {
	b := newTestBudget(testLimit)
	server, client := connect(t, b)
	server.SetWriteDeadline(time.Now().Add(300 * time.Millisecond))
	written := 0
	for err := error(nil); err == nil; {
		var n int
		n, err = server.Write(make([]byte, 16<<10))
		written += n
	}
	must.Succeed(t, server.Close())
	if held := b.Stats().Bytes; held < ConnCost+maxUnsent/2 || held > 1<<20 {
		t.Errorf("%d bytes are charged", held)
	}
	if n, err := io.Copy(io.Discard, client); n != int64(written) || err != nil {
		t.Errorf("the client read %d of %d bytes: %v", n, written, err)
	}
	must.WaitFor(t, "the end of the connection", func() bool { return b.Stats().Bytes == 0 })
}

func TestEvictionSparesAReleasedConnection(t *testing.T) {
	b := newTestBudget(2 * ConnCost)
	session, _ := connect(t, b)
	session.Release()
	_, stranger := connect(t, b)
	hold(b, 1, ConnCost)
	hold(b, 2, ConnCost/2)
	hold(b, 3, ConnCost/2)
	stranger.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := stranger.Read(make([]byte, 1)); err == nil || b.Stats().Evicted == 0 {
		t.Errorf("the stranger's connection: %v, %+v", err, b.Stats())
	}
	must.Get(session.Write([]byte{1}))(t)
}
