package gcdefer

import (
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

func TestSettingIsRestored(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	synctest.Test(t, func(t *testing.T) {
		for configured, during := range map[int]int{25: percent, 1000: 1000, -1: -1} {
			debug.SetGCPercent(configured)
			Begin()
			Begin()
			if got := debug.SetGCPercent(during); got != during {
				t.Errorf("GOGC=%d became %d", configured, got)
			}
			time.Sleep(2 * duration)
			if got := debug.SetGCPercent(configured); got != configured {
				t.Errorf("GOGC=%d was restored as %d", configured, got)
			}
		}
	})
}
