package cli

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLongFlags(t *testing.T) {
	got := longFlags([]string{"serve", "-data", "-x", "--config=F", "-json=false", "-5s", "-", "--", "-report"})
	want := []string{"serve", "--data", "-x", "--config=F", "--json=false", "-5s", "-", "--", "-report"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
