package sdp

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/sdp/v3"

	"github.com/sotto-edge/sotto/sfu"
)

const clientHead = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=group:BUNDLE a v\r\na=setup:actpass\r\na=ice-ufrag:abcd\r\n" +
	"a=ice-pwd:abcdefghijklmnopqrstuv\r\na=fingerprint:sha-256 00:01:02:03:04:05:06:07:08:09:0A:0B:0C:0D:0E:0F:10:11:12:13:14:15:16:17:18:19:1A:1B:1C:1D:1E:1F\r\n"

const clientMinimal = clientHead +
	"m=audio 9 UDP/TLS/RTP/SAVPF 111 0\r\na=mid:a\r\na=sendonly\r\na=rtcp-mux\r\na=rtpmap:111 opus/48000/2\r\n" +
	"m=video 0 UDP/TLS/RTP/SAVPF 96 97\r\na=bundle-only\r\na=mid:v\r\na=rtcp-mux\r\na=rtpmap:96 VP8/90000\r\na=rtpmap:97 rtx/90000\r\na=fmtp:97 apt=96\r\n" +
	"a=rid:0 send max-width=640;max-height=360\r\na=rid:1 send pt=96;max-width=1280\r\na=simulcast:send 1;0\r\n"

func TestParseOffer(t *testing.T) {
	o, foreign, err := ParseOffer(clientMinimal)
	if err != nil || len(foreign) > 0 {
		t.Fatalf("%v, %v", foreign, err)
	}
	var got strings.Builder
	fmt.Fprintf(&got, "%s %s %s\n", o.ICE.Ufrag, o.ICE.Pwd, o.Fingerprint.Algorithm)
	for _, s := range o.Sections {
		fmt.Fprintf(&got, "%s %s %s rejected=%v rids=%v limits=%v\n", s.MID, s.Kind, s.Direction, s.Rejected, s.RIDs, s.Limits)
	}
	want := `abcd abcdefghijklmnopqrstuv sha-256
a audio sendonly rejected=false rids=[] limits=map[]
v video sendrecv rejected=false rids=[1 0] limits=map[0:640 1:1280]
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("offer (-want +got):\n%s", diff)
	}
}

func TestParseOfferShapes(t *testing.T) {
	const ownCredentials = "a=mid:v\r\na=ice-ufrag:efgh\r\na=setup:passive\r\n"
	for name, c := range map[string]struct {
		replace []string
		want    string
	}{
		"plain":            {nil, "abcd a passive=false sendonly,sendrecv"},
		"passive":          {[]string{"actpass", "passive"}, "abcd a passive=true sendonly,sendrecv"},
		"no setup":         {[]string{"a=setup:actpass\r\n", ""}, "abcd a passive=false sendonly,sendrecv"},
		"own credentials":  {[]string{"a=mid:v\r\n", ownCredentials}, "abcd a passive=false sendonly,sendrecv"},
		"second is tagged": {[]string{"a=mid:v\r\n", ownCredentials, "BUNDLE a v", "BUNDLE v a"}, "efgh v passive=true sendonly,sendrecv"},
		"first is inactive": {
			[]string{"a=mid:v\r\n", ownCredentials, "a=sendonly", "a=inactive"}, "efgh v passive=true inactive,sendrecv",
		},
		"rtcp-mux only in the tagged m-section": {[]string{"a=mid:v\r\na=rtcp-mux", "a=mid:v"}, "abcd a passive=false sendonly,sendrecv"},
		"session-level direction":               {[]string{"t=0 0", "t=0 0\r\na=recvonly"}, "abcd a passive=false sendonly,recvonly"},
		"other profile":                         {[]string{"UDP/TLS/RTP/SAVPF", "RTP/SAVPF"}, "abcd a passive=false sendonly,sendrecv"},
		"saved by an editor":                    {[]string{"v=0", "\ufeff\nv=0", "\r\n", " \n"}, "abcd a passive=false sendonly,sendrecv"},
		"empty fmtp, open extmap id":            {[]string{"a=mid:a", "a=mid:a\r\na=fmtp:111\r\na=extmap:4096 urn:x"}, "abcd a passive=false sendonly,sendrecv"},
	} {
		o, _, err := ParseOffer(strings.NewReplacer(c.replace...).Replace(clientMinimal))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := fmt.Sprintf("%s %s passive=%v %s,%s", o.ICE.Ufrag, o.Tagged, o.SetupPassive, o.Sections[0].Direction, o.Sections[1].Direction); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestParseOfferRefuses(t *testing.T) {
	for name, c := range map[string]struct{ old, new, want string }{
		"no password":  {"a=ice-pwd:", "a=x:", "no ice-pwd"},
		"sha-1":        {"sha-256", "sha-1", "sha-256"},
		"ice-lite":     {"a=setup:actpass", "a=ice-lite", "ice-lite"},
		"no bundle":    {"BUNDLE a v", "BUNDLE a", "BUNDLE"},
		"no mux":       {"a=rtcp-mux\r\n", "", "rtcp-mux"},
		"protocol":     {"m=audio 9 UDP/TLS/RTP/SAVPF", "m=audio 9 TCP/MSRP", "protocol"},
		"only data":    {clientMinimal[len(clientHead):], "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:a\r\n", "no audio or video"},
		"data, no mid": {"m=audio 9", "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\nm=audio 9", "mid"},
		"lone rid":     {"a=simulcast:send 1;0", "a=simulcast:send 1;2", "rid"},
		"no mid":       {"a=mid:v\r\n", "", "mid"},
		"no m-line":    {clientMinimal[len(clientHead):], "", "no m-line"},
	} {
		text := strings.ReplaceAll(clientMinimal, c.old, c.new)
		if text == clientMinimal {
			t.Fatalf("%s changes nothing", name)
		}
		var e *Error
		if _, _, err := ParseOffer(text); !errors.As(err, &e) || !strings.Contains(e.What, c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	if _, err := ParseAnswer(clientMinimal); err == nil {
		t.Error("an offer is taken for an answer")
	}
}

// What a bundle shares may stand in its first section alone, be that of a kind that is not spoken here.
func TestForeignSectionFirst(t *testing.T) {
	shared := clientMinimal[strings.Index(clientMinimal, "a=ice-ufrag"):strings.Index(clientMinimal, "m=audio")]
	text := strings.Replace(clientMinimal, shared, "", 1)
	text = strings.Replace(text, "BUNDLE a v", "BUNDLE d a v", 1)
	text = strings.Replace(text, "m=audio", "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:d\r\n"+shared+"m=audio", 1)
	o, foreign, err := ParseOffer(text)
	if err != nil || len(foreign) != 1 || o.ICE.Ufrag != "abcd" || o.Fingerprint.Value == "" {
		t.Errorf("%+v, %v, %v", o, foreign, err)
	}
}

// What is not spoken here is rejected in its place, and harms nothing beside it.
func TestForeignSections(t *testing.T) {
	const (
		data = "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=bundle-only\r\na=mid:d\r\na=ice-ufrag:other\r\na=sctp-port:5000\r\n"
		text = "m=text 0 RTP/AVP 98 99\r\na=mid:t\r\na=rtpmap:x\r\n"
		chat = "m=message 9 TCP/MSRP *\r\na=mid:i\r\na=setup:holdconn\r\n"
		old  = "m=audio 0 TCP/MSRP 0\r\na=mid:o\r\n"
	)
	offer := strings.Replace(clientMinimal, "BUNDLE a v", "BUNDLE d a v", 1)
	offer = strings.Replace(offer, "m=audio 9", data+"m=audio 9", 1)
	offer = strings.Replace(offer, "m=video 0", text+chat+"m=video 0", 1) + old
	o, foreign, err := ParseOffer(offer)
	if err != nil || len(o.Sections) != 2 {
		t.Fatalf("%+v, %v", o, err)
	}
	a := sfu.Offer{Number: 1, Fingerprint: o.Fingerprint, ICE: o.ICE}
	for _, s := range o.Sections {
		a.Sections = append(a.Sections, sfu.Section{MID: s.MID, Kind: s.Kind, Codecs: s.Codecs})
	}
	answer := WriteAnswer(a, foreign)
	var got []string
	for line := range strings.SplitSeq(answer, "\r\n") {
		if strings.HasPrefix(line, "m=") || strings.HasPrefix(line, "a=mid") || strings.HasPrefix(line, "a=group") {
			got = append(got, line)
		}
	}
	want := []string{
		"a=group:BUNDLE a v", "m=application 0 UDP/DTLS/SCTP webrtc-datachannel", "a=mid:d", "m=audio 9 UDP/TLS/RTP/SAVPF 111", "a=mid:a",
		"m=text 0 RTP/AVP 98 99", "a=mid:t", "m=message 0 TCP/MSRP *", "a=mid:i", "m=video 9 UDP/TLS/RTP/SAVPF 96 97", "a=mid:v", "m=audio 0 TCP/MSRP 0", "a=mid:o",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("answer (-want +got):\n%s", diff)
	}
	var d sdp.SessionDescription
	if err := d.UnmarshalString(answer); err != nil {
		t.Error(err)
	}
}

func TestWriteAnswer(t *testing.T) {
	text := WriteAnswer(sfu.Offer{
		Number: 1, Fingerprint: sfu.Fingerprint{Algorithm: "sha-256", Value: "AB"},
		ICE: sfu.ICEParams{Ufrag: "u", Pwd: "p", Candidates: []sfu.Candidate{{Addr: netip.MustParseAddrPort("198.18.0.1:5000"), Priority: 1, Foundation: "1"}}},
		Sections: []sfu.Section{
			{MID: "a", Kind: sfu.Audio, Rejected: true, Codecs: []sfu.PayloadFormat{{PayloadType: 9, Name: "G722", ClockRate: 8000}}},
			{MID: "v", Kind: sfu.Video, Direction: sfu.RecvOnly, Codecs: []sfu.PayloadFormat{{PayloadType: 96, Name: "VP8", ClockRate: 90000, RTX: 97}}, RIDs: []string{"h", "l"}},
			{MID: "w", Kind: sfu.Video, Direction: sfu.SendOnly, Codecs: []sfu.PayloadFormat{{PayloadType: 96, Name: "VP8", ClockRate: 90000}}, SSRC: 5, CNAME: "c", StreamID: "s"},
		},
	}, nil)
	for _, want := range []string{
		"a=group:BUNDLE v w\r\n", "m=audio 0 UDP/TLS/RTP/SAVPF 9\r\n", "a=setup:passive\r\n", "a=simulcast:recv h;l\r\n", "a=rid:h recv\r\n",
		"a=candidate:1 1 udp 1 198.18.0.1 5000 typ host\r\n", "a=msid:s track-w\r\n", "a=ssrc:5 cname:c\r\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	for _, no := range []string{"actpass", "extmap-allow-mixed"} {
		if strings.Contains(text, no) {
			t.Errorf("%q in\n%s", no, text)
		}
	}
	var d sdp.SessionDescription
	if err := d.UnmarshalString(text); err != nil {
		t.Error(err)
	}
}

func TestParseFragment(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want Fragment
		fail string
	}{
		"restart, as RFC 9725 §4.3.3 has it": {
			"a=ice-options:trickle ice2\r\na=group:BUNDLE 0 1\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:0\r\na=ice-ufrag:ysXw\r\na=ice-pwd:vw5LmwG4y/e6dPP/zAP9Gp5k\r\n" +
				"a=candidate:1387637174 1 udp 2122260223 192.0.2.1 61764 typ host generation 0 ufrag ysXw network-id 1\r\na=candidate:1 1 tcp 1518280447 2001:db8::1 9 typ host tcptype active\r\n",
			Fragment{Ufrag: "ysXw", Pwd: "vw5LmwG4y/e6dPP/zAP9Gp5k", MID: "0", Candidates: 2},
			"",
		},
		"the end":        {"m=audio 9 RTP/AVP 0\na=mid:0\na=end-of-candidates\n", Fragment{End: true}, ""},
		"the end of one": {"m=audio 9 RTP/AVP 0\na=mid:0\na=end-of-candidates\nm=video 9 RTP/AVP 0\n", Fragment{}, ""},
		"nothing":        {"", Fragment{}, ""},
		"the same twice": {"a=ice-ufrag:abcd\na=ice-pwd:abcdefghijklmnopqrstuv\nm=audio 9 RTP/AVP 0\na=ice-ufrag:abcd\n", Fragment{Ufrag: "abcd", Pwd: "abcdefghijklmnopqrstuv"}, ""},
		"two of them":    {"a=ice-ufrag:abcd\na=ice-pwd:abcdefghijklmnopqrstuv\na=ice-ufrag:efgh\n", Fragment{}, "ice-ufrag differs"},
		"credentials per m-section": {
			"m=audio 9 RTP/AVP 0\nc=IN IP4 0.0.0.0\na=ice-ufrag:abcd\na=ice-pwd:abcdefghijklmnopqrstuv\na=mid:a\n" +
				"m=video 9 RTP/AVP 0\na=mid:v\na=ice-ufrag:efgh\na=ice-pwd:bbcdefghijklmnopqrstuv\n",
			Fragment{Ufrag: "abcd", Pwd: "abcdefghijklmnopqrstuv", MID: "a"},
			"",
		},
		"half":                 {"a=ice-pwd:abcdefghijklmnopqrstuv\n", Fragment{}, "no ice-ufrag"},
		"other half":           {"a=ice-ufrag:abcd\n", Fragment{}, "no ice-pwd"},
		"short":                {"a=ice-ufrag:abc\n", Fragment{}, "line 1: ice-ufrag"},
		"a description":        {"v=0\r\n", Fragment{}, "line 1: want an attribute"},
		"candidate":            {"a=candidate:1 1 udp 1 192.0.2.1 9 host\r\n", Fragment{}, "candidate"},
		"port of a candidate":  {"a=candidate:1 1 udp 1 192.0.2.1 99999 typ host\r\n", Fragment{}, "port"},
		"m-line":               {"m=audio\n", Fragment{}, "m-line"},
		"too many lines":       {strings.Repeat("a=x\n", 600), Fragment{}, "more than"},
		"too large":            {strings.Repeat("a", 17<<10), Fragment{}, "bytes"},
		"a control character":  {"a=mid:\x00\n", Fragment{}, "control"},
		"a mid that is no mid": {"a=mid:\n", Fragment{}, "mid"},
	} {
		got, err := ParseFragment(c.text)
		if c.fail != "" {
			if err == nil || !strings.Contains(err.Error(), c.fail) {
				t.Errorf("%s: %v, want %q", name, err, c.fail)
			}
			continue
		}
		if err != nil || got != c.want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, c.want)
		}
	}
}

func TestFragmentsOfOursAreRead(t *testing.T) {
	text := WriteFragment(sfu.Section{MID: "a", Kind: sfu.Audio}, sfu.ICEParams{
		Ufrag: "abcd", Pwd: "abcdefghijklmnopqrstuv", Candidates: []sfu.Candidate{{Addr: netip.MustParseAddrPort("[2001:db8::1]:5000"), Priority: 7, Foundation: "1"}},
	})
	got, err := ParseFragment(text)
	if want := (Fragment{Ufrag: "abcd", Pwd: "abcdefghijklmnopqrstuv", MID: "a", Candidates: 1, End: true}); err != nil || got != want {
		t.Errorf("%+v, %v of\n%s", got, err, text)
	}
}

func FuzzParseFragment(f *testing.F) {
	f.Add("a=ice-ufrag:ysXw\r\na=ice-pwd:vw5LmwG4y/e6dPP/zAP9Gp5k\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:0\r\na=candidate:1 1 udp 1 192.0.2.1 9 typ host\r\na=end-of-candidates\r\n")
	f.Add("m=a 1 b 2\na=candidate:")
	f.Fuzz(func(t *testing.T, text string) {
		g, err := ParseFragment(text)
		if err != nil {
			var e *Error
			if !errors.As(err, &e) || e.Line < 0 || e.Line > strings.Count(text, "\n")+1 || len(err.Error()) > 1024 {
				t.Fatalf("error %v", err)
			}
			return
		}
		if g.Candidates < 0 || g.Candidates > maxFragmentLines || (g.Ufrag == "") != (g.Pwd == "") {
			t.Fatalf("%+v", g)
		}
		if g.Ufrag == "" {
			return
		}
		again, err := ParseFragment(WriteFragment(sfu.Section{MID: "0", Kind: sfu.Audio}, sfu.ICEParams{Ufrag: g.Ufrag, Pwd: g.Pwd}))
		if err != nil || again.Ufrag != g.Ufrag || again.Pwd != g.Pwd {
			t.Fatalf("%+v, %v after %+v", again, err, g)
		}
	})
}

func FuzzParseOffer(f *testing.F) {
	f.Add(clientMinimal)
	f.Add(strings.ReplaceAll(clientMinimal, "\r\n", "\n"))
	f.Add(clientMinimal + "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:d\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		o, foreign, err := ParseOffer(text)
		if err != nil {
			var e *Error
			if !errors.As(err, &e) || e.Line < 0 || e.Line > strings.Count(text, "\n")+1 || len(err.Error()) > 1024 {
				t.Fatalf("error %v", err)
			}
			return
		}
		mids := map[string]bool{}
		for _, s := range o.Sections {
			if s.MID == "" || mids[s.MID] || s.Kind != sfu.Audio && s.Kind != sfu.Video || len(s.RIDs) > maxRIDs {
				t.Fatalf("section %+v", s)
			}
			mids[s.MID] = true
		}
		for _, s := range foreign {
			if s.MID == "" || mids[s.MID] || s.Before > len(o.Sections) || strings.ContainsAny(s.Kind+s.Formats, "\r\n") {
				t.Fatalf("section %+v", s)
			}
			mids[s.MID] = true
		}
	})
}
