//go:build !linux

package systemd

import "syscall"

// IsInstalled reports false, because only Linux has systemd.
func (Credential) IsInstalled() bool { return false }

func selectToolUser() *syscall.SysProcAttr { return nil }
