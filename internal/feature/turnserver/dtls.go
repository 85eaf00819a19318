package turnserver

import (
	"crypto/tls"
	"errors"
	"net"
	"net/netip"

	"github.com/pion/dtls/v3"
	dtlsnet "github.com/pion/dtls/v3/pkg/net"
	"github.com/pion/dtls/v3/pkg/protocol"
	"github.com/pion/dtls/v3/pkg/protocol/recordlayer"
	"github.com/pion/transport/v5/udp"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

const (
	// dtlsReserve is apart from the budget of the TCP ports, because a datagram's source can be forged.
	dtlsReserve = 16 << 20
	// dtlsCost is what pion/dtls holds beyond budget.ConnCost.
	dtlsCost = 16 << 10
)

// dtlsListener accepts DTLS associations that are in a budget. The listener of pion/dtls hides their
// datagrams, of which it would keep 2 MB for each handshake.
type dtlsListener struct {
	net.Listener
	certificate dtls.ServerOption
}

func listenDTLS(at netip.AddrPort, config *tls.Config, b *budget.Budget) (net.Listener, error) {
	l, err := (&udp.ListenConfig{AcceptFilter: isHandshakeRecord}).Listen("udp", net.UDPAddrFromAddrPort(at))
	if err != nil {
		return nil, err
	}
	return dtlsListener{b.Wrap(l), dtls.WithGetCertificate(func(*dtls.ClientHelloInfo) (*tls.Certificate, error) { return config.GetCertificate(nil) })}, nil
}

func isHandshakeRecord(datagram []byte) bool {
	var header recordlayer.Header
	return header.Unmarshal(datagram) == nil && header.ContentType == protocol.ContentTypeHandshake
}

// Accept implements net.Listener.
func (l dtlsListener) Accept() (net.Conn, error) {
	datagrams, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	budget.Find(datagrams).Charge(dtlsCost)
	secure, err := dtls.ServerWithOptions(dtlsnet.PacketConnFromConn(datagrams), datagrams.RemoteAddr(), l.certificate)
	if err != nil {
		return nil, errors.Join(err, datagrams.Close())
	}
	return dtlsConn{secure, datagrams}, nil
}

type dtlsConn struct {
	*dtls.Conn
	datagrams net.Conn
}

// NetConn is for budget.Find.
func (c dtlsConn) NetConn() net.Conn { return c.datagrams }
