package e2eeformat

import (
	"encoding/hex"
	"testing"
)

// web/sdk/src/data.test.ts has the same value.
func TestDataNonce(t *testing.T) {
	if got := hex.EncodeToString(NewDataNonce(DeriveRoute("ben"), 0, 1)); got != "e700869c0000000000000001" {
		t.Errorf("the nonce is %s", got)
	}
}

func FuzzReadRoute(f *testing.F) {
	f.Add("ben", []byte("short"))
	f.Fuzz(func(t *testing.T, to string, message []byte) {
		ReadRoute(RoutedLossy, message)
		want := DeriveRoute(to)
		got, ok := ReadRoute(RoutedReliable, append(append(make([]byte, 4), NewDataNonce(want, MaxLeaves-1, 1<<48-1)...), message...))
		if !ok || got != want || (got == Everyone) != (to == "") {
			t.Errorf("%q has the route %x, read as %x", to, want, got)
		}
	})
}
