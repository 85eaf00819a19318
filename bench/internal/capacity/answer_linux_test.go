package capacity

import (
	"slices"
	"strings"
	"testing"
)

func FuzzAnswerOffer(f *testing.F) {
	seed := strings.ReplaceAll(`v=0
o=- 1 1 IN IP4 0.0.0.0
s=-
t=0 0
m=video 9 UDP/TLS/RTP/SAVPF 96 97 98
a=mid:1
a=recvonly
a=extmap:1 urn:ietf:params:rtp-hdrext:sdes:mid
a=rid:q recv
a=rid:h recv
a=rid:f recv
a=ssrc-group:FID 5 6
a=candidate:1 1 udp 1 198.18.0.1 5000 typ host
a=candidate:2 1 udp 1 ::1 5000 typ host
a=candidate:3 1 tcp 1 198.18.0.1 443 typ host
`, "\n", "\r\n")
	if o, _, err := answerOffer(seed, credentials{}, transportUDP); err != nil || len(o.candidates) != 1 || o.repairs[6] != 5 || string(o.videoMID) != "1" {
		f.Fatalf("%+v, %v", o, err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, text string) {
		o, _, err := answerOffer(text, credentials{}, transportUDP)
		if err != nil {
			return
		}
		for i, c := range o.candidates {
			if !c.Addr().Is4() || slices.Index(o.candidates, c) != i {
				t.Errorf("candidates %v", o.candidates)
			}
		}
	})
}
