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
	"github.com/sotto-edge/sotto/internal/net/dtlsmeter"
)

const (
	// dtlsReserve is apart from the budget of the TCP ports, because a datagram's source can be forged.
	dtlsReserve = 16 << 20
	// dtlsCost is what pion/dtls holds beyond budget.ConnCost.
	dtlsCost = 16 << 10
)

// dtlsListener accepts DTLS associations that are in a budget. The listener of pion/dtls hides their
// datagrams, which must be counted.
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
	metered := &meteredDatagrams{Conn: datagrams, counted: budget.Find(datagrams)}
	metered.counted.Charge(dtlsCost)
	secure, err := dtls.ServerWithOptions(dtlsnet.PacketConnFromConn(metered), datagrams.RemoteAddr(), l.certificate)
	if err != nil {
		return nil, errors.Join(err, datagrams.Close())
	}
	return dtlsConn{secure, datagrams}, nil
}

// meteredDatagrams charges handshake fragments, whose memory does not follow from their size. Their
// limit outlasts the charge, which ends with an allocation.
type meteredDatagrams struct {
	net.Conn
	counted *budget.Conn
	meter   dtlsmeter.Meter
}

// Read implements net.Conn.
func (c *meteredDatagrams) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if overhead, ok := c.meter.Admit(b[:n]); ok || err != nil {
			if overhead > 0 {
				c.counted.Charge(overhead)
			}
			return n, err
		}
	}
}

type dtlsConn struct {
	*dtls.Conn
	datagrams net.Conn
}

// NetConn is for budget.Find.
func (c dtlsConn) NetConn() net.Conn { return c.datagrams }
