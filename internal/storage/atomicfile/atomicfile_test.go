package atomicfile

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestReadOnlyWhatIsThere(t *testing.T) {
	dir, elsewhere := t.TempDir(), filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(elsewhere, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	at := func(name string) string { return filepath.Join(dir, name) }
	if err := os.WriteFile(at("file"), []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(at("file"), 4); err != nil || string(text) != "text" {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := Read(at("file"), 3); err == nil {
		t.Error("a longer one is read")
	}
	if err := os.Symlink(elsewhere, at("link")); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(at("pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"link", "pipe", ".", "nothing"} {
		if text, err := Read(at(name), 100); err == nil {
			t.Errorf("%s: %q", name, text)
		}
	}
	if os.Geteuid() != 0 {
		return // what follows takes a folder of another user
	}
	if err := os.Link(elsewhere, at("second")); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(at("second"), 100); err != nil {
		t.Errorf("a file of the folder's owner with two names: %v", err)
	}
	if err := os.Chown(dir, 60901, 60901); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(at("second"), 100); err == nil {
		t.Errorf("another's file, by a link: %q", text)
	}
}

func TestPut(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "f")
	for i, mode := range []os.FileMode{0o600, 0o644, 0o400, 0o400} {
		text := string(rune('a' + i))
		if err := Put(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(path)
		info, statErr := os.Stat(path)
		if err != nil || statErr != nil || string(got) != text || info.Mode() != mode {
			t.Errorf("%q, %v, %v, %v; want %q with %v", got, info, err, statErr, text, mode)
		}
	}
	if err := Put(filepath.Join(dir, "f", "under a file"), nil, 0o600); err == nil {
		t.Error("written below a file")
	}
	deep := filepath.Join(dir, "a", "b")
	for range 2 {
		if err := Folder(deep); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := os.Stat(deep); err != nil || info.Mode() != 0o700|os.ModeDir {
		t.Errorf("%v, %v", info, err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("left over: %v, %v", left, err)
	}
}
