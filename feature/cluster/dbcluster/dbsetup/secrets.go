package dbsetup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// A secret is a certificate with its key. It is a systemd credential where those work, and otherwise
// a file that only its user reads.
type secret struct {
	name string
	user string // empty: root
	unit string // that receives it
}

var (
	authorityKey = secret{name: "authority"}
	etcdKey      = secret{"etcd", etcdUser, etcdUnit}
	postgresKey  = secret{"postgres", postgresUser, patroniUnit}
)

func (s secret) locateCredential() systemd.Credential {
	return systemd.Credential{Name: s.name, File: dbcluster.ConfigDir + "/" + s.name + ".cred"}
}

func (s secret) locatePlainFile() string { return dbcluster.ConfigDir + "/" + s.name + ".pem" }

func (s secret) isEncrypted() bool { return exists(s.locateCredential().File) }

// describeDelivery returns the path at which the unit finds the secret, and the settings that put it there.
func (s secret) describeDelivery() (path, settings string) {
	if s.isEncrypted() {
		return "/run/credentials/" + s.unit + "/" + s.name, s.locateCredential().FormatSettings()
	}
	return s.locatePlainFile(), ""
}

func (s secret) read(ctx context.Context) ([]byte, error) {
	if s.isEncrypted() {
		return s.locateCredential().Decrypt(ctx)
	}
	return os.ReadFile(s.locatePlainFile())
}

// write never falls back to a plain file on a machine whose other secrets are encrypted.
func (s secret) write(ctx context.Context, content []byte, m Machine) error {
	if old, err := s.read(ctx); err == nil && bytes.Equal(old, content) {
		return nil
	}
	err := s.writeCredential(ctx, content)
	if err == nil {
		return os.RemoveAll(s.locatePlainFile())
	}
	if ctx.Err() != nil || authorityKey.isEncrypted() || m.StoreCredential != nil {
		return fmt.Errorf("encrypt the key of %s: %w", s.name, err)
	}
	fmt.Fprintf(m.Out, "Warning: %s is a plain file, because systemd credentials do not work here: %v\n", s.locatePlainFile(), err)
	if err := atomicfile.Put(s.locatePlainFile(), content, 0o600); err != nil || s.user == "" {
		return err
	}
	uid, gid, err := lookUpUser(s.user)
	if err != nil {
		return err
	}
	return os.Chown(s.locatePlainFile(), uid, gid)
}

// writeCredential writes the credential only once systemd has shown that it can deliver one.
func (s secret) writeCredential(ctx context.Context, content []byte) error {
	credential := s.locateCredential()
	if err := checkDelivery(ctx, credential); err != nil {
		return err
	}
	encrypted, err := credential.Encrypt(ctx, content)
	if err != nil {
		return err
	}
	return atomicfile.Put(credential.File, encrypted, 0o600)
}

// checkDelivery uses a credential without a secret, because a unit of an unrelated user receives it.
func checkDelivery(ctx context.Context, probe systemd.Credential) error {
	probe.File += ".probe"
	defer os.Remove(probe.File)
	encrypted, err := probe.Encrypt(ctx, []byte("probe"))
	if err == nil {
		err = atomicfile.Put(probe.File, encrypted, 0o600)
	}
	if err != nil {
		return err
	}
	return probe.CheckDelivery(ctx, applianceUser)
}

// writeObserver keeps the form of a key that is in place, because a running appliance gets no new credential.
func (m Machine) writeObserver(pair []byte, gid int) error {
	if m.StoreCredential == nil || exists(dbcluster.ObserverFile) {
		_, err := systemd.PutFiles(systemd.File{Path: dbcluster.ObserverFile, Content: string(pair), Mode: 0o640})
		return errors.Join(err, os.Chown(dbcluster.ObserverFile, 0, gid))
	}
	if old, err := secretfile.ReadFileOrCredential(dbcluster.ObserverFile); err == nil && bytes.Equal(old, pair) {
		return nil
	}
	return m.StoreCredential(dbcluster.ObserverFile, pair)
}
