package dirowner

import (
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRunExplainsAPrivateTempDir(t *testing.T) {
	suite.RequireRoot(t)
	data, private := t.TempDir(), t.TempDir()
	must.Succeed(t, os.Chown(data, 65534, 65534))
	must.Succeed(t, os.Chmod(private, 0o700))
	t.Setenv("TMPDIR", private)
	err := Run(data, func() error {
		_, err := os.MkdirTemp("", "")
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "user 65534 cannot write to "+private+", so unset TMPDIR") {
		t.Errorf("error: %v", err)
	}
	if os.Geteuid() != 0 {
		t.Error("the process did not switch back to root")
	}
}
