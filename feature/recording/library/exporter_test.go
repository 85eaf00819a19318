package library

import (
	"fmt"
	"testing"
)

func TestOwnerLeavesExportsForOthers(t *testing.T) {
	e := &exporter{queue: make(chan chain, maxQueuedExports), jobs: map[job]Video{}, owners: map[job]string{}}
	for i := range maxQueuedExports {
		err := e.enqueue(chain{{ID: fmt.Sprint(i), Room: fmt.Sprint("room", i), SavedOwner: "busy"}})
		if refused := err != nil; refused != (i >= maxQueuedExports/2) {
			t.Errorf("export %d: %v", i, err)
		}
	}
	if err := e.enqueue(chain{{ID: "other", SavedOwner: "quiet"}}); err != nil {
		t.Errorf("another owner: %v", err)
	}
}
