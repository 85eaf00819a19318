// Package dirlock gives one process the use of a data directory, and tells local tools where that process
// listens. A server calls [Lock], and a tool calls [ReadInstance].
package dirlock

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Instance describes a running appliance to tools on the same host, which cannot rely on the
// configuration because ports may be 0. It is stored as node.json in the data directory.
type Instance struct {
	PID   int    `json:"pid"`
	URL   string `json:"url"`
	Admin string `json:"admin"`
	Media string `json:"media"` // address of the media port
	// RelayOnly is set by a process that serves only TURN. Its Admin is empty without --admin.
	RelayOnly bool `json:"relayOnly,omitempty"`
	// Settings is a relay's config.DigestRestartKeys at its start.
	Settings string `json:"settings,omitempty"`
}

func instanceFile(dir string) string { return filepath.Join(dir, "node.json") }

// ReadInstance returns the appliance that is running on a data directory, and whether there is one.
func ReadInstance(dir string) (Instance, bool) {
	var in Instance
	text, err := os.ReadFile(instanceFile(dir))
	if err != nil || json.Unmarshal(text, &in) != nil || in.PID <= 0 {
		return Instance{}, false
	}
	// After a crash the file names a process that no longer exists.
	// EPERM means that the process exists and belongs to another user.
	if err := unix.Kill(in.PID, 0); err != nil && !errors.Is(err, unix.EPERM) {
		return Instance{}, false
	}
	return in, true
}

// FormatAdminURL returns the URL at which tools on this host reach an admin listener. A wildcard
// address becomes 127.0.0.1, which a dual-stack socket accepts and the admin certificate names.
func FormatAdminURL(listen string) string {
	host, port, err := net.SplitHostPort(listen)
	if addr, _ := netip.ParseAddr(host); err == nil && (host == "" || addr.IsUnspecified()) {
		listen = net.JoinHostPort("127.0.0.1", port)
	}
	return "https://" + listen
}

// DirLock is an exclusive lock on a data directory.
type DirLock struct {
	dir  string
	file *os.File
}

// InheritLock takes the lock that a predecessor shares with this process. The directory stays locked
// until both have released it.
func InheritLock(dir string, file *os.File) (*DirLock, error) {
	held, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if named, err := os.Stat(filepath.Join(dir, "lock")); err != nil || !os.SameFile(held, named) {
		return nil, fmt.Errorf("%s is not the data directory of the running server; changing it needs a restart", dir)
	}
	return &DirLock{dir: dir, file: file}, nil
}

// Descriptor returns the lock's file descriptor, for a successor.
func (l *DirLock) Descriptor() int { return int(l.file.Fd()) }

// Lock creates a data directory if necessary and locks it. Two processes that shared one would
// overwrite each other's keys. It removes the temporary files of a process that was killed.
func Lock(dir string) (*DirLock, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR|unix.O_NOFOLLOW, 0o600)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("data directory: %w; this process runs as user %d, so run it as the directory's owner, "+
			"or give that user the directory (chown -R %[2]d:%d)", err, os.Geteuid(), os.Getegid())
	}
	if errors.Is(err, unix.EROFS) {
		return nil, fmt.Errorf("data directory: %w; mount it writable, or choose another directory with --data", err)
	}
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		_ = f.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			if running, ok := ReadInstance(dir); ok {
				return nil, fmt.Errorf("process %d already serves %s at %s; stop it, or choose another directory with --data", running.PID, dir, running.URL)
			}
			return nil, fmt.Errorf("%s is locked by another process; stop it, or choose another directory with --data", dir)
		}
		return nil, fmt.Errorf("data directory: lock: %w", err)
	}
	removeAbandoned(dir)
	return &DirLock{dir: dir, file: f}, nil
}

// removeAbandoned cleans a directory and its direct subdirectories. Deeper ones hold the users' files,
// and would take too long.
func removeAbandoned(dir string) {
	atomicfile.RemoveAbandoned(dir)
	entries, _ := os.ReadDir(dir) // the caller reports a directory that it cannot use
	for _, entry := range entries {
		if entry.IsDir() {
			atomicfile.RemoveAbandoned(filepath.Join(dir, entry.Name()))
		}
	}
}

// Announce writes node.json. The lock file keeps a copy and thereby its disk block, so that a later process
// can announce itself on a full disk: it overwrites the copy, and links node.json to it.
func (l *DirLock) Announce(in Instance) error {
	text, err := json.MarshalIndent(in, "", "  ")
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	text = append(text, '\n')
	copyErr := atomicfile.Overwrite(l.file, text)
	err = atomicfile.Put(instanceFile(l.dir), text, 0o600)
	if atomicfile.IsDiskFull(err) && copyErr == nil {
		_ = os.Remove(instanceFile(l.dir)) // that of an earlier process, if any
		err = os.Link(filepath.Join(l.dir, "lock"), instanceFile(l.dir))
	}
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	return nil
}

// Release removes node.json and unlocks the directory.
func (l *DirLock) Release() error {
	err := os.Remove(instanceFile(l.dir))
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) { // readers check that the process exists
		err = nil
	}
	return errors.Join(err, l.file.Close())
}

// Leave gives up this process's share of the lock. node.json stays, for the process that serves on.
func (l *DirLock) Leave() error { return l.file.Close() }

// ReadStartTime returns when the running instance announced itself.
func ReadStartTime(dir string) (time.Time, error) {
	info, err := os.Stat(instanceFile(dir))
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime(), nil
}

// IsEditedSinceStart reports whether the running instance may have read an earlier version of a file.
func IsEditedSinceStart(dir, file string) bool {
	info, infoErr := os.Stat(file)
	started, err := ReadStartTime(dir)
	return infoErr != nil || err != nil || info.ModTime().After(started)
}
