package servicesecrets

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// DatabaseFile is a secret that setup writes for one process's access to the database: a passfile, or the
// key with which the appliance observes Patroni. On a protected machine, a credential replaces it.
type DatabaseFile struct {
	Path, User, Unit string
}

// ListDatabaseFiles returns the files that the appliance (supervisor.Core) or a service may have.
func ListDatabaseFiles(name string) []DatabaseFile {
	passfile := filepath.Join(filepath.Dir(systemd.ConfigFile), name+".pgpass")
	if name == supervisor.Core {
		return []DatabaseFile{{passfile, "sotto", "sotto.service"}, {pgconfig.BuiltinObserverFile, "sotto", "sotto.service"}}
	}
	return []DatabaseFile{{passfile, "sotto-" + name, formatUnit(name)}}
}

// ListAllDatabaseFiles returns the files of the appliance and of all services.
func ListAllDatabaseFiles() (files []DatabaseFile) {
	for _, name := range []string{supervisor.Core, "kms", "identity", "sip"} {
		files = append(files, ListDatabaseFiles(name)...)
	}
	return files
}

// FindDatabaseFile reports whether a path is that of a DatabaseFile.
func FindDatabaseFile(path string) (DatabaseFile, bool) {
	for _, f := range ListAllDatabaseFiles() {
		if f.Path == path {
			return f, true
		}
	}
	return DatabaseFile{}, false
}

// LocateRecoveryCopy returns the file with the content under the seal key. Only root can read it.
func (f DatabaseFile) LocateRecoveryCopy() string { return f.Path + ".recovery" }

// OpenRecoveryCopy decrypts the content of that file.
func (f DatabaseFile) OpenRecoveryCopy(encrypted, sealKey []byte) ([]byte, error) {
	return Machine{SealKey: sealKey}.deriveRecoveryKey(f.Path).Decrypt(encrypted)
}

// Store writes the credential, and a recovery copy if there is a seal key. It removes any plain file. The
// unit receives the credential at its next start.
func (f DatabaseFile) Store(ctx context.Context, content, sealKey []byte) error {
	if err := f.writeCredential(ctx, content, sealKey); err != nil {
		return err
	}
	return os.RemoveAll(f.Path)
}

func (f DatabaseFile) writeCredential(ctx context.Context, content, sealKey []byte) error {
	if err := secretfile.LocateFileCredential(f.Path).Store(ctx, content); err != nil {
		return fmt.Errorf("encrypt %s: %w", f.Path, err)
	}
	if len(sealKey) == 0 {
		return os.RemoveAll(f.LocateRecoveryCopy())
	}
	return atomicfile.Put(f.LocateRecoveryCopy(), Machine{SealKey: sealKey}.deriveRecoveryKey(f.Path).Encrypt(content), 0o600)
}

func (f DatabaseFile) readOrRecover(sealKey []byte) ([]byte, error) {
	content, err := secretfile.ReadFileOrCredential(f.Path)
	if err == nil || !secretfile.IsCredential(f.Path) {
		return content, err
	}
	encrypted, _ := os.ReadFile(f.LocateRecoveryCopy()) // a missing copy fails to decrypt
	if content, failure := f.OpenRecoveryCopy(encrypted, sealKey); failure == nil {
		return content, nil
	}
	return nil, fmt.Errorf("%w; %w. If it is lost, delete it, and repeat this node's join or run `sotto setup databases --reset-passwords`", err, errUnrecoverable)
}

// visitDatabaseFiles calls visit with the content of each file that the machine has. Only the installation
// under the systemd units has any.
func (m Machine) visitDatabaseFiles(visit func(f DatabaseFile, content []byte) error) (err error) {
	if !datadir.IsSeparated(m.DataDir) {
		return nil
	}
	for _, f := range ListAllDatabaseFiles() {
		if content, failure := f.readOrRecover(m.SealKey); failure == nil {
			err = errors.Join(err, visit(f, content))
		} else if !errors.Is(failure, fs.ErrNotExist) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

// encryptDatabaseFiles creates, repairs or strengthens the credentials. It returns the plain files, which
// their units need until they have restarted.
func (m Machine) encryptDatabaseFiles(ctx context.Context) (plain []DatabaseFile, _ error) {
	err := m.visitDatabaseFiles(func(f DatabaseFile, content []byte) error {
		err := f.writeCredential(ctx, content, m.SealKey)
		if err == nil && !secretfile.IsCredential(f.Path) {
			plain = append(plain, f)
		}
		return err
	})
	return plain, err
}

func (f DatabaseFile) unprotect(content []byte) error {
	credential := secretfile.LocateFileCredential(f.Path)
	if !credential.IsInstalled() {
		return nil
	}
	owner, err := user.Lookup(f.User)
	if err != nil {
		return err
	}
	uid, _ := strconv.Atoi(owner.Uid) // numeric on Unix
	gid, _ := strconv.Atoi(owner.Gid)
	if err := errors.Join(atomicfile.Put(f.Path, content, 0o600), os.Lchown(f.Path, uid, gid)); err != nil {
		return err
	}
	return errors.Join(os.Remove(credential.File), os.RemoveAll(f.LocateRecoveryCopy()))
}

// examine adds the file to a status.
func (f DatabaseFile) examine(s *Status) error {
	if !secretfile.IsCredential(f.Path) {
		s.Unencrypted = append(s.Unencrypted, f.Path)
		return nil
	}
	s.Credentials = append(s.Credentials, secretfile.LocateFileCredential(f.Path))
	_, err := secretfile.ReadFileOrCredential(f.Path)
	return err
}
