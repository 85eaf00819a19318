package regular_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
)

func TestBackupIsFullAfterTheLossOfItsBase(t *testing.T) {
	dir := place.Folder{In: t.TempDir(), Name: "core"}
	s := newSite(t, dir)
	for range 3 { // until no test restore is due
		s.pass(time.Hour)
	}
	for _, name := range s.kept() {
		if err := dir.Remove(t.Context(), name.String()); err != nil {
			t.Fatal(err)
		}
	}
	s.pass(time.Hour)
	if kept := s.kept(); len(kept) != 1 || !kept[0].On.IsZero() || s.restored(kept[0]) == 0 {
		t.Errorf("the destination has %v, want one full backup", kept)
	}
}
