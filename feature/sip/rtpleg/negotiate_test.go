package rtpleg

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	testKey         = "WVNfX19zZW1jdGwgKCkgewkyMjA7fQp9CnVubGVz"
	testCrypto      = "a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:" + testKey
	testFingerprint = "a=fingerprint:SHA-256 00:01:02:03:04:05:06:07:08:09:0a:0B:0C:0D:0E:0F:10:11:12:13:14:15:16:17:18:19:1A:1B:1C:1D:1E:1F"
)

func offerLines(lines ...string) string { return makeOffer("127.0.0.1", lines...) }

var offerCases = []struct {
	name    string
	cfg     Config
	offer   string
	want    []string // in this order
	wantNot string
	err     error
}{
	{name: "static types without rtpmap", offer: offerLines("m=audio 9 RTP/AVP 18 8 0"), want: []string{" RTP/AVP 8\r\n", "a=rtpmap:8 PCMA/8000", "a=sendrecv"}},
	{name: "allowed codecs", cfg: Config{Codecs: []codec.Codec{"pcmu"}}, offer: offerLines("m=audio 9 RTP/AVP 9 8 0"), want: []string{" RTP/AVP 0\r\n"}},
	{
		name:  "event at the codec's clock rate",
		offer: offerLines("m=audio 9 RTP/AVP 96 97 98", "a=rtpmap:96 OPUS/48000/2", "a=rtpmap:97 telephone-event/8000", "a=rtpmap:98 telephone-event/48000"),
		want:  []string{" RTP/AVP 96 98\r\n", "a=rtpmap:96 opus/48000/2", "a=fmtp:98 0-15"},
	},
	{name: "G.722 with its sample rate", offer: offerLines("m=audio 9 RTP/AVP 9", "a=rtpmap:9 G722/16000"), want: []string{"G722/8000"}},
	{
		name:  "other media",
		offer: offerLines("m=video 9 RTP/AVP 99", "m=audio 9 RTP/AVP 0", "m=image 9 udptl t38", "m=application 9 UDP/BFCP *"),
		want:  []string{"m=video 0 RTP/AVP 99", "m=audio ", "m=image 0 udptl t38", "m=application 0 UDP/BFCP *"},
	},
	{name: "sloppy syntax", offer: "v=0\ns=\nm=audio  9/2 RTP/AVP 0 \na=x\n\nc=IN IP4 phone.invalid\n\x00", want: []string{" RTP/AVP 0\r\n"}},
	{name: "hold", offer: offerLines("m=audio 9 RTP/AVP 0", "a=sendonly"), want: []string{"a=recvonly"}},
	{name: "session-level inactive", offer: offerLines("a=inactive", "m=audio 9 RTP/AVP 0"), want: []string{"a=inactive"}},
	{name: "hold by address", offer: makeOffer("0.0.0.0", "m=audio 9 RTP/AVP 0"), want: []string{"a=recvonly"}},
	{name: "listener", offer: offerLines("m=audio 9 RTP/AVP 0", "a=recvonly", "a=rtcp-mux", "a=mid:a"), want: []string{"a=sendonly", "a=rtcp-mux", "a=mid:a"}},
	{name: "public address", cfg: Config{PublicAddr: netip.MustParseAddr("198.18.0.1")}, offer: offerLines("m=audio 9 RTP/AVP 0"), want: []string{"c=IN IP4 198.18.0.1"}},
	{
		name: "plain and secure sections", cfg: Config{SecureSignaling: true},
		offer: offerLines("m=audio 9 RTP/AVP 0", "m=audio 9 RTP/SAVP 0", testCrypto),
		want:  []string{"m=audio 0 RTP/AVP 0", " RTP/SAVP 0", "a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:"}, wantNot: testKey,
	},
	{
		name: "first usable crypto line", cfg: Config{SecureSignaling: true},
		offer: offerLines("m=audio 9 RTP/SAVPF 0", "a=crypto:1 F8_128_HMAC_SHA1_80 inline:"+testKey, testCrypto+" UNENCRYPTED_SRTP", testCrypto[:60],
			"a=crypto:4 AEAD_AES_128_GCM inline:"+testKey[:38]+"|2^31"),
		want: []string{" RTP/SAVPF 0", "a=crypto:4 AEAD_AES_128_GCM"},
	},
	{name: "optional SDES without TLS", offer: offerLines("m=audio 9 RTP/AVP 0", testCrypto), wantNot: "crypto"},
	{name: "optional SDES when disabled", cfg: Config{SRTP: SRTPOff, SecureSignaling: true}, offer: offerLines("m=audio 9 RTP/AVP 0", testCrypto), wantNot: "crypto"},
	{name: "DTLS", offer: offerLines(testFingerprint, "m=audio 9 UDP/TLS/RTP/SAVPF 0", "a=setup:actpass"), want: []string{"a=setup:passive", "a=fingerprint:sha-256 "}},

	{
		name: "configured codec order", cfg: Config{Codecs: []codec.Codec{codec.Opus, codec.G722, codec.PCMU}, PreferCodecOrder: true},
		offer: offerLines("m=audio 9 RTP/AVP 101 0 8 9", "a=rtpmap:101 telephone-event/8000"), want: []string{" RTP/AVP 9 101\r\n"},
	},
	{name: "short packets", offer: offerLines("m=audio 9 RTP/AVP 0", "a=maxptime:10"), want: []string{"a=ptime:10\r\n"}},
	{name: "long packets", offer: offerLines("m=audio 9 RTP/AVP 0", "a=maxptime:150"), want: []string{"a=ptime:20\r\n"}},
	{
		name: "default session parameters", cfg: Config{SecureSignaling: true},
		offer: offerLines("m=audio 9 RTP/SAVP 0", testCrypto+" FEC_ORDER=FEC_SRTP KDR=0"), want: []string{"a=crypto:1 "}, wantNot: "UNENCRYPTED",
	},
	{
		name: "unencrypted SRTCP", cfg: Config{SecureSignaling: true},
		offer: offerLines("m=audio 9 RTP/SAVP 0", testCrypto+" UNENCRYPTED_SRTCP"), want: []string{"a=crypto:1 ", " UNENCRYPTED_SRTCP\r\n"},
	},
	{name: "key derivation rate", cfg: Config{SecureSignaling: true}, offer: offerLines("m=audio 9 RTP/SAVP 0", testCrypto+" KDR=10"), err: ErrNotAcceptable},

	{name: "SDES without TLS", offer: offerLines("m=audio 9 RTP/SAVP 0", testCrypto), err: ErrNotAcceptable},
	{name: "SAVP without keys", cfg: Config{SecureSignaling: true}, offer: offerLines("m=audio 9 RTP/SAVP 0"), err: ErrNotAcceptable},
	{name: "SRTP required", cfg: Config{SRTP: SRTPRequired, SecureSignaling: true}, offer: offerLines("m=audio 9 RTP/AVP 0"), err: ErrNotAcceptable},
	{name: "DTLS required", cfg: Config{SRTP: SRTPDTLS, SecureSignaling: true}, offer: offerLines("m=audio 9 RTP/SAVP 0", testCrypto), err: ErrNotAcceptable},
	{name: "SRTP disabled", cfg: Config{SRTP: SRTPOff}, offer: offerLines("m=audio 9 UDP/TLS/RTP/SAVP 0", testFingerprint), err: ErrNotAcceptable},
	{name: "weak fingerprint", offer: offerLines("m=audio 9 UDP/TLS/RTP/SAVP 0", "a=fingerprint:md5 00:01"), err: ErrNotAcceptable},
	{name: "no common codec", offer: offerLines("m=audio 9 RTP/AVP 18 101 111", "a=rtpmap:101 telephone-event/8000"), err: ErrNotAcceptable},
	{name: "fax", offer: offerLines("m=audio 0 RTP/AVP 0", "m=image 9 udptl t38"), err: ErrNotAcceptable},
	{name: "multicast", offer: makeOffer("224.2.1.1/127", "m=audio 9 RTP/AVP 0"), err: ErrNotAcceptable},
	{name: "no address", offer: "v=0\r\nm=audio 9 RTP/AVP 0\r\n", err: ErrNotAcceptable},
	{name: "empty", err: ErrMalformed},
	{name: "port out of range", offer: offerLines("m=audio 70000 RTP/AVP 0"), err: ErrMalformed},
	{name: "control character", offer: offerLines("m=x\ra=evil 9 RTP/AVP 0", "m=audio 9 RTP/AVP 0"), err: ErrMalformed},
	{name: "too many sections", offer: offerLines(strings.Repeat("m=audio 9 RTP/AVP 0\r\n", 17)), err: ErrMalformed},
	{name: "too long", offer: offerLines("m=audio 9 RTP/AVP 0", "a="+strings.Repeat("x", maxSDPBytes)), err: ErrMalformed},
}

