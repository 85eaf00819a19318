package bwe_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// While all cameras are off and nobody speaks, a receiver gets two packets every 420 ms.
func TestEstimateOutlastsDTX(t *testing.T) {
	for _, loss := range []float64{0, 0.02} {
		t.Run(fmt.Sprint("loss ", loss), func(t *testing.T) {
			seeds(t, func(w *world) (string, bool) {
				l := w.newLink(5e6, 200*ms, 20*ms)
				c := w.newCall(l, 20*ms)
				w.run(10 * second)
				before, reported := c.est.Target(), 0.0
				c.audioAt, c.frameAt, c.noProbes = mono.Never, mono.Never, true
				for range 150 {
					for _, pause := range []time.Duration{20 * ms, 400 * ms} {
						if w.rng.Float64() < loss {
							c.est.Sent(c.seq, 80, w.now)
							c.seq++
						} else {
							c.send(80, true)
						}
						w.run(pause)
						reported = max(reported, c.est.Loss())
					}
				}
				after := c.est.Target()
				return fmt.Sprintf("%s, then %s; loss up to %.2f", kbit(before), kbit(after), reported), after >= before*9/10 && reported < 0.1
			})
		})
	}
}
