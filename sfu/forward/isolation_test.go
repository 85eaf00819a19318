package forward_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Two receivers watch one camera. One of them starts to send false feedback, or none.
func TestFalseFeedbackHarmsOnlyItsSender(t *testing.T) {
	suite.SkipIfShort(t)
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		// distort returns the arrival time to report for a packet, or 0 to report a loss.
		distort func(at mono.Time, elapsed time.Duration) mono.Time
		harmed  bool
	}{
		"no feedback":   {func(mono.Time, time.Duration) mono.Time { return 0 }, true},
		"heavy loss":    {func(at mono.Time, _ time.Duration) mono.Time { return at * mono.Time(random.IntN(4)/3) }, true},
		"growing delay": {func(at mono.Time, elapsed time.Duration) mono.Time { return at.Add(elapsed) }, true},
		"frozen clock":  {func(at mono.Time, elapsed time.Duration) mono.Time { return at.Add(-elapsed) }, false},
		"random times":  {func(mono.Time, time.Duration) mono.Time { return mono.Time(1 + random.Int64N(1<<50)) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t, 1, 20*ms)
			camera, other := n.addCamera(), n.join(3, ours)
			other.slot(1, rtp.KindVideo, vp8).Bind(camera.track, n.now)
			var recorder rtcp.TWCCRecorder
			from := n.now.Add(5 * sec)
			for n.now < from.Add(20*sec) {
				o := n.measure(100 * ms)
				if shown := camera.decoder.shown; n.now > from && (len(shown) < 2 || shown[len(shown)-1].layer != 2 || o.longestLag > 100*ms) {
					t.Fatalf("after %v, the honest receiver has %v", n.now.Sub(from), o)
				}
				for _, x := range other.take() {
					if x.at > from {
						x.at = c.distort(x.at, x.at.Sub(from))
					}
					if x.at != 0 {
						recorder.Received(be16(x.Extension(ours.TransportCC)), x.at)
					}
				}
				for recorder.Pending() {
					other.reportRaw(recorder.Append(nil, 1, 1001, 1100))
				}
			}
			if got := other.peer.Estimate(); c.harmed && got > bwe.Mbps || !(got > 0 && got <= 30*bwe.Mbps) {
				t.Errorf("the other receiver's estimate is %.0f bit/s", got)
			}
		})
	}
}
