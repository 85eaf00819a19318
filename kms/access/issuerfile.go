package access

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/wire"
)

type issuerFile struct {
	file     string
	changed  func()
	log      *slog.Logger
	verifier atomic.Pointer[token.Verifier] // nil: no user is admitted
	modTime  time.Time                      // of the file when it was last read; owned by Run
}

// LoadIssuerFile admits users whose tokens are signed by one of the Ed25519 public keys in a PEM
// file. No user is admitted while the file does not exist. changed is called after each reload.
func LoadIssuerFile(file string, changed func(), log *slog.Logger) (Users, error) {
	i := &issuerFile{file: file, changed: changed, log: log}
	if err := i.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return i, nil
}

func (i *issuerFile) load() error {
	info, err := os.Stat(i.file)
	if err != nil {
		return err
	}
	i.modTime = info.ModTime()
	text, err := os.ReadFile(i.file)
	if err != nil {
		return err
	}
	var keys []ed25519.PublicKey
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		public, err := x509.ParsePKIXPublicKey(block.Bytes)
		if err != nil {
			return fmt.Errorf("%s: %w", i.file, err)
		}
		key, ok := public.(ed25519.PublicKey)
		if !ok {
			return fmt.Errorf("%s: contains a key that is not Ed25519", i.file)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return fmt.Errorf("%s: no PEM public key found", i.file)
	}
	i.verifier.Store(token.NewVerifier(keys...))
	return nil
}

// Admit implements Users. A key file has no revocation list.
func (*issuerFile) Admit(context.Context, wire.Caller) error { return nil }

// Ready implements Users.
func (i *issuerFile) Ready() error {
	if i.verifier.Load() == nil {
		return fmt.Errorf("no token issuer: the public key file %s does not exist", i.file)
	}
	return nil
}

// Run reloads the file when it changes and on SIGHUP. If the file is invalid or missing, the
// previous keys stay in use.
func (i *issuerFile) Run(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	hangups := run.NewGroup(ctx)
	hangups.Go("hangups", run.OnHangup(func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}))
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-changed:
			i.reload()
		case <-tick.C:
			if info, err := os.Stat(i.file); err == nil && !info.ModTime().Equal(i.modTime) {
				i.reload()
			}
		case <-ctx.Done():
			return hangups.Wait()
		}
	}
}

func (i *issuerFile) reload() {
	if err := i.load(); err != nil {
		i.log.Error("issuers not reloaded", "err", err)
		return
	}
	i.changed()
	i.log.Info("issuers reloaded", "file", i.file)
}

// Verify implements Verifier.
func (i *issuerFile) Verify(text string, audience token.Audience, now time.Time) (token.Claims, error) {
	if v := i.verifier.Load(); v != nil {
		return v.Verify(text, audience, now)
	}
	return token.Claims{}, fmt.Errorf("%w: no issuer is known", token.ErrInvalid)
}
