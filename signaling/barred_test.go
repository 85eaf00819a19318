package signaling

import (
	"slices"
	"strconv"
	"testing"
)

func TestEndedMeetingsDoNotDisplaceRemovals(t *testing.T) {
	door := Door{Barred: []string{"removed"}}
	for i := range 2 * maxBarred {
		door.Barred = appendBarred(door.Barred, endedPrefix+strconv.Itoa(i))
	}
	if len(door.Barred) != maxBarred || door.Barred[0] != "removed" || !slices.Contains(door.Barred, endedPrefix+strconv.Itoa(2*maxBarred-1)) {
		t.Fatalf("%d entries, from %q to %q", len(door.Barred), door.Barred[0], door.Barred[len(door.Barred)-1])
	}
	for i := range maxBarred {
		door.Barred = appendBarred(door.Barred, strconv.Itoa(i))
	}
	if len(door.Barred) != maxBarred || door.Barred[0] != "0" {
		t.Errorf("%d entries, from %q", len(door.Barred), door.Barred[0])
	}
}
