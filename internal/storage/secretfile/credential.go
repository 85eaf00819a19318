package secretfile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// LocateFileCredential returns the credential that can replace a secret file of the configuration, which
// only root writes.
func LocateFileCredential(path string) systemd.Credential {
	return systemd.Credential{Name: "sotto-" + filepath.Base(path), File: path + ".cred"}
}

// IsCredential reports whether a credential replaces a file. A file that exists takes precedence.
func IsCredential(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist) && LocateFileCredential(path).IsInstalled()
}

// decryptedFiles maps a credentialVersion to its content, so that a command asks the TPM once.
var decryptedFiles sync.Map

// ReadFileOrCredential is os.ReadFile for a file that a credential may replace. The error for an unreadable
// credential never wraps fs.ErrNotExist.
func ReadFileOrCredential(path string) ([]byte, error) {
	credential := LocateFileCredential(path)
	info, err := os.Stat(credential.File)
	if err != nil || !IsCredential(path) {
		return os.ReadFile(path)
	}
	if content, ok := credential.ReadDelivered(); ok {
		return content, nil
	}
	version := credentialVersion{credential.File, info.ModTime().UnixNano()}
	if content, ok := decryptedFiles.Load(version); ok {
		return []byte(content.(string)), nil
	}
	content, err := credential.Decrypt(context.Background())
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt %s: %s; %s", credential.File, err.Error(), repairAdvice)
	}
	decryptedFiles.Store(version, string(content))
	return content, nil
}
