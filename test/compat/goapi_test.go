package compat

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/archtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestAPIOfClients compares the packages whose `go doc` the manual refers to with the last release.
func TestAPIOfClients(t *testing.T) {
	suite.Require(t, suite.Compat)
	sources(t)
	source := lastRelease.extractSource(t)
	apidiff := buildOnce(t, filepath.Join(scratch, "apidiff"), func(output string) error {
		return buildProgram("testdata/apidiff", "golang.org/x/exp/cmd/apidiff", output)
	})
	// The format of an export depends on the versions of apidiff and Go.
	tools := sha256.Sum256([]byte(readFile(t, "testdata/apidiff/go.mod") + runtime.Version()))
	for _, pkg := range []string{"client", "client/messaging"} {
		exportAPI := func(dir, file string) string {
			return buildOnce(t, file, func(output string) error {
				_, err := command(dir, apidiff, "-w", output, archtest.Module+"/"+pkg)
				return err
			})
		}
		name := fmt.Sprintf("%s-%x.export", filepath.Base(pkg), tools[:4])
		report := run(t, apidiff, "-incompatible", exportAPI(source, lastRelease.cachePath(name)), exportAPI(*tree, filepath.Join(scratch, name)))
		if report = strings.TrimSpace(report); report != "" {
			t.Errorf("%s is incompatible with %s:\n%s", pkg, lastRelease, report)
		}
	}
}
