package phonetest

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// softswitch sends from another UDP port than it listens on, without rport.
type softswitch struct {
	t       *testing.T
	in, out *net.UDPConn
	gateway netip.AddrPort
}

func newSoftswitch(t *testing.T, host, gateway string) *softswitch {
	listen := func() *net.UDPConn {
		conn := must.Get(net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(host)}))(t)
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	return &softswitch{t, listen(), listen(), netip.MustParseAddrPort(gateway)}
}

func (s *softswitch) write(m *sipmsg.Message, sdp string, headers []string) {
	s.t.Helper()
	for _, line := range append(headers, "Contact: <sip:switch@"+s.in.LocalAddr().String()+">") {
		name, value, _ := strings.Cut(line, ": ")
		m.Add(name, value)
	}
	if sdp != "" {
		m.SetBody("application/sdp", []byte(sdp))
	}
	must.Get(s.out.WriteToUDPAddrPort(m.Marshal(), s.gateway))(s.t)
}

func (s *softswitch) send(method, callID, toParams, sdp string, headers ...string) {
	s.t.Helper()
	uri := "sip:" + dialInNumber + "@" + s.gateway.String()
	s.write(&sipmsg.Message{Method: method, Target: uri}, sdp, append(headers,
		fmt.Sprintf("Via: SIP/2.0/UDP %s;branch=z9hG4bK%s", s.in.LocalAddr(), rand.Text()),
		"From: <sip:"+callerNumber+"@switch.test>;tag=1", "To: <"+uri+">"+toParams, "Call-ID: "+callID, "CSeq: 1 "+method))
}

func (s *softswitch) reply(req *sipmsg.Message, status int, sdp string, headers ...string) {
	s.t.Helper()
	s.write(sipmsg.NewResponse(req, s.gateway, status, "2"), sdp, headers)
}

// await returns the next message that contains all texts. It must come from the gateway's address.
func (s *softswitch) await(conn *net.UDPConn, texts ...string) *sipmsg.Message {
	s.t.Helper()
	must.Succeed(s.t, conn.SetReadDeadline(time.Now().Add(siptest.Timeout)))
next:
	for buf := make([]byte, sipmsg.MaxSize); ; {
		n, from, err := conn.ReadFromUDPAddrPort(buf)
		if err != nil || from != s.gateway {
			s.t.Fatalf("waiting for %q: a datagram from %s, error %v", texts, from, err)
		}
		for _, text := range texts {
			if !strings.Contains(string(buf[:n]), text) {
				continue next
			}
		}
		return must.Get(sipmsg.Parse(buf[:n]))(s.t)
	}
}

func (s *softswitch) call(callID, sdp string, headers ...string) *sipmsg.Message {
	s.t.Helper()
	s.send("INVITE", callID, "", sdp, headers...)
	res := s.await(s.in, "200 OK", "Call-ID: "+callID)
	s.send("ACK", callID, ";tag="+res.To.Tag(), "")
	return res
}

// C13: a softswitch calls a second address of the gateway, replaces the dialog and challenges its BYE.
func TestAsymmetricTrunk(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithDNS(t)
	const floating = "127.0.0.9"
	s := newSoftswitch(t, "127.0.0.1", strings.Replace(a.SIP, "127.0.0.1", floating, 1))
	must.Get(runTrunksSet(t, a, "switch networks=127.0.0.1 username=gw passwordFile=/dev/stdin keepaliveSeconds=-1 address="+s.in.LocalAddr().String()))(t)
	m := a.NewMeeting(t)
	putRoute(t, a, store.Route{Name: "in", Direction: store.Inbound, Number: dialInNumber, Meeting: m.Room})
	host := a.JoinAsHost(t, m, "")
	first, second := a.NewScript(t, "", "udp"), a.NewScript(t, "", "udp") // for their media

	// The response goes from the called address to the port in Via.
	answer := s.call("first", first.SDP("sendrecv"))
	checkContains(t, string(answer.Marshal()), "Contact: <sip:"+s.gateway.String()+">", "c=IN IP4 "+floating)
	caller := host.AwaitTelephones(t, 1)[0]

	// Bad input is refused and counted, and the call goes on.
	s.send("INVITE", "twice", "", "", "CSeq: 2 INVITE")
	s.await(s.in, "400 Bad Request", "invalid CSeq")
	s.send("INVITE", "sdp", "", "v=0\r\nm=audio\r\n")
	s.await(s.in, "400 Bad Request", "Call-ID: sdp")
	s.send("BYE", "first", ";tag=wrong", "")
	s.await(s.in, "SIP/2.0 481")
	s.reply(answer, 200, "")
	s.send("SUBSCRIBE", "first", ";tag="+answer.To.Tag(), "")
	s.await(s.in, "SIP/2.0 405")
	for name, want := range map[string]float64{"messages_malformed": 1, "requests_refused": 3, "messages_ignored": 1, "calls_refused": 1} {
		if got := a.Metric(t, "sotto_sip_"+name+"_total"); got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	a.AwaitOutput(t, "unknown dialog")

	// Replaces moves the audio and keeps the participant, but only for the call's trunk.
	replaces := "Replaces: first;from-tag=1;to-tag=" + answer.To.Tag()
	other := newSoftswitch(t, siptest.CarrierAddress, a.SIP)
	other.send("INVITE", "other", "", second.SDP("sendrecv"), replaces)
	other.await(other.out, "403 Forbidden", "another peer")
	s.call("second", second.SDP("sendrecv"), replaces)
	s.reply(s.await(s.in, "BYE sip:", "Call-ID: first"), 200, "")
	second.Heard().AwaitTones(t, hostTone, nil)
	live := awaitLiveCall(t, a, "meeting")
	if live.CallID != "second" || host.AwaitTelephones(t, 1)[0].ID != caller.ID {
		t.Errorf("after Replaces: %+v", live)
	}

	// The BYE of an incoming call is repeated with credentials.
	a.CallAdmin(t, http.MethodDelete, "sip/calls/"+live.ID, nil, nil)
	s.reply(s.await(s.in, "BYE sip:", "Call-ID: second"), 407, "", `Proxy-Authenticate: Digest Realm="pbx", Nonce="n"`)
	s.reply(s.await(s.in, "BYE sip:", `Proxy-Authorization: Digest username="gw", realm="pbx", nonce="n"`), 200, "")
	checkContains(t, must.Get(a.Ctl(t.Context(), "sip", "trace", live.ID))(t), "Call-ID: first", "Call-ID: second", "response=[masked]")

	// An unreliable 183 with port 0 does not cancel a dial-out.
	s = newSoftswitch(t, "127.0.0.1", a.SIP)
	must.Get(runTrunksSet(t, a, "switch rport=force address="+s.in.LocalAddr().String()))(t)
	allowDialOut(t, a, "switch")
	call := host.Dial(t, callerNumber)
	invite := s.await(s.in, "INVITE sip:")
	s.reply(invite, 183, "v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio 0 RTP/AVP 0\r\n")
	s.reply(invite, 200, first.SDP("sendrecv"))
	s.await(s.in, "ACK sip:")
	expectCall(t, host, call, wire.CallAnswered)

	s.send("OPTIONS", "forced", "", "")
	s.await(s.out, "200 OK")
}
