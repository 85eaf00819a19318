package systemd

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// probeUser is a service's user that every version of the package creates.
const probeUser = "sotto-kms"

// Store writes the credential, once systemd has shown that it can pass it to a service. A credential
// with another secret is renamed.
func (c Credential) Store(ctx context.Context, secret []byte) error {
	encrypted, err := c.Encrypt(ctx, secret)
	if err != nil {
		return err
	}
	staged := Credential{Name: c.Name, File: c.File + ".staged"}
	if err := atomicfile.Put(staged.File, encrypted, 0o600); err != nil {
		return err
	}
	defer os.Remove(staged.File)
	if !staged.holdsSecret(ctx, secret) {
		return errors.New("systemd-creds cannot decrypt what it has encrypted")
	}
	if err := staged.CheckDelivery(ctx, probeUser); err != nil {
		return err
	}
	if _, err := os.Lstat(c.File); err == nil && !c.holdsSecret(ctx, secret) {
		if err := os.Rename(c.File, c.File+".replaced-"+time.Now().UTC().Format("20060102T150405.000Z")); err != nil {
			return err
		}
	}
	return errors.Join(os.Rename(staged.File, c.File), atomicfile.Sync(filepath.Dir(c.File)))
}

func (c Credential) holdsSecret(ctx context.Context, secret []byte) bool {
	stored, err := c.Decrypt(ctx)
	defer clear(stored)
	return err == nil && bytes.Equal(stored, secret)
}

// IsWeak reports whether encrypting the secret again would add the host key or the TPM.
func (c Credential) IsWeak(ctx context.Context) (bool, error) {
	binding, err := c.ReadBinding()
	return binding == BoundToNothing || binding == BoundToHostKey && HasTPM(ctx) && c.CheckTPM(ctx) == nil, err
}

// Strengthen encrypts the secret again if the credential is weak.
func (c Credential) Strengthen(ctx context.Context) error {
	if weak, err := c.IsWeak(ctx); !weak {
		return err
	}
	secret, err := c.Decrypt(ctx)
	if err != nil {
		return err
	}
	defer clear(secret)
	return c.Store(ctx, secret)
}
