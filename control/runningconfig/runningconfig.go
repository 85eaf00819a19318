// Package runningconfig lets setup go back to the settings with which a server last ran, after the operator has
// edited its configuration file. Call [Read] before the restart, and [Restore] if that fails.
//
// The server's unit copies the file after each start and reload. It does so as root and beside the file,
// because root must never install anything that the server's user can write.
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
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
)

// The units append the first two to the name of the file, and Restore the third.
const startedSuffix, reloadedSuffix, editedSuffix = ".started", ".reloaded", ".edited"

// Read returns the settings that last ran, or nil if the unit has made no copy since a time. After a reload,
// the keys that need a restart keep the values of the start, because no start has tried the new ones.
func Read(file string, since time.Time) []byte {
	info, infoErr := os.Stat(file + startedSuffix)
	started, err := os.ReadFile(file + startedSuffix)
	if infoErr != nil || err != nil || len(started) == 0 || info.ModTime().Before(since) {
		return nil
	}
	reloaded, err := os.ReadFile(file + reloadedSuffix)
	if err != nil || len(reloaded) == 0 {
		return started
	}
	return copyKeys(reloaded, started, func(key string) bool { return !config.IsReloaded(key) && !isCredential(key) })
}

// Remove deletes the copies of a file.
func Remove(file string) error {
	return errors.Join(os.RemoveAll(file+startedSuffix), os.RemoveAll(file+reloadedSuffix))
}

// Restore restarts the server with a result of Read, or with the file that setup has found if that result is
// nil. If it changes the found file, it sets that aside, and returns a note for the operator.
//
// The found credentials stay unless they prevent the start, because the unit does not see a plain SIGHUP, and
// a secret that the operator has deleted may have leaked.
func Restore(file string, found, ran []byte, write func(name string, text []byte) error, restart func() error) (note string, err error) {
	start := func(text []byte) error {
		if note = ""; !bytes.Equal(text, found) {
			if err := write(file+editedSuffix, found); err != nil {
				return errors.Join(err, write(file, found), restart())
			}
			note = fmt.Sprintf("%s has the settings that last ran again;\nyour edited file is now %[1]s%s", file, editedSuffix)
			if keys := listChangedKeys(found, text); len(keys) > 0 {
				note += ", and differs in " + strings.Join(keys, ", ")
			}
		}
		return errors.Join(write(file, text), restart())
	}
	if ran == nil {
		return "", start(found)
	}
	preferred := copyKeys(ran, found, isCredential)
	if err = start(preferred); err != nil && !bytes.Equal(preferred, ran) {
		if err = start(ran); err != nil { // the credentials were not the cause
			err = start(preferred)
		}
	}
	return note, err
}

// isCredential reports whether a key holds or names credentials that a reload replaces.
func isCredential(key string) bool {
	return slices.Contains([]string{"turn.secrets", "turn.secrets_file", "turn.users", "turn.users_file", "turn.realms"}, key)
}

// copyKeys returns a document in which the selected keys are as in another one.
func copyKeys(to, from []byte, isSelected func(key string) bool) []byte {
	merged, err := tomledit.Parse(to)
	source, sourceErr := tomledit.Parse(from)
	if err != nil || sourceErr != nil {
		return to
	}
	for _, key := range listChangedKeys(to, from) {
		if isSelected(key) && merged.Set(key, source.Get(key)) != nil {
			return to
		}
	}
	return merged.Bytes()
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
