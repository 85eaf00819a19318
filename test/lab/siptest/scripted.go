//go:build linux

package siptest

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Script is one dialog whose requests a test writes itself, for what softphones do not send. It
// receives PCMU and sends no RTP. Over UDP, it sends from another port than Via and Contact name.
type Script struct {
	// From is the user part of the From header.
	From string
	// FromHost is its host. The default is that of the gateway.
	FromHost string

	uri, callID, to string
	sequence        int
	transport       string
	conn            net.Conn
	reader          *bufio.Reader
	rtp             net.PacketConn

	mu    sync.Mutex
	heard []int16
}

// Message is a SIP request or response.
type Message struct {
	StartLine string
	Status    int // 0 for a request
	Header    textproto.MIMEHeader
	Body      string
}

// NewScript prepares a dialog with a user at the gateway, over "udp", "tcp" or "tls".
func (a *Appliance) NewScript(t testing.TB, user, transport string) *Script {
	t.Helper()
	s := &Script{From: "+14155550199", FromHost: "127.0.0.1", uri: "sip:" + user + "@" + a.SIP, callID: rand.Text()}
	s.to = "<" + s.uri + ">"
	s.Connect(t, a, transport)
	var err error
	s.rtp, err = net.ListenPacket("udp", "127.0.0.1:0")
	must.Succeed(t, err)
	var receiving sync.WaitGroup
	receiving.Go(s.receiveAudio)
	t.Cleanup(func() {
		s.rtp.Close()
		receiving.Wait()
	})
	return s
}

// Connect sends the following requests over a new connection, and leaves the previous one open.
func (s *Script) Connect(t testing.TB, a *Appliance, transport string) {
	t.Helper()
	var conn net.Conn
	var err error
	switch transport {
	case "tls":
		conn, err = tls.Dial("tcp", a.SIPTLS, appliancelab.InsecureTLS())
	case "udp":
		conn = dialAsymmetric(t, a.SIP)
	default:
		conn, err = net.Dial(transport, a.SIP)
	}
	must.Succeed(t, err)
	t.Cleanup(func() { conn.Close() })
	s.transport, s.conn, s.reader = transport, conn, bufio.NewReaderSize(conn, 64<<10)
}

// SDP returns a session description with PCMU and a direction such as "sendrecv".
func (s *Script) SDP(direction string) string {
	return fmt.Sprintf("v=0\r\no=- 1 %d IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio %d RTP/AVP 0\r\na=%s\r\n",
		s.sequence+1, s.rtp.LocalAddr().(*net.UDPAddr).Port, direction)
}

// Request sends a request and returns its final response. Headers are whole lines.
func (s *Script) Request(t testing.TB, method, body string, headers ...string) Message {
	t.Helper()
	s.sequence++
	branch := rand.Text()
	s.send(t, method, branch, s.to, body, headers)
	for {
		m := s.Read(t)
		if m.Status < 200 || m.Header.Get("CSeq") != fmt.Sprintf("%d %s", s.sequence, method) {
			continue
		}
		switch {
		case method == "INVITE" && m.Status == 200:
			s.to = m.Header.Get("To")
			s.uri = regexp.MustCompile(`sips?:[^>]+`).FindString(m.Header.Get("Contact"))
		case method == "INVITE":
			s.send(t, "ACK", branch, m.Header.Get("To"), "", nil)
		}
		return m
	}
}

// Expect is Request with a check of the status.
func (s *Script) Expect(t testing.TB, status int, method, body string, headers ...string) Message {
	t.Helper()
	m := s.Request(t, method, body, headers...)
	if m.Status != status {
		t.Fatalf("%s: got %q with Reason %q, want %d", method, m.StartLine, m.Header.Get("Reason"), status)
	}
	return m
}

// Ack acknowledges the 200 response to the last INVITE.
func (s *Script) Ack(t testing.TB, body string) {
	t.Helper()
	s.send(t, "ACK", rand.Text(), s.to, body, nil)
}

// Press sends keys by INFO.
func (s *Script) Press(t testing.TB, keys string) {
	t.Helper()
	for _, key := range keys {
		s.Expect(t, 200, "INFO", fmt.Sprintf("Signal=%c\r\nDuration=100\r\n", key), "Content-Type: application/dtmf-relay")
	}
}

// AwaitRequest waits for a request from the gateway and responds with 200.
func (s *Script) AwaitRequest(t testing.TB, method string) Message {
	t.Helper()
	for {
		if m := s.Read(t); strings.HasPrefix(m.StartLine, method+" ") {
			response := "SIP/2.0 200 OK\r\n"
			for _, name := range []string{"Via", "From", "To", "Call-ID", "CSeq"} {
				response += name + ": " + m.Header.Get(name) + "\r\n"
			}
			_, err := io.WriteString(s.conn, response+"Content-Length: 0\r\n\r\n")
			must.Succeed(t, err)
			return m
		}
	}
}

// Read returns the next message.
func (s *Script) Read(t testing.TB) (m Message) {
	t.Helper()
	must.Succeed(t, s.conn.SetReadDeadline(time.Now().Add(Timeout)))
	r := textproto.NewReader(s.reader)
	var err error
	for m.StartLine == "" {
		m.StartLine, err = r.ReadLine()
		must.Succeed(t, err)
	}
	m.Header, err = r.ReadMIMEHeader()
	must.Succeed(t, err)
	if rest, ok := strings.CutPrefix(m.StartLine, "SIP/2.0 "); ok {
		m.Status, _ = strconv.Atoi(rest[:3])
	}
	size, _ := strconv.Atoi(m.Header.Get("Content-Length"))
	body := make([]byte, size)
	_, err = io.ReadFull(s.reader, body)
	must.Succeed(t, err)
	m.Body = string(body)
	return m
}

// Heard returns the audio received.
func (s *Script) Heard() Recording {
	return func() prompt.Audio {
		s.mu.Lock()
		defer s.mu.Unlock()
		return prompt.Audio{Rate: 8000, Samples: slices.Clip(s.heard)}
	}
}

func (s *Script) send(t testing.TB, method, branch, to, body string, headers []string) {
	t.Helper()
	if strings.HasPrefix(body, "v=0") {
		headers = append(headers, "Content-Type: application/sdp")
	}
	local := s.conn.LocalAddr()
	lines := append([]string{
		method + " " + s.uri + " SIP/2.0",
		fmt.Sprintf("Via: SIP/2.0/%s %s;rport;branch=z9hG4bK%s", strings.ToUpper(s.transport), local, branch),
		"Max-Forwards: 70", "From: <sip:" + s.From + "@" + s.FromHost + ">;tag=script", "To: " + to, "Call-ID: " + s.callID,
		fmt.Sprintf("CSeq: %d %s", s.sequence, method), fmt.Sprintf("Contact: <sip:script@%s;transport=%s>", local, s.transport),
		fmt.Sprintf("Content-Length: %d", len(body)),
	}, headers...)
	_, err := io.WriteString(s.conn, strings.Join(lines, "\r\n")+"\r\n\r\n"+body)
	must.Succeed(t, err)
}

func (s *Script) receiveAudio() {
	const headerBytes = 12
	packet := make([]byte, 1500)
	for {
		size, _, err := s.rtp.ReadFrom(packet)
		if err != nil {
			return
		}
		if size <= headerBytes || packet[1]&0x7f != 0 {
			continue
		}
		s.mu.Lock()
		for _, code := range packet[headerBytes:size] {
			s.heard = append(s.heard, codec.DecodePCMU(code))
		}
		s.mu.Unlock()
	}
}
