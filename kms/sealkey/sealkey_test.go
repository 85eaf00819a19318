package sealkey

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestKeyFileOverridesCredential(t *testing.T) {
	dir := t.TempDir()
	file, delivered, plain := dir+"/kms-seal/key", Generate(), Generate()
	if _, err := Read(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a key: %v", err)
	}

	// The KMS creates a new key after ErrNotExist.
	t.Setenv("PATH", dir)
	must.Succeed(t, os.Mkdir(dir+"/kms-seal", 0o700), os.WriteFile(dir+"/kms-seal.cred", nil, 0o600))
	if _, err := Open(file, t.TempDir()); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("with a credential that cannot be decrypted: %v", err)
	}

	t.Setenv("CREDENTIALS_DIRECTORY", dir)
	must.Succeed(t, os.WriteFile(dir+"/sotto-seal-key", delivered, 0o440))
	must.Succeed(t, must.Get(Open(file, t.TempDir()))(t).Close())
	if !bytes.Equal(must.Get(Read(file))(t), delivered) {
		t.Error("the delivered key is not used")
	}

	must.Succeed(t, os.WriteFile(file, plain, 0o400))
	if Protect(file) == nil || !bytes.Equal(must.Get(Read(file))(t), plain) {
		t.Error("the file must be used, and must survive a failure to encrypt it")
	}
}

func TestAdviceAfterTheftDependsOnTheBinding(t *testing.T) {
	for header, isExposed := range map[string]bool{
		"Whxqht+dQJax1aZeCGLxmiAAAAABAAAADAAAABAAAAA91tg0B7r2v+XgaosAAAAA": true,  // --with-key=host
		"k6iUCUh0RJCQyvL8k8q1UyAAAAABAAAADAAAABAAAAAbk4fps4I5uERYXdIAAAAA": false, // --with-key=host+tpm2
	} {
		dir := t.TempDir()
		must.Succeed(t, os.WriteFile(dir+"/kms-seal.cred", []byte(header), 0o600))
		if advice := AdviseAfterTheft(dir + "/kms-seal/key"); (advice != "") != isExposed {
			t.Errorf("%s: got the advice %q", header, advice)
		}
	}
}
