package regular_test

import (
	"os"
	"path/filepath"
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
	if status := s.pass(time.Hour); !status.Proved.Equal(status.Made) {
		t.Errorf("the new backup was not tested: %+v", status)
	}
	if kept := s.kept(); len(kept) != 1 || !kept[0].On.IsZero() || s.restored(kept[0]) == 0 {
		t.Errorf("the destination has %v, want one full backup", kept)
	}
}

func TestStatusNamesDamagedBase(t *testing.T) {
	dir := place.Folder{In: t.TempDir(), Name: "core"}
	s := newSite(t, dir)
	full := s.pass(time.Hour).File
	if err := os.Truncate(filepath.Join(dir.In, dir.Name, full), 1); err != nil {
		t.Fatal(err)
	}
	if got := s.pass(time.Hour).Unusable; got != full {
		t.Errorf("got %q, want %q", got, full)
	}
}
