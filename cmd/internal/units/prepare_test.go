package units

import (
	"errors"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func createFiles(t *testing.T, paths ...string) {
	t.Helper()
	suite.RequireRoot(t)
	for _, path := range paths {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644), os.Chmod(path, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMissingCaptionsUserDoesNotStopAppliance(t *testing.T) {
	suite.RequireRoot(t)
	t.Cleanup(func() { lookupUser = user.Lookup })
	asked := false
	lookupUser = func(name string) (*user.User, error) {
		if name == "sotto-captions" {
			asked = true
			return nil, user.UnknownUserError(name)
		}
		return &user.User{Uid: "0", Gid: "0"}, nil
	}
	cfg := Config{Appliance: config.Default(), DataDir: filepath.Join(t.TempDir(), "sotto"), SpecDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	cfg.Appliance.Captions.Connector = true
	if err := Prepare(cfg); err != nil || !asked {
		t.Fatalf("error %v, user looked up: %t", err, asked)
	}
	if _, err := os.Stat(filepath.Join(cfg.SpecDir, "captions.json")); err == nil {
		t.Error("the unit would start without its user")
	}
}

func TestSeparateResumesAndAdoptsOnce(t *testing.T) {
	data, log := filepath.Join(t.TempDir(), "sotto"), slog.New(slog.DiscardHandler)
	createFiles(t, data+"/kms-seal/key", data+"-services.new/kms/kms.db") // an interrupted move
	if err := separate(data, log); err != nil {
		t.Fatal(err)
	}
	createFiles(t, data+"/identity-door/planted")
	if err := separate(data, log); err != nil {
		t.Fatal(err)
	}
	kms := datadir.KMS(data)
	for path, want := range map[string]bool{
		kms + "/kms.db": true, datadir.KMSSealKey(kms): true, data + "/kms-seal": false, datadir.IdentitySockets(datadir.Identity(data)): false,
	} {
		if _, err := os.Stat(path); (err == nil) != want {
			t.Errorf("%s: %v; want it to exist: %t", path, err, want)
		}
	}
	if err := os.Chown(data+"-services", 60901, 60901); err != nil {
		t.Fatal(err)
	}
	if separate(data, log) == nil || datadir.IsSeparated(data) {
		t.Error("another user's directory is accepted")
	}
}

func TestOwnStaysInsideDirectory(t *testing.T) {
	a, dir, outside := account{60901, 60901}, t.TempDir(), t.TempDir()
	createFiles(t, dir+"/a/b/c/deep", outside+"/file")
	if err := errors.Join(os.Symlink(outside, dir+"/link"), a.own(dir, 60900, 0o710)); err != nil {
		t.Fatal(err)
	}
	createFiles(t, dir+"/copied")
	if err := errors.Join(os.Link(outside+"/file", dir+"/hard"), a.own(dir, 60900, 0o710)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string][2]uint32{
		dir: {60901, 0o710}, dir + "/a/b/c/deep": {60901, 0o600}, dir + "/copied": {60901, 0o600}, outside + "/file": {0, 0o644},
	} {
		var stat syscall.Stat_t
		if err := syscall.Stat(path, &stat); err != nil || [2]uint32{stat.Uid, uint32(stat.Mode) & 0o777} != want {
			t.Errorf("%s: user %d, mode %o, %v; want %d, %o", path, stat.Uid, stat.Mode&0o777, err, want[0], want[1])
		}
	}
}

func TestOwnFollowsOnlyLinksOfRoot(t *testing.T) {
	a, destination, outside := account{60900, 60900}, t.TempDir(), t.TempDir()
	createFiles(t, outside+"/core/key", outside+"/volume/file")
	readOwner := func(path string) uint32 {
		var stat syscall.Stat_t
		if err := syscall.Stat(path, &stat); err != nil {
			t.Fatal(err)
		}
		return stat.Uid
	}
	for link, target := range map[string]string{"last": outside + "/core", "parent": outside} {
		if err := errors.Join(os.Symlink(target, destination+"/"+link), os.Lchown(destination+"/"+link, a.uid, a.gid)); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{"last", "parent/core"} {
		if err := a.own(destination+"/"+dir, a.gid, 0o700); err == nil || readOwner(outside+"/core/key") != 0 {
			t.Errorf("%s: the user's link was followed: error %v", dir, err)
		}
	}
	relative := filepath.Join("..", filepath.Base(outside), "volume")
	if err := errors.Join(os.Symlink(relative, destination+"/moved"), a.own(destination+"/moved", a.gid, 0o700), a.own(destination+"/missing/new", a.gid, 0o700)); err != nil {
		t.Fatal(err)
	}
	if readOwner(outside+"/volume/file") != 60900 || readOwner(destination+"/missing/new") != 60900 {
		t.Error("root's link was not followed, or a missing directory was not created")
	}
}
