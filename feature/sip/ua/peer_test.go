package ua

import (
	"bufio"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const testTimeout = 30 * time.Second

var allTransports = []Transport{UDP, TCP, TLS}

// await returns the next value of a channel.
func await[T any](t testing.TB, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(testTimeout):
		t.Fatalf("timed out waiting for a %T", *new(T))
		panic("unreachable")
	}
}

// testCertificate is self-signed, for 127.0.0.1 and carrier.test.
var testCertificate = sync.OnceValue(func() *tls.Certificate {
	key := must.GetOrPanic(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		DNSNames: []string{"carrier.test"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = "127.0.0.1"
	der := must.GetOrPanic(x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key))
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: must.GetOrPanic(x509.ParseCertificate(der))}
})

func testRoots() *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AddCert(testCertificate().Leaf)
	return roots
}

// testResolver knows only its own records and fails the test for any other domain than .test.
type testResolver struct {
	t   testing.TB
	srv map[string][]*net.SRV // by "_service._proto.name"
}

func (r testResolver) check(name string) error {
	if name = strings.TrimSuffix(name, "."); !strings.HasSuffix(name, ".test") {
		r.t.Errorf("the agent resolved %q", name)
	} else if name != "missing.test" {
		return nil
	}
	return errors.New("no such host")
}

func (r testResolver) LookupSRV(_ context.Context, service, proto, name string) (string, []*net.SRV, error) {
	return "", r.srv["_"+service+"._"+proto+"."+name], r.check(name)
}

func (r testResolver) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if err := r.check(host); err != nil {
		return nil, err
	}
	return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
}

func answerAll(Peer) bool { return true }

func trustAll(netip.Addr) bool { return true }

// startAgent listens on loopback with all transports.
func startAgent(t testing.TB, cfg Config) *Agent {
	t.Helper()
	cfg.Listen, cfg.TLSListen = cmp.Or(cfg.Listen, "127.0.0.1:0"), "127.0.0.1:0"
	cfg.Certificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return testCertificate(), nil }
	cfg.RootCAs = testRoots()
	if cfg.Resolver == nil {
		cfg.Resolver = testResolver{t: t}
	}
	a, err := Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

func uriOf(a *Agent, user string, transport Transport) string {
	return fmt.Sprintf("sip:%s@%s;transport=%s", user, a.Addr(transport), transport)
}

// testMedia reports each call of the Negotiator and refuses descriptions that contain "refuse".
type testMedia struct {
	SingleSession
	name   string
	events chan string
}

func newTestMedia(name string) *testMedia {
	return &testMedia{name: name, events: make(chan string, 256)}
}

func (m *testMedia) Offer() ([]byte, error) {
	m.events <- "offer"
	return []byte(m.name + " offer"), nil
}

func (m *testMedia) OfferAllCodecs() ([]byte, error) { return m.Offer() }

func (m *testMedia) Answer(offer []byte) ([]byte, error) {
	return []byte(m.name + " answer"), m.record("answer", offer)
}

func (m *testMedia) Accept(answer []byte) error { return m.record("accept", answer) }

func (m *testMedia) record(event string, sdp []byte) error {
	if strings.Contains(string(sdp), "refuse") {
		return errors.New("refused")
	}
	m.events <- event + ": " + strings.TrimSpace(string(sdp))
	return nil
}

func (m *testMedia) provide(Peer) (Negotiator, error) { return m, nil }

func (m *testMedia) expect(t testing.TB, events ...string) {
	t.Helper()
	for _, want := range events {
		if got := await(t, m.events); got != want {
			t.Fatalf("negotiator event %q, want %q", got, want)
		}
	}
}

// callee is an agent that answers every call.
type callee struct {
	*Agent
	media   *testMedia
	invites chan *Invite
	calls   chan *Call
}

func startCallee(t testing.TB, cfg Config) *callee {
	c := &callee{media: newTestMedia("callee"), invites: make(chan *Invite, 16), calls: make(chan *Call, 16)}
	cfg.Handler = func(inv *Invite) {
		c.invites <- inv
		if inv.Ring() != nil {
			return
		}
		if call, err := inv.Answer(c.media); err == nil {
			c.calls <- call
		}
	}
	c.Agent = startAgent(t, cfg)
	return c
}

// scriptedPeer sends and receives single messages, without transactions.
type scriptedPeer struct {
	t         testing.TB
	transport Transport
	conn      net.Conn
	reader    *bufio.Reader
	seen      map[string]bool

	callID, from, to string
	cseq             uint32
}

