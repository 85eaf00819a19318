package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// A listener that gets no RED has only the speaker's Opus FEC (RFC 7587 §3.3), which the encoder turns on by the
// loss in receiver reports. The reports to a speaker therefore include the loss of such listeners.
const (
	minListenerLoss = 3 // of 256
	// maxListenerLoss turns FEC fully on. More would let one listener's reports lower the quality for all.
	maxListenerLoss = 26
	// listenerLossHold outlasts two of a browser's reports on audio.
	listenerLossHold = 15 * time.Second
)

// listenerLoss is the highest recent fraction lost.
type listenerLoss struct {
	fraction uint8
	until    mono.Time
}

func (l listenerLoss) getFraction(now mono.Time) uint8 {
	if now >= l.until {
		return 0
	}
	return l.fraction
}

// noteListenerLoss takes a report's fraction lost. A mirror passes it on to its origin.
func (t *Track) noteListenerLoss(fraction uint8, now mono.Time) {
	fraction = min(fraction, maxListenerLoss)
	if fraction < minListenerLoss || fraction <= t.listenerLoss.getFraction(now.Add(listenerLossHold/2)) {
		return
	}
	t.listenerLoss = listenerLoss{fraction, now.Add(listenerLossHold)}
	if p := t.peer; p.mirror != nil {
		p.router.scratch = rtcp.AppendReceiverReport(p.router.scratch[:0], 0, []rtcp.ReportBlock{{SSRC: t.layers[0].ssrc, FractionLost: fraction}})
		p.send(p.router.scratch)
	}
}
