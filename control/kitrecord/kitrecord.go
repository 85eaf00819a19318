// Package kitrecord remembers, without its secrets, which backups the last recovery kit of a node can
// restore. Call [Write] when a kit is printed or used, and [Check] to learn whether it is outdated.
// [ListExposed] names the kits that have been on the node's disk.
package kitrecord

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

const fileName = "kit-record.json"

type record struct {
	Destination string `json:"destination"`
	Credentials string `json:"credentials_sha256"`
	Recipient   string `json:"recipient"`
	// Seal is the ID of the kit's seal key, or NoSeal. It is empty in a record of version 1.2.0 or earlier.
	Seal string `json:"seal,omitempty"`
	// Exposed has the recipients of the kits that have been on the disk. It is nil in a record of
	// version 1.1.0 or earlier, whose setup wrote each kit's secrets to a file.
	Exposed []string `json:"exposed"`
}

// maxExposed bounds the record. The oldest entries are dropped.
const maxExposed = 16

func read(dataDir string) (r record, ok bool) {
	text, err := atomicfile.Read(filepath.Join(dataDir, fileName), 64<<10)
	return r, err == nil && json.Unmarshal(text, &r) == nil
}

// ListExposed returns the public backup keys of the kits that have been on the node's disk unencrypted.
func ListExposed(dataDir string) []string {
	r, ok := read(dataDir)
	if ok && r.Exposed == nil {
		return []string{r.Recipient}
	}
	return r.Exposed
}

// NoSeal is the Seal.ID of a kit without a seal key.
const NoSeal = "none"

// Seal describes the seal key of the recorded kit.
type Seal struct {
	ID         string // as seal.Keeper.ID, or NoSeal; empty: unknown
	RecordedAt time.Time
}

// ReadSeal reports whether a kit is recorded, and returns its seal.
func ReadSeal(dataDir string) (_ Seal, found bool) {
	info, err := os.Stat(filepath.Join(dataDir, fileName))
	if err != nil {
		return Seal{}, false
	}
	r, found := read(dataDir)
	return Seal{r.Seal, info.ModTime()}, found
}

func hashCredentials(text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.TrimSpace(text))))
}

func isBucket(to string) bool { return strings.Contains(to, "://") }

// SelectDestination returns the element of backup.to for a kit. It prefers a bucket, which a new machine
// need not mount.
func SelectDestination(to []string) string {
	if len(to) == 0 {
		return ""
	}
	return to[max(0, slices.IndexFunc(to, isBucket))]
}

// Write records a kit as the owner of the data directory, and whether it has been on the disk. It is
// for commands; see dirowner.Run. sealID is sealkey.Identify of the kit's seal key.
func Write(dataDir string, kit recoverykit.Kit, sealID string, exposed bool) error {
	r := record{Destination: kit.Destination, Credentials: hashCredentials(kit.Credentials), Seal: NoSeal}
	if kit.SealKey != "" {
		r.Seal = sealID
	}
	if key, err := age.ParseX25519Identity(kit.BackupKey); err == nil {
		r.Recipient = key.Recipient().String()
	} else if key, err := age.ParseHybridIdentity(kit.BackupKey); err == nil {
		r.Recipient = key.Recipient().String()
	}
	if r.Exposed = append([]string{}, ListExposed(dataDir)...); exposed && !slices.Contains(r.Exposed, r.Recipient) {
		r.Exposed = append(r.Exposed[max(0, len(r.Exposed)+1-maxExposed):], r.Recipient)
	}
	text, _ := json.Marshal(r) // cannot fail
	if err := dirowner.Run(dataDir, func() error { return atomicfile.Put(filepath.Join(dataDir, fileName), text, 0o600) }); err != nil {
		return fmt.Errorf("an outdated recovery kit would go unnoticed: %w", err)
	}
	return nil
}

// Check returns the reason why the recorded kit does not suffice for the scheduled backups, if any.
func Check(dataDir string, cfg config.Backup) error {
	r, ok := read(dataDir)
	if !ok || len(cfg.To) == 0 {
		return nil
	}
	credentials := cfg.BucketCredentials
	if cfg.CredentialsFile != "" {
		credentials, _ = config.ReadSecret(cfg.CredentialsFile) // the backups report an unreadable file
	}
	switch to := SelectDestination(cfg.To); {
	case !slices.Contains(cfg.Keys, r.Recipient):
		return errors.New("the recovery kit cannot decrypt new backups, because its key is not in backup.keys")
	case !slices.Contains(cfg.To, r.Destination), isBucket(to) && !isBucket(r.Destination):
		return fmt.Errorf("the recovery kit does not name the backup destination %s", to)
	case isBucket(to) && credentials != "" && hashCredentials(credentials) != r.Credentials:
		return errors.New("the recovery kit has earlier credentials for the bucket")
	}
	return nil
}
