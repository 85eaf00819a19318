package appsctl

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// BotKeyFlag names the key of a bot.
type BotKeyFlag struct {
	KeyFile string `required:"" help:"Private key (PKCS #8, PEM). It is created if the file does not exist." placeholder:"FILE"`
}

// LoadThumbprint returns the thumbprint of the key, which it creates if there is none.
func (f BotKeyFlag) LoadThumbprint() (string, error) {
	text, err := textfile.Read(f.KeyFile)
	if errors.Is(err, fs.ErrNotExist) {
		_, key, _ := ed25519.GenerateKey(nil)      // never fails
		der, _ := x509.MarshalPKCS8PrivateKey(key) // nor for this type
		text = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
		err = atomicfile.Put(f.KeyFile, text, 0o600)
	}
	if err != nil {
		return "", err
	}
	key, err := identity.ParseKey(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", f.KeyFile, err)
	}
	return identity.Thumbprint(key.Public())
}
