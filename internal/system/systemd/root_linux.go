package systemd

import (
	"os"
	"syscall"
)

// IsInstalled reports whether the credential is a regular file of root or of this process's user, so
// that another user cannot plant one. Any user can call it.
func (c Credential) IsInstalled() bool {
	info, err := os.Lstat(c.File)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	owner := int(info.Sys().(*syscall.Stat_t).Uid)
	return owner == 0 || owner == os.Getuid()
}

// selectToolUser runs a tool as root while a command of root acts as a service's user.
func selectToolUser() *syscall.SysProcAttr {
	if os.Getuid() != 0 || os.Geteuid() == 0 {
		return nil
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Gid: uint32(os.Getgid()), NoSetGroups: true}}
}
