// Package servicesecrets turns the encryption of the services' secrets on and off, for root on a
// machine with the systemd units. Start with [Machine.Protect]; package secretfile reads the files.
//
// Guarantees:
//   - Each service has its own storage key, also one that is turned off, because the console can turn
//     it on while nothing has access to the TPM.
//   - A copy of each key is encrypted under the seal key, so the recovery kit repairs a credential.
//     A new seal or a new TPM gets new storage keys.
//   - Only Unprotect writes a secret unencrypted.
//   - An interrupted call loses no secret, and can be repeated.
package servicesecrets

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Machine describes the services of one appliance.
type Machine struct {
	DataDir  string
	Services supervisor.Descriptors // including those that are turned off
	SealKey  []byte                 // the text of the key file; empty: the machine has none
}

func (m Machine) listDirs() (dirs []string) {
	for _, d := range m.Services {
		dirs = append(dirs, datadir.OfService(m.DataDir, d.Name))
	}
	return dirs
}

// HasCredentials reports whether any service has a storage key.
func (m Machine) HasCredentials() bool {
	return slices.ContainsFunc(m.listDirs(), func(dir string) bool { return secretfile.LocateCredential(dir).IsInstalled() })
}

func formatUnit(dir string) string { return "sotto@" + filepath.Base(dir) + ".service" }

// CreateKeys gives each service without a credential a storage key, so that the secrets that follow
// are written encrypted. It touches no unit.
func (m Machine) CreateKeys(ctx context.Context) error {
	for _, dir := range m.listDirs() {
		if secretfile.LocateCredential(dir).IsInstalled() {
			continue
		}
		if _, err := m.installKey(ctx, dir); err != nil {
			return err
		}
	}
	return nil
}

// Protect creates or repairs the storage keys, and encrypts the secrets. It restarts the running
// services that may lack their key, because systemd passes a credential only at the start.
func (m Machine) Protect(ctx context.Context) (err error) {
	var dirs, units []string
	for _, dir := range m.listDirs() {
		written, failure := m.installKey(ctx, dir)
		if err = errors.Join(err, failure); errors.Is(failure, errUnrecoverable) {
			continue
		} else if failure != nil {
			break // the earlier services still need their restart
		}
		if files, unreadable := readSecrets(dir); written || unreadable != nil || slices.ContainsFunc(files, file.isPlain) {
			dirs, units = append(dirs, dir), append(units, formatUnit(dir))
		}
	}
	plain, failure := m.encryptDatabaseFiles(ctx)
	err = errors.Join(err, failure)
	for _, f := range plain {
		if !slices.Contains(units, f.Unit) {
			units = append(units, f.Unit)
		}
	}
	if unprepared := systemd.Prepare(ctx); unprepared != nil || len(units) == 0 {
		return errors.Join(err, unprepared)
	}
	if failure := systemd.Control(ctx, append([]string{"try-restart"}, units...)...); failure != nil {
		return errors.Join(err, failure)
	}
	for _, dir := range dirs {
		err = errors.Join(err, encryptSecrets(dir))
	}
	for _, f := range plain {
		err = errors.Join(err, os.Remove(f.Path))
	}
	return err
}

// Unprotect decrypts the secrets and removes the storage keys. The services may be running.
func (m Machine) Unprotect(ctx context.Context) (err error) {
	for _, dir := range m.listDirs() {
		err = errors.Join(err, m.unprotectDir(ctx, dir))
	}
	return errors.Join(err, m.visitDatabaseFiles(DatabaseFile.unprotect), systemd.Prepare(ctx))
}

func (m Machine) unprotectDir(ctx context.Context, dir string) error {
	key, err := secretfile.ReadKey(dir)
	if err == nil && locateNextCredential(dir).IsInstalled() {
		if key, err = replaceKey(ctx, dir, key); err != nil {
			return err
		}
	}
	if recovered, ok := m.recoverKey(dir); err != nil && ok {
		key, err = recovered, nil
	}
	if err != nil {
		err = checkKeyUnused(dir, err)
	} else {
		err = decryptSecrets(dir, key)
	}
	if err != nil {
		return err
	}
	if err := os.RemoveAll(secretfile.LocateCredential(dir).File); err != nil {
		return err
	}
	if err := decryptSecrets(dir, key); err != nil { // what the service has written in the meantime
		return err
	}
	return os.RemoveAll(locateRecoveryCopy(dir))
}

// Status is the protection that is in effect.
type Status struct {
	Credentials []systemd.Credential
	// These list services by name.
	Unencrypted   []string // with a secret in a plain file; also the path of a plain DatabaseFile
	Unrecoverable []string // whose storage key the seal key does not recover
	Retired       []string // whose storage key has yet to be replaced after a change of the seal
}

// Examine decrypts every credential and secret, and returns the first failure.
func (m Machine) Examine() (s Status, _ error) {
	for _, dir := range m.listDirs() {
		if credential := secretfile.LocateCredential(dir); credential.IsInstalled() {
			key, err := secretfile.ReadKey(dir)
			if err != nil {
				return s, err
			}
			s.Credentials = append(s.Credentials, credential)
			if recovered, _ := m.recoverKey(dir); recovered != key && len(m.SealKey) > 0 {
				s.Unrecoverable = append(s.Unrecoverable, filepath.Base(dir))
			} else if m.isKeyRetired(dir, key) {
				s.Retired = append(s.Retired, filepath.Base(dir))
			}
		}
		files, err := readSecrets(dir)
		if err != nil {
			return s, fmt.Errorf("read the secrets in %s: %w", dir, err)
		}
		if slices.ContainsFunc(files, file.isPlain) {
			s.Unencrypted = append(s.Unencrypted, filepath.Base(dir))
		}
		for _, f := range files {
			if _, err := secretfile.Decode(f.path, f.content); err != nil {
				return s, err
			}
		}
	}
	if len(s.Credentials) == 0 {
		return s, nil
	}
	err := m.visitDatabaseFiles(func(f DatabaseFile, _ []byte) error { return f.examine(&s) })
	return s, err
}
