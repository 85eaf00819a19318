// Package turntest tests the TURN server through the sotto binary, on hosts and networks made of
// network namespaces. Its [Client] sends single requests, so that tests see every error code.
package turntest

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/pion/stun/v4"
)

// Secret is the shared secret from which clients derive their credentials.
const Secret = "a-secret-for-this-case-only"

// Timeout is how long a test waits for something that must happen.
const Timeout = 30 * time.Second

// The values of REQUESTED-TRANSPORT.
var (
	UDP = stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{17, 0, 0, 0}}
	TCP = stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{6, 0, 0, 0}}
)

// Password returns the password of a time-limited username.
func Password(username string) string {
	mac := hmac.New(sha1.New, []byte(Secret))
	mac.Write([]byte(username))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// Username returns a time-limited username.
func Username(user string) string {
	return fmt.Sprintf("%d:%s", time.Now().Add(time.Hour).Unix(), user)
}

// Client is a TURN client that never retransmits.
type Client struct {
	Username string
	Password string         // empty: derived from Secret
	Relayed  netip.AddrPort // set by Allocate

	t      testing.TB
	conn   net.Conn
	stream *bufio.Reader // nil over UDP
	realm  stun.Realm
	nonce  stun.Nonce
}

// NewClient returns a client on a connection, which is closed with the test.
func NewClient(t testing.TB, conn net.Conn, user string) *Client {
	t.Cleanup(func() { _ = conn.Close() })
	c := &Client{Username: Username(user), t: t, conn: conn}
	if _, udp := conn.(*net.UDPConn); !udp {
		c.stream = bufio.NewReader(conn)
	}
	return c
}

// Conn returns the client's connection.
func (c *Client) Conn() net.Conn { return c.conn }

// Read reads the bytes of a data connection after ConnectionBind.
func (c *Client) Read(b []byte) (int, error) { return c.stream.Read(b) }

func (c *Client) readFrame() ([]byte, error) {
	_ = c.conn.SetReadDeadline(time.Now().Add(Timeout))
	if c.stream == nil {
		b := make([]byte, 65536)
		n, err := c.conn.Read(b)
		return b[:n], err
	}
	header, err := c.stream.Peek(4)
	if err != nil {
		return nil, err
	}
	length := 20 + int(binary.BigEndian.Uint16(header[2:]))
	if header[0]&0x40 != 0 {
		length = (length - 16 + 3) &^ 3
	}
	frame := make([]byte, length)
	_, err = io.ReadFull(c.stream, frame)
	return frame, err
}

// ReadMessage returns the next frame, which must be a STUN message.
func (c *Client) ReadMessage() (*stun.Message, error) {
	frame, err := c.readFrame()
	if err != nil {
		return nil, err
	}
	m := &stun.Message{Raw: frame}
	return m, m.Decode()
}

// Try sends a request, again with credentials if it is challenged, and returns the response with its
// error code, which is 0 for success.
func (c *Client) Try(method stun.Method, attributes ...stun.Setter) (*stun.Message, int, error) {
	setters := slices.Concat([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, attributes)
	if c.nonce != nil {
		key := stun.NewLongTermIntegrity(c.Username, c.realm.String(), cmp.Or(c.Password, Password(c.Username)))
		setters = append(setters, stun.NewUsername(c.Username), c.realm, c.nonce, key)
	}
	request := stun.MustBuild(setters...)
	if _, err := c.conn.Write(request.Raw); err != nil {
		return nil, 0, err
	}
	response, err := c.ReadMessage()
	for err == nil && response.TransactionID != request.TransactionID {
		response, err = c.ReadMessage()
	}
	if err != nil {
		return nil, 0, err
	}
	var failure stun.ErrorCodeAttribute
	_ = failure.GetFrom(response) // absent on success
	if failure.Code == stun.CodeUnauthorized && c.nonce == nil && response.Parse(&c.realm, &c.nonce) == nil {
		return c.Try(method, attributes...)
	}
	return response, int(failure.Code), nil
}

// Expect sends a request and fails the test unless the response has the error code.
func (c *Client) Expect(want int, method stun.Method, attributes ...stun.Setter) *stun.Message {
	c.t.Helper()
	response, code, err := c.Try(method, attributes...)
	if err != nil || code != want {
		c.t.Fatalf("%s %v: code %d, error %v; want code %d", method, attributes, code, err, want)
	}
	return response
}

// Allocate creates an allocation and returns the client.
func (c *Client) Allocate(attributes ...stun.Setter) *Client {
	c.t.Helper()
	c.Relayed = XORAddress(c.Expect(0, stun.MethodAllocate, attributes...), stun.AttrXORRelayedAddress)
	return c
}

// XORAddress returns an address attribute, or the zero value if it is absent.
func XORAddress(m *stun.Message, t stun.AttrType) netip.AddrPort {
	var a stun.XORMappedAddress
	_ = a.GetFromAs(m, t)
	addr, _ := netip.AddrFromSlice(a.IP)
	return netip.AddrPortFrom(addr.Unmap(), uint16(a.Port))
}

// Peer is an XOR-PEER-ADDRESS attribute.
type Peer netip.AddrPort

// AddTo implements stun.Setter.
func (p Peer) AddTo(m *stun.Message) error {
	a := netip.AddrPort(p)
	return stun.XORMappedAddress{IP: a.Addr().AsSlice(), Port: int(a.Port())}.AddToAs(m, stun.AttrXORPeerAddress)
}

// String formats the address.
func (p Peer) String() string { return netip.AddrPort(p).String() }

// Channel returns a CHANNEL-NUMBER attribute.
func Channel(number uint16) stun.Setter {
	return stun.RawAttribute{Type: stun.AttrChannelNumber, Value: []byte{byte(number >> 8), byte(number), 0, 0}}
}

// Send sends a Send indication.
func (c *Client) Send(to netip.AddrPort, payload string) {
	c.t.Helper()
	data := stun.RawAttribute{Type: stun.AttrData, Value: []byte(payload)}
	c.write(stun.MustBuild(stun.TransactionID, stun.NewType(stun.MethodSend, stun.ClassIndication), Peer(to), data).Raw)
}

// SendOnChannel sends ChannelData.
func (c *Client) SendOnChannel(number uint16, payload string) {
	c.t.Helper()
	c.write(c.channelData(number, payload))
}

func (c *Client) channelData(number uint16, payload string) []byte {
	frame := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, number), uint16(len(payload)))
	frame = append(frame, payload...)
	for c.stream != nil && len(frame)%4 != 0 {
		frame = append(frame, 0)
	}
	return frame
}

