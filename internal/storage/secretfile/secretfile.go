// Package secretfile reads and writes the secrets in a service's directory. They are encrypted under
// the directory's storage key if a systemd credential holds one. Start with [Read] and [Put].
//
// Guarantees:
//   - Without a credential, files are read and written unchanged.
//   - With one, no secret is written unencrypted. A file that is not encrypted yet is still read.
//   - A file that cannot be decrypted never counts as missing, so no new secret replaces it.
package secretfile

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const repairAdvice = "only root and the service can decrypt it, on the machine that encrypted it; " +
	"if root cannot either, run `sotto setup seal-key protect`, and if that fails, `sotto setup seal-key protect --kit -` with the recovery kit on standard input"

// HasSecretName reports whether a file has the name of a secret, or of a copy that a join or a change
// of domain keeps. Every reader of such a file must use this package.
func HasSecretName(path string) bool {
	name := filepath.Base(path)
	// The state of a full backup has the key of its test restores, and the backup has the other secrets.
	return isSeedName(name) || strings.Contains(name, "certificate-key.pem") || strings.TrimSuffix(name, ".next") == "secret-key" ||
		strings.HasSuffix(name, "-full.json")
}

func isSeedName(name string) bool {
	name, _, _ = strings.Cut(name, ".before-")
	return strings.HasSuffix(name, "seed") || strings.HasSuffix(name, ".key") || strings.HasSuffix(name, ".candidate")
}

// IsSecret reports whether a storage key covers a file, given its unencrypted content.
func IsSecret(path string, content []byte) bool {
	if isSeedName(filepath.Base(path)) {
		_, err := token.ParseSeed(bytes.TrimSpace(textfile.Decode(content))) // an operator's TLS key may have such a name
		return err == nil
	}
	return HasSecretName(path)
}

// Encode returns what to store at a path: a secret in a protected directory encrypted, and anything
// else unchanged.
func Encode(path string, content []byte) ([]byte, error) {
	if !IsSecret(path, content) {
		return content, nil
	}
	dir, protected := findProtectedDir(path)
	if !protected {
		return content, nil
	}
	key, err := ReadKey(dir)
	if err != nil {
		return nil, fmt.Errorf("encrypt %s: %w; %s", path, err, repairAdvice)
	}
	return key.Encrypt(content), nil
}

// IdentifyKey returns a hash of the storage key that covers a path, or "" if there is no readable one.
func IdentifyKey(path string) string {
	if dir, protected := findProtectedDir(path); protected {
		if key, err := ReadKey(dir); err == nil {
			return fmt.Sprintf("%x", sha256.Sum256(key[:]))
		}
	}
	return ""
}

// Decode reverses Encode.
func Decode(path string, content []byte) ([]byte, error) {
	if !IsEncrypted(content) {
		return content, nil
	}
	dir, protected := findProtectedDir(path)
	if !protected {
		return nil, fmt.Errorf("%s is encrypted, and there is no credential next to its service's directory; %s", path, repairAdvice)
	}
	key, err := ReadKey(dir)
	if err != nil {
		return nil, fmt.Errorf("%s is encrypted: %w; %s", path, err, repairAdvice)
	}
	secret, err := key.Decrypt(content)
	if err != nil {
		return nil, fmt.Errorf("decrypt %s: %w; restore it from a backup", path, err)
	}
	return secret, nil
}

// Read is os.ReadFile for a file that may be encrypted.
func Read(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Decode(path, content)
}

// Put is atomicfile.Put for a file that may be a secret.
func Put(path string, content []byte, mode fs.FileMode) error {
	content, err := Encode(path, content)
	if err != nil {
		return err
	}
	return atomicfile.Put(path, content, mode)
}

// LoadLine is token.LoadLine for a secret.
func LoadLine(path string, generate func() string) (string, error) {
	secret, err := Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		if secret, err = Encode(path, []byte(generate()+"\n")); err != nil {
			return "", err
		}
		if _, err := token.LoadLine(path, func() string { return string(bytes.TrimSpace(secret)) }); err != nil {
			return "", err
		}
		secret, err = Read(path) // another process may have created it first
	}
	if err != nil {
		return "", err
	}
	line, err := textfile.DecodeSecret(secret)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return strings.TrimSpace(line), nil
}

// LoadSeed is token.LoadSeed for a seed that may be encrypted.
func LoadSeed(path string) (token.Seed, error) {
	line, err := LoadLine(path, func() string {
		key := token.NewSeed().Key()
		return hex.EncodeToString(key[:])
	})
	if err != nil {
		return token.Seed{}, fmt.Errorf("load seed: %w", err)
	}
	if seed, err := token.ParseSeed([]byte(line)); err == nil {
		return seed, nil
	}
	return token.LoadSeed(path) // for its error, which has the remedy
}

// LoadKeyPair is tls.LoadX509KeyPair for a private key that may be encrypted, and for files with a byte
// order mark.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	chain, err := textfile.Read(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := Read(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	defer clear(key)
	text := textfile.Decode(key)
	defer clear(text)
	return tls.X509KeyPair(chain, text)
}
