package meetingctl

import (
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
)

func TestOnlyZeroTrustIsCalledEndToEnd(t *testing.T) {
	for want, e := range map[string]admin.MeetingEncryption{
		"end-to-end (zero-trust, guarded)":   {Policy: "zero-trust", EndToEnd: true, Guarded: true},
		"by participants (required)":         {Policy: "required", EndToEnd: true},
		"by participants (preferred)":        {Policy: "preferred", EndToEnd: true},
		"hop-by-hop (off), caused by policy": {Policy: "off", Causes: []admin.FallbackCause{{Kind: "policy"}}},
	} {
		if got := describeEncryption(e); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
