package rtpleg

import (
	"bytes"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The o= line has the address of c=, and keeps it on another gateway.
func TestOriginAddress(t *testing.T) {
	r := newRig(t)
	first := r.newEndpoint(400, Config{PublicAddr: netip.MustParseAddr("198.18.0.1")})
	if answer := r.answer(first, r.newPhone("127.0.0.1").makeOffer()); !strings.Contains(answer, " 1 IN IP4 198.18.0.1\r\ns=-\r\nc=IN IP4 198.18.0.1\r\n") {
		t.Errorf("answer:\n%s", answer)
	}
	second := r.newEndpoint(400, Config{PublicAddr: netip.MustParseAddr("198.18.0.2"), Resume: new(first.State())})
	if offer := r.offer(second); !strings.Contains(offer, " 2 IN IP4 198.18.0.1\r\ns=-\r\nc=IN IP4 198.18.0.2\r\n") {
		t.Errorf("offer of the resumed session:\n%s", offer)
	}
}

// Neither an offer nor an answer turns SRTP off, also after a failover.
func TestEncryptionCannotBeDropped(t *testing.T) {
	r, cfg := newRig(t), Config{SecureSignaling: true, KeepSRTP: true}
	peer, leg := r.newEndpoint(400, cfg), r.newEndpoint(1000, cfg)
	r.negotiate(peer, leg)
	plain := []byte(offerLines("m=audio 9 RTP/AVP 0"))
	if _, err := leg.Answer(plain); !errors.Is(err, ErrNotAcceptable) {
		t.Errorf("plain offer: %v", err)
	}
	cfg.Resume = new(leg.State())
	for _, offerer := range []*endpoint{leg, r.newEndpoint(1000, cfg)} {
		r.offer(offerer)
		if err := offerer.Accept(plain); !errors.Is(err, ErrNotAcceptable) {
			t.Errorf("plain answer: %v", err)
		}
	}
	r.expectAudio(peer, leg)
}

// Audio continues under a new key, whether the peer keeps its rollover counter or resets it.
func TestNewKeyAfterSequenceWrap(t *testing.T) {
	for _, counter := range []uint32{1, 0} {
		r := newRig(t)
		leg, p := r.newEndpoint(1000, Config{SecureSignaling: true}), r.newPhone("127.0.0.1")
		for _, initial := range []uint32{0, counter} { // the first 60 packets wrap
			key := generateMasterKey(cryptoSuites[0])
			r.answer(leg, p.makeOffer(cryptoAttribute{1, key}.formatAttribute()))
			sender := must.Get(newSRTPContext(key))(t)
			sender.SetROC(p.header.SSRC, initial)
			for range 60 {
				p.sendBytes(leg, must.Get(sender.EncryptRTP(nil, p.makeAudio(), nil))(t))
				r.advance(1)
			}
		}
		if level, rejected := leg.measure(600), leg.Stats().PacketsRejected; level < 0.8 || rejected > 1 {
			t.Errorf("counter %d: amplitude %.2f, %d packets rejected", counter, level, rejected)
		}
	}
}

// A call can move from G.722 to a party that has only G.711.
func TestOfferOfAllCodecs(t *testing.T) {
	r := newRig(t)
	leg, p := r.newEndpoint(1000, Config{}), r.newPhone("127.0.0.1")
	if answer := r.answer(leg, offerLines("m=audio 9 RTP/AVP 9 0 8")); r.offer(leg) != answer {
		t.Error("a session refresh changes the description")
	}
	if offer := must.Get(leg.OfferAllCodecs())(t); !bytes.Contains(offer, []byte(" RTP/AVP 9 0 8 111 ")) {
		t.Fatalf("offer:\n%s", offer)
	}
	must.Succeed(t, leg.Accept([]byte(p.makeOffer())))
	if r.talk(p, leg, 30); leg.measure(600) < 0.8 || p.receiveRTP().PayloadType != 0 {
		t.Error("the call does not continue with PCMU")
	}
}

// UNENCRYPTED_SRTCP leaves the audio encrypted.
func TestUnencryptedSRTCP(t *testing.T) {
	c, _ := parseCrypto(strings.TrimPrefix(testCrypto, "a=crypto:") + " UNENCRYPTED_SRTCP")
	s := must.Get(newSRTPSession(c.key, c.key, nil))(t)
	for isRTCP, header := range map[bool]string{false: "\x80\x00\x00\x01timessrc", true: "\x80\xcc\x00\x04ssrcname"} {
		packet := must.Get(s.protect([]byte(header+"readable"), isRTCP))(t)
		if bytes.Contains(packet, []byte("readable")) != isRTCP {
			t.Errorf("RTCP %v: %q", isRTCP, packet)
		}
		must.Get(s.unprotect(packet, isRTCP))(t)
	}
}

func TestSilentPhoneBehindNATAfterHold(t *testing.T) {
	r := newRig(t)
	leg, private, mapped, remapped := r.newEndpoint(1000, Config{}), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1")
	r.answer(leg, private.makeOffer())
	r.talk(mapped, leg, 5)
	r.answer(leg, private.makeOffer("a=inactive"))
	if r.answer(leg, private.makeOffer()); leg.Stats().Remote != mapped.addr {
		t.Errorf("after hold, RTP goes to %s", leg.Stats().Remote)
	}
	if r.talk(remapped, leg, 5); leg.Stats().Remote != remapped.addr {
		t.Errorf("with a new NAT binding, RTP goes to %s", leg.Stats().Remote)
	}
}
