package inbound

import (
	"net/netip"
	"testing"
	"time"
)

func TestLimitsSpareOtherWebhooks(t *testing.T) {
	l, now, address := newLimits(), time.Now(), netip.MustParsePrefix("192.0.2.1/32")
	expectAllowed := func(what string, want int, selectURL func(byte) urlDigest) {
		t.Helper()
		got := 0
		for i := range addressBurst {
			if l.allowRequest(selectURL(byte(i)), address, now) {
				got++
			}
		}
		if got != want {
			t.Errorf("%s: %d requests allowed, want %d", what, got, want)
		}
	}
	valid := func(byte) urlDigest { return urlDigest{1} }
	l.markAccepted(valid(0))
	expectAllowed("a deleted webhook", webhookBurst, func(byte) urlDigest { return urlDigest{2} })
	expectAllowed("guesses", addressBurst-webhookBurst, func(i byte) urlDigest { return urlDigest{3, i} })
	expectAllowed("a valid webhook of the same address", webhookBurst, valid)
	now = now.Add(time.Second)
	expectAllowed("after Retry-After", 1, valid)
	l.chargeMessage(valid(0), now)
	now = now.Add(time.Second)
	expectAllowed("after a long text", 0, valid)
}

func TestNoticesAreRare(t *testing.T) {
	l, now, url := newLimits(), time.Now(), urlDigest{1}
	expectNotice := func(what string, after time.Duration, want bool) {
		t.Helper()
		if got := l.claimNotice(url, now.Add(after)); got != want {
			t.Errorf("%s: got %t", what, got)
		}
		l.markAccepted(url)
	}
	expectNotice("a guessed URL", 0, false)
	expectNotice("the first refusal", 0, true)
	expectNotice("during the attempt", time.Second, false)
	expectNotice("after a failed attempt", requestTimeout, true)
	l.postponeNotice(url, now)
	expectNotice("after a notice", noticeInterval/2, false)
	expectNotice("a later burst", noticeInterval, true)
}
