package floodtest

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	messaging "github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// stage is a point of a protocol at which a client stops. It reads nothing from then on.
type stage struct {
	name, network, address string
	// enough connections would exceed the cap, or the server's budget, if nothing closed them.
	enough int
	stall  func(net.Conn) error
}

func send(parts ...[]byte) func(net.Conn) error {
	return func(c net.Conn) error {
		for _, part := range parts {
			if _, err := c.Write(part); err != nil {
				return err
			}
		}
		return nil
	}
}

func sendText(format string, args ...any) func(net.Conn) error {
	return send(fmt.Appendf(nil, format, args...))
}

func overTLS(protocol string, stall func(net.Conn) error) func(net.Conn) error {
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: strings.Fields(protocol), CurvePreferences: []tls.CurveID{tls.X25519}}
	return func(c net.Conn) error { return stall(tls.Client(c, config)) }
}

// sendHello sends the first bytes of a ClientHello that announces 65 000.
func sendHello(size int) func(net.Conn) error {
	var records []byte
	for part := range slices.Chunk(append([]byte{1, 0, 0xfd, 0xe8}, make([]byte, size)...), 16<<10) {
		records = append(binary.BigEndian.AppendUint16(append(records, 22, 3, 1), uint16(len(part))), part...)
	}
	return send(records)
}

// deafConn ends a TLS handshake after the ClientHello.
type deafConn struct{ net.Conn }

func (deafConn) Read([]byte) (int, error) { return 0, net.ErrClosed }

func listHandshakeStages(name, address string) []stage {
	return []stage{
		{name + " silent", "tcp", address, 4500, send()},
		{name + " long ClientHello", "tcp", address, 6000, sendHello(64_000)},
		{name + " partial ClientHello", "tcp", address, 3000, sendHello(30_000)},
		{name + " no Finished", "tcp", address, 4000, func(c net.Conn) error {
			_ = tls.Client(deafConn{c}, &tls.Config{InsecureSkipVerify: true}).Handshake() // it cannot succeed
			return nil
		}},
	}
}

// openStreams sends requests without a body on 250 HTTP/2 streams, in a window of zero.
func openStreams(method, path string, more ...[2]string) func(net.Conn) error {
	out := bytes.NewBufferString(http2.ClientPreface)
	framer := http2.NewFramer(out, nil)
	_ = framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize}) // a bytes.Buffer takes everything
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for i := range uint32(250) {
		block.Reset()
		for _, field := range append([][2]string{
			{":method", method},
			{":scheme", "https"},
			{":authority", "localhost"},
			{":path", path},
			{"content-type", "application/json"},
			{"x-padding", strings.Repeat("x", 3000)},
		}, more...) {
			_ = encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
		}
		_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 2*i + 1, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: method == "GET"})
	}
	return overTLS("h2", send(out.Bytes()))
}

// sendPings sends more HTTP/2 pings than the socket has room to answer.
func sendPings() func(net.Conn) error {
	out := bytes.NewBufferString(http2.ClientPreface)
	framer := http2.NewFramer(out, nil)
	_ = framer.WriteSettings()
	for range 12_000 {
		_ = framer.WritePing(false, [8]byte{})
	}
	return overTLS("h2", send(out.Bytes()))
}

// sendFrame opens a WebSocket, and sends all but the last byte of a frame.
func sendFrame(path, subprotocol string, size int) func(net.Conn) error {
	request := fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: %s\r\n\r\n", path, subprotocol)
	frame := append(binary.BigEndian.AppendUint64([]byte{0x82, 0x80 | 127}, uint64(size)), make([]byte, 4+size-1)...)
	return overTLS("http/1.1", send(request, frame))
}

// viaProxy is the network of a stage whose connections come from the trusted proxy.
const viaProxy = "proxy"

// proxyConn is a connection that the trusted proxy has opened for a client.
type proxyConn struct {
	net.Conn
	client netip.Addr
}

// forward sends a request as a proxy without buffers does.
func forward(request, fields string) func(net.Conn) error {
	return func(c net.Conn) error {
		return overTLS("http/1.1", sendText("%s HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: %s\r\n%s\r\n", request, c.(proxyConn).client, fields))(c)
	}
}

func listHTTPStages(name, address, path string) []stage {
	return []stage{
		{name + " partial header", "tcp", address, 2500, overTLS("http/1.1", sendText("GET / HTTP/1.1\r\nX-Padding: %s", strings.Repeat("x", 15_000)))},
		{name + " no body", "tcp", address, 2500, overTLS("http/1.1",
			sendText("POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n", path))},
		{name + " streams without a body", "tcp", address, 300, openStreams("POST", path)},
	}
}

// binding is a STUN Binding request.
var binding = append([]byte{0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42}, make([]byte, 12)...)

func listTURNStages(name, address string, wrap func(func(net.Conn) error) func(net.Conn) error) []stage {
	partial := append(append([]byte{0, 3, 4, 0}, binding[4:]...), make([]byte, 1000)...)
	return []stage{
		{name + " partial message", "tcp", address, 4000, wrap(send(partial))},
		{name + " unread responses", "tcp", address, 2000, wrap(send(bytes.Repeat(binding, 1500)))},
	}
}

func plainly(stall func(net.Conn) error) func(net.Conn) error { return stall }

