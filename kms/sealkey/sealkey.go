// Package sealkey keeps the seal key of a KMS in a file or in a systemd credential. Start with [Open].
//
// Every function takes the path of the key file. The credential is next to that file's directory,
// where only root can write, and is used only while the file is absent. No function destroys the
// only copy of a key.
package sealkey

import (
	"context"
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/seal"
)

const maxKeyBytes = 200

// Generate returns the text of a new key file.
func Generate() []byte {
	key := make([]byte, 32)
	defer clear(key)
	_, _ = rand.Read(key) // it never fails
	encoding := base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)
	return append(encoding.AppendEncode([]byte("sotto-seal-key-1 "), key), '\n')
}

// LocateCredential returns the credential that can replace a key file.
func LocateCredential(file string) systemd.Credential {
	return systemd.Credential{Name: "sotto-seal-key", File: filepath.Dir(file) + ".cred"}
}

// HasCredential reports whether the credential exists. Any user can call it.
func HasCredential(file string) bool {
	_, err := os.Lstat(LocateCredential(file).File)
	return err == nil
}

// IsProtected reports whether the credential is in use. Only root and the KMS can tell.
func IsProtected(file string) bool {
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist) && HasCredential(file)
}

// NeedsCredential reports whether a new key must not be written to the file, because the KMS's keys
// are protected. Any user can call it.
func NeedsCredential(file string) bool {
	dir := strings.TrimSuffix(filepath.Dir(file), "-seal")
	return file == datadir.KMSSealKey(dir) && (HasCredential(file) || secretfile.LocateCredential(dir).IsInstalled())
}

// Open is seal.OpenFile for a key that may be in the credential.
func Open(file, dataDir string) (seal.Keeper, error) {
	if !IsProtected(file) {
		return seal.OpenFile(file, dataDir)
	}
	key, err := readCredential(file)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return seal.ParseKeyFile(key)
}

// Identify returns the seal.Keeper.ID of the text of a key, or "" if it is none.
func Identify(text string) string {
	key, err := seal.ParseKeyFile([]byte(text))
	if err != nil {
		return ""
	}
	defer key.Close()
	return key.ID()
}

// Read returns the text of the key. The error wraps fs.ErrNotExist only if there is neither a file
// nor a credential.
func Read(file string) ([]byte, error) {
	if IsProtected(file) {
		return readCredential(file)
	}
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxKeyBytes))
	defer clear(content)
	key := textfile.Decode(content)
	if err = errors.Join(err, CheckFormat(key)); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

// CheckFormat fails unless key is the text of a key file.
func CheckFormat(key []byte) error {
	keeper, err := seal.ParseKeyFile(key)
	if err != nil {
		return err
	}
	return keeper.Close()
}

func readCredential(file string) ([]byte, error) {
	credential := LocateCredential(file)
	if key, ok := credential.ReadDelivered(); ok {
		return key, nil
	}
	key, err := credential.Decrypt(context.Background())
	if err != nil { // not wrapped: a missing program must not look like a missing key
		return nil, fmt.Errorf("the seal key is in a systemd credential, which only root can decrypt, on the machine that made it: %s", err.Error())
	}
	return key, nil
}

// Store writes the credential, once systemd has shown that it can pass it to the KMS. A credential
// with another key is renamed.
func Store(file string, key []byte) error {
	if err := CheckFormat(key); err != nil {
		return err
	}
	return LocateCredential(file).Store(context.Background(), key)
}

// Retire renames the key file and the credential, so that no command takes their key for the current
// one. It returns the new names.
func Retire(file string) (kept []string, _ error) {
	suffix := ".replaced-" + time.Now().UTC().Format("20060102T150405.000Z")
	for _, name := range []string{LocateCredential(file).File, file} {
		err := os.Rename(name, name+suffix)
		if err == nil {
			kept, err = append(kept, name+suffix), atomicfile.Sync(filepath.Dir(name))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return kept, err
		}
	}
	return kept, nil
}

// Protect moves the key from the file into the credential, or binds a credential to a TPM that it
// does not use yet. The KMS may be running.
func Protect(file string) error {
	if IsProtected(file) {
		return LocateCredential(file).Strengthen(context.Background())
	}
	key, err := atomicfile.Read(file, maxKeyBytes)
	if err != nil {
		return err
	}
	defer clear(key)
	if err := Store(file, key); err != nil {
		return err
	}
	return errors.Join(os.Remove(file), atomicfile.Sync(filepath.Dir(file)))
}
