package sipserver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

func generateSecret() string { return id.Secret() + id.Secret() }

func deriveKey(secret string) [32]byte {
	return sha256.Sum256([]byte("sotto sip secrets\x00" + secret))
}

// deriveKeys returns the keys that a database may have for a secret. undecoded is the content of its file,
// if it has one. Up to version 1.2.0, a file's byte order mark and inner CRs were part of the key.
func deriveKeys(secret string, undecoded []byte) (keys [][32]byte) {
	for _, form := range slices.Compact([]string{secret, strings.ReplaceAll(secret, "\n", "\r\n"), cmp.Or(strings.TrimSpace(string(undecoded)), secret)}) {
		keys = append(keys, deriveKey(form))
	}
	return keys
}

// parseKeys is deriveKeys for the content of a key file.
func parseKeys(content []byte) ([][32]byte, error) {
	secret, err := textfile.DecodeSecret(content)
	return deriveKeys(strings.TrimSpace(secret), content), err
}

func readKeys(file string) ([][32]byte, error) {
	content, err := secretfile.Read(file)
	if err != nil {
		return nil, err
	}
	return parseKeys(content)
}

// ReplaceKey encrypts the database of a stopped gateway under a new key. If previous is nil, it generates
// that key and replaces the key file. Otherwise previous is the text of the key that the database has, and
// the gateway has the new one already. An interrupted call loses nothing, and can be repeated.
func ReplaceKey(ctx context.Context, dir string, settings config.SIP, previous []byte) (err error) {
	if settings.SecretKey != "" && previous == nil {
		return errors.New("sip: sip.secret_key sets the key: save the output of `sotto sip key` in a file, " +
			"give sip.secret_key a new value, and name that file with --previous-key")
	}
	current := deriveKeys(settings.SecretKey, nil)
	lock, err := dirlock.Lock(dir)
	if err != nil {
		return fmt.Errorf("%w (stop the gateway first)", err)
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	if settings.SecretKey == "" {
		if current, err = readKeys(filepath.Join(dir, datadir.SIPSecretKey)); err != nil {
			return fmt.Errorf("sip: read the key, which the gateway creates at its first start: %w", err)
		}
	}
	marker := service.SIPData(dir, settings.Database).LossMarker()
	marker.SQLite = service.SIPData(dir, "").Store().Database
	if err := marker.Check(ctx); err != nil {
		return err
	}
	cfg := store.Config{Database: marker.Store.Database, Dir: dir, Key: current[0]}
	if previous == nil {
		return replaceKeyFile(ctx, cfg)
	}
	keys, err := parseKeys(previous)
	if err != nil {
		return fmt.Errorf("sip: read the previous key: %w", err)
	}
	if slices.Contains(keys, cfg.Key) {
		return errors.New("sip: the previous key is still the gateway's key: give sip.secret_key a new value first")
	}
	return store.ReplaceKey(ctx, cfg, keys...)
}

// replaceKeyFile stores the new key before the database uses it. It finishes an interrupted replacement
// first, but does not keep its key, which may have been on the disk during a break-in.
func replaceKeyFile(ctx context.Context, cfg store.Config) error {
	if err := applyNextKey(ctx, cfg); err != nil && !errors.Is(err, errNoNextKey) {
		return err
	}
	if err := secretfile.Put(filepath.Join(cfg.Dir, datadir.SIPNextSecretKey), []byte(generateSecret()+"\n"), 0o600); err != nil {
		return err
	}
	return applyNextKey(ctx, cfg)
}

var errNoNextKey = errors.New("sip: no replacement of the key is in progress")

// applyNextKey moves the database from the key file to the next key, which then replaces that file.
func applyNextKey(ctx context.Context, cfg store.Config) error {
	file, nextFile := filepath.Join(cfg.Dir, datadir.SIPSecretKey), filepath.Join(cfg.Dir, datadir.SIPNextSecretKey)
	next, err := readKeys(nextFile)
	if errors.Is(err, fs.ErrNotExist) {
		return errNoNextKey
	} else if err != nil {
		return err
	}
	previous, err := readKeys(file)
	if err != nil {
		return err
	}
	cfg.Key = next[0]
	if err := store.ReplaceKey(ctx, cfg, previous...); err != nil {
		return err
	}
	if err := os.Rename(nextFile, file); err != nil {
		return err
	}
	return atomicfile.Sync(cfg.Dir)
}
