package kmsserver

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// fakeModule is a hardware module that does not encrypt. Its value is the label of its key.
type fakeModule string

func (m fakeModule) ID() string                         { return string(m) }
func (fakeModule) Wrap(key, _ []byte) ([]byte, error)   { return bytes.Clone(key), nil }
func (fakeModule) Unwrap(box, _ []byte) ([]byte, error) { return bytes.Clone(box), nil }

func formatModuleCommand(label string) string { return os.Args[0] + " module " + label }

// TestMain acts as sotto-hsm for the commands of formatModuleCommand.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "module" {
		os.Exit(m.Run())
	}
	if seal.ServeModule(os.Stdin, os.Stdout, fakeModule(os.Args[2])) != nil {
		os.Exit(1)
	}
}

func TestModuleDoesNotReplaceItself(t *testing.T) {
	c, first := Location{Data: filepath.Join(t.TempDir(), "kms"), Domain: "example.org"}, formatModuleCommand("first")
	must.Succeed(t, Init(t.Context(), c, NewSeal{NewModule: first}, io.Discard))
	if err := Reshare(t.Context(), c, UnsealConfig{Module: first}, NewSeal{NewModule: first}, io.Discard); err == nil || !strings.Contains(err.Error(), "--create") {
		t.Errorf("with the same key: %v", err)
	}
	must.Succeed(t, Reshare(t.Context(), c, UnsealConfig{Module: first}, NewSeal{NewModule: formatModuleCommand("second")}, io.Discard))
}

func TestBuiltInKMSGetsNoModule(t *testing.T) {
	data, module := t.TempDir(), NewSeal{NewModule: formatModuleCommand("first")}
	c := Location{Data: datadir.KMS(data), Domain: "example.org"}
	must.Succeed(t, os.WriteFile(filepath.Join(data, "owner-token"), nil, 0o600))
	for command, err := range map[string]error{
		"init":    Init(t.Context(), c, module, io.Discard),
		"reshare": Reshare(t.Context(), c, UnsealConfig{}, module, io.Discard),
	} {
		if err == nil || !strings.Contains(err.Error(), "standalone") {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestNewSharesRetireTheSealKeyAndTheStorageKeys(t *testing.T) {
	data, delivered := t.TempDir(), t.TempDir()
	c := Location{Data: datadir.KMS(data), Domain: "example.org"}
	file := datadir.KMSSealKey(c.Data)
	must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700), Init(t.Context(), c, NewSeal{NewSealKey: file}, io.Discard))

	// The machine becomes a protected one, on which systemd has passed the credentials.
	t.Setenv("CREDENTIALS_DIRECTORY", delivered)
	sealCredential := sealkey.LocateCredential(file)
	must.Succeed(t, os.Rename(file, filepath.Join(delivered, sealCredential.Name)), os.WriteFile(sealCredential.File, nil, 0o600))
	machine := servicesecrets.Machine{DataDir: data, Services: make(supervisor.Descriptors, 2)}
	for i, name := range []string{"kms", "identity"} {
		machine.Services[i].Name = name
		credential := secretfile.LocateCredential(datadir.OfService(data, name))
		must.Succeed(t, os.WriteFile(credential.File, nil, 0o600), os.WriteFile(filepath.Join(delivered, credential.Name), make([]byte, 32), 0o600))
	}

	var from UnsealConfig
	for _, previous := range []string{"a seal key", "shares"} {
		var out strings.Builder
		must.Succeed(t, Reshare(t.Context(), c, from, NewSeal{NewShares: "2/2"}, &out))
		if _, err := sealkey.Read(file); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after %s, the former seal key counts as current: %v", previous, err)
		}
		if retired := must.Get(machine.Examine())(t).Retired; len(retired) != 2 {
			t.Errorf("after %s, the services with retired storage keys are %q", previous, retired)
		}
		for _, marker := range must.Get(filepath.Glob(filepath.Join(data, "*.retired")))(t) {
			must.Succeed(t, os.Remove(marker))
		}
		shares := regexp.MustCompile(`sotto-share-\S+`).FindAllString(out.String(), -1)
		from = UnsealConfig{Shares: true, Stdin: strings.NewReader(strings.Join(shares, "\n")), Stderr: io.Discard}
	}
	if kept := must.Get(filepath.Glob(sealCredential.File + ".replaced-*"))(t); len(kept) != 1 {
		t.Errorf("the copies of the former credential are %q", kept)
	}
}

func TestReshareCreatesNothingWhereNoKMSIs(t *testing.T) {
	root := t.TempDir()
	for _, c := range []Location{
		{Data: filepath.Join(root, "services", "kms")},
		{Data: filepath.Join(root, "services", "kms"), Database: "postgres:///kms?host=" + root},
		{Data: root},
	} {
		err := Reshare(t.Context(), c, UnsealConfig{}, NewSeal{NewShares: "2/2"}, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "no KMS found") {
			t.Errorf("%+v: %v", c, err)
		}
		if created := must.Get(os.ReadDir(root))(t); len(created) != 0 {
			t.Fatalf("%+v: reshare has created %v", c, created)
		}
	}
}

func TestPlainSealKeyIsReplacedInPlace(t *testing.T) {
	c := Location{Data: datadir.KMS(t.TempDir()), Domain: "example.org"}
	file := datadir.KMSSealKey(c.Data)
	must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700), Init(t.Context(), c, NewSeal{NewSealKey: file}, io.Discard))
	previous := must.Get(os.ReadFile(file))(t)
	must.Succeed(t, Reshare(t.Context(), c, UnsealConfig{}, NewSeal{NewSealKey: file}, io.Discard))

	kept := must.Get(filepath.Glob(file + ".replaced-*"))(t)
	if len(kept) != 1 || !bytes.Equal(must.Get(os.ReadFile(kept[0]))(t), previous) {
		t.Fatalf("the copies of the previous key are %q", kept)
	}
	if Reshare(t.Context(), c, UnsealConfig{KeyFile: kept[0]}, NewSeal{NewShares: "2/2"}, io.Discard) == nil {
		t.Fatal("the previous key still unseals")
	}
	if Reshare(t.Context(), c, UnsealConfig{}, NewSeal{NewSealKey: kept[0]}, io.Discard) == nil {
		t.Fatal("another file than the current key was replaced")
	}
	must.Succeed(t, Reshare(t.Context(), c, UnsealConfig{}, NewSeal{NewShares: "2/2"}, io.Discard))
}
