package membership

import "testing"

// The web client has the same vector.
func TestComputeDigest(t *testing.T) {
	if got := ComputeDigest([]Member{{Account: "b@x"}, {Account: "a@x", Moderator: true}}); got != "aa78a5384c552d944b94f2cd2212bb29" {
		t.Errorf("digest %s", got)
	}
}
