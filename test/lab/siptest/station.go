//go:build linux

package siptest

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Station is a scripted phone or carrier on UDP with any number of calls, each with a Line that sends
// its tone. It sends from another port than it names, and accepts requests within its dialogs by itself.
type Station struct {
	// Address is the host:port of its listener.
	Address string
	// Gateway is the host:port to which it sends new requests.
	Gateway        string
	User, Password string
	Tone           int
	// InBand omits telephone-event.
	InBand bool

	t     testing.TB
	out   *net.UDPConn
	enter func(func()) // opens sockets in the station's network namespace

	mu       sync.Mutex
	calls    map[string]*StationCall
	incoming []*StationCall
	seen     map[string]bool
}

// StationCall is a dialog of a Station.
type StationCall struct {
	*Line
	// Invite is the request of an incoming call.
	Invite *sipmsg.Message

	station *Station

	// Guarded by the station's lock.
	peer                     netip.AddrPort
	callID, local, remote    string
	uri, branch, description string
	sequence                 int
	inbox                    []*sipmsg.Message
}

// NewStation listens on a loopback address until the test ends.
func NewStation(t testing.TB, host string, tone int) *Station {
	t.Helper()
	return NewStationIn(t, new(lab.Machine), host, tone)
}

// NewStationIn is NewStation on the loopback interface of a network namespace.
func NewStationIn(t testing.TB, ns lab.Namespace, host string, tone int) *Station {
	t.Helper()
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	listen := func() *net.UDPConn {
		var conn *net.UDPConn
		var err error
		ns.Do(func() { conn, err = net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(host)}) })
		must.Succeed(t, err)
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	in := listen()
	s := &Station{Address: in.LocalAddr().String(), Tone: tone, t: t, enter: ns.Do, out: listen(), calls: map[string]*StationCall{}, seen: map[string]bool{}}
	reading.Go(func() { s.receiveMessages(in) })
	reading.Go(func() { s.receiveMessages(s.out) })
	return s
}

// Register registers User.
func (s *Station) Register() {
	s.t.Helper()
	c := s.newCall(s.User)
	c.sendAuthorized("REGISTER", "", nil)
	c.Await("SIP/2.0 200")
}

// Dial sends an INVITE, with credentials if the station has a password. Headers are whole lines.
func (s *Station) Dial(target string, headers ...string) *StationCall {
	s.t.Helper()
	c := s.newCall(target)
	c.sendAuthorized("INVITE", c.openLine(), headers)
	return c
}

// AwaitCall returns the next incoming call, which has no response yet.
func (s *Station) AwaitCall() (c *StationCall) {
	s.t.Helper()
	must.WaitFor(s.t, "a call to "+s.User, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(s.incoming) > 0 {
			c, s.incoming = s.incoming[0], s.incoming[1:]
		}
		return c != nil
	})
	return c
}

// CountCalls returns the number of incoming calls that AwaitCall has not returned.
func (s *Station) CountCalls() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.incoming)
}

func (s *Station) newCall(target string) *StationCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &StationCall{station: s, peer: netip.MustParseAddrPort(s.Gateway), callID: rand.Text(), uri: "sip:" + target + "@" + s.Gateway}
	if strings.HasPrefix(target, "urn:") {
		c.uri = target
	}
	c.local, c.remote, s.calls[c.callID] = "<sip:"+s.User+"@127.0.0.1>;tag=station", "<"+c.uri+">", c
	return c
}

func (s *Station) receiveMessages(conn *net.UDPConn) {
	for data := make([]byte, 64<<10); ; {
		size, source, err := conn.ReadFromUDPAddrPort(data)
		if err != nil {
			return
		}
		text := string(data[:size])
		m, err := sipmsg.Parse([]byte(text))
		s.mu.Lock()
		switch c := s.calls[m.CallID]; {
		case err != nil || s.seen[text]:
		case c != nil:
			c.handleMessage(m, source)
		case m.Status == 0 && m.Method == "INVITE":
			c = &StationCall{station: s, Invite: m, peer: source, callID: m.CallID, local: m.Get("To") + ";tag=station", remote: m.Get("From")}
			c.uri, s.calls[m.CallID], s.incoming = strings.Trim(m.Get("Contact"), "<>"), c, append(s.incoming, c)
		}
		s.seen[text] = true
		s.mu.Unlock()
	}
}

func (c *StationCall) handleMessage(m *sipmsg.Message, source netip.AddrPort) {
	if c.inbox = append(c.inbox, m); strings.HasPrefix(string(m.Body), "v=0") && c.Line != nil {
		c.Connect(string(m.Body))
	}
	switch ofInvite := m.Method == "INVITE"; {
	case m.Status == 0 && m.Method == "INVITE":
		c.peer = source
		c.writeResponse(m, 200, c.description)
	case m.Status == 0 && m.Method == "CANCEL":
		c.writeResponse(m, 200, "")
		c.writeResponse(c.Invite, 487, "")
	case m.Status == 0 && m.Method != "ACK":
		c.writeResponse(m, 200, "")
	case ofInvite && m.Status >= 300:
		c.writeRequest("ACK", int(m.CSeq), c.branch, m.Get("To"), "")
	case ofInvite && m.Status > 100:
		if c.remote = m.Get("To"); m.Status == 200 {
			c.writeRequest("ACK", int(m.CSeq), rand.Text(), c.remote, "")
		}
	}
}

