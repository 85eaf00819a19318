package health

import (
	"slices"
	"testing"
)

func FuzzParseFaults(f *testing.F) {
	want := Fault{Kind: CrashLoop, Subject: "kms", Found: "open: denied; remedy: none", Remedy: "see: the log"}
	body := "degraded\nkms: not ready: exit status 1\n" + want.String() + "\n"
	if got := ParseFaults(body); !slices.Equal(got, []Fault{want}) {
		f.Errorf("got %+v, want %+v", got, want)
	}
	f.Add(body)
	f.Fuzz(func(t *testing.T, body string) {
		for _, fault := range ParseFaults(body) {
			if again := ParseFaults(fault.String()); !slices.Equal(again, []Fault{fault}) {
				t.Errorf("%+v was read back as %+v", fault, again)
			}
		}
	})
}
