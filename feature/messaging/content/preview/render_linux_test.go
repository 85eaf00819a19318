package preview

import (
	"errors"
	"io"
	"os"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestDocumentStaysInMemory(t *testing.T) {
	suite.RequireTool(t, "pdftoppm")
	if err := checkConfinement(); err != nil {
		suite.RequireKernel(t, "Landlock", err)
	}
	t.Setenv("TMPDIR", "/var/tmp") // on a disk
	errInspected := errors.New("inspected")
	_, err := must.Get(newRenderer(t.TempDir()))(t).render(t.Context(), "a.pdf", func(w io.Writer) error {
		if name := w.(*os.File).Name(); !mount.IsInMemory(name) {
			t.Errorf("%s is on a disk", name)
		}
		return errInspected
	})
	if !errors.Is(err, errInspected) {
		t.Fatal(err)
	}
}
