package recording

import (
	"fmt"
	"testing"
	"time"
)

func TestBusyRoomDisplacesOnlyItsOwnOffers(t *testing.T) {
	var o offers
	now := time.Now()
	o.add(sealedFileKey{Room: "quiet", Participant: "before"}, nil, now)
	for i := range 2 * maxOffers {
		now = now.Add(time.Millisecond)
		o.add(sealedFileKey{Room: "busy", Participant: fmt.Sprint(i)}, nil, now)
	}
	o.add(sealedFileKey{Room: "other", Participant: "after"}, nil, now)
	for _, participant := range []string{"before", "after", fmt.Sprint(2*maxOffers - 1)} {
		if _, ok := o.open[participant]; !ok {
			t.Errorf("the offer %q is missing", participant)
		}
	}
	if len(o.open) != maxOffers {
		t.Errorf("%d offers are open", len(o.open))
	}
}