// Await returns and removes the first message of the call that contains all the texts.
func (c *StationCall) Await(texts ...string) (found *sipmsg.Message) {
	s := c.station
	s.t.Helper()
	var others string
	defer func() {
		if found == nil {
			s.t.Logf("the call's other messages:\n%s", others)
		}
	}()
	must.WaitFor(s.t, fmt.Sprintf("%q at %s", texts, s.User), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		others = ""
		for i, m := range c.inbox {
			whole := string(m.Marshal())
			if others += whole; !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(whole, text) }) {
				found, c.inbox = m, slices.Delete(c.inbox, i, i+1)
				return true
			}
		}
		return false
	})
	return found
}

// Respond responds to an incoming call. 183 and 200 start its media.
func (c *StationCall) Respond(status int) *StationCall {
	var sdp string
	if status == 183 || status == 200 {
		sdp = c.openLine()
		c.Connect(string(c.Invite.Body))
	}
	c.station.mu.Lock()
	defer c.station.mu.Unlock()
	c.writeResponse(c.Invite, status, sdp)
	return c
}

// Request sends a request within the dialog, and waits for a response with the status.
func (c *StationCall) Request(status int, method, body string, headers ...string) {
	c.station.t.Helper()
	c.Await(fmt.Sprint("SIP/2.0 ", status), fmt.Sprintf("CSeq: %d %s", c.sendRequest(method, body, headers), method))
}

// SetDirection sends a re-INVITE with a direction such as "sendonly".
func (c *StationCall) SetDirection(direction string) {
	c.station.t.Helper()
	c.Request(200, "INVITE", c.openLine()+"a="+direction+"\r\n")
}

// Tone returns the frequency that the call sends.
func (c *StationCall) Tone() int { return c.station.Tone }

// Cancel cancels the INVITE of Dial.
func (c *StationCall) Cancel() {
	c.station.mu.Lock()
	defer c.station.mu.Unlock()
	c.writeRequest("CANCEL", c.sequence, c.branch, "<"+c.uri+">", "")
}

// FormatReplaces returns the value of a Replaces header that names the call to the gateway.
func (c *StationCall) FormatReplaces() string {
	c.station.mu.Lock()
	defer c.station.mu.Unlock()
	_, tag, _ := strings.Cut(c.remote, ";tag=")
	return c.callID + ";to-tag=" + tag + ";from-tag=station"
}

// FormatReferTo returns the header line of an attended transfer to the call's other party.
func (c *StationCall) FormatReferTo() string {
	return "Refer-To: <sip:127.0.0.1?Replaces=" + url.QueryEscape(c.FormatReplaces()) + ">"
}

func (c *StationCall) openLine() (sdp string) {
	s := c.station
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Line == nil {
		samples := make([]int16, 8000*120)
		fillTone(samples, s.Tone, 8000, 0)
		s.enter(func() { c.Line = NewLine(s.t) })
		c.mu.Lock()
		defer c.mu.Unlock()
		if s.Password != "" { // the gateway expects symmetric RTP of phones (RFC 4961)
			c.out = c.in
		}
		c.queued, c.description = samples, c.SDP(!s.InBand)
	}
	return c.description
}

func (c *StationCall) sendAuthorized(method, body string, headers []string) {
	s := c.station
	s.t.Helper()
	if c.sendRequest(method, body, headers); s.Password != "" {
		challenge := must.Get(digest.ParseChallenge(c.Await("SIP/2.0 401").Get("WWW-Authenticate")))(s.t)
		credentials := must.Get(digest.Digest(challenge, digest.Options{Method: method, URI: c.uri, Username: s.User, Password: s.Password}))(s.t)
		c.sendRequest(method, body, append(headers, "Authorization: "+credentials.String()))
	}
}

func (c *StationCall) sendRequest(method, body string, headers []string) (sequence int) {
	c.station.mu.Lock()
	defer c.station.mu.Unlock()
	branch := rand.Text()
	if c.sequence++; method == "INVITE" {
		c.branch = branch
	}
	c.writeRequest(method, c.sequence, branch, c.remote, body, headers...)
	return c.sequence
}

func (c *StationCall) writeRequest(method string, sequence int, branch, to, body string, headers ...string) {
	c.writeMessage(body, append([]string{
		method + " " + c.uri + " SIP/2.0", "Via: SIP/2.0/UDP " + c.station.Address + ";rport;branch=z9hG4bK" + branch, "Max-Forwards: 70",
		"From: " + c.local, "To: " + to, fmt.Sprintf("CSeq: %d %s", sequence, method),
	}, headers...)...)
}

func (c *StationCall) writeResponse(req *sipmsg.Message, status int, body string) {
	c.writeMessage(body, fmt.Sprintf("SIP/2.0 %d Scripted", status), "Via: "+req.Get("Via"), "From: "+req.Get("From"), "To: "+c.local, "CSeq: "+req.Get("CSeq"))
}

func (c *StationCall) writeMessage(body string, lines ...string) {
	if strings.HasPrefix(body, "v=0") {
		lines = append(lines, "Content-Type: application/sdp")
	}
	lines = append(lines, "Call-ID: "+c.callID, "Contact: <sip:station@"+c.station.Address+">", fmt.Sprint("Content-Length: ", len(body)), "", body)
	_, _ = c.station.out.WriteToUDPAddrPort([]byte(strings.Join(lines, "\r\n")), c.peer) // fails when the test ends
}
