package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// state is what a repeated run needs. Its file exists only while the setup is unfinished.
type state struct {
	Answers    Answers
	DataDir    string
	BackupKey  string // private
	OfficerKey string

	file   string
	loaded []byte // nil: this is the first run
	lock   *os.File
}

func loadState(configFile string) (_ *state, err error) {
	s := &state{file: configFile + ".unfinished"}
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
	return s, nil
}

// acquire excludes other runs and saves the state. Another run may have begun or even finished
// while this one waited for answers.
func (s *state) acquire() (err error) {
	if s.lock, err = os.Open(filepath.Dir(s.file)); err != nil {
		return err
	}
	err = syscall.Flock(int(s.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if current, _ := os.ReadFile(s.file); err != nil || !bytes.Equal(current, s.loaded) || s.loaded == nil && hasData(s.DataDir) {
		err = errors.New("another `sotto setup` is running or has just run")
	} else {
		err = s.save()
	}
	if err != nil {
		s.release()
	}
	return err
}

func (s *state) release() { _ = s.lock.Close() } // it was only read

func (s *state) save() error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.Put(s.file, text, 0o600)
}

func (s *state) remove() error {
	return errors.Join(os.Remove(s.file), atomicfile.Sync(filepath.Dir(s.file)))
}
