package audiotransport

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	owner, standby = netip.MustParseAddrPort("192.0.2.1:3478"), netip.MustParseAddrPort("[2001:db8::2]:3478")

	testOffer = strings.ReplaceAll(`v=0
o=- 1 1 IN IP4 0.0.0.0
s=-
t=0 0
a=fingerprint:sha-256 AB:CD
m=audio 9 UDP/TLS/RTP/SAVPF 63 111
a=mid:0
a=recvonly
a=ice-ufrag:first
a=ice-pwd:password
a=extmap:6 urn:ietf:params:rtp-hdrext:ssrc-audio-level
a=candidate:1 1 udp 1 192.0.2.1 3478 typ host
a=candidate:2 1 tcp 1 192.0.2.1 443 typ host tcptype passive
a=candidate:3 1 udp 2 2001:db8::2 3478 typ host
m=audio 9 UDP/TLS/RTP/SAVPF 63 111
a=mid:1
a=sendonly
a=ssrc:7 cname:x
m=video 9 UDP/TLS/RTP/SAVPF 96
a=mid:2
a=sendonly
`, "\n", "\r\n")
)

// rig is a transport without a socket, whose datagrams and time the test supplies.
type rig struct {
	*transport
	now  time.Time
	sent []netip.AddrPort
}

func newRig(t testing.TB) *rig {
	o, err := parseOffer(testOffer)
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{transport: new(transport), now: time.Now()}
	r.agent.send = func(_ []byte, to netip.AddrPort) { r.sent = append(r.sent, to) }
	r.agent.applyOffer(o, r.now)
	keys, _ := srtp.NewKeys(srtp.AEADAES128GCM, make([]byte, 16), make([]byte, 12))
	if r.inbound, err = srtp.New(keys, srtp.Receiver); err != nil {
		t.Fatal(err)
	}
	return r
}

func makeNomination(g *generation, value uint32) []byte {
	b := stun.Append(nil, stun.BindingRequest, stun.TxID{1})
	b.Username(g.ufrag + ":" + g.remoteUfrag)
	b.UseCandidate()
	b.Nomination(value)
	return b.End(stun.NewKey(g.password), true)
}

func TestAgentFollowsNominations(t *testing.T) {
	r := newRig(t)
	if r.agent.sendChecks(r.now); !slices.Equal(r.sent, []netip.AddrPort{owner, standby}) {
		t.Errorf("checks went to %v", r.sent)
	}
	expect := func(step string, g *generation, value uint32, from, want netip.AddrPort) {
		t.Helper()
		if r.handleDatagram(makeNomination(g, value), from, r.now); r.agent.selected != want {
			t.Errorf("%s: selected %s, want %s", step, r.agent.selected, want)
		}
	}
	first := r.agent.current
	expect("the first nomination", first, 1, owner, owner)
	expect("its copy from elsewhere", first, 1, standby, owner)
	expect("a wrong password", &generation{ufrag: first.ufrag, password: "wrong"}, 2, standby, owner)
	r.agent.applyOffer(&offer{identity: identity{ufrag: "second", password: "password"}}, r.now)
	expect("a takeover during a restart", first, 258, standby, standby)
	expect("a late nomination", first, 2, owner, standby)
	expect("the end of the restart", r.agent.current, 1, owner, owner)
	expect("old credentials", first, 999, standby, owner)
}

func TestConsentExpires(t *testing.T) {
	r := newRig(t)
	r.handleDatagram(makeNomination(r.agent.current, 1), owner, r.now)
	for _, step := range []struct {
		checks   int
		password string
		want     wire.MediaState
	}{
		{20, "password", wire.MediaConnected},
		{3, "wrong", wire.MediaDisconnected},
		{1, "password", wire.MediaConnected},
		{16, "wrong", wire.MediaFailed},
		{1, "password", wire.MediaFailed},
	} {
		for range step.checks {
			r.now = r.now.Add(consentInterval)
			r.agent.sendChecks(r.now)
			b := stun.Append(nil, stun.BindingSuccess, r.agent.pending[len(r.agent.pending)-1].id)
			r.handleDatagram(b.End(stun.NewKey(step.password), true), owner, r.now)
		}
		if got := r.updateState(r.now); got != step.want {
			t.Errorf("%+v: state %s", step, got)
		}
	}
}

func TestCertificateMustMatchFingerprint(t *testing.T) {
	h := newHandshake(formatFingerprint([]byte("server")), nil)
	if h.verifyCertificate([][]byte{[]byte("server")}, nil) != nil || h.verifyCertificate([][]byte{[]byte("other")}, nil) == nil || h.verifyCertificate(nil, nil) == nil {
		t.Error("the fingerprint does not decide")
	}
}

func FuzzOffer(f *testing.F) {
	f.Add(testOffer)
	f.Fuzz(func(t *testing.T, text string) {
		o, err := parseOffer(text)
		if err != nil {
			return
		}
		r := newRig(t)
		r.agent.applyOffer(o, r.now)
		r.agent.sendChecks(r.now)
		if answer := o.formatAnswer(1, r.agent.current, "AB", 1); strings.Count(answer, "\r\nm=") != len(o.sections) {
			t.Errorf("%d sections are answered with:\n%s", len(o.sections), answer)
		}
	})
}

func FuzzDatagram(f *testing.F) {
	f.Add(makeNomination(&generation{ufrag: "other", password: "other"}, 1))
	f.Add([]byte("\x80\x6f\x00\x01time\x00\x00\x00\x07a payload without a valid tag"))
	f.Fuzz(func(t *testing.T, datagram []byte) {
		r := newRig(t)
		if r.handleDatagram(append(slices.Clone(datagram), 0)[:max(1, len(datagram))], owner, r.now); len(r.sent) > 0 || !r.agent.heard.IsZero() {
			t.Error("a datagram without credentials had an effect")
		}
	})
}
