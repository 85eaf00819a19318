package secretfile

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// header starts the only line of an encrypted file. The nonce, the AES-256-GCM ciphertext and the tag
// follow in base64. The file's name is not authenticated, because services rename their keys.
const header = "sotto-encrypted-1 "

// Key is a storage key.
type Key [32]byte

// IsEncrypted reports whether content has the form that [Key.Encrypt] returns.
func IsEncrypted(content []byte) bool { return bytes.HasPrefix(content, []byte(header)) }

func (k Key) newCipher() cipher.AEAD {
	block, _ := aes.NewCipher(k[:])                // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block) // the block is AES
	return aead
}

// Encrypt returns the content of an encrypted file.
func (k Key) Encrypt(secret []byte) []byte {
	return append(base64.StdEncoding.AppendEncode([]byte(header), k.newCipher().Seal(nil, nil, secret, []byte(header))), '\n')
}

// Decrypt reverses Encrypt.
func (k Key) Decrypt(content []byte) ([]byte, error) {
	encoded, hasHeader := bytes.CutPrefix(content, []byte(header))
	if sealed, err := base64.StdEncoding.AppendDecode(nil, bytes.TrimSpace(encoded)); hasHeader && err == nil {
		if secret, err := k.newCipher().Open(nil, nil, sealed, []byte(header)); err == nil {
			return secret, nil
		}
	}
	return nil, errors.New("it is damaged, or encrypted under another key")
}

// LocateCredential returns the credential with the storage key of a service's directory. It is next
// to that directory, where only root can write.
func LocateCredential(dir string) systemd.Credential {
	return systemd.Credential{Name: "sotto-storage-" + filepath.Base(dir), File: filepath.Clean(dir) + "-storage.cred"}
}

// findProtectedDir returns the nearest directory above a file that has a credential.
func findProtectedDir(path string) (dir string, ok bool) {
	path, err := filepath.Abs(path)
	for dir = filepath.Dir(path); err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if LocateCredential(dir).IsInstalled() {
			return dir, true
		}
	}
	return "", false
}

// credentialVersion identifies the content of a credential to a user who cannot read it.
type credentialVersion struct {
	file       string
	modifiedAt int64
}

// decryptedKeys maps a credentialVersion to its Key, so that a command asks the TPM once.
var decryptedKeys sync.Map

// ReadKey returns the storage key of a directory to its service's unit, and to root. The error never
// wraps fs.ErrNotExist, on which a caller would generate a new secret.
func ReadKey(dir string) (Key, error) {
	credential := LocateCredential(dir)
	if secret, ok := credential.ReadDelivered(); ok && len(secret) == len(Key{}) {
		return Key(secret), nil
	}
	info, err := os.Stat(credential.File)
	if err != nil {
		return Key{}, errors.New(err.Error())
	}
	version := credentialVersion{credential.File, info.ModTime().UnixNano()}
	if key, ok := decryptedKeys.Load(version); ok {
		return key.(Key), nil
	}
	secret, err := credential.Decrypt(context.Background())
	if err != nil {
		return Key{}, fmt.Errorf("cannot decrypt %s: %s", credential.File, err.Error())
	}
	if len(secret) != len(Key{}) {
		return Key{}, fmt.Errorf("%s holds no storage key", credential.File)
	}
	decryptedKeys.Store(version, Key(secret))
	return Key(secret), nil
}
