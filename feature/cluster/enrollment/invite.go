package enrollment

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// sealKeyEntry is the name of the KMS's key file in a bundle.
const sealKeyEntry = "seal-key"

// bundledFiles returns the names of the files that a bundle may contain. The pinned files come last:
// a waiting instance starts once they are in place.
func (in Instance) bundledFiles() []string {
	if in.Service == datadir.KindKMS {
		return []string{sealKeyEntry, "issuers.pem", "static-seed", "certificate-key.pem", certificateFile}
	}
	return []string{"static-seed", "certificate-key.pem", seedFile, certificateFile}
}

func (in Instance) pathOf(name string) string {
	if name == sealKeyEntry {
		return in.SealKey
	}
	return filepath.Join(in.Dir, name)
}

// openRegistered returns the database of a service that has registered.
func (in Instance) openRegistered(ctx context.Context) (database, error) {
	if !store.Remote(in.Database) {
		return database{}, fmt.Errorf("%s needs PostgreSQL to run on several nodes: set %s.database and pass the file with --config, or pass -database; `sotto migrate` moves existing data", in.title(), in.Service)
	}
	if err := in.Service.CheckDirectory(in.Dir, "join"); err != nil {
		return database{}, err
	}
	db, err := in.inspectDatabase(ctx)
	if err == nil && db.record == nil {
		err = errors.Join(fmt.Errorf("the database does not hold %s of %s: check the database URL and the domain, and start the first node", in.title(), in.Domain), db.Close())
	}
	return db, err
}

// Invite prints a bundle with the instance's secrets, which Join accepts once within the lifetime.
func (in Instance) Invite(ctx context.Context, lifetime time.Duration, out io.Writer) error {
	if lifetime <= 0 || lifetime > 24*time.Hour {
		return errors.New("-lifetime must be positive and at most 24h")
	}
	var err error
	if in.protectedKey, err = readProtectedKey(in.SealKey); err != nil {
		return err
	}
	return dirowner.Run(in.Dir, func() (err error) {
		db, err := in.openRegistered(ctx)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, db.Close()) }()
		if in.readMembership().ID != db.record.ID {
			return fmt.Errorf("%s has not run in %s with this database: run this command on a node that serves it", in.title(), in.Dir)
		}
		in.Role = FirstNode // all registered files must exist
		in.ExternalCertificate = db.record.Fingerprints[certificateFile] == ""
		if err := in.checkSecrets(*db.record); err != nil {
			return err
		}
		files, err := in.readSecrets(ctx, db.Store)
		if err != nil {
			return err
		}
		b, key := bundle{service: in.Service, domain: in.Domain, id: id.Secret()}, make([]byte, 32)
		_, _ = rand.Read(key)
		if err := b.encrypt(key, files); err != nil {
			return err
		}
		if err := db.Update(ctx, func(tx *store.Tx) error {
			return sharedstate.Put(tx, b.keyName(), key, time.Now().Add(lifetime))
		}); err != nil {
			return err
		}
		_, err = fmt.Fprintln(out, b.format())
		return err
	})
}

// readSecrets returns the files of a bundle. It has the seal key only if a key file seals the KMS:
// shares stay with their holders, and a hardware module's key cannot be exported.
func (in Instance) readSecrets(ctx context.Context, db *store.Store) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range in.bundledFiles() {
		if name == sealKeyEntry {
			if needed, err := in.verifySealKey(ctx, db); err != nil {
				return nil, err
			} else if !needed {
				continue
			} else if in.protectedKey != nil {
				files[name] = in.protectedKey
				continue
			}
		}
		switch content, err := secretfile.Read(in.pathOf(name)); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case len(content) > maxFileBytes:
			return nil, fmt.Errorf("%s is larger than %d bytes", in.pathOf(name), maxFileBytes)
		default:
			files[name] = content
		}
	}
	return files, nil
}

// verifySealKey reports whether a key file seals the KMS, and checks that this node has that file.
func (in Instance) verifySealKey(ctx context.Context, db *store.Store) (needed bool, err error) {
	var root seal.Generation
	if err := db.View(ctx, func(tx *store.Tx) (err error) {
		root, _, err = seal.Generations(tx, in.Domain)
		return err
	}); err != nil || !strings.HasPrefix(root.Keeper, "file ") {
		return false, err
	}
	var keeper seal.Keeper
	if in.protectedKey != nil {
		keeper, err = seal.ParseKeyFile(in.protectedKey)
	} else {
		keeper, err = seal.OpenFile(in.SealKey, in.Dir)
	}
	if err != nil {
		return true, fmt.Errorf("%w (pass the key file with -seal-key)", err)
	}
	barrier := seal.New(time.Now)
	return true, errors.Join(barrier.Unseal(ctx, db, keeper), barrier.Seal(), keeper.Close())
}

// readProtectedKey returns nil unless a credential replaces the key file. It needs root, so it
// precedes the switch to the service's user.
func readProtectedKey(file string) ([]byte, error) {
	if file == "" || !sealkey.IsProtected(file) {
		return nil, nil
	}
	return sealkey.Read(file)
}