func connectPeer(t testing.TB, a *Agent, transport Transport) *scriptedPeer {
	t.Helper()
	var conn net.Conn
	var err error
	if transport == TLS {
		conn, err = tls.Dial("tcp", a.Addr(TLS).String(), &tls.Config{RootCAs: testRoots()})
	} else {
		conn, err = net.Dial(string(transport), a.Addr(transport).String())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &scriptedPeer{
		t: t, transport: transport, conn: conn, reader: bufio.NewReader(conn), seen: map[string]bool{},
		callID: newToken(), from: `"Alice" <sip:alice@phone.test>;tag=a1`, to: "<sip:1234@gateway.test>",
	}
}

func (p *scriptedPeer) uri() string { return "sip:alice@" + p.conn.LocalAddr().String() }

func (p *scriptedPeer) write(data []byte) {
	p.t.Helper()
	if _, err := p.conn.Write(data); err != nil {
		p.t.Fatal(err)
	}
}

// addLines adds "Name: value" lines to a message, replacing its headers of that name. The
// pseudo-headers "sdp" and "body" set the body.
func addLines(m *sipmsg.Message, lines []string) *sipmsg.Message {
	own := len(m.Fields)
next:
	for _, line := range lines {
		switch name, value, _ := strings.Cut(line, ": "); name {
		case "sdp":
			m.SetBody(sdpType, []byte(value))
		case "body":
			m.Body = []byte(value)
		default:
			for i := range own {
				if m.Fields[i].Name == name {
					m.Fields[i].Value = value
					continue next
				}
			}
			m.Add(name, value)
		}
	}
	return m
}

func (p *scriptedPeer) newRequest(method string, lines ...string) *sipmsg.Message {
	if method != "ACK" {
		p.cseq++
	}
	m := &sipmsg.Message{Method: method, Target: "sip:1234@gateway.test"}
	addLines(m, []string{
		"Via: SIP/2.0/" + strings.ToUpper(string(p.transport)) + " phone.test;rport;branch=" + branchCookie + newToken(),
		"From: " + p.from, "To: " + p.to, "Call-ID: " + p.callID, "CSeq: " + formatCSeq(p.cseq, method), "Contact: <" + p.uri() + ">",
	})
	return addLines(m, lines)
}

func (p *scriptedPeer) send(method string, lines ...string) *sipmsg.Message {
	p.t.Helper()
	m := p.newRequest(method, lines...)
	p.write(m.Marshal())
	return m
}

// read returns the next message, including retransmissions.
func (p *scriptedPeer) read() (*sipmsg.Message, error) {
	_ = p.conn.SetReadDeadline(time.Now().Add(testTimeout))
	if p.transport != UDP {
		return sipmsg.Read(p.reader)
	}
	buf := make([]byte, 1<<16)
	n, err := p.conn.Read(buf)
	if err != nil {
		return nil, err
	}
	return sipmsg.Parse(buf[:n])
}

// expect skips 100 and retransmissions, and wants the next message to have a status or method.
func (p *scriptedPeer) expect(want any) *sipmsg.Message {
	p.t.Helper()
	for {
		m, err := p.read()
		if m == nil {
			p.t.Fatalf("waiting for %v: %v", want, err)
		}
		text := string(m.Marshal())
		if m.Status == 100 || p.seen[text] {
			continue
		}
		p.seen[text] = true
		if want != m.Status && (m.Status != 0 || want != m.Method) {
			p.t.Fatalf("want %v, got:\n%s", want, text)
		}
		return m
	}
}

// expectRepeat wants a message that has arrived before to arrive again.
func (p *scriptedPeer) expectRepeat(m *sipmsg.Message) {
	p.t.Helper()
	delete(p.seen, string(m.Marshal()))
	var want any = m.Method
	if m.Status != 0 {
		want = m.Status
	}
	if got := p.expect(want); string(got.Marshal()) != string(m.Marshal()) {
		p.t.Fatalf("want a retransmission, got:\n%s", got.Marshal())
	}
}

func (p *scriptedPeer) expectClose() {
	p.t.Helper()
	m, err := p.read()
	if timeout, ok := errors.AsType[net.Error](err); m != nil || ok && timeout.Timeout() {
		p.t.Fatalf("the connection is still open: %v, %v", m, err)
	}
}

func (p *scriptedPeer) request(method string, status int, lines ...string) *sipmsg.Message {
	p.t.Helper()
	p.send(method, lines...)
	return p.expect(status)
}

// expectSilence proves that earlier messages got no response: the agent handles a peer's messages
// in order, and answers this one without a goroutine.
func (p *scriptedPeer) expectSilence() {
	p.t.Helper()
	p.request("PROBE", 501)
}

func (p *scriptedPeer) reply(req *sipmsg.Message, status int, lines ...string) *sipmsg.Message {
	p.t.Helper()
	res := sipmsg.NewResponse(req, addrPort(p.conn.RemoteAddr()), status, "b1")
	res.Add("Contact", "<"+p.uri()+">")
	p.write(addLines(res, lines).Marshal())
	return res
}

// call places a call and returns the 200 response.
func (p *scriptedPeer) call(lines ...string) *sipmsg.Message {
	p.t.Helper()
	p.request("INVITE", 180, append(lines, "sdp: phone offer")...)
	res := p.expect(200)
	p.to = res.Get("To")
	p.send("ACK")
	return res
}

func wantHeader(t testing.TB, m *sipmsg.Message, name, want string) {
	t.Helper()
	if got := strings.Join(m.Values(name), ", "); got != want {
		t.Errorf("%s = %q, want %q", name, got, want)
	}
}

func wantEnd(t testing.TB, c *Call, want End) {
	t.Helper()
	await(t, c.Done())
	if got := c.End(); got != want {
		t.Errorf("End() = %+v, want %+v", got, want)
	}
}

// inBackground runs f and delivers its result.
func inBackground(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

func wantStatus(t testing.TB, err error, want int) {
	t.Helper()
	if statusOf(err) != want || want == 0 && err != nil {
		t.Fatalf("error %v, want status %d", err, want)
	}
}

func hangUpInBackground(t testing.TB, c *Call) <-chan error {
	return inBackground(func() error {
		c.Hangup(t.Context(), 16, "")
		return nil
	})
}
