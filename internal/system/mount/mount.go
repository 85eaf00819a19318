// Package mount examines the file system under a directory, which may be a network share.
package mount

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Check fails if a path is at or under a mount point of /etc/fstab that is not mounted, or does not respond.
func Check(path string) error {
	table, _ := os.ReadFile("/etc/fstab") // a container has none
	return Await(path, LongWait, func() error { return checkEntries(parseTable(string(table)), path) })
}

func checkEntries(entries []entry, path string) error {
	path = resolveLinks(path)
	for _, e := range entries {
		if strings.HasPrefix(path+"/", e.target+"/") && !e.isMounted() {
			return fmt.Errorf("%s is in /etc/fstab, but is not mounted", e.target)
		}
	}
	return nil
}

// entry is a line of fstab(5).
type entry struct {
	source, target string
	bind           bool
}

func parseTable(table string) (entries []entry) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`).Replace
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[0][0] == '#' || !filepath.IsAbs(fields[1]) {
			continue
		}
		options := strings.Split(strings.Join(fields[3:], ","), ",")
		bind := slices.Contains(options, "bind") || slices.Contains(options, "rbind")
		entries = append(entries, entry{unescape(fields[0]), filepath.Clean(unescape(fields[1])), bind})
	}
	return entries
}

// isMounted compares devices. The mount table would mislead, because systemd mounts each writable
// directory of a unit onto itself.
func (e entry) isMounted() bool {
	target, err := os.Stat(e.target + "/.") // the dot triggers an automount
	if err != nil {
		return errors.Is(err, fs.ErrPermission)
	}
	if e.bind {
		source, err := os.Stat(e.source) // a unit's sandbox may hide it
		return err != nil || os.SameFile(source, target)
	}
	parent, err := os.Stat(filepath.Dir(e.target))
	return err != nil || parent.Sys().(*syscall.Stat_t).Dev != target.Sys().(*syscall.Stat_t).Dev
}

// resolveLinks resolves the part of a path that exists.
func resolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return resolved
	}
	return filepath.Join(resolveLinks(filepath.Dir(path)), filepath.Base(path))
}

// CanChown reports whether this process can create a file in a directory and give it to a user. NFS with
// root_squash refuses that, and SMB ignores it.
func CanChown(dir string, uid int) bool {
	probe, err := atomicfile.StageFile(dir)
	if err != nil {
		return false
	}
	defer probe.Discard()
	if probe.Chown(uid, -1) != nil {
		return false
	}
	info, err := probe.Stat()
	return err == nil && GetOwner(info) == uid
}

// GetOwner returns the user ID of a file's owner.
func GetOwner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// IsSameDevice reports whether two files exist and are on one file system.
func IsSameDevice(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev == y.Dev
}
