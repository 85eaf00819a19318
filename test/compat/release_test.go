package compat

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// release is the commit of a release, and the name of its directory in testdata/releases.
type release string

// releases lists the releases under test, oldest first. 996f668 is version 0.1.0, 812db1cf is 0.2.0,
// bf7ea736 is 1.0.0, d2f72762 is 1.1.0, 04c89282 is 1.2.0, and ce460697 is 1.3.0.
var releases = []release{"996f668", "812db1cf", "5493bb0e", "bf7ea736", "d2f72762", "04c89282", lastRelease}

// lastRelease is the only one whose programs are supported as peers.
const lastRelease release = "ce460697"

// sinceBackupSets is the first release with scheduled backups.
const sinceBackupSets release = "5493bb0e"

// includes reports whether r is the other release or a later one.
func (r release) includes(other release) bool {
	return slices.Index(releases, r) >= slices.Index(releases, other)
}

// path returns the path of a file of the release's fixture.
func (r release) path(elem ...string) string {
	return filepath.Join(append([]string{"testdata", "releases", string(r)}, elem...)...)
}

// forEachRelease runs a subtest for a release and all later ones.
func forEachRelease(t *testing.T, since release, test func(*testing.T, release)) {
	for _, r := range releases {
		if r.includes(since) {
			t.Run(string(r), func(t *testing.T) { test(t, r) })
		}
	}
}

// The browser tests find the releases by their directories.
func TestEveryFixtureIsListed(t *testing.T) {
	for _, dir := range glob("testdata", "releases", "*") {
		if !slices.Contains(releases, release(filepath.Base(dir))) {
			t.Errorf("%s is missing from the list of releases", dir)
		}
	}
}

// artifacts maps the path of each file that the tests build to the function that builds it once.
var artifacts sync.Map

// buildOnce returns path, after build has created it if it did not exist. build writes to a
// temporary path, so that neither an interrupted nor a concurrent run leaves a partial file.
func buildOnce(t *testing.T, path string, build func(output string) error) string {
	t.Helper()
	once, _ := artifacts.LoadOrStore(path, sync.OnceValue(func() error {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		dir, err := os.MkdirTemp(filepath.Dir(path), "build-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		output := filepath.Join(dir, filepath.Base(path))
		if err := build(output); err != nil {
			return err
		}
		return os.Rename(output, path)
	}))
	if err := once.(func() error)(); err != nil {
		t.Fatal(err)
	}
	return path
}

// cachePath returns the path of a file that depends only on the release, and is kept between runs.
func (r release) cachePath(name string) string {
	return filepath.Join(*tree, ".tools", "releases", string(r), name)
}

// extractSource returns a directory with the release's source and a copy of testdata/client.
func (r release) extractSource(t *testing.T) string {
	t.Helper()
	suite.RequireCommit(t, string(r))
	return buildOnce(t, filepath.Join(scratch, "source-"+string(r)), func(dir string) error {
		// A directory named testdata stays out of the module's package list, which apidiff reads.
		if err := os.CopyFS(filepath.Join(dir, "testdata", "client"), os.DirFS("testdata/client")); err != nil {
			return err
		}
		if _, err := command(*tree, "git", "archive", "-o", dir+".tar", string(r)); err != nil {
			return err
		}
		_, err := command(dir, "tar", "xf", dir+".tar")
		return err
	})
}

// buildBinary returns the release's sotto binary.
func (r release) buildBinary(t *testing.T) string {
	t.Helper()
	source := r.extractSource(t)
	return buildOnce(t, r.cachePath("sotto"), func(output string) error { return buildProgram(source, "./cmd/sotto", output) })
}

// buildClient returns testdata/client, compiled with the release's Go SDK.
func (r release) buildClient(t *testing.T) string {
	t.Helper()
	source := r.extractSource(t)
	return buildOnce(t, filepath.Join(scratch, "client-"+string(r)), func(output string) error {
		return buildProgram(source, "./testdata/client", output, r.formatBuildTags())
	})
}

// buildCurrentClient returns testdata/client, compiled with the Go SDK under test.
func buildCurrentClient(t *testing.T) string {
	t.Helper()
	for _, file := range glob("testdata", "client", "*") {
		readFile(t, file) // for the test cache
	}
	return buildOnce(t, filepath.Join(scratch, "client"), func(output string) error {
		return buildProgram(".", "./testdata/client", output, releases[len(releases)-1].formatBuildTags())
	})
}

// formatBuildTags returns the flag that selects the files of testdata/client for the release's API.
func (r release) formatBuildTags() string {
	var tags []string
	for _, earlier := range releases[:slices.Index(releases, r)+1] {
		tags = append(tags, "since"+string(earlier))
	}
	return "-tags=" + strings.Join(tags, ",")
}

func buildProgram(dir, pkg, output string, flags ...string) error {
	_, err := command(dir, "go", slices.Concat([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", output}, flags, []string{pkg})...)
	return err
}
