package sfu

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

func TestBusyShardIsRelievedBeforeItIsOverloaded(t *testing.T) {
	for utilization, moves := range map[float64]bool{0.5: false, 0.65: true} {
		if _, _, share := planBalance([]governor{{utilization: utilization, packetRate: 80_000}, {}}); (share > 0) != moves {
			t.Errorf("at a utilization of %v, a share of %v moves", utilization, share)
		}
	}
}

func TestFindPackingTarget(t *testing.T) {
	const now = mono.Time(time.Hour)
	justNow := now.Add(-time.Second)
	for name, c := range map[string]struct {
		loads     []load
		governors []governor
		want      int // for the conferences of shard 0
	}{
		"two light shards":         {[]load{{sessions: 40}, {sessions: 40}}, []governor{{utilization: 0.1}, {utilization: 0.1}}, 1},
		"the other has fewer":      {[]load{{sessions: 40}, {sessions: 38}}, make([]governor, 2), -1},
		"the fullest that fits":    {[]load{{sessions: 10}, {sessions: 120}, {sessions: 20}, {sessions: 90}}, make([]governor, 4), 3},
		"too busy together":        {[]load{{sessions: 4}, {sessions: 4}}, []governor{{utilization: 0.2}, {utilization: 0.25}}, -1},
		"the source is growing":    {[]load{{sessions: 4, grewAt: justNow}, {sessions: 8}}, make([]governor, 2), -1},
		"the target is growing":    {[]load{{sessions: 4}, {sessions: 8, grewAt: justNow}}, make([]governor, 2), -1},
		"hosts wait on the target": {[]load{{sessions: 4}, {sessions: 16, starting: 16}}, make([]governor, 2), -1},
		"the target is recovering": {[]load{{sessions: 4}, {sessions: 8}}, []governor{{}, {stage: OverloadNone + 1}}, -1},
		"nothing to move":          {[]load{{}, {sessions: 8}}, make([]governor, 2), -1},
	} {
		if got := findPackingTarget(c.loads, c.governors, 0, maxPackedSessions(64), now); got != c.want {
			t.Errorf("%s: shard %d, want %d", name, got, c.want)
		}
	}
}
