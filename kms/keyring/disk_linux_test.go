package keyring_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// mount makes a small file system of a folder.
func mount(t *testing.T, dir, options string) {
	t.Helper()
	suite.RequireRoot(t)
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, options); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}

// A disk that was full leaves no spool behind that cannot be read, nor one that takes nothing any more.
func TestSpoolAfterAFullDisk(t *testing.T) {
	dir := t.TempDir()
	mount(t, dir, "size=64k")
	fill, path := filepath.Join(dir, "fill"), filepath.Join(dir, "spool")
	full := func() {
		t.Helper()
		if err := os.WriteFile(fill, make([]byte, 128<<10), 0o600); err == nil {
			t.Fatal("the disk is not full")
		}
	}
	free := func() {
		t.Helper()
		if err := os.Remove(fill); err != nil {
			t.Fatal(err)
		}
	}
	full()
	if _, err := audit.OpenSpool(path, 5); err == nil {
		t.Error("opened where nothing can be written")
	}
	free()
	spool, err := audit.OpenSpool(path, 5)
	if err != nil {
		t.Fatalf("after the disk was full: %v", err)
	}
	r := start(t, storetest.SQLite.Fresh(t), nil)
	row := audit.Entry{Org: host, Event: "key.release", Outcome: audit.Done, Actor: "alice"}
	if err := spool.Add(row, r.clock.Now()); err != nil {
		t.Fatal(err)
	}
	full()
	if _, err := spool.Drain(t.Context(), r.store, r.Audit()); err == nil {
		t.Error("drained without a place for the next rows")
	}
	free()
	if err := spool.Add(row, r.clock.Now()); err != nil {
		t.Errorf("after the disk was full again: %v", err)
	}
	if n, err := spool.Drain(t.Context(), r.store, r.Audit()); n != 2 || err != nil {
		t.Errorf("%d rows drained, %v", n, err)
	}
	if err := spool.Close(); err != nil {
		t.Error(err)
	}
}
