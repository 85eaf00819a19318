package messagingctl

import (
	"testing"
	"time"
)

func TestUntilIncludesItsDate(t *testing.T) {
	for until, want := range map[string]string{"2026-01-31": "2026-02-01T00:00:00Z", "2026-01-31T00:00:00Z": "2026-01-31T00:00:00Z", "": "0001-01-01T00:00:00Z"} {
		q, err := discoveryFlags{From: "2026-01-31", Until: until}.buildQuery()
		if err != nil || q.Until.Format(time.RFC3339) != want || q.From.Format(time.RFC3339) != "2026-01-31T00:00:00Z" {
			t.Errorf("--until %q: from %v until %v, error %v", until, q.From, q.Until, err)
		}
	}
}