func newTestNegotiator(t testing.TB, cfg Config) *negotiator {
	cfg.Peer = loopback
	if err := cfg.normalize(); err != nil {
		t.Fatal(err)
	}
	_, advertised, err := cfg.selectAddrs()
	if err != nil {
		t.Fatal(err)
	}
	n, err := newNegotiator(&cfg, advertised, formatFingerprint("sha-256", nil))
	if err != nil {
		t.Fatal(err)
	}
	n.addr = netip.AddrPortFrom(advertised, 4000)
	return n
}

func TestAnswers(t *testing.T) {
	for _, c := range offerCases {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNegotiator(t, c.cfg)
			var d *localDescription
			offer, err := parseDescription([]byte(c.offer))
			if err == nil {
				d, _, err = n.evaluateOffer(offer)
			}
			if !errors.Is(err, c.err) {
				t.Fatalf("error = %v, want %v", err, c.err)
			}
			if err != nil {
				if strings.Contains(err.Error(), testKey) {
					t.Errorf("the error holds a key: %v", err)
				}
				return
			}
			answer := string(n.formatDescription(d))
			rest, found := answer, false
			for _, want := range c.want {
				if _, rest, found = strings.Cut(rest, want); !found {
					t.Fatalf("the answer lacks %q:\n%s", want, answer)
				}
			}
			if c.wantNot != "" && strings.Contains(answer, c.wantNot) {
				t.Errorf("the answer has %q:\n%s", c.wantNot, answer)
			}
		})
	}
}

