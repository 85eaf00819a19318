// Package known persists the server identity of a KMS: the seed of its static keys and, unless the
// operator supplies one, a self-signed certificate with its key.
//
// Guarantees:
//   - The identity survives restarts, so clients keep trusting the KMS.
//   - Without configuration there is an identity, whose certificate the operator can distribute.
//   - The signed identity statement is renewed well before it expires.
package known

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/kms/channel"
)

// Config says where it is.
type Config struct {
	Service  channel.Service // [channel.ServiceKMS]
	Dir      string          // of the KMS
	Domain   string
	CertFile string // PEM, leaf first; empty: one is made that certifies itself
	KeyFile  string
	Suites   []channel.Suite  // [all]
	Now      func() time.Time // [time.Now]
}

const (
	// validity is how long a statement is good for.
	validity = 30 * 24 * time.Hour
	// skew is how far the clocks of clients may be behind.
	skew = 10 * time.Minute
	// again is how often a statement is made anew.
	again = 24 * time.Hour
	// selfSigned is how long a certificate that is made is good for.
	selfSigned = 10 * 365 * 24 * time.Hour
)

// CertificateFile is where the certificate is that is made when none is given: what clients are to trust.
func CertificateFile(dir string) string { return filepath.Join(dir, "certificate.pem") }

// Load returns the identity, and makes what is not there yet.
func Load(cfg Config) (*channel.Identity, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	now := cfg.Now()
	seed, err := secretfile.LoadSeed(filepath.Join(cfg.Dir, "static-seed"))
	if err != nil {
		return nil, fmt.Errorf("server identity: %w", err)
	}
	chain, signer, err := Certificate(cfg)
	if err != nil {
		return nil, err
	}
	until := now.Add(validity)
	if leaf, err := x509.ParseCertificate(chain[0]); err != nil {
		return nil, fmt.Errorf("server identity: %w", err)
	} else if leaf.NotAfter.Before(until) {
		until = leaf.NotAfter
	}
	if !until.After(now) {
		return nil, errors.New("server identity: the certificate has expired")
	}
	return channel.NewIdentity(channel.IdentityConfig{
		Service: cfg.Service, Domain: cfg.Domain, Seed: seed, Chain: chain, Signer: signer, From: now.Add(-skew), Until: until, Suites: cfg.Suites,
	})
}

// Certificate returns the certificate, DER with the leaf first, and its key: by them the KMS is known to others, too. It makes them if there
// are none.
func Certificate(cfg Config) ([][]byte, crypto.Signer, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.CertFile == "" {
		cfg.CertFile, cfg.KeyFile = CertificateFile(cfg.Dir), filepath.Join(cfg.Dir, "certificate-key.pem")
		if err := certify(cfg, cfg.Now()); err != nil {
			return nil, nil, err
		}
	}
	pair, err := secretfile.LoadKeyPair(cfg.CertFile, cfg.KeyFile)
	if err != nil {
		return nil, nil, fmt.Errorf("server identity: %w", err)
	}
	signer, ok := pair.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, nil, fmt.Errorf("server identity: %s contains no signing key", cfg.KeyFile)
	}
	return pair.Certificate, signer, nil
}

// certify makes the certificate if there is none. The key goes first: without a certificate it is made anew.
func certify(cfg Config, now time.Time) error {
	if _, err := os.Stat(cfg.CertFile); err == nil {
		return backdateCertificate(cfg, now)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	from, until := chooseValidity(now)
	chain, signer, err := channel.SelfSigned(cfg.Domain, from, until)
	if err != nil {
		return fmt.Errorf("server identity: %w", err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(signer)
	if err != nil {
		return fmt.Errorf("server identity: %w", err)
	}
	defer clear(key)
	if err := write(cfg.KeyFile, "PRIVATE KEY", key); err != nil {
		return err
	}
	return write(cfg.CertFile, "CERTIFICATE", chain[0])
}

// write makes a file whole or not at all.
func write(path, kind string, der []byte) error {
	text := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
	defer clear(text)
	if err := secretfile.Put(path, text, 0o600); err != nil {
		return fmt.Errorf("server identity: %w", err)
	}
	return nil
}

// Keeping returns a function for run.Group.Go that makes the statement anew each day and hands it to set, with the one before, which
// clients still know. One that cannot be made is tried again; the one before is good for weeks.
func Keeping(cfg Config, now *channel.Identity, set func(...*channel.Identity) error, log *slog.Logger) func(context.Context) error {
	return func(ctx context.Context) error {
		tick := time.NewTicker(again)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return nil
			}
			next, err := Load(cfg)
			if err == nil {
				err = set(next, now)
			}
			if err != nil {
				log.Error("failed to renew server identity", slog.Any("err", err), slog.Time("until", now.Until()))
				continue
			}
			now = next
		}
	}
}