func securely(stall func(net.Conn) error) func(net.Conn) error { return overTLS("", stall) }

// sendFragments sends fragments of 1000 bytes of a DTLS ClientHello, whose first one never arrives.
func sendFragments(count int) func(net.Conn) error {
	var datagrams [][]byte
	for i := range count {
		offset := 1000 * (i + 1)
		record := []byte{22, 0xfe, 0xfd, 0, 0, 0, 0, 0, 0, byte(i >> 8), byte(i), 0x03, 0xf4}
		fragment := []byte{1, 0x1e, 0, 0, 0, 0, byte(offset >> 16), byte(offset >> 8), byte(offset), 0, 0x03, 0xe8}
		datagrams = append(datagrams, slices.Concat(record, fragment, make([]byte, 1000)))
	}
	return send(datagrams...)
}

func listRelayStages(a addresses) []stage {
	return slices.Concat(
		listHandshakeStages("turns", a.turnTLS),
		listTURNStages("turn", a.turn, plainly),
		listTURNStages("turns", a.turnTLS, securely),
		[]stage{
			{"dtls one fragment", "udp", a.turnTLS, 5000, sendFragments(1)},
			{"dtls many fragments", "udp", a.turnTLS, 1000, sendFragments(100)},
			{"admin partial ClientHello", "tcp", a.admin, 1000, sendHello(30_000)},
			{"admin streams without a body", "tcp", a.admin, 300, openStreams("POST", "/admin/v1/conferences")},
		},
	)
}

// listMeetingStages takes the path of a large file.
func listMeetingStages(a addresses, file string) []stage {
	get := "GET " + file + " HTTP/1.1\r\nHost: localhost\r\n"
	return slices.Concat(
		listHandshakeStages("https", a.https),
		listHTTPStages("https", a.https, "/api/v1/codes"),
		listTURNStages("shared turn", a.https, plainly),
		[]stage{
			{"https unread responses", "tcp", a.https, 1000, overTLS("http/1.1", sendText("%s", strings.Repeat(get+"\r\n", 20)))},
			{"https unread last response", "tcp", a.https, 2000, overTLS("http/1.1", sendText("%sRange: bytes=0-50000\r\nConnection: close\r\n\r\n", get))},
			{"https streams without a window", "tcp", a.https, 80, openStreams("GET", file)},
			{"https short responses without a window", "tcp", a.https, 400, openStreams("GET", "/healthz")},
			{"https malformed streams without a window", "tcp", a.https, 400, openStreams("GET", "/", [2]string{"te", "x"})},
			{"proxy no body", viaProxy, a.https, 2500, forward("POST /api/v1/codes", "Content-Type: application/json\r\nContent-Length: 100\r\n")},
			{"proxy unread response", viaProxy, a.https, 3000, forward("GET "+file, "")},
			{"https unread pongs", "tcp", a.https, 600, sendPings()},
			{"signaling oversized frame", "tcp", a.https, 2000, sendFrame("/ws", wire.Subprotocol, 262_000)},
			{"ice partial frame", "tcp", a.https, 4500, send(append([]byte{7, 0}, binding...))},
			{"http partial header", "tcp", a.http, 2500, sendText("GET / HTTP/1.1\r\nX-Padding: %s", strings.Repeat("x", 15_000))},
		},
	)
}

func listServiceStages(a addresses, domain string) []stage {
	rtmpHandshake := append([]byte{3}, make([]byte, 2*1536)...)
	// A chunk size of 10 MB, and the start of a video message of that size.
	rtmpFrame := []byte{2, 0, 0, 0, 0, 0, 4, 1, 0, 0, 0, 0, 0, 0x98, 0x96, 0x80, 6, 0, 0, 0, 0x98, 0x96, 0x80, 9, 1, 0, 0, 0}
	sip := "INVITE sip:a@localhost SIP/2.0\r\nSubject: " + strings.Repeat("x", 15_000)
	return slices.Concat(
		listHandshakeStages("sips", a.sipTLS),
		listHandshakeStages("identity", a.identity)[1:3],
		listHTTPStages("identity", a.identity, "/oauth/token"),
		listHTTPStages("webhooks", a.webhooks, "/")[:2],
		[]stage{
			{"messaging partial frame", "tcp", a.https, 1500, sendFrame(messaging.SocketPath, messaging.Subprotocol, messaging.MaxCommandBytes)},
			{"kms relay partial frame", "tcp", a.https, 3000, sendFrame("/kms/"+domain, relay.Subprotocol("kms"), 200_000)},
			{"identity relay partial frame", "tcp", a.https, 3000, sendFrame("/identity/"+domain, relay.Subprotocol("identity"), 200_000)},
			{"sip partial message", "tcp", a.sip, 2500, sendText("%s", sip)},
			{"sips partial message", "tcp", a.sipTLS, 2500, securely(sendText("%s", sip))},
			{"rtmp silent", "tcp", a.rtmp, 1500, send()},
			{"rtmp partial frame", "tcp", a.rtmp, 500, send(rtmpHandshake, rtmpFrame)},
			{"smtp silent", "tcp", a.smtp, 1500, send()},
			{"smtp partial line", "tcp", a.smtp, 1500, sendText("EHLO a\r\nMAIL FROM:<>\r\nRCPT TO:<a@b>\r\nNOOP %s", strings.Repeat("x", 250_000))},
		},
	)
}
