package forward_test

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/accesslink"
)

func TestLossyLinkIsNotClear(t *testing.T) {
	for loss, want := range map[float64]bool{0: true, 0.05: false} {
		n := newNetwork(t, 1, 25*ms)
		n.addCamera()
		n.setLink(accesslink.Profile{Loss: loss})
		n.play(5 * sec)
		wasClear := false
		for range 20 {
			n.play(step)
			wasClear = wasClear || n.receiver.peer.HasClearLink(n.now)
		}
		if wasClear != want {
			t.Errorf("at a loss of %v, the link was clear: %v", loss, wasClear)
		}
	}
}
