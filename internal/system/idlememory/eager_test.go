package idlememory

import (
	"runtime/debug"
	"testing"
)

func TestCollectEagerlyRestoresGOGC(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(70))
	first, second := CollectEagerly(), CollectEagerly()
	if got := debug.SetGCPercent(eagerPercent); got != eagerPercent {
		t.Errorf("GOGC is %d, want %d", got, eagerPercent)
	}
	first()
	second()
	if got := debug.SetGCPercent(70); got != 70 {
		t.Errorf("GOGC=70 was restored as %d", got)
	}
}