func (c *Client) write(frame []byte) {
	c.t.Helper()
	if _, err := c.conn.Write(frame); err != nil {
		c.t.Fatal(err)
	}
}

// ExpectData fails the test unless the next frame is a Data indication with the peer and payload.
func (c *Client) ExpectData(from netip.AddrPort, payload string) {
	c.t.Helper()
	m, err := c.ReadMessage()
	if err != nil {
		c.t.Fatalf("waiting for %q: %v", payload, err)
	}
	data, _ := m.Get(stun.AttrData)
	if peer := XORAddress(m, stun.AttrXORPeerAddress); peer != from || string(data) != payload {
		c.t.Fatalf("got %q from %s, want %q from %s", data, peer, payload, from)
	}
}

// ExpectOnChannel fails the test unless the next frame is ChannelData with the number and payload.
func (c *Client) ExpectOnChannel(number uint16, payload string) {
	c.t.Helper()
	if frame, err := c.readFrame(); err != nil || !bytes.Equal(frame, c.channelData(number, payload)) {
		c.t.Fatalf("got %q, error %v; want %q on channel %#x", frame, err, payload, number)
	}
}

// Exchange checks that two clients reach each other's relayed addresses, first with indications and
// then on channels.
func Exchange(a, b *Client) {
	a.t.Helper()
	pairs := [][2]*Client{{a, b}, {b, a}}
	for _, p := range pairs {
		p[0].Expect(0, stun.MethodCreatePermission, Peer(p[1].Relayed))
	}
	for _, p := range pairs {
		p[0].Send(p[1].Relayed, "indication")
		p[1].ExpectData(p[0].Relayed, "indication")
	}
	for i, p := range pairs {
		p[0].Expect(0, stun.MethodChannelBind, Channel(0x4000+uint16(i)), Peer(p[1].Relayed))
	}
	for round := range 20 {
		for i, p := range pairs {
			payload := string(bytes.Repeat([]byte{byte('a' + round)}, 1+63*round))
			p[0].SendOnChannel(0x4000+uint16(i), payload)
			p[1].ExpectOnChannel(0x4001-uint16(i), payload)
		}
	}
}
