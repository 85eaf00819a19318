package rtpleg

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

func TestInheritedRolloverCounter(t *testing.T) {
	const ssrc, saved = 7, 3
	local, remote := generateMasterKey(cryptoSuites[0]), generateMasterKey(cryptoSuites[0])
	for _, actual := range []uint32{saved, saved + 1, 0} {
		peer, _ := newSRTPSession(remote, local, nil)
		s, _ := newSRTPSession(local, remote, nil)
		peer.outbound.SetROC(ssrc, actual)
		s.inherited = &Rollover{ssrc, saved}
		failures := 0
		for i := range uint16(10) {
			packet, err := peer.protect(append(rtp.AppendHeader(nil, false, 0, 50000+i, 0, ssrc, false), "audio"...), false)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.unprotect(packet, false); err != nil {
				failures++
			}
		}
		if got := s.exportRollover(); failures > 2 || got != (Rollover{ssrc, actual}) {
			t.Errorf("counter %d: %d packets rejected, and then %+v", actual, failures, got)
		}
	}
}
