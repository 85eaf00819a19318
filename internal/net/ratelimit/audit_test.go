package ratelimit

import (
	"strings"
	"testing"
	"time"
)

func TestFloodOfRefusalsHidesNoOtherActor(t *testing.T) {
	for flooder, want := range map[string]int{"": auditBurst, "u_mallory": auditBurst + actorBurst} {
		now := time.Now()
		limiter, recorded := NewAuditLimiter(func() time.Time { return now }), 0
		for range 1000 {
			if _, ok := limiter.Admit(flooder); ok {
				recorded++
			}
		}
		if note, ok := limiter.Admit("u_ann"); recorded != want || !ok || !strings.Contains(note, "not recorded") {
			t.Errorf("%d refusals of %q are recorded, and then another actor's: %t %q", recorded, flooder, ok, note)
		}
	}
}
