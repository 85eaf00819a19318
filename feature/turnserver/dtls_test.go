package turnserver

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/dtls/v3/pkg/crypto/selfsign"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/dtlsmeter"
	"github.com/sotto-edge/sotto/test/lab/dtlsrecord"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveDTLS runs the handshake of each association on a loopback port.
func serveDTLS(t *testing.T) (*net.UDPAddr, *budget.Budget) {
	certificate := must.Get(selfsign.GenerateSelfSigned())(t)
	b := budget.New(dtlsReserve, slog.New(slog.DiscardHandler))
	config := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &certificate, nil }}
	l := must.Get(listenDTLS(netip.MustParseAddrPort("127.0.0.1:0"), config, b))(t)
	var work sync.WaitGroup
	work.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			work.Go(func() {
				_ = c.(dtlsConn).HandshakeContext(t.Context())
				<-t.Context().Done()
				_ = c.Close()
			})
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		work.Wait()
	})
	return l.Addr().(*net.UDPAddr), b
}

func dialUDP(t *testing.T, to *net.UDPAddr) *net.UDPConn {
	c := must.Get(net.DialUDP("udp", nil, to))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestDTLSPortSurvivesMalformedRecord(t *testing.T) {
	at, b := serveDTLS(t)
	must.Get(dialUDP(t, at).Write(dtlsrecord.BuildWithoutStart()))(t)
	must.WaitFor(t, "the record to be read", func() bool { return b.Stats().Bytes > budget.ConnCost+dtlsCost })

	socket := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))(t)
	client := must.Get(dtls.ClientWithOptions(socket, at, dtls.WithInsecureSkipVerify(true)))(t)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	must.Succeed(t, client.HandshakeContext(ctx))
}

func TestEmptyFragmentsAreChargedAtTheirCost(t *testing.T) {
	const clients, rounds, fragments = 20, 4, 100
	at, b := serveDTLS(t)
	var sockets []*net.UDPConn
	for range clients {
		sockets = append(sockets, dialUDP(t, at))
	}
	sendRound := func(n int) (heap, charged int) {
		for _, c := range sockets {
			before := b.Stats().Bytes
			must.Get(c.Write(dtlsrecord.BuildEmptyFragments(n)))(t)
			must.WaitFor(t, "the charge", func() bool { return b.Stats().Bytes >= before+fragments*dtlsmeter.FragmentCost })
		}
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc), b.Stats().Bytes
	}
	firstHeap, firstCharged := sendRound(0)
	for n := 1; n < rounds; n++ {
		heap, charged := sendRound(n)
		t.Logf("%d bytes for each fragment", (heap-firstHeap)/(clients*n*fragments))
		if heap-firstHeap > charged-firstCharged {
			t.Errorf("the heap has grown by %d bytes, and the charge by %d", heap-firstHeap, charged-firstCharged)
		}
	}
}

func FuzzIsHandshakeRecord(f *testing.F) {
	const contentTypeHandshake, headerSize = 22, 13 // RFC 6347 §4.1
	handshake := dtlsrecord.BuildWithoutStart()
	if !isHandshakeRecord(handshake) {
		f.Fatal("a handshake record is refused")
	}
	f.Add(handshake)
	f.Add(handshake[:headerSize-1])
	f.Add(append([]byte{23}, handshake[1:]...)) // application data
	f.Add(append([]byte{25}, handshake[1:]...)) // a connection ID (RFC 9146)
	f.Fuzz(func(t *testing.T, datagram []byte) {
		if isHandshakeRecord(datagram) && (len(datagram) < headerSize || datagram[0] != contentTypeHandshake) {
			t.Errorf("%x opens an association", datagram)
		}
	})
}
