// Package runningconfig keeps a copy of the configuration file with which a server runs, so that setup can go
// back to it after the operator has edited the file. The server calls [Save] and [SaveReloaded], and setup
// calls [Restore].
//
// The server writes the copy because only it sees every start, reload and upgrade in place. Its user can
// therefore change the copy, so Restore names each key that it changes.
package runningconfig

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	maxBytes = 16 << 20
	// editedSuffix is appended to the name of a file that Restore sets aside.
	editedSuffix = ".edited"
)

// Read returns the copy in a data directory, or nil if there is none.
func Read(dir string) []byte {
	text, err := atomicfile.Read(datadir.RunningConfig(dir), maxBytes)
	if err != nil {
		return nil
	}
	return text
}

// Save records the file with which the server has started. If that fails, it removes the outdated copy.
func Save(dir string, text []byte) error {
	if saved := Read(dir); saved != nil && bytes.Equal(saved, text) {
		return nil
	}
	if err := atomicfile.Put(datadir.RunningConfig(dir), text, 0o600); err != nil {
		return errors.Join(err, Remove(dir))
	}
	return nil
}

// SaveReloaded records a file that the server has reloaded. The changed keys that need a restart keep their
// saved values, because no start has tried the new ones.
func SaveReloaded(dir string, text []byte, restartKeys []string) error {
	if len(restartKeys) == 0 {
		return Save(dir, text)
	}
	saved := Read(dir)
	if saved == nil {
		return nil
	}
	started, startedErr := tomledit.Parse(saved)
	merged, err := tomledit.Parse(text)
	if err := errors.Join(startedErr, err); err != nil {
		return err
	}
	for _, key := range restartKeys {
		fileKey := key + "_file" // the other way to give a secret
		err = errors.Join(err, merged.Set(key, started.Get(key)), merged.Set(fileKey, started.Get(fileKey)))
	}
	if err == nil {
		_, err = config.Load("the reloaded configuration", merged.Bytes())
	}
	if err != nil {
		return err
	}
	return Save(dir, merged.Bytes())
}

// Remove deletes the copy in a data directory.
func Remove(dir string) error { return os.RemoveAll(datadir.RunningConfig(dir)) }

// Restore writes the file that ran, which is a result of Read, or the one that setup has found if that result
// is nil. If the two differ, it first sets the found one aside, and returns a note for the operator.
func Restore(file string, found, ran []byte, write func(name string, text []byte) error) (note string, _ error) {
	if ran == nil || bytes.Equal(found, ran) {
		return "", write(file, found)
	}
	if err := write(file+editedSuffix, found); err != nil {
		return "", errors.Join(err, write(file, found))
	}
	if err := write(file, ran); err != nil {
		return "", err
	}
	note = fmt.Sprintf("%s has the settings that last ran again;\nyour edited file is now %[1]s%s", file, editedSuffix)
	if keys := listChangedKeys(found, ran); len(keys) > 0 {
		note += ", and differs in " + strings.Join(keys, ", ")
	}
	return note, nil
}

func listChangedKeys(a, b []byte) []string {
	first, firstErr := tomledit.Parse(a)
	second, secondErr := tomledit.Parse(b)
	if firstErr != nil || secondErr != nil {
		return nil
	}
	all := maps.Collect(first.All())
	maps.Insert(all, second.All())
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return reflect.DeepEqual(first.Get(key), second.Get(key)) })
}
