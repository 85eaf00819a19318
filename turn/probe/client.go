package probe

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
)

// Methods and attributes of RFC 8656 §§17, 18.
const (
	methodAllocate         stun.Method = 0x003
	methodRefresh          stun.Method = 0x004
	methodData             stun.Method = 0x007
	methodCreatePermission stun.Method = 0x008
	methodChannelBind      stun.Method = 0x009

	attrChannelNumber      stun.AttrType = 0x000C
	attrLifetime           stun.AttrType = 0x000D
	attrPeerAddress        stun.AttrType = 0x0012
	attrRelayedAddress     stun.AttrType = 0x0016
	attrRequestedTransport stun.AttrType = 0x0019
)

const retransmitInterval = 500 * time.Millisecond

var errNotTURN = errors.New("the response is not TURN: another service has this port, or the port expects TLS")

// client holds one allocation. Unlike pion/turn's client, it reports the result of each request.
type client struct {
	cfg    *Config
	conn   net.Conn
	stream *bufio.Reader // nil for datagrams

	realm, nonce    []byte
	relayed, mapped netip.AddrPort
	channels        uint16 // bound so far
}

// dialRelay connects and completes the handshake, if the transport has one.
func dialRelay(cfg *Config, t Target, server netip.AddrPort) (*client, error) {
	ctx, cancel := context.WithTimeout(context.Background(), cfg.Timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, t.getNetwork(), server.String())
	if err != nil {
		return nil, err
	}
	c := &client{cfg: cfg, conn: conn}
	switch t.Transport {
	case TLS:
		secure := tls.Client(conn, &tls.Config{ServerName: t.Host, RootCAs: cfg.Roots})
		if c.conn, err = secure, secure.HandshakeContext(ctx); isTimeout(err) {
			err = errNoHandshake
		}
	case DTLS:
		var secure *dtls.Conn
		secure, err = dtls.ClientWithOptions(connectedSocket{conn.(*net.UDPConn)}, conn.RemoteAddr(),
			dtls.WithServerName(t.Host), dtls.WithRootCAs(cfg.Roots))
		if err == nil {
			c.conn, err = secure, secure.HandshakeContext(ctx)
		}
	}
	if err != nil {
		_ = c.conn.Close()
		return nil, err
	}
	if t.getNetwork() == "tcp" {
		c.stream = bufio.NewReaderSize(c.conn, maxFrame)
	}
	return c, nil
}

// connectedSocket lets DTLS use a connected socket, which reports ICMP errors.
type connectedSocket struct{ *net.UDPConn }

// WriteTo implements net.PacketConn.
func (s connectedSocket) WriteTo(b []byte, _ net.Addr) (int, error) { return s.Write(b) }

// allocate requests no address family, like a browser.
func (c *client) allocate() error {
	m, err := c.sendRequest(methodAllocate, func(b *stun.Builder) { b.Attr(attrRequestedTransport, []byte{17, 0, 0, 0}) })
	if err != nil {
		return err
	}
	if c.relayed, c.mapped = getAddress(m, attrRelayedAddress), getAddress(m, stun.AttrXORMappedAddress); !c.relayed.IsValid() || !c.mapped.IsValid() {
		return errors.New("the Allocate response lacks the relayed or the mapped address")
	}
	return nil
}

// bindChannel returns the ChannelData message that carries a payload to or from the peer.
func (c *client) bindChannel(peer netip.AddrPort, payload []byte) ([]byte, error) {
	number := binary.BigEndian.AppendUint16(nil, 0x4000+c.channels)
	c.channels++
	_, err := c.sendRequest(methodChannelBind, func(b *stun.Builder) {
		b.Attr(attrChannelNumber, []byte{number[0], number[1], 0, 0})
		b.XORAddress(attrPeerAddress, peer)
	})
	return append(binary.BigEndian.AppendUint16(number, uint16(len(payload))), payload...), err
}

// close deletes the allocation, so that repeated tests do not use up a quota.
func (c *client) close() {
	if c.relayed.IsValid() {
		_, _ = c.sendRequest(methodRefresh, func(b *stun.Builder) { b.Attr(attrLifetime, make([]byte, 4)) })
	}
	_ = c.conn.Close()
}

// sendRequest answers one challenge (RFC 8489 §9.2.5), and returns the success response.
func (c *client) sendRequest(method stun.Method, addAttributes func(*stun.Builder)) (*stun.Message, error) {
	for challenged := false; ; challenged = true {
		var tx stun.TxID
		_, _ = rand.Read(tx[:]) // never fails
		b := stun.Append(nil, stun.NewType(method, stun.ClassRequest), tx)
		addAttributes(&b)
		request, sent, m := c.signRequest(&b), false, new(stun.Message)
		err := c.exchange(func() (err error) {
			if !sent || c.stream == nil {
				_, err = c.conn.Write(request)
			}
			sent = true
			return err
		}, func(frame []byte) bool { return m.Parse(frame) == nil && m.Tx == tx })
		if err != nil || m.Type.Class() == stun.ClassSuccess {
			return m, err
		}
		code, ok := m.ErrorCode()
		if !ok {
			return nil, errNotTURN
		}
		if challenged || code != 401 && code != 438 {
			return nil, responseError(code)
		}
		c.realm, _ = m.Attr(stun.AttrRealm)
		c.nonce, _ = m.Attr(stun.AttrNonce)
	}
}

func (c *client) signRequest(b *stun.Builder) []byte {
	if c.nonce == nil {
		return b.End(nil, false)
	}
	b.Username(c.cfg.Username)
	b.Attr(stun.AttrRealm, c.realm)
	b.Attr(stun.AttrNonce, c.nonce)
	return auth.NewKey(c.cfg.Username, string(c.realm), c.cfg.Password, auth.MD5).Seal(b.End(nil, false), auth.SHA1Integrity)
}

// exchange calls send at intervals until the client receives a frame that matches, or the timeout passes.
func (c *client) exchange(send func() error, match func(frame []byte) bool) error {
	for deadline := time.Now().Add(c.cfg.Timeout); ; {
		err := send()
		_ = c.conn.SetReadDeadline(time.Now().Add(retransmitInterval))
		for err == nil {
			var frame []byte
			if frame, err = c.readFrame(); err == nil && match(frame) {
				return nil
			}
		}
		if !isTimeout(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// maxFrame is larger than any frame that a test expects.
const maxFrame = 4096

// readFrame returns the next STUN or ChannelData message. A timeout leaves a stream intact.
func (c *client) readFrame() ([]byte, error) {
	frame := make([]byte, maxFrame)
	if c.stream == nil {
		n, err := c.conn.Read(frame)
		return frame[:n], err
	}
	header, err := c.stream.Peek(4)
	if err != nil {
		return nil, err
	}
	length := 20 + int(binary.BigEndian.Uint16(header[2:]))
	if header[0] == 0x40 { // RFC 8656 §12.5
		length = (length - 16 + 3) &^ 3
	}
	if length > maxFrame || header[0] > 1 && header[0] != 0x40 {
		return nil, errNotTURN
	}
	if _, err := c.stream.Peek(length); err != nil {
		return nil, err
	}
	_, err = io.ReadFull(c.stream, frame[:length])
	return frame[:length], err
}

func getAddress(m *stun.Message, t stun.AttrType) netip.AddrPort {
	value, _ := m.Attr(t)
	address, _ := m.ParseXORAddress(value)
	return address
}
