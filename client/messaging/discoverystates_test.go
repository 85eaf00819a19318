package messaging

import (
	"testing"
	"time"
)

func TestOnlyReactionsAreFolded(t *testing.T) {
	current := Record{Space: "s", Sequence: 1, Version: 3, DeletedBy: "u_a"}
	reacted := current
	reacted.Version, reacted.Replaced, reacted.Reactions = 2, time.Now(), map[string][]string{"👍": {"u_b"}}
	drawn := reacted
	drawn.whiteboard = "w"
	if !hasSameContent(reacted, current) || hasSameContent(drawn, current) {
		t.Errorf("folded: a reaction %t, a deleted whiteboard %t", hasSameContent(reacted, current), hasSameContent(drawn, current))
	}
}
