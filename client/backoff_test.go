package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOnlyBriefRefusalsKeepTheBackoffShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for refusal, want := range map[*wire.Error]time.Duration{
			{Code: wire.Unavailable, RetryAfterMs: 250}:  partitionDelay,
			{Code: wire.Unavailable, RetryAfterMs: 1000}: longestDelay,
			{Code: wire.RateLimited, RetryAfterMs: 250}:  longestDelay,
		} {
			var b backoff
			for range 10 {
				b.wait(t.Context(), refusal)
			}
			if b.delay != want {
				t.Errorf("%+v: the delay is %v, want %v", *refusal, b.delay, want)
			}
		}
	})
}
