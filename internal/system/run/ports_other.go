//go:build !linux

package run

import "syscall"

// grantPrivilegedPorts does nothing: only Linux has ambient capabilities.
func grantPrivilegedPorts(*syscall.SysProcAttr) {}
