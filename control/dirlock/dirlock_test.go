package dirlock

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLockIsExclusive(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	lock, err := Lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Lock(dir); err == nil || !strings.Contains(err.Error(), "-data") {
		t.Errorf("locked twice: %v", err)
	}
	in := Instance{PID: os.Getpid(), URL: "https://localhost:1"}
	if err := lock.Announce(in); err != nil {
		t.Fatal(err)
	}
	if _, err := Lock(dir); err == nil || !strings.Contains(err.Error(), in.URL) {
		t.Errorf("locked twice: %v", err)
	}
	if got, ok := ReadInstance(dir); !ok || got != in {
		t.Errorf("announced %+v, %v", got, ok)
	}
	if err := lock.Release(); err != nil {
		t.Fatal(err)
	}
	if _, ok := ReadInstance(dir); ok {
		t.Error("still announced")
	}
	again, err := Lock(dir)
	if err != nil {
		t.Fatalf("still locked after Release: %v", err)
	}
	// A crash leaves the ID of a process that no longer exists.
	if err := again.Announce(Instance{PID: 1 << 30}); err != nil {
		t.Fatal(err)
	}
	if _, ok := ReadInstance(dir); ok {
		t.Error("a process that is gone counts as running")
	}
	if err := again.Release(); err != nil {
		t.Fatal(err)
	}
}

func TestFormatAdminURLReplacesWildcard(t *testing.T) {
	for listen, want := range map[string]string{
		"[::]:8444": "https://127.0.0.1:8444", "0.0.0.0:8444": "https://127.0.0.1:8444", "[::1]:8444": "https://[::1]:8444",
	} {
		if got := FormatAdminURL(listen); got != want {
			t.Errorf("%s: got %s, want %s", listen, got, want)
		}
	}
}
