package ua

import "testing"

func FuzzEmbeddedReplaces(f *testing.F) {
	const valid = "Require=replaces&replaces=a+b%40host%3Bto-tag%3Dx%3Bfrom-tag%3Dy"
	if id, _ := parseEmbeddedReplaces(valid); id == nil || *id != (DialogID{"a+b@host", "x", "y"}) {
		f.Fatalf("got %v", id)
	}
	f.Add(valid)
	for _, invalid := range []string{"Replaces=%zz", "Replaces=a%3Bto-tag%3Dx", valid + "&" + valid} {
		if _, ok := parseEmbeddedReplaces(invalid); ok {
			f.Errorf("%q is accepted", invalid)
		}
		f.Add(invalid)
	}
	f.Fuzz(func(t *testing.T, headers string) {
		if id, ok := parseEmbeddedReplaces(headers); id != nil && (!ok || id.CallID == "" || id.LocalTag == "" || id.RemoteTag == "") {
			t.Errorf("got %v, %v", id, ok)
		}
	})
}
