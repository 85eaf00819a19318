// Package dirowner lets a command that runs as root work in a directory of another user. Call [Run].
package dirowner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

// Run runs work with the user and group of the directory's owner if the process runs as root.
// The owner could have planted links to mislead root, and must be able to open what work creates.
// The whole process changes its user meanwhile, so use it only in commands that do nothing else.
func Run(dir string, work func() error) (err error) {
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return work()
	}
	if err != nil {
		return err
	}
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok || s.Uid == 0 || os.Geteuid() != 0 {
		return work()
	}
	groups, err := syscall.Getgroups()
	if err != nil {
		return err
	}
	if err := mount.AwaitThreads(mount.LongWait); err != nil {
		return fmt.Errorf("cannot switch to the owner of %s: %w", dir, err)
	}
	group := os.Getegid()
	defer func() {
		if blocked := mount.AwaitThreads(mount.LongWait); blocked != nil {
			err = errors.Join(err, fmt.Errorf("cannot switch back to root: %w", blocked))
			return
		}
		if err != nil && !isTempDirWritable() {
			err = fmt.Errorf("%w; user %d cannot write to %s, so unset TMPDIR or name another directory", err, s.Uid, os.TempDir())
		}
		err = errors.Join(err, syscall.Seteuid(0), syscall.Setegid(group), syscall.Setgroups(groups))
	}()
	for _, step := range []func() error{
		func() error { return syscall.Setgroups([]int{int(s.Gid)}) },
		func() error { return syscall.Setegid(findPrimaryGroup(s)) },
		func() error { return syscall.Seteuid(int(s.Uid)) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("%s belongs to user %d, and this process cannot switch to that user (%w); run the command as that user", dir, s.Uid, err)
		}
	}
	return work()
}

func isTempDirWritable() bool {
	dir, err := os.MkdirTemp("", "sotto-")
	if err == nil {
		_ = os.Remove(dir) // it is empty
	}
	return !errors.Is(err, fs.ErrPermission)
}

// findPrimaryGroup returns the group of a directory's owner. The directory's own group may be the
// appliance's, and is used only for a user without an account.
func findPrimaryGroup(dir *syscall.Stat_t) int {
	if owner, err := user.LookupId(fmt.Sprint(dir.Uid)); err == nil {
		if gid, err := strconv.Atoi(owner.Gid); err == nil {
			return gid
		}
	}
	return int(dir.Gid)
}
