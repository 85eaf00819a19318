package backups

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	// signingSeedName is a file beside the services' directories. With systemd units, it is root's.
	signingSeedName = "backup-signing-seed"
	// signingKeyVariable passes a service its private key, and signersVariable the KMS all public keys.
	signingKeyVariable = "SOTTO_SERVICE_BACKUP_SIGNING_KEY"
	signersVariable    = "SOTTO_SERVICE_BACKUP_SIGNERS"
)

// signingServices sign their backups with keys from root. The seal key authenticates those of the KMS.
var signingServices = []string{"identity", "sip", "content", "recorder", "streaming", "inbound", "captions"}

// signingSeed yields the signing keys of one machine, so the KMS knows a service's key before that
// service first runs. No backup contains it.
type signingSeed []byte

func generateSigningSeed() signingSeed {
	seed := make(signingSeed, ed25519.SeedSize)
	_, _ = rand.Read(seed) // never fails
	return seed
}

func readSigningSeed(dir string) (signingSeed, error) {
	file := filepath.Join(dir, signingSeedName)
	seed, err := atomicfile.Read(file, ed25519.SeedSize)
	if err == nil && len(seed) != ed25519.SeedSize {
		err = fmt.Errorf("%s is damaged: delete it and restart Sotto", file)
	}
	return seed, err
}

// deriveKey returns nil for a process that does not sign.
func (s signingSeed) deriveKey(service string) ed25519.PrivateKey {
	if !slices.Contains(signingServices, service) {
		return nil
	}
	return deriveSigningKey(s, service)
}

// readCoreKey derives the appliance's key from its own seed, so that all nodes of a cluster and a
// replacement machine have the same one. It returns nil if there is no seed.
func readCoreKey(dataDir string) ed25519.PrivateKey {
	seed, err := atomicfile.Read(datadir.Seed(dataDir), 1<<10)
	if seed = bytes.TrimSpace(seed); err != nil || len(seed) == 0 {
		return nil
	}
	return deriveSigningKey(seed, supervisor.Core)
}

// formatPublicKey returns "" for nil.
func formatPublicKey(key ed25519.PrivateKey) string {
	if key == nil {
		return ""
	}
	return fmt.Sprintf("%x", key.Public())
}

func deriveSigningKey(seed []byte, service string) ed25519.PrivateKey {
	mac := hmac.New(sha256.New, seed)
	mac.Write([]byte("sotto backup signing key v1\x00" + service))
	return ed25519.NewKeyFromSeed(mac.Sum(nil))
}

func (s signingSeed) listPublicKeys() map[string]string {
	keys := map[string]string{}
	for _, service := range signingServices {
		keys[service] = formatPublicKey(s.deriveKey(service))
	}
	return keys
}

// configureSigning adds the keys to the environment of a service. Only root sets that of a unit.
func configureSigning(d *supervisor.Descriptor, dataDir string) error {
	if datadir.IsSeparated(dataDir) {
		if os.Geteuid() != 0 {
			return nil
		}
		_ = os.Remove(filepath.Join(dataDir, signingSeedName)) // that of child processes, if any, which the appliance could read
	}
	dir := datadir.ServicesRoot(dataDir)
	seed, err := readSigningSeed(dir)
	if errors.Is(err, fs.ErrNotExist) {
		seed = generateSigningSeed()
		err = atomicfile.Put(filepath.Join(dir, signingSeedName), seed, 0o600)
	}
	if err != nil {
		return err
	}
	if key := seed.deriveKey(d.Name); key != nil {
		d.Env = append(d.Env, signingKeyVariable+"="+hex.EncodeToString(key.Seed()))
	} else if d.Name == kmsName {
		text, _ := json.Marshal(signerRegistry{DataDir: dataDir, Keys: seed.listPublicKeys()}) // cannot fail
		d.Env = append(d.Env, signersVariable+"="+string(text))
	}
	return nil
}

// readSigningKey returns nil in a standalone service.
func readSigningKey() ed25519.PrivateKey {
	if seed, _ := hex.DecodeString(os.Getenv(signingKeyVariable)); len(seed) == ed25519.SeedSize {
		return ed25519.NewKeyFromSeed(seed)
	}
	return nil
}