func TestRefusedAnswers(t *testing.T) {
	secure := Config{SRTP: SRTPRequired, SecureSignaling: true}
	for name, c := range map[string]struct {
		cfg    Config
		answer func(offer string) string
	}{
		"audio rejected": {Config{}, func(string) string { return offerLines("m=audio 0 RTP/AVP 0") }},
		"plain RTP":      {secure, func(string) string { return offerLines("m=audio 9 RTP/AVP 0") }},
		"reflected key":  {secure, func(offer string) string { return offer }},
		"wrong crypto tag": {secure, func(string) string {
			return offerLines("m=audio 9 RTP/SAVP 0", strings.Replace(testCrypto, ":1", ":2", 1))
		}},
		"no DTLS role": {Config{SRTP: SRTPDTLS}, func(offer string) string { return offer }},
	} {
		n := newTestNegotiator(t, c.cfg)
		answer, err := parseDescription([]byte(c.answer(string(n.createOffer(false)))))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.evaluateAnswer(answer); !errors.Is(err, ErrNotAcceptable) {
			t.Errorf("%s: error = %v", name, err)
		}
	}
}

func TestAnswerReusesAnOfferedPayloadType(t *testing.T) {
	for _, c := range []struct {
		answer []string
		want   format
	}{
		{[]string{"m=audio 9 RTP/AVP 0 111", "a=rtpmap:111 telephone-event/8000"}, format{111, telephoneEvent, 8000}},
		{[]string{"m=audio 9 RTP/AVP 0 110", "a=rtpmap:110 telephone-event/8000"}, format{110, telephoneEvent, 8000}},
		{[]string{"m=audio 9 RTP/AVP 101", "a=rtpmap:101 opus/48000/2"}, format{101, codec.Opus, 48000}},
		// The peer accepts Opus, so it may send it with the offer's type (RFC 3264 §6.1).
		{[]string{"m=audio 9 RTP/AVP 96 111", "a=rtpmap:96 opus/48000/2", "a=rtpmap:111 telephone-event/48000"}, format{111, codec.Opus, 48000}},
	} {
		n := newTestNegotiator(t, Config{})
		n.createOffer(false)
		answer, err := parseDescription([]byte(offerLines(c.answer...)))
		if err != nil {
			t.Fatal(err)
		}
		a, err := n.evaluateAnswer(answer)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := findFormat(a.formats, c.want.payloadType); got != c.want {
			t.Errorf("%q: received as %v, want %v", c.answer, got, c.want)
		}
	}
}

