package compatlist

import (
	"slices"
	"testing"
)

func TestCompareList(t *testing.T) {
	removed, added := compareList([]string{"kept", "gone"}, []string{"new", "kept", "new"})
	if !slices.Equal(removed, []string{"gone"}) || !slices.Equal(added, []string{"new"}) {
		t.Errorf("removed %q, added %q", removed, added)
	}
}
