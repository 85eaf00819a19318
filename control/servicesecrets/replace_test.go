package servicesecrets

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// fakeSystemd installs tools with which a credential's file holds the plain secret.
func fakeSystemd(t *testing.T) {
	dir := t.TempDir()
	for tool, script := range map[string]string{
		"systemd-creds": `if [ "$1" = decrypt ]; then cat "$3"; else cat; fi`, "systemd-run": "", "systemctl": "", "systemd-detect-virt": "", "stat": "",
	} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, tool), []byte("#!/bin/sh\n"+script+"\n"), 0o700))
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestRetiredKeyIsReportedAndReplacedWithoutASealKey(t *testing.T) {
	fakeSystemd(t)
	for cause, retire := range map[string]func(dir string) error{
		"a change of the seal":      func(dir string) error { return RetireKeys(filepath.Dir(dir)) },
		"a remaining recovery copy": func(dir string) error { return os.WriteFile(locateRecoveryCopy(dir), []byte("copy"), 0o600) },
	} {
		m, old := Machine{DataDir: t.TempDir(), Services: make(supervisor.Descriptors, 1)}, secretfile.Key{1}
		m.Services[0].Name = "sip"
		dir := datadir.SIP(m.DataDir)
		file := filepath.Join(dir, datadir.SIPSecretKey)
		must.Succeed(t, os.Mkdir(dir, 0o700), os.WriteFile(secretfile.LocateCredential(dir).File, old[:], 0o600),
			os.WriteFile(file, old.Encrypt([]byte("secret")), 0o600), retire(dir))
		if got := must.Get(m.Examine())(t).Retired; len(got) != 1 {
			t.Errorf("after %s, the retired keys are %q", cause, got)
		}
		must.Get(m.installKey(t.Context(), dir))(t)
		if _, err := old.Decrypt(must.Get(os.ReadFile(file))(t)); err == nil || string(must.Get(secretfile.Read(file))(t)) != "secret" {
			t.Errorf("after %s, the secret is not under a new key", cause)
		}
		if got := must.Get(m.Examine())(t).Retired; len(got) != 0 {
			t.Errorf("after %s and a replacement, the retired keys are %q", cause, got)
		}
	}
}
