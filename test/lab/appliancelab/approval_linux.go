package appliancelab

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// RunKMS runs `sotto kms` against the running KMS of a data directory, and returns its output.
func RunKMS(t *testing.T, dataDir string, args ...string) string {
	t.Helper()
	out, err := lab.RunCombined(t, append(append([]string{"kms"}, args...), "--data", dataDir)...)
	if err != nil {
		t.Fatalf("kms %v: %v\n%s", args, err, out)
	}
	return out
}

// OfficerFlags returns the flags of the KMS's two officers, whom the first call appoints.
func OfficerFlags(t *testing.T, dataDir string) (flags []string) {
	t.Helper()
	for _, name := range []string{"olga", "otto"} {
		file := filepath.Join(dataDir, name)
		if _, err := os.Stat(file); err != nil {
			lab.WriteFile(t, file, RunKMS(t, dataDir, "officers", "add", name))
		}
		flags = append(flags, "--officer-file="+file)
	}
	return flags
}

// ApproveConnector has two officers approve the connector with a key file. An empty name selects
// the default.
func ApproveConnector(t *testing.T, dataDir, kind, keyFile, name string) {
	t.Helper()
	key := base64.StdEncoding.EncodeToString(token.NewSigner(must.Get(token.LoadSeed(keyFile))(t)).Public())
	for _, officer := range OfficerFlags(t, dataDir) {
		RunKMS(t, dataDir, "approve", kind, key, "--name="+name, officer)
	}
}
