package backups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

func (c RestoreConfig) hasSealKey() bool { return c.SealKey != "" || c.kit.SealKey != "" }

func (c RestoreConfig) describeSealKey() string {
	return cmp.Or(c.SealKey, "the seal key of the recovery kit")
}

func (c RestoreConfig) readSealKey() ([]byte, error) {
	if c.SealKey == "" {
		return []byte(c.kit.SealKey + "\n"), nil
	}
	return readSealKey(c.SealKey)
}

// readSealKey returns the text of a seal key file, without the byte order mark and the white space
// that an editor or a password manager may have added.
func readSealKey(name string) ([]byte, error) {
	text, err := readOrExtract(name, func(kit recoverykit.Kit) string { return kit.SealKey })
	return append(bytes.TrimSpace(text), '\n'), err
}

// errNoTemporaryCopy is a failure of checkSealKey that says nothing about the key.
var errNoTemporaryCopy = errors.New("cannot make a temporary copy")

// checkSealKey unseals a temporary copy of a KMS backup, which it makes in dir.
func checkSealKey(ctx context.Context, staged *backup.Opened, domains []*store.Domain, key []byte, dir string) (err error) {
	wrapper, err := seal.ParseKeyFile(key)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, wrapper.Close()) }()
	work, err := atomicfile.StageDirectory(dir)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoTemporaryCopy, err)
	}
	defer func() { err = errors.Join(err, work.Discard()) }()
	cfg := store.Config{Database: filepath.Join(work.Name(), "kms.db"), Domains: domains}
	if err := staged.Load(ctx, cfg); err != nil {
		return fmt.Errorf("%w: %w", errNoTemporaryCopy, err)
	}
	db, err := store.Open(ctx, cfg)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoTemporaryCopy, err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	barrier := seal.New(time.Now)
	if err := barrier.Unseal(ctx, db, wrapper); err != nil {
		return err
	}
	return barrier.Seal()
}

// holdsOtherSealKey reports whether a file exists and is not known to hold the key.
func holdsOtherSealKey(file string, key []byte) bool {
	current, err := readSealKey(file)
	defer clear(current)
	return !errors.Is(err, fs.ErrNotExist) && !bytes.Equal(current, key)
}

// installSealKey prefers a systemd credential if protect is set, and insists on one if the KMS's keys
// are protected.
func installSealKey(file string, key []byte, protect bool, out io.Writer) error {
	if required := sealkey.NeedsCredential(file); protect || required {
		err := sealkey.Store(file, key)
		if err == nil {
			fmt.Fprintf(out, "%s: installed the seal key as a systemd credential\n", sealkey.LocateCredential(file).File)
			if p := sealkey.Describe(context.Background(), file); p.Remedy != "" {
				fmt.Fprintf(out, "warning: the seal key is %s\n", p)
			}
			return dirowner.Run(filepath.Dir(file), func() error { // the file would take precedence
				if holdsOtherSealKey(file, key) {
					return os.Rename(file, formatReplacedName(file))
				}
				return os.RemoveAll(file)
			})
		}
		if required {
			return err
		}
		fmt.Fprintf(out, "warning: cannot protect the seal key with a systemd credential: %v\n", err)
	}
	if err := writeSealKey(file, key); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: installed the seal key\n", file)
	return nil
}

func (n Node) describeSecrets(sealKey []byte) servicesecrets.Machine {
	return servicesecrets.Machine{DataDir: n.Core.Dir, Services: n.Services, SealKey: sealKey}
}

// protectServiceKeys fails on a machine that has credentials. On any other it only warns, because a machine
// that cannot create them must still be restored.
func (c RestoreConfig) protectServiceKeys(ctx context.Context, node Node, out io.Writer) error {
	var key []byte
	var err error
	if c.hasSealKey() {
		key, err = c.readSealKey()
		defer clear(key)
	}
	secrets := node.describeSecrets(key)
	if err == nil {
		err = secrets.Protect(ctx)
	}
	hasSealCredential := sealkey.HasCredential(datadir.KMSSealKey(datadir.OfService(node.Core.Dir, "kms")))
	switch {
	case err == nil:
	case hasSealCredential || secrets.HasCredentials():
		return fmt.Errorf("restore: protect the services' keys: %w\nno data was restored; correct that and repeat the command", err)
	default:
		fmt.Fprintf(out, "warning: cannot protect the services' keys with systemd credentials: %v\n", err)
	}
	return nil
}

// writeSealKey writes the key as the owner of its directory. A different key is renamed and never
// overwritten, because other backups may need it.
func writeSealKey(file string, key []byte) error {
	dir := filepath.Dir(file)
	if err := atomicfile.Folder(dir); err != nil {
		return err
	}
	return dirowner.Run(dir, func() error {
		if holdsOtherSealKey(file, key) {
			if err := os.Rename(file, formatReplacedName(file)); err != nil {
				return err
			}
		}
		return atomicfile.Put(file, key, 0o400)
	})
}
