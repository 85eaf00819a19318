package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The files of a release's fixture. Their keys and passwords protect nothing but this test data.
const (
	dataArchive    = "data.tar.gz" // a data directory
	backupsDir     = "backups"     // a full and an incremental backup of each service
	backupKey      = "backup-key"
	kitFile        = "recovery-kit.txt"
	manualBackup   = "passphrase.age"
	passphraseFile = "passphrase"
	contentsFile   = "contents.json"
)

// afterAllBackups selects the newest backups of a fixture, whatever the clock says.
const afterAllBackups = "2100-01-01T00:00:00Z"

// generation is what was added to the installation at one time. The first generation is in the full
// backups, and both are in the incremental backups and the data directory.
type generation struct {
	Client   json.RawMessage            // the account, keys and rooms that testdata/client created
	Features map[string]json.RawMessage `json:",omitempty"` // the record of each feature
	Reports  map[string]map[string]any  // output of `sotto ctl`, by its arguments
}

// startInstallation starts a server with all features of a release enabled.
func startInstallation(t *testing.T, r release, binary, client, dir, config string) *server {
	t.Helper()
	sip, inbound := lab.ReserveAddress(t), lab.ReserveAddress(t)
	for _, f := range r.listFeatures() {
		config += strings.NewReplacer(freeSIPAddress, sip, freeInboundAddress, inbound).Replace(f.config)
	}
	if binary == currentBinary(t) { // testdata/client creates rooms and joins them without keys
		config = "encryption.guard = false\n" + config
	}
	s := startServer(t, lab.Config{Binary: binary, DataDir: dir, Services: true, TOML: "activity.keep_days = 0\n" + config})
	s.client, s.sip, s.inbound = client, sip, inbound
	return s
}

func TestReleasedDataDirectory(t *testing.T) {
	binary := currentBinary(t)
	t.Parallel()
	forEachRelease(t, releases[0], func(t *testing.T, r release) {
		t.Parallel()
		startInstallation(t, r, binary, buildCurrentClient(t), r.extractData(t), "").checkContents(t, r.readGenerations(t))
	})
}

func TestReleasedBackups(t *testing.T) {
	binary := currentBinary(t)
	t.Parallel()
	forEachRelease(t, releases[0], func(t *testing.T, r release) {
		// checkRestored adds the directories that no backup contains, and checks the result.
		checkRestored := func(t *testing.T, dir, original string, generations []generation, separate ...string) {
			for _, name := range separate {
				if err := os.Rename(filepath.Join(original, name), filepath.Join(dir, name)); err != nil && !os.IsNotExist(err) {
					t.Fatal(err)
				}
			}
			s := startInstallation(t, r, binary, buildCurrentClient(t), dir, "")
			s.lacksContentKeys = true
			s.checkContents(t, generations)
		}
		t.Run("full, service by service", func(t *testing.T) {
			if r.includes(sinceBackupSets) {
				suite.Require(t, suite.Compat) // `make ci` restores the whole set
			}
			t.Parallel()
			dir := lab.TempDir(t)
			run(t, binary, "restore", "-data", dir, "-key-file", r.path(backupKey), "-from", globOne(t, r.path(backupsDir, "core", "*-full.age")))
			for _, file := range glob(r.path(backupsDir, "*", "*-full.age")) {
				if service := filepath.Base(filepath.Dir(file)); slices.Contains([]string{"kms", "identity", "sip"}, service) {
					run(t, binary, service, "restore", "-data", filepath.Join(dir, service), "-key-file", r.path(backupKey), "-from", file)
				}
			}
			checkRestored(t, dir, r.extractData(t), r.readGenerations(t)[:1], "kms-seal", "recordings")
		})
		t.Run("incremental, all services", func(t *testing.T) {
			t.Parallel()
			dir, original := lab.TempDir(t), r.extractData(t)
			if r.includes(sinceBackupSets) {
				r.checkKitRestore(t, binary, dir, original)
				return
			}
			run(t, binary, "restore", "-data", dir, "-key-file", r.path(backupKey), "-from", r.path(backupsDir),
				"-seal-key", filepath.Join(original, "kms-seal", "key"), "-at", afterAllBackups)
			checkRestored(t, dir, original, r.readGenerations(t), "recordings")
		})
		t.Run("passphrase", func(t *testing.T) {
			t.Parallel()
			run(t, binary, "restore", "-verify", "-data", lab.TempDir(t), "-from", r.path(manualBackup), "-passphrase-file", r.path(passphraseFile))
		})
	})
}

// checkContents checks that the server holds everything in the generations.
func (s *server) checkContents(t *testing.T, generations []generation) {
	t.Helper()
	for args, want := range generations[len(generations)-1].Reports {
		if got := s.ctl(t, strings.Fields(args)...); !includes(got, want) {
			t.Errorf("ctl %s:\n got %v\nwant at least %v", args, got, want)
		}
	}
	run(t, s.Binary, "kms", "audit", "verify", "-data", filepath.Join(s.DataDir, "kms"))
	for _, g := range generations {
		s.checkGeneration(t, g)
	}
}

// checkGeneration uses everything in a generation.
func (s *server) checkGeneration(t *testing.T, g generation) {
	t.Helper()
	s.runClient(t, "verify", string(g.Client))
	for name, record := range g.Features {
		t.Run(name, func(t *testing.T) { findFeature(t, name).check(t, s, string(record)) })
	}
}

func findFeature(t *testing.T, name string) feature {
	t.Helper()
	i := slices.IndexFunc(features, func(f feature) bool { return f.name == name })
	if i < 0 {
		t.Fatalf("no feature is named %s", name)
	}
	return features[i]
}

// includes reports whether a JSON value has every field and array element of want.
func includes(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, _ := got.(map[string]any)
		for name, value := range want {
			if name == "seen" && value == want["created"] { // how the releases reported an account that never signed in
				value = "0001-01-01T00:00:00Z"
			}
			if !includes(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		elements, _ := got.([]any)
		for _, w := range want {
			if !slices.ContainsFunc(elements, func(e any) bool { return includes(e, w) }) {
				return false
			}
		}
		return true
	}
	return got == want
}

func (r release) extractData(t *testing.T) string {
	t.Helper()
	dir := lab.TempDir(t)
	readFile(t, r.path(dataArchive)) // for the test cache
	run(t, "tar", "xzf", r.path(dataArchive), "--no-same-owner", "-C", dir)
	return dir
}

func (r release) readGenerations(t *testing.T) []generation {
	t.Helper()
	return decodeJSON[[]generation](t, readFile(t, r.path(contentsFile)))
}
