package suite

import "testing"

func TestRequire(t *testing.T) {
	for selection, want := range map[string]bool{"": false, "media": true, "turn,media": true, "turn": false, "mediator": false} {
		t.Setenv("SOTTO_SUITE", selection)
		ran := false
		t.Run(selection, func(t *testing.T) {
			Require(t, Media)
			ran = true
		})
		if ran != want {
			t.Errorf("SOTTO_SUITE=%q: test ran: %v, want %v", selection, ran, want)
		}
	}
}
