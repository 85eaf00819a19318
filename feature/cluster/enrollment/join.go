package enrollment

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// Join installs the secrets of a bundle. If the node has other secrets or an SQLite database, it
// needs force and renames them. It changes nothing unless all checks pass.
func (in Instance) Join(ctx context.Context, text string, force bool, out io.Writer) error {
	b, err := parseBundle(text)
	switch {
	case err != nil:
		return err
	case b.service != in.Service:
		return fmt.Errorf("the bundle is for %s: use `sotto %s join`", b.service.Title(), b.service)
	case b.domain != in.Domain:
		return fmt.Errorf("the bundle is for the domain %s, but this node has %s: set %s.domain or pass -domain", b.domain, in.Domain, in.Service)
	}
	if err := dirowner.Run(in.Dir, func() error { return in.installBundle(ctx, b, force, out) }); err != nil {
		return err
	}
	if in.protectedKey != nil {
		if err := sealkey.Store(in.SealKey, in.protectedKey); err != nil {
			return fmt.Errorf("protect the seal key: %w; fix that and join again with a new bundle", err)
		}
	}
	fmt.Fprintf(out, "This node has joined %s of %s.\n", in.title(), in.Domain)
	return nil
}

// installBundle leaves a seal key that needs a credential, which only root can write, in protectedKey.
func (in *Instance) installBundle(ctx context.Context, b bundle, force bool, out io.Writer) (err error) {
	db, err := in.openRegistered(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	errUnknown := fmt.Errorf("the bundle has expired, was already used, or belongs to another database: check the database URL, and run `sotto setup invite` or `sotto %s invite` again", in.Service)
	var key []byte
	if err := db.View(ctx, func(tx *store.Tx) error {
		found, err := sharedstate.Get(tx, b.keyName(), time.Now(), &key)
		if err == nil && !found {
			return errUnknown
		}
		return err
	}); err != nil {
		return err
	}
	files, err := b.decrypt(key)
	if err != nil {
		return err
	}
	conflicts, err := in.findConflicts(files)
	if err != nil {
		return err
	}
	if len(conflicts) > 0 && !force {
		return fmt.Errorf("this node has secrets or data of its own (%s): --force renames them, and this node then serves only the data in PostgreSQL", strings.Join(conflicts, ", "))
	}
	if files[sealKeyEntry] != nil {
		if err := atomicfile.Folder(filepath.Dir(in.SealKey)); err != nil {
			return err
		}
	}
	lock, err := dirlock.Lock(in.Dir)
	if err != nil {
		return fmt.Errorf("%s may be running on this node: %w", in.title(), err)
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	if err := db.Update(ctx, func(tx *store.Tx) error {
		found, err := sharedstate.Delete(tx, b.keyName())
		if err == nil && !found {
			return errUnknown
		}
		return err
	}); err != nil {
		return err
	}
	hasSealKey := files[sealKeyEntry] != nil
	if hasSealKey && sealkey.NeedsCredential(in.SealKey) {
		in.protectedKey, files[sealKeyEntry] = files[sealKeyEntry], nil
	}
	if err = in.writeSecrets(files, conflicts, out); err == nil {
		err = errors.Join(in.writeMembership(membership{ID: db.record.ID, Cluster: true}), in.Schema.Describe(in.Dir, in.Database).LossMarker().Write())
	}
	if err != nil {
		return fmt.Errorf("%w; fix that and join again with a new bundle", err)
	}
	if in.Service == datadir.KindKMS && !hasSealKey {
		fmt.Fprintln(out, "The bundle has no seal key. With shares, set kms.sealed = true and run `sotto kms unseal` on this node after each start. With a hardware module, start the KMS with -seal-module and a module that holds the same key.")
	}
	return nil
}

// findConflicts returns the files that a join would replace or leave unused.
func (in Instance) findConflicts(files map[string][]byte) (paths []string, err error) {
	for _, name := range in.bundledFiles() {
		switch current, err := secretfile.Read(in.pathOf(name)); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case files[name] != nil && !bytes.Equal(current, files[name]):
			paths = append(paths, in.pathOf(name))
		}
	}
	if file := in.sqliteFile(); fileExists(file) {
		for _, path := range []string{file, file + "-wal", file + "-shm", filepath.Join(in.Dir, "spool")} {
			if fileExists(path) {
				paths = append(paths, path)
			}
		}
	}
	return paths, nil
}

func (in Instance) writeSecrets(files map[string][]byte, conflicts []string, out io.Writer) error {
	prefix := "replaced-" + time.Now().UTC().Format("20060102T150405.000") + "-" // a suffix would separate a database from its -wal file
	for _, path := range conflicts {
		renamed := filepath.Join(filepath.Dir(path), prefix+filepath.Base(path))
		if err := os.Rename(path, renamed); err != nil {
			return err
		}
		fmt.Fprintf(out, "Renamed %s to %s.\n", path, filepath.Base(renamed))
	}
	for _, name := range in.bundledFiles() {
		mode := fs.FileMode(0o600)
		if name == sealKeyEntry {
			mode = 0o400
		}
		if content := files[name]; content != nil {
			if err := secretfile.Put(in.pathOf(name), content, mode); err != nil {
				return err
			}
		}
	}
	return nil
}

// ReplaceSecrets makes the secrets that this instance has, or generates at its next start, those of
// the service. It is for secrets that were lost or stolen. All other nodes must join again.
func (in Instance) ReplaceSecrets(ctx context.Context, out io.Writer) error {
	return dirowner.Run(in.Dir, func() (err error) {
		db, err := in.openRegistered(ctx)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, db.Close()) }()
		lock, err := dirlock.Lock(in.Dir)
		if err != nil {
			return fmt.Errorf("%s may be running on this node: %w", in.title(), err)
		}
		defer func() { err = errors.Join(err, lock.Release()) }()
		// A new ID ends the membership of the other nodes.
		service := record{ID: id.New("s_")}
		if err := db.Update(ctx, func(tx *store.Tx) error { return sharedstate.Put(tx, in.recordName(), service, time.Time{}) }); err != nil {
			return err
		}
		if err := in.writeMembership(membership{ID: service.ID, Cluster: true}); err != nil {
			return err
		}
		fmt.Fprintf(out, "At its next start, this node registers its secrets as those of %s. Then run `sotto %s join --force` on every other node.\n", in.title(), in.Service)
		return nil
	})
}

// HasJoined reports whether the instance has the current secrets of a cluster's service.
func (in Instance) HasJoined(ctx context.Context) (joined bool) {
	var err error
	if in.protectedKey, err = readProtectedKey(in.SealKey); err != nil {
		return false
	}
	err = dirowner.Run(in.Dir, func() error {
		db, err := in.openRegistered(ctx)
		if err != nil {
			return err
		}
		in.Role, in.ExternalCertificate = JoinedNode, db.record.Fingerprints[certificateFile] == ""
		joined = in.readMembership().ID == db.record.ID
		if in.Service == datadir.KindKMS {
			_, err = in.verifySealKey(ctx, db.Store)
		}
		return errors.Join(err, in.checkSecrets(*db.record), db.Close())
	})
	return joined && err == nil
}