func TestDestinations(t *testing.T) {
	for _, c := range []struct{ peer, signaled, want string }{
		{"198.18.0.1", "198.18.0.2", "198.18.0.2"},
		{"10.0.0.1", "10.0.0.2", "10.0.0.2"},
		{"127.0.0.1", "127.0.0.2", "127.0.0.2"},
		{"198.18.0.1", "172.16.0.2", "172.16.0.2"}, // a media network
		{"198.18.0.1", "192.168.0.2", "198.18.0.1"},
		{"198.18.0.1", "100.64.0.2", "198.18.0.1"},
		{"10.0.0.1", "127.0.0.1", "10.0.0.1"},
		{"10.0.0.1", "169.254.1.1", "10.0.0.1"},
		{"10.0.0.1", "255.255.255.255", "10.0.0.1"},
		{"10.0.0.1", "2001:db8::1", "10.0.0.1"},
		{"2001:db8::1", "phone.invalid", "2001:db8::1"},
	} {
		cfg := Config{Peer: netip.MustParseAddr(c.peer), MediaNetworks: []netip.Prefix{netip.MustParsePrefix("172.16.0.0/24")}}
		host, _ := netip.ParseAddr(c.signaled)
		var ch channel
		if ch.setPeer(netip.AddrPortFrom(host, 4000), &cfg); ch.destination != netip.AddrPortFrom(netip.MustParseAddr(c.want), 4000) {
			t.Errorf("%+v: destination = %s", c, ch.destination)
		}
	}
}

func FuzzNegotiate(f *testing.F) {
	for _, c := range offerCases {
		f.Add([]byte(c.offer))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		n := newTestNegotiator(t, Config{SecureSignaling: true})
		n.createOffer(false)
		remote, err := parseDescription(data)
		if err != nil {
			return
		}
		_, _ = n.evaluateAnswer(remote)
		d, a, err := n.evaluateOffer(remote)
		if err != nil {
			return
		}
		if a.usesSDES() {
			if _, err := newSRTPSession(a.localKey, a.remoteKey, nil); err != nil {
				t.Fatal(err)
			}
		}
		n.local, n.current = d, a
		offer, _ := parseDescription(data)
		for _, text := range [][]byte{n.formatDescription(d), n.createOffer(false), []byte(n.exportSession())} {
			if parsed, err := parseDescription(text); len(text) <= maxSDPBytes && (err != nil || len(parsed.sections) != len(offer.sections)) {
				t.Fatalf("error %v, or another number of sections:\n%s", err, text)
			}
		}
	})
}
