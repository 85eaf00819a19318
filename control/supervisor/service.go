// Package supervisor implements privilege separation between the appliance and its child services.
//
// A [Service] has its own process, its own directories and, when the appliance runs as root, its
// own user. Its secrets are never in the memory or the files of the process that serves meetings.
// A [Descriptor] adds what backups, health checks and doctor need, and a [Set] runs and watches the
// services of an appliance. [Lock] gives one process exclusive use of a data directory.
package supervisor

import (
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Service describes the process of a service. The settings file of a systemd unit holds it as JSON.
type Service struct {
	Name string
	Args []string // command line
	Env  []string // additional environment variables
	Dirs []string // directories that belong to this service alone, its data directory first
	// Outputs are the operator's directories to which the service writes for other programs.
	Outputs []string `json:",omitempty"`
	// SharedSockets are the sockets in Dirs[0] that the appliance connects to.
	SharedSockets []string
	// SocketDir is the one of Dirs that every user may enter, if any.
	SocketDir string
	// ReadySocket is the Unix socket on which GET /readyz returns 200, or the reason why the
	// service is not ready.
	ReadySocket string
	// FallbackUID is used when the appliance runs as root and the user sotto-NAME does not exist.
	// systemd allocates no user IDs between 60578 and 61183.
	FallbackUID int
	// Console reports whether the service writes to the appliance's terminal directly, so that its
	// output does not pass through the appliance's memory.
	Console bool
	// PrivilegedPort is a TCP port below 1024 on which the service may listen; 0: none.
	PrivilegedPort int `json:",omitempty"`
}

// Prepare creates the service's directories and returns the user ID to run it as; 0 means the
// appliance's own user.
func (s Service) Prepare(dataDir string) (int, error) {
	uid, err := 0, error(nil)
	if os.Geteuid() == 0 {
		if uid, err = s.User(dataDir); err != nil {
			return 0, err
		}
	}
	for _, dir := range s.Dirs {
		if err := atomicfile.Folder(dir); err != nil {
			return 0, err
		}
		if os.Geteuid() == 0 {
			if err := HandOver(dir, uid); err != nil {
				return 0, err
			}
		}
	}
	return uid, nil
}

// User returns the service's user ID, and lets other users traverse the data directory without
// listing it. It returns 0 if the service cannot have its own user: a parent directory is not
// traversable, an output would not be writable, or this process lacks the capabilities. Only root
// should call it.
func (s Service) User(dataDir string) (int, error) {
	if status, err := os.ReadFile("/proc/self/status"); err == nil && !canSwitchUser(string(status)) {
		return 0, nil
	}
	uid := s.FallbackUID
	if u, err := user.Lookup("sotto-" + s.Name); err == nil {
		if uid, err = strconv.Atoi(u.Uid); err != nil {
			return 0, err
		}
	}
	if !s.canWriteOutputs(uid) {
		return 0, nil
	}
	for parent := filepath.Dir(dataDir); parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
		if info, err := os.Stat(parent); err != nil || info.Mode().Perm()&1 == 0 {
			return 0, err
		}
	}
	info, err := os.Stat(dataDir)
	if err != nil {
		return 0, err
	}
	return uid, os.Chmod(dataDir, info.Mode().Perm()|0o011)
}

// canSwitchUser reports whether the CapEff line of proc_pid_status(5) has the capabilities needed
// to run a process as another user and to reach its sockets. Root in a container often lacks them.
func canSwitchUser(status string) bool {
	const needed = 1<<unix.CAP_CHOWN | 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_SETGID | 1<<unix.CAP_SETUID
	_, rest, _ := strings.Cut(status, "\nCapEff:")
	line, _, _ := strings.Cut(rest, "\n")
	effective, err := strconv.ParseUint(strings.TrimSpace(line), 16, 64)
	return err == nil && effective&needed == needed
}

// HandOver changes the owner of a directory and its contents to uid. It does nothing if the
// directory already belongs to uid, so root never follows paths that the user could have planted.
func HandOver(dir string, uid int) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if ownerOf(info) == uid {
		return nil
	}
	return chownAll(dir, uid)
}

func chownAll(dir string, uid int) error {
	var paths []string // changed in reverse: the directory's own owner marks completion
	if err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	}); err != nil {
		return err
	}
	for i := len(paths) - 1; i >= 0; i-- {
		if err := os.Lchown(paths[i], uid, uid); err != nil {
			return err
		}
	}
	return nil
}

// ownerOf returns the user ID of a file's owner, or -1 if the system does not report it.
func ownerOf(info fs.FileInfo) int {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(s.Uid)
	}
	return -1
}
