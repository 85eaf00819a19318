package rtpleg

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

func TestUntrustedSDPCannotNameAThirdParty(t *testing.T) {
	r := newRig(t)
	e, other := r.newEndpoint(440, Config{UntrustedSDP: true}), r.newPhone("127.0.0.2")
	r.answer(e, other.makeOffer("a=recvonly"))
	r.advance(5)
	if got, want := e.Stats().Remote, netip.AddrPortFrom(loopback, other.addr.Port()); got != want {
		t.Errorf("destination = %s, want %s", got, want)
	}
	r.talk(other, e, 1)
	if got := e.Stats().Remote; got != other.addr {
		t.Errorf("destination after media from the SDP's host = %s, want %s", got, other.addr)
	}
}

func TestSuspendedLegSendsNothing(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	e.SuspendSending(true)
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.talk(p, e, 500) // longer than the RTCP interval
	if sent := e.Stats().PacketsSent; sent != 0 {
		t.Errorf("%d packets sent while suspended", sent)
	}
	// Any RTP or RTCP packet that the leg has sent is queued ahead of this datagram.
	const marker = "marker"
	if _, err := p.conn.WriteToUDPAddrPort([]byte(marker), p.addr); err != nil {
		t.Fatal(err)
	}
	if first := p.receive(); string(first) != marker {
		t.Fatalf("the suspended leg sent %x", first)
	}
	e.SuspendSending(false)
	r.advance(1)
	first := p.receive()
	if rtp.IsRTCP(first) { // a report may be due in the same tick
		first = p.receive()
	}
	if payloadType := first[1] & 0x7f; payloadType != 0 {
		t.Errorf("the first RTP packet has payload type %d, want PCMU", payloadType)
	}
}
