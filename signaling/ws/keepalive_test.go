package ws

import (
	"testing"
	"time"
)

func TestKeepaliveRateIsBounded(t *testing.T) {
	for _, c := range []struct {
		connections int64
		cores       int
		want        time.Duration
	}{{1, 2, 200 * time.Millisecond}, {1000, 2, time.Second}, {2400, 16, 300 * time.Millisecond}} {
		if got := chooseKeepaliveInterval(c.connections, c.cores); got != c.want {
			t.Errorf("%d connections on %d cores: %v, want %v", c.connections, c.cores, got, c.want)
		}
	}
}
