package reaction

import (
	"testing"
	"time"
)

func TestHandsKeepTheirOrder(t *testing.T) {
	var b Board
	now := time.UnixMilli(1000)
	if !b.RaiseHand("ann", now) || !b.RaiseHand("bob", now) || b.RaiseHand("ann", now.Add(time.Second)) {
		t.Error("RaiseHand must report a change exactly when the hand was down")
	}
	if ann, bob := b.Signals("ann").HandRaisedAt, b.Signals("bob").HandRaisedAt; ann != 1000 || bob != 1001 {
		t.Errorf("raised at %d and %d, want 1000 and 1001", ann, bob)
	}
	if !b.LowerHand("ann") || b.LowerHand("ann") {
		t.Error("LowerHand must report a change exactly when the hand was raised")
	}
	b.RaiseHand("ann", now)
	if got := b.Signals("ann").HandRaisedAt; got != 1002 {
		t.Errorf("raised again at %d, want 1002", got)
	}
}

func TestSpotlightIsIndependentOfHand(t *testing.T) {
	var b Board
	if b.SetSpotlight("ann", false) || !b.SetSpotlight("ann", true) || b.SetSpotlight("ann", true) {
		t.Error("SetSpotlight must report changes only")
	}
	b.RaiseHand("ann", time.UnixMilli(1000))
	b.LowerHand("ann")
	if got := b.Signals("ann"); got != (Signals{Spotlight: true}) {
		t.Errorf("Signals = %+v", got)
	}
	b.Remove("ann")
	if len(b.signals) != 0 {
		t.Errorf("after Remove: %v", b.signals)
	}
}
