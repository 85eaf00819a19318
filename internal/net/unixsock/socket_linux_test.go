package unixsock

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Who listens in another user's folder is not spoken to, nor who has the service's socket lead to his own; the service itself is.
func TestWhoListens(t *testing.T) {
	suite.RequireRoot(t)
	folder := t.TempDir()
	path := filepath.Join(folder, "service.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	try := func(path string, want error) {
		t.Helper()
		c, err := Dial(t.Context(), path)
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", path, err, want)
		}
		if err == nil {
			_ = c.Close()
		}
	}
	try(path, nil)
	other := t.TempDir()
	link := filepath.Join(other, "service.sock")
	if err := errors.Join(os.Symlink(path, link), os.Chown(other, 60999, 60999)); err != nil {
		t.Fatal(err)
	}
	try(link, ErrStranger)
	if err := os.Chown(folder, 60999, 60999); err != nil {
		t.Fatal(err)
	}
	try(path, ErrStranger)
	try(filepath.Join(folder, "nobody.sock"), os.ErrNotExist)
}
