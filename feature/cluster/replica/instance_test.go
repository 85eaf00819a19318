package replica

import "testing"

// A meeting of an earlier cut may be on the side of the database by the next one.
func TestMeetingOfACutYieldsToAllEarlierOnes(t *testing.T) {
	earlier := newInstance()
	later := earlier + 1<<20
	for _, other := range []uint64{earlier, lowerInstance(earlier), earlier / 2} { // the last is that of release 1.1.0
		if got := lowerInstance(later); got == 0 || got >= other {
			t.Errorf("instance %d does not yield to %d", got, other)
		}
	}
}
