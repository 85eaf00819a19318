// Package servicekey is the file in which a service lists its public keys for the KMS on its machine.
// The console approves only those keys, so that the appliance cannot present one of its own.
package servicekey

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const maxFileBytes = 4 << 10

// Key describes the service account that a service needs.
type Key struct {
	Name string            `json:"name"`
	Type string            `json:"type"`
	Key  ed25519.PublicKey `json:"key"`
}

// Locate returns the file in a service's directory.
func Locate(dir string) string { return filepath.Join(dir, "public-keys.json") }

// Write replaces the file in a service's directory.
func Write(dir string, keys ...Key) error {
	text, err := json.Marshal(keys)
	if err != nil {
		return err
	}
	return atomicfile.Put(Locate(dir), text, 0o600)
}

// Read reads the file or a copy of it.
func Read(file string) (keys []Key, _ error) {
	text, err := atomicfile.Read(file, maxFileBytes)
	if err == nil {
		err = json.Unmarshal(text, &keys)
	}
	return keys, err
}

// KeepCopying maintains a world-readable copy of the file until the context ends. It returns nil.
func KeepCopying(ctx context.Context, from, to string, log *slog.Logger) error {
	var copied []byte
	for interval := time.Second; run.Sleep(ctx, interval); {
		keys, err := Read(from)
		text, _ := json.Marshal(keys) // strings and bytes
		if err != nil || bytes.Equal(text, copied) {
			continue
		}
		if err := atomicfile.Put(to, text, 0o644); err != nil {
			log.Error("cannot publish the public keys of a service", "err", err)
			interval = time.Minute
			continue
		}
		copied, interval = text, 5*time.Second
	}
	return nil
}
