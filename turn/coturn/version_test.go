package coturn

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestVersionIsDetected(t *testing.T) {
	for output, want := range map[string]Version{
		"4.6.1": {4, 6},
		"0: (1): INFO: System cpu num is 2\n4.6.2": {4, 6},
		"Usage: turnserver [options]\n -h Help":    {4, 5},
		"something else":                           {},
	} {
		program := filepath.Join(t.TempDir(), "turnserver")
		must.Succeed(t, os.WriteFile(program, []byte("#!/bin/sh\necho '"+output+"'\n"), 0o755))
		if got := DetectVersion(t.Context(), program); got != want {
			t.Errorf("%q: got %v, want %v", output, got, want)
		}
	}
}
