package forward_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

func TestAudioIsNumberedOnlyIfItIsReported(t *testing.T) {
	for _, declined := range []bool{false, true} {
		r, ext := newRig(t), ours
		ext.AudioLacksTransportCC = declined
		publisher, subscriber := r.join(1, theirs), r.join(2, ext)
		track, source := publisher.redundantAudio("0", micSSRC)
		subscriber.slot(1, rtp.KindAudio, opus).Bind(track, r.now)
		before := subscriber.peer.State().TransportSeq
		source.push(twice("one", "two"))
		r.pump()
		got, state := subscriber.take(), subscriber.peer.State()
		if len(got) != 1 || (state.TransportSeq == before) != declined {
			t.Errorf("declined %t: got %v, and the number went from %d to %d", declined, got, before, state.TransportSeq)
		}

		if state.Extensions != ext {
			t.Errorf("a checkpoint has %+v as %+v", ext, state.Extensions)
		}
	}
}
