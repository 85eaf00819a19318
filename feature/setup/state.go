package setup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// stateCredential encrypts the secrets of an unfinished setup. Its content is part of the state's file.
var stateCredential = systemd.Credential{Name: "sotto-setup"}

// kitSecrets are the secrets that the machine forgets once it has delivered the kit.
type kitSecrets struct {
	BackupKey  string `json:",omitempty"` // private
	OfficerKey string `json:",omitempty"`
}

// state is what a repeated run needs. Its file exists only while the setup is unfinished. The file
// has either Encrypted or the kitSecrets.
type state struct {
	Answers Answers
	DataDir string
	kitSecrets
	Encrypted []byte `json:",omitempty"`
	Exposed   bool   `json:",omitempty"` // the file has had the secrets unencrypted

	file    string
	protect bool   // encrypt the secrets if systemd can
	loaded  []byte // nil: this is the first run
	lock    *os.File
}

func loadState(ctx context.Context, configFile string, protect bool) (_ *state, err error) {
	s := &state{file: configFile + ".unfinished", protect: protect}
	if s.loaded, err = os.ReadFile(s.file); errors.Is(err, fs.ErrNotExist) {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			return nil, err
		}
		s.BackupKey = key.String()
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(s.loaded, s); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", s.file, err)
	}
	if s.Encrypted == nil {
		s.Exposed = true
		return s, nil
	}
	text, err := stateCredential.DecryptContent(ctx, s.Encrypted)
	defer clear(text)
	if err == nil {
		err = json.Unmarshal(text, &s.kitSecrets)
	}
	if err != nil {
		return nil, fmt.Errorf("decrypt %s: %w; if the machine has a TPM, check that it works; otherwise delete that file and the backups, and %s",
			s.file, err, describeReset(s.DataDir))
	}
	return s, nil
}

// acquire excludes other runs and saves the state. Another run may have begun or even finished
// while this one waited for answers.
func (s *state) acquire(ctx context.Context) (err error) {
	if s.lock, err = os.Open(filepath.Dir(s.file)); err != nil {
		return err
	}
	err = syscall.Flock(int(s.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if current, _ := os.ReadFile(s.file); err != nil || !bytes.Equal(current, s.loaded) || s.loaded == nil && hasData(s.DataDir) {
		err = errors.New("another `sotto setup` is running or has just run")
	} else {
		err = s.save(ctx)
	}
	if err != nil {
		s.release()
	}
	return err
}

func (s *state) release() { _ = s.lock.Close() } // it was only read

// save writes the secrets unencrypted only if systemd cannot encrypt, and could not earlier. The seal
// key then gets no credential either.
func (s *state) save(ctx context.Context) error {
	if s.protect || s.Encrypted != nil {
		secrets, _ := json.Marshal(s.kitSecrets) // cannot fail
		defer clear(secrets)
		if encrypted, err := stateCredential.Encrypt(ctx, secrets); err == nil {
			s.Encrypted = encrypted
		} else if s.Encrypted != nil || ctx.Err() != nil {
			return fmt.Errorf("encrypt %s: %w", s.file, err)
		}
	}
	s.Exposed = s.Exposed || s.Encrypted == nil
	stored := *s
	if s.Encrypted != nil {
		stored.kitSecrets = kitSecrets{}
	}
	text, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return atomicfile.Put(s.file, text, 0o600)
}

func (s *state) remove() error {
	return errors.Join(os.Remove(s.file), atomicfile.Sync(filepath.Dir(s.file)))
}
