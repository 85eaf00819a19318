package dispersion

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// link delivers a frame every 33 ms, and reports arrivals in steps of 250 µs.
type link struct {
	Meter
	now  mono.Time
	next int64
}

func (l *link) sendFrames(frames, packets int, mbps int64) {
	for range frames {
		l.now = l.now.Add(time.Second / 30)
		for i := range int64(packets) {
			l.next++
			l.AddPacket(l.next, l.now, l.now.Add(time.Duration((i+1)*1200*8/mbps)*time.Microsecond).Truncate(250*time.Microsecond), 1200)
		}
	}
}

func TestMeterFollowsTheLinkRate(t *testing.T) {
	var l link
	for _, mbps := range []int64{100, 5, 30} {
		l.sendFrames(60, 4, mbps)
		got, known := l.EstimateBytes(time.Millisecond)
		if want := int(mbps) * 125; !known || got < want*8/10 || got > want*12/10 {
			t.Errorf("%d Mbit/s: %d bytes per millisecond (known: %v), want %d", mbps, got, known, want)
		}
	}
}

func TestSlowResultExpires(t *testing.T) {
	var l link
	l.sendFrames(10, 4, 10)
	l.sendFrames(300, 1, 100)
	if got, known := l.EstimateBytes(time.Millisecond); !known || got > 1500 {
		t.Errorf("after 10 s without a burst: %d bytes (known: %v)", got, known)
	}
	l.sendFrames(300, 1, 100)
	if _, known := l.EstimateBytes(time.Millisecond); known {
		t.Error("the result is still known after 20 s without a burst")
	}
	l.sendFrames(1, 4, 100)
	if got, _ := l.EstimateBytes(time.Millisecond); got < 7000 {
		t.Errorf("%d bytes after one fast burst", got)
	}
}
